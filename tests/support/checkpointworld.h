/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: a state database with a few rows, a checkpoint of it and the manifest. */
#pragma once

#include <stdio.h>

#include "base/util/mem.h"
#include "replication/log/crc32c.h"
#include "replication/raft/membership.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/snapshot/checkpoint_reader.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_flush.h"
#include "tests/support/tempdir.h"
#include "tests/support/unit.h"

struct checkpointworld {
    struct tempdir dir;
    char state[96], copy[96]; /* paths */
    struct strbuf manifest;
    Store__Checkpoint *checkpoint;
    struct checkpoint_reader *reader;
};

static inline void checkpointworld_parse(struct checkpointworld *w)
{
    checkpoint_reader_free(w->reader);
    checkpoint_free(w->checkpoint);
    assert_int_equal(checkpoint_parse(strbuf_span(&w->manifest), &w->checkpoint), 0);
    w->reader = checkpoint_reader_new(w->copy, w->checkpoint, strbuf_span(&w->manifest));
}

/* Rebuilds the manifest from the directory, as node_id would for a later checkpoint. */
static inline void checkpointworld_list(struct checkpointworld *w, uint64_t node_id)
{
    Store__Checkpoint about = *w->checkpoint;
    about.n_files = 0;
    about.files = NULL;
    about.stamp_us++;
    assert_int_equal(checkpoint_list(w->copy, &about, node_id, &w->manifest), 0);
    checkpointworld_parse(w);
}

/* Adds each file's hash to the manifest. */
static inline void checkpointworld_hash(struct checkpointworld *w)
{
    for (size_t i = 0; i < w->checkpoint->n_files; i++)
        assert_int_equal(checkpoint_hash_file(w->copy, w->checkpoint->files[i]), 0);
    checkpoint_format(w->checkpoint, &w->manifest);
    checkpointworld_parse(w);
}

/* Adds a file of that size to the directory; checkpointworld_list() then finds it. */
static inline void checkpointworld_add(const struct checkpointworld *w, const char *name,
                                       size_t size, char byte)
{
    char path[200];
    (void)snprintf(path, sizeof(path), "%s/%s", w->copy, name);
    (void)remove(path);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    for (size_t i = 0; i < size; i++)
        (void)fputc(byte + (int)(i % 7), file);
    assert_int_equal(fclose(file), 0);
}

static inline int checkpointworld_read(const struct checkpointworld *w, uint32_t file,
                                       uint64_t offset, struct strbuf *ret_bytes,
                                       uint32_t *ret_crc)
{
    const int rc =
        checkpoint_reader_file(w->reader, file, offset, CHECKPOINT_CHUNK_MAX, ret_bytes);
    *ret_crc = crc32c_add(0, strbuf_span(ret_bytes));
    return rc;
}

static inline void checkpointworld_put(struct statedb *db, uint64_t index, const char *value)
{
    struct statedb_batch *b = statedb_batch_begin(db);
    statedb_put(b, KEYSPACE_USERS, SPAN("both"), span_text(value));
    statedb_put(b, KEYSPACE_SETTINGS, SPAN("both"), span_text(value));
    assert_int_equal(statedb_batch_commit(b, index, 1), 0);
}

/* Builds the manifest for db at its applied index. is_false makes the state hash wrong. */
static inline void checkpointworld_describe(struct checkpointworld *w, const struct statedb *db,
                                            bool is_false)
{
    const struct statedb_applied *a = statedb_get_applied(db);
    struct membership m = {.count = 0};
    struct strbuf configuration = {0};
    Store__Checkpoint about = STORE__CHECKPOINT__INIT;
    (void)membership_set(&m, 1, MEMBERSHIP_VOTER);
    membership_format(&m, &configuration);
    about.index = a->index;
    about.term = a->term;
    about.hash = a->hash + is_false;
    about.configuration_index = 1;
    about.configuration =
        (ProtobufCBinaryData){.len = configuration.size, .data = (uint8_t *)configuration.data};
    assert_int_equal(checkpoint_list(w->copy, &about, 1, &w->manifest), 0);
    checkpointworld_parse(w);
    strbuf_done(&configuration);
}

static inline void checkpointworld_open(struct checkpointworld *w, uint64_t index,
                                        const char *value, bool is_false)
{
    struct statedb *db = NULL;
    struct strbuf why = {0};
    *w = (struct checkpointworld){.checkpoint = NULL};
    tempdir_make(&w->dir);
    (void)snprintf(w->state, sizeof(w->state), "%s/source", w->dir.path);
    (void)snprintf(w->copy, sizeof(w->copy), "%s/copy", w->dir.path);
    assert_int_equal(statedb_open(w->state, true, &db, &why), 0);
    checkpointworld_put(db, index, value);
    assert_int_equal(statedb_flush_all(db), 0);
    assert_int_equal(statedb_checkpoint(db, w->copy), 0);
    checkpointworld_describe(w, db, is_false);
    statedb_close(db);
    strbuf_done(&why);
}

static inline void checkpointworld_close(struct checkpointworld *w)
{
    checkpoint_reader_free(w->reader);
    checkpoint_free(w->checkpoint);
    strbuf_done(&w->manifest);
    tempdir_remove(&w->dir);
}
