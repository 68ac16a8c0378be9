/* SPDX-License-Identifier: Apache-2.0 */
/* Cached lookups of users for SIP requests: digest credentials, and the user whom a trusted
 * peer names in a URI.
 *
 * Results follow the local replica at once; no quorum is needed. A disabled user, and one
 * without IM and presence, is never found. A returned address is the prepared bare IM address,
 * borrowed until the next call. Single-threaded. */
#pragma once

#include "cluster/services/directory/phone_credential.h"

struct arena;
struct phone_users;
struct replica;

struct phone_users *phone_users_new(struct replica *replica);
void phone_users_free(struct phone_users *users); /* accepts NULL */

/* The user of an Authorization header, or NULL. username and realm are without quotes. */
const char *phone_users_credential(struct phone_users *users, struct span username,
                                   struct span realm, struct phone_credential *ret_credential);

/* The user whom a trusted peer means by the unescaped user part and the host of a URI, or
 * NULL. It tries the IM address and the directory URI. If the host is the cluster's or the
 * gateway's own, it then tries the user ID, and for a gateway phone_users_of_number(); of a
 * shared line it gives the first user.
 *
 * gateway: the name of the peer's presence gateway, or NULL. A user or a line that is assigned
 * to another gateway is not found. Without a gateway, user IDs match only when the host is not
 * a domain of the cluster. ret_is_number: whether the user part is a number or a device. */
const char *phone_users_of_uri(struct phone_users *users, const char *gateway, struct span user,
                               struct span host, bool is_own_host, bool *ret_is_number);

struct phone_users_number {
    const char **addresses;
    size_t count;
    const char *number; /* the line's, or the telephone number without separators */
};

/* All users of the line with this directory number or device (name or MAC address), or else the
 * only user with this telephone number. Visual separators are ignored (RFC 3966, 4). gateway
 * may be NULL. An ambiguous number (phone_line.h) has no users. The result lives in the
 * arena. */
struct phone_users_number phone_users_of_number(struct phone_users *users, const char *gateway,
                                                struct span number, struct arena *arena);
