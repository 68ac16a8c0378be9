/* SPDX-License-Identifier: Apache-2.0 */
/* The secret of an invitation's link, and what is derived from it. The secret is in the link's
 * fragment, so browsers send it to no server and put it into no referrer.
 *
 * Results are in the arena. Threads: any. */
#pragma once

#include "base/util/arena.h"

enum { GUEST_LINK_SECRET_SIZE = 22 }; /* 128 bits in base64url */

char *guest_link_new_secret(struct arena *arena);
char *guest_link_url(const char *public_url, const char *secret, struct arena *arena);

/* The invitation's key (read_invitation.h). */
char *guest_link_key(struct span secret, struct arena *arena);

/* The local part of the account that the link creates: READ_GUEST_PREFIX and the first 12
 * digits of SHA-256("address:" + secret). The link's page derives it too, so a guest whose
 * answer was lost can still log in. */
char *guest_link_local_part(struct span secret, struct arena *arena);
