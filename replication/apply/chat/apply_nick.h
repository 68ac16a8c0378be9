/* SPDX-License-Identifier: Apache-2.0 */
/* The nicknames that are reserved in every room. */
#pragma once

#include "base/util/span.h"

struct apply;

/* Whether it is the server's own nickname, has the mark of a webhook, or imitates either. */
bool apply_nick_is_servers(struct apply *a, const char *nick);

/* Whether it ends with the mark of a guest or an imitation of it, and the address is not a
 * guest's. */
bool apply_nick_imitates_guest(struct apply *a, const char *nick, struct span address);
