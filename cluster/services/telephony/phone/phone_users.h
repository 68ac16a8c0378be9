/* SPDX-License-Identifier: Apache-2.0 */
/* Cached lookups of users for SIP requests: digest credentials, and the user whom a trusted
 * peer names in a URI.
 *
 * Results follow the local replica at once; no quorum is needed. A disabled user, and one
 * without IM and presence, is never found. A returned address is the prepared bare IM address,
 * borrowed until the next call. Single-threaded. */
#pragma once

#include "cluster/services/directory/phone_credential.h"

struct phone_users;
struct replica;

struct phone_users *phone_users_new(struct replica *replica);
void phone_users_free(struct phone_users *users); /* accepts NULL */

/* The user of an Authorization header, or NULL. username and realm are without quotes. */
const char *phone_users_credential(struct phone_users *users, struct span username,
                                   struct span realm, struct phone_credential *ret_credential);

/* The user whom a trusted peer means by the unescaped user part and the host of a URI, or
 * NULL. It tries the IM address, the directory URI, the user ID, a line's directory number or
 * device (name or MAC address), and the user's telephone number. Of a shared line it gives the
 * first user.
 *
 * gateway: the name of the peer's presence gateway, or NULL. A user or a line that is assigned
 * to another gateway is not found. Without a gateway, only addresses and directory URIs match,
 * and user IDs when the host is not a domain of the cluster. */
const char *phone_users_of_uri(struct phone_users *users, const char *gateway, struct span user,
                               struct span host);
