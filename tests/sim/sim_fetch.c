/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_fetch.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/crc32c.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/snapshot/checkpoint_reader.h"
#include "replication/snapshot/checkpoint_receive.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_damage.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"

enum {
    TIMEOUT_US = 200 * SIM_CLOCK_MS, /* until a request is resent */
    TRIES_MAX = 5,                   /* then the fetch is abandoned */
    KEPT_US = 3000 * SIM_CLOCK_MS,   /* until an idle checkpoint is removed */
    PATH_SIZE = 300,
};

/* A message is one of these type bytes, then numbers, then data. */
enum { ASK_OPEN = 'O', ASK_CHUNK = 'R', REPLY_OPEN = 'M', REPLY_CHUNK = 'C', REPLY_GONE = 'N' };

struct sim_fetch {
    struct sim_fetch_config config;
    struct replicator *replicator; /* NULL: the node does not run */
    struct statedb *statedb;

    /* Fetching. */
    struct sim_clock_event deadline;
    size_t source, tries, refusal_count;
    uint64_t wanted, id; /* wanted 0: no fetch is running */
    /* A real source gives each new reader its current state. Here one is asked for, when the
     * kept checkpoint has the index of the state that it should replace. */
    uint64_t wanted_min;
    struct checkpoint_receive *arrival;

    /* Serving. */
    struct sim_clock_event expiry;
    char path[PATH_SIZE];
    struct strbuf manifest; /* empty: there is no checkpoint */
    Store__Checkpoint *checkpoint;
    struct checkpoint_reader *reader;
};

static void fetch_send(const struct sim_fetch *f, size_t to, const struct strbuf *message)
{
    sim_net_send(f->config.net, f->config.number, to, SIM_NET_OTHER, strbuf_span(message));
}

static uint64_t fetch_u64(struct cursor *c)
{
    const uint64_t high = cursor_u32be(c);
    return high << 32 | cursor_u32be(c);
}

/* ---- Serving ----------------------------------------------------------------------------- */

static void drop_checkpoint(struct sim_fetch *f)
{
    sim_clock_cancel(f->config.clock, &f->expiry);
    strbuf_clear(&f->manifest);
    checkpoint_reader_free(STEAL(f->reader));
    checkpoint_free(f->checkpoint);
    f->checkpoint = NULL;
}

static void expiry_happens(struct sim_clock_event *event, void *arg)
{
    (void)event;
    struct sim_fetch *f = arg;
    (void)dir_tree_remove(f->path);
    drop_checkpoint(f);
    replicator_pin(f->replicator, UINT64_MAX);
}

static int fetch_make_checkpoint(struct sim_fetch *f)
{
    Store__Checkpoint about;
    if (statedb_flush_is_busy(f->statedb))
        return ERR_FULL; /* the other node will retry */
    if (f->manifest.size > 0)
        expiry_happens(&f->expiry, f);
    replicator_describe_state(f->replicator, &about);
    (void)snprintf(f->path, PATH_SIZE, "%s/checkpoint-%" PRIu64, f->config.dir, about.index);
    int rc = statedb_flush_all(f->statedb);
    if (rc == 0 && statedb_get_flushed(f->statedb)->index != about.index) {
        replicator_log_expect_flush(f->replicator); /* the durable log lags behind the state */
        return ERR_FULL;
    }
    if (rc == 0)
        rc = statedb_checkpoint(f->statedb, f->path);
    if (rc == 0)
        rc = checkpoint_list(f->path, &about, f->config.number + 1, &f->manifest);
    if (rc == 0)
        rc = checkpoint_parse(strbuf_span(&f->manifest), &f->checkpoint);
    if (rc < 0)
        return rc;
    f->reader = checkpoint_reader_new(f->path, f->checkpoint, strbuf_span(&f->manifest));
    if (about.index % 2 == 0) /* otherwise like release 0.3, so that the receiver must verify */
        checkpoint_reader_verify(f->reader, statedb_view(f->statedb));
    replicator_pin(f->replicator, about.index);
    return 0;
}

static void serve_open(struct sim_fetch *f, size_t to, uint64_t index, struct strbuf *answer)
{
    if (f->config.is_witness || statedb_index(f->statedb) < index ||
        statedb_damage_is_found(statedb_view(f->statedb), NULL)) {
        strbuf_add_byte(answer, REPLY_GONE);
    } else if ((f->checkpoint && f->checkpoint->index >= index &&
                !checkpoint_reader_is_damaged(f->reader)) ||
               fetch_make_checkpoint(f) == 0) {
        strbuf_add_byte(answer, REPLY_OPEN);
        strbuf_add(answer, strbuf_span(&f->manifest));
    }
    if (answer->size > 0)
        fetch_send(f, to, answer);
}

static void serve_chunk(struct sim_fetch *f, size_t to, struct cursor *c, struct strbuf *answer)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    const uint64_t id = fetch_u64(c);
    const uint32_t file = cursor_u32be(c);
    const uint64_t offset = fetch_u64(c);
    if (!f->checkpoint || id != checkpoint_id(strbuf_span(&f->manifest)) ||
        checkpoint_reader_file(f->reader, file, offset, CHECKPOINT_CHUNK_MAX, &bytes) < 0) {
        strbuf_add_byte(answer, REPLY_GONE);
    } else {
        strbuf_add_byte(answer, REPLY_CHUNK);
        strbuf_add_u64be(answer, id);
        strbuf_add_u32be(answer, file);
        strbuf_add_u64be(answer, offset);
        strbuf_add_u32be(answer, crc32c_add(0, strbuf_span(&bytes)));
        strbuf_add(answer, strbuf_span(&bytes));
    }
    fetch_send(f, to, answer);
}

/* ---- Fetching ---------------------------------------------------------------------------- */

static void give_up(struct sim_fetch *f)
{
    sim_clock_cancel(f->config.clock, &f->deadline);
    checkpoint_receive_close(f->arrival);
    f->arrival = NULL;
    f->wanted = 0;
}

static void ask(struct sim_fetch *f)
{
    CLEANUP(strbuf_done) struct strbuf request = {0};
    uint32_t file = 0;
    uint64_t offset = 0;
    if (f->arrival && checkpoint_receive_next(f->arrival, &file, &offset)) {
        strbuf_add_byte(&request, ASK_CHUNK);
        strbuf_add_u64be(&request, f->id);
        strbuf_add_u32be(&request, file);
        strbuf_add_u64be(&request, offset);
    } else {
        strbuf_add_byte(&request, ASK_OPEN);
        strbuf_add_u64be(&request, f->wanted);
    }
    fetch_send(f, f->source, &request);
    sim_clock_set(f->config.clock, &f->deadline, f->config.clock->now_us + TIMEOUT_US);
}

static void deadline_expired(struct sim_clock_event *event, void *arg)
{
    (void)event;
    struct sim_fetch *f = arg;
    if (++f->tries < TRIES_MAX)
        ask(f);
    else
        give_up(f); /* the leader will trigger a new fetch */
}

static void continue_fetch(struct sim_fetch *f)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct statedb_disk *base = NULL;
    uint32_t file = 0;
    uint64_t offset = 0;
    f->tries = 0;
    if (checkpoint_receive_next(f->arrival, &file, &offset)) {
        ask(f);
        return;
    }
    const int rc = checkpoint_receive_finish(f->arrival, &base, &why);
    if (rc == ERR_EXISTS)
        f->wanted_min = f->wanted + 1;
    if (rc == 0) {
        if (f->config.is_witness && statedb_disk_reduce(base) < 0)
            abort(); /* no disk fault is injected this early */
        Store__Checkpoint *about = checkpoint_receive_take_checkpoint(f->arrival);
        replicator_fetched(f->replicator, about, base);
        ++*f->config.fetched_count;
    }
    give_up(f);
}

static void take_open(struct sim_fetch *f, struct span manifest)
{
    if (f->arrival || f->wanted == 0)
        return;
    f->id = checkpoint_id(manifest);
    if (checkpoint_receive_open(f->config.dir, manifest, 1, &f->arrival) == 0)
        continue_fetch(f);
}

static void take_chunk(struct sim_fetch *f, struct cursor *c)
{
    const uint64_t id = fetch_u64(c);
    const uint32_t file = cursor_u32be(c);
    const uint64_t offset = fetch_u64(c);
    const uint32_t crc = cursor_u32be(c);
    uint32_t next_file = 0;
    uint64_t next_offset = 0;
    if (!f->arrival || id != f->id ||
        !checkpoint_receive_next(f->arrival, &next_file, &next_offset) || file != next_file ||
        offset != next_offset)
        return; /* a duplicate, or late */
    if (checkpoint_receive_take(f->arrival, span_of(c->pos, cursor_left(c)), crc) == 0)
        continue_fetch(f);
}

/* As in checkpoint_pull.c, the other nodes are asked in turn: the leader may be a witness. */
static void take_refusal(struct sim_fetch *f)
{
    const size_t node_count = f->config.net->node_count;
    if (f->arrival || ++f->refusal_count >= node_count) {
        give_up(f);
        return;
    }
    do
        f->source = (f->source + 1) % node_count;
    while (f->source == f->config.number);
    f->tries = 0;
    ask(f);
}

void sim_fetch_want(struct sim_fetch *f, uint64_t index, size_t from)
{
    if (f->wanted)
        return;
    f->wanted = MAX(index, f->wanted_min);
    f->tries = f->refusal_count = 0;
    f->source = from;
    if (prng_below(f->config.prng, 4) == 0)
        f->source = prng_below(f->config.prng, f->config.net->node_count);
    sim_clock_set(f->config.clock, &f->deadline, f->config.clock->now_us + 1);
}

void sim_fetch_received(struct sim_fetch *f, size_t from, struct span message)
{
    CLEANUP(strbuf_done) struct strbuf answer = {0};
    struct cursor c = cursor_of(message.ptr, message.size);
    if (!f->replicator)
        return;
    switch (cursor_u8(&c)) {
    case ASK_OPEN:
        serve_open(f, from, fetch_u64(&c), &answer);
        sim_clock_set(f->config.clock, &f->expiry, f->config.clock->now_us + KEPT_US);
        break;
    case ASK_CHUNK:
        serve_chunk(f, from, &c, &answer);
        sim_clock_set(f->config.clock, &f->expiry, f->config.clock->now_us + KEPT_US);
        break;
    case REPLY_OPEN:
        take_open(f, span_from(message, 1));
        break;
    case REPLY_CHUNK:
        take_chunk(f, &c);
        break;
    default:
        if (f->wanted && from == f->source)
            take_refusal(f);
        break;
    }
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct sim_fetch *sim_fetch_new(const struct sim_fetch_config *config)
{
    struct sim_fetch *f = mem_zeroed(1, sizeof(*f));
    f->config = *config;
    f->deadline = (struct sim_clock_event){.happens = deadline_expired, .arg = f};
    f->expiry = (struct sim_clock_event){.happens = expiry_happens, .arg = f};
    return f;
}

void sim_fetch_start(struct sim_fetch *f, struct replicator *replicator,
                     struct statedb *statedb)
{
    f->replicator = replicator;
    f->statedb = statedb;
}

void sim_fetch_crash(struct sim_fetch *f)
{
    give_up(f);
    drop_checkpoint(f); /* the next start removes its files */
    f->replicator = NULL;
}

void sim_fetch_free(struct sim_fetch *f)
{
    sim_fetch_crash(f);
    strbuf_done(&f->manifest);
    free(f);
}
