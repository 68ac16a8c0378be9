/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/checkpoint_tail.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/read/read_node.h"
#include "replication/replicator_core.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_flush.h"

void checkpoint_tail_done(struct checkpoint_tail *tail)
{
    arena_done(&tail->arena);
    *tail = (struct checkpoint_tail){.level = tail->level};
}

int checkpoint_tail_read(struct checkpoint_tail *tail, struct replicator *r)
{
    const uint64_t first = r->run.applied + 1, end = consensus_last(r->consensus) + 1;
    if (first >= end)
        return 0;
    tail->entries = arena_zeroed(&tail->arena, (end - first) * sizeof(*tail->entries));
    for (uint64_t index = first; index < end; index++) {
        struct consensus_entry *e = &tail->entries[tail->count++];
        const int rc = consensus_entry(r->consensus, index, e)
                           ? 0
                           : commit_batch_read_back(index, e, &r->run);
        if (rc < 0)
            return rc;
        e->payload = arena_copy(&tail->arena, e->payload);
    }
    return 0;
}

static int tail_apply_to(const struct checkpoint_tail *tail, struct statedb *db,
                         Store__Checkpoint about, struct strbuf *ret_manifest)
{
    struct proposer nobody = {0};
    struct proposal_queue none = {0};
    CLEANUP(commit_batch_done)
    struct commit_batch run = {.given = tail->entries,
                               .given_index = about.index + 1,
                               .statedb = db,
                               .own = &nobody,
                               .applied = about.index,
                               .stamp_us = about.stamp_us};
    const uint64_t last = about.index + tail->count;

    commit_batch_note(&run, about.configuration_index,
                      span_of(about.configuration.data, about.configuration.len));
    while (run.applied < last) {
        const int rc = commit_batch_step(&run, last, &none);
        if (rc < 0)
            return rc;
    }
    commit_batch_describe(&run, &about);
    checkpoint_format(&about, ret_manifest);
    return statedb_flush_all(db);
}

int checkpoint_tail_apply(struct checkpoint_tail *tail, const char *path,
                          struct strbuf *manifest)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct statedb *db = NULL;
    Store__Checkpoint *about =
        store__checkpoint__unpack(NULL, manifest->size, (const uint8_t *)manifest->data);

    int rc = about ? statedb_open(path, false, &db, &why) : ERR_STORAGE;
    if (rc == 0)
        rc = tail_apply_to(tail, db, *about, manifest);
    if (rc == 0)
        rc = read_node_level(statedb_view(db), &tail->level);
    if (rc == 0)
        statedb_flush_tables(db);
    statedb_close(db);
    checkpoint_free(about);
    checkpoint_tail_done(tail);
    return rc;
}
