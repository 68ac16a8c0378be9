/* SPDX-License-Identifier: Apache-2.0 */
/* The lasting ID of an account: a UUID that a rename, an LDAP sync and a move to a peer keep,
 * and that no later holder of the address has. The API shows it as EndUser.uuid, and peers get
 * it as an attribute of the directory entry.
 *
 * It is the uuid of the user's ObjectRow. An account without one has it in its UserRow, or, if
 * it was created below command level 3, derives it from its address.
 *
 * Addresses may be full JIDs. Results live in the given arena. Errors as in read.h. Threads:
 * any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

#define READ_IDENTITY_ATTRIBUTE "uuid"

/* A version 8 UUID from the SHA-256 of a seed (RFC 9562, appendix B.2). */
char *read_identity_make(struct span seed, struct arena *arena);
bool read_identity_is_valid(const char *id);

/* 64 bits of an ID, the same on all nodes; 0 for "". */
uint64_t read_identity_digest(const char *id);

/* The ID of an account that has no ObjectRow. */
char *read_identity_of_row(const struct statedb_view *view, struct span user,
                           const Store__UserRow *row, struct arena *arena);

/* The ID of this cluster's account with the address. Returns 1; or 0 with "". */
int read_identity(const struct statedb_view *view, struct span address, struct arena *arena,
                  char **ret_id);

/* The same for whoever gets the messages to the address, who may be a user of a peer. */
int read_identity_of_holder(const struct statedb_view *view, struct span address,
                            struct arena *arena, char **ret_id);

/* The ID in a directory entry; "" if it has none, or is NULL. */
char *read_identity_of_entry(const Peering__DirectoryEntry *entry);

/* Replaces an address that an account has had with the one that it has now. Returns 1, also if
 * the ID is "" or cannot be compared; or 0 if the account is gone. */
int read_identity_follow(const struct statedb_view *view, const char *id, struct arena *arena,
                         char **address);
