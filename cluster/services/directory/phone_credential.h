/* SPDX-License-Identifier: Apache-2.0 */
/* A user's SIP digest credential (RFC 3261, 22.4; RFC 8760).
 *
 * Only HA1 = H(username ":" realm ":" password) is stored, for MD5 and SHA-256. The realm is
 * the domain of the user's IM address. HA1 depends on the user name, so there is one pair for
 * each name that a client may send: the local part, the whole address and the user ID.
 *
 * The SIP thread uses the cached phone_users_credential(). Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "proto/rpc/object/kinds_directory.h"

/* Lower-case hexadecimal digits, NUL-terminated. */
struct phone_credential {
    char md5[32 + 1];
    char sha256[64 + 1];
};

/* Replaces user->sip_password by user->sip_digests. The user has a name and an address. */
void phone_credential_set(Admin__EndUser *user, struct arena *arena);

/* Part of the stage hook of users: sets, keeps or removes the credential. */
bool phone_credential_stage(struct object_edit *edit);

/* False when the user has no credential for exactly this user name. */
bool phone_credential_get(const Admin__EndUser *user, struct span username,
                          struct phone_credential *ret_credential);

/* The same in the text of sip_digests, which a softphone's device password has too. */
bool phone_credential_find(const char *digests, struct span username,
                           struct phone_credential *ret_credential);

/* After the user's address has changed: keeps the digests that are still valid. They include
 * the user name and the realm. Returns false if the user has lost the SIP password. */
bool phone_credential_rename(Admin__EndUser *user, const char *former_address,
                             struct arena *arena);
