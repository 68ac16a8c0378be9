/* SPDX-License-Identifier: Apache-2.0 */
/* Maps users to their home clusters. A cluster publishes the user IDs, mail addresses,
 * directory URIs and UPNs of its home users in 256 pages; a key's digest selects its page.
 * Pages with the same number are adjacent in the store, so a lookup is one short scan of the
 * local replica, however many clusters there are.
 *
 * The pages also carry the revocations for which the key document has no room
 * (oauth_sharing.h).
 *
 * Threads: any. */
#pragma once

#include "cluster/services/ils/ils_store.h"

enum ils_directory_key { ILS_DIRECTORY_USER_ID = 1, ILS_DIRECTORY_MAIL = 2 };

/* Zeroed is empty. */
struct ils_directory {
    struct strbuf pages[ILS_STORE_PAGES];
    uint64_t digests[ILS_STORE_PAGES];
    uint32_t user_count;
    uint32_t omitted_count; /* entries for which their page had no room */
};

/* Lists this cluster's enabled home users, and those revocations. Reads every user. Returns 0
 * or a store error. */
int ils_directory_build(const struct statedb_view *view, struct ils_directory *directory);
void ils_directory_done(struct ils_directory *directory);

struct ils_home {
    const char *user_id;
    const Peering__Endpoint *node; /* with a UDS address */
};

/* Looks up a user in the other clusters. If several match, the alphabetically first cluster ID
 * wins. keys: a set of ils_directory_key. The result is in the arena. */
bool ils_directory_find(const struct statedb_view *view, unsigned keys, struct span name,
                        struct arena *arena, struct ils_home *ret_home);

/* Calls each() for every key that two clusters publish, with their names. A mail address is
 * left out if both clusters give it the same user ID. Reads all pages. */
typedef void (*ils_directory_duplicate_fn)(enum ils_directory_key kind, struct span key,
                                           const char *one, const char *other, void *arg);
void ils_directory_duplicates(const struct statedb_view *view, ils_directory_duplicate_fn each,
                              void *arg);

/* Like oauth_sharing_export_part(), for the revocations in a cluster's pages. since: a log
 * index of this cluster. Returns 0, ERR_INVALID for a bad cursor, or a store error. */
int ils_directory_revocations(const struct statedb_view *view,
                              const Peering__IlsCluster *cluster, uint64_t since,
                              struct strbuf *cursor, struct strbuf *out);

/* The first node that serves UDS, or NULL. */
const Peering__Endpoint *ils_directory_server(const Peering__IlsMember *member);
