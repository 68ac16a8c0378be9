/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_purge.h"

#include "base/util/cleanup.h"
#include "replication/read/read_core.h"
#include "replication/state/statedb.h"

void read_purge_key(struct strbuf *key, uint32_t group, struct span user)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_PURGE);
    strbuf_add(key, user);
    strbuf_add_byte(key, '\0');
}

int read_purge_index(const struct statedb_view *view, struct span user, uint64_t *ret_index)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    read_purge_key(&key, KEYSPACE_GROUP, user);
    const int rc = statedb_get(view, KEYSPACE_CLUSTER, strbuf_span(&key), &value);
    *ret_index = rc == 1 ? keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t)) : 0;
    return rc < 0 ? rc : 0;
}

struct purge_listing {
    struct strbuf *first;
    int count;
};

static int purge_listed(struct span key, ProtobufCMessage *row, void *arg)
{
    struct purge_listing *listing = arg;
    (void)row;

    if (listing->count++ == 0)
        strbuf_add(listing->first, span_from(keyspace_text_at(key, 0), 1));
    return 1;
}

int read_purge_pending(const struct statedb_view *view, struct strbuf *ret_user)
{
    struct purge_listing listing = {.first = ret_user};
    const int rc =
        read_table(view, KEYSPACE_CLUSTER_PURGE, false, NULL, purge_listed, &listing);

    return rc < 0 ? rc : listing.count;
}
