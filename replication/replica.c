/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/replica.h"

#include <errno.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/event/wakeup.h"
#include "base/sys/entropy.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/checkpoint_source.h"
#include "replication/log/log_mark.h"
#include "replication/log/log_writer.h"
#include "replication/log/raftdb.h"
#include "replication/log/raftdb_error.h"
#include "replication/raft/command.h"
#include "replication/raft/proposal_queue.h"
#include "replication/raft/raft_rpc.h"
#include "replication/raft/read_index.h"
#include "replication/read/read.h"
#include "replication/replica_core.h"
#include "replication/snapshot/checkpoint_install.h"
#include "replication/state/state_writer.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_dir.h"

enum { START_FREE_MIN = 32 << 20 }; /* bytes */
enum { FILES_QUEUE_MAX = 256 };     /* jobs queued for the file thread */

/* ---- Opening -------------------------------------------------------------------------- */

static void fill_defaults(struct replica_config *c)
{
    if (!c->in_flight_max)
        c->in_flight_max = 16384;
    if (!c->in_flight_size_max)
        c->in_flight_size_max = 64 << 20;
    if (!c->flush_size)
        c->flush_size = 16 << 20;
    if (!c->unapplied_max)
        c->unapplied_max = 200000;
    if (!c->keep_entries)
        c->keep_entries = 100000;
    if (!c->compact_after)
        c->compact_after = c->keep_entries / 2;
    if (!c->election_timeout_ms) /* longer on a witness, so that full nodes win elections */
        c->election_timeout_ms = c->is_witness ? 1000 : 500;
    if (!c->heartbeat_timeout_ms)
        c->heartbeat_timeout_ms = 100;
    if (!c->now_us)
        c->now_us = monoclock_system_us;
}

/* Refuses a change of role. A witness lacks the full state, and the cluster relies on a full
 * node to have it. */
static int check_role(const struct replica *r, struct strbuf *why)
{
    READ_OWNED Store__NodeRow *row = NULL;
    const int rc = read_node(statedb_view(r->statedb), r->config.node_id, &row);
    if (rc < 0)
        strbuf_printf(why, "%s: this node's row cannot be read", r->data_dir);
    if (rc <= 0)
        return rc;
    const bool is_witness = row->role == STORE__NODE_ROLE__NODE_WITNESS;
    if (is_witness == r->config.is_witness)
        return 0;
    strbuf_printf(why,
                  "%s belongs to a %s: to change its role, remove the node and join it again",
                  r->data_dir, is_witness ? "witness" : "full node");
    return ERR_FOREIGN;
}

static int open_databases(struct replica *r, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf log_path = {0};
    strbuf_printf(&log_path, "%s/raftdb", r->data_dir);
    if (access(r->data_dir, R_OK | W_OK | X_OK) != 0) {
        const int rc = -errno;
        strbuf_printf(why, "%s: %s", r->data_dir, err_name(rc));
        return rc;
    }
    struct statvfs disk; /* RocksDB would abort */
    if (statvfs(r->data_dir, &disk) == 0 && disk.f_bavail * disk.f_frsize < START_FREE_MIN) {
        strbuf_printf(why, "%s: the disk is full; free at least %d MiB on it", r->data_dir,
                      START_FREE_MIN >> 20);
        return ERR_STORAGE;
    }
    const struct raftdb_config config = {.path = log_path.data,
                                         .group = r->config.group,
                                         .node_id = r->config.node_id,
                                         .node_name = r->node_name,
                                         .may_create = r->config.may_create,
                                         .loaded_max = 2 * r->config.keep_entries};
    int rc = raftdb_open(&config, &r->raftdb, why);
    if (rc == ERR_CORRUPT && raftdb_error_is_first(log_path.data, strbuf_span(why).ptr))
        return ERR_STORAGE;
    if (rc == ERR_CORRUPT && r->events.log_lost)
        r->events.log_lost(why->data, r->events.arg);
    if (rc == 0)
        rc = log_mark_check(r->raftdb, why);
    if (rc == 0)
        rc = statedb_dir_open(r->data_dir, r->raftdb, &r->statedb, why);
    if (rc < 0)
        return rc;
    /* A state without a log belongs to another store, or its log was lost. */
    if (raftdb_is_new(r->raftdb) && statedb_get_applied(r->statedb)->index > 0) {
        strbuf_printf(why, "%s has a state but no log: the log was lost", r->data_dir);
        raftdb_note_lost(r->raftdb);
        return ERR_CORRUPT;
    }
    return check_role(r, why);
}

/* ---- Callbacks from the other threads ---------------------------------------------------- */

static void log_written(int rc, uint64_t generation, uint64_t index, void *owner)
{
    replicator_written(((struct replica *)owner)->replicator, rc, generation, index);
}

static void state_written(int rc, void *owner)
{
    replicator_flushed(((struct replica *)owner)->replicator, rc);
}

static void state_fetched(Store__Checkpoint *about, struct statedb_disk *base, void *owner)
{
    replicator_fetched(((struct replica *)owner)->replicator, about, base);
}

static void state_restored(Store__Checkpoint *about, struct statedb_disk *base, void *owner)
{
    replicator_bootstrap_restored(((struct replica *)owner)->replicator, about, base);
}

/* ---- Starting the replicator ------------------------------------------------------------- */

static int open_replicator(struct replica *r, struct strbuf *why)
{
    uint64_t boot_id = 0;
    const struct replicator_io io = replica_io_callbacks(r);
    while (boot_id == 0)
        entropy_fill(&boot_id, sizeof(boot_id));
    store_metrics_init(&r->metrics);
    r->received_bytes = metric_counter(
        "raft_received_bytes_total",
        "Bytes of Raft messages from other nodes, which are mostly log entries.");
    r->applied_entries = metric_counter("raft_applied_entries_total",
                                        "Log entries applied; a snapshot adds none.");
    loop_set_owner(r->loop, r);
    int rc = pool_new(1, FILES_QUEUE_MAX, &r->files);
    if (rc < 0)
        return rc;
    r->taker = checkpoint_install_new(
        &(struct checkpoint_install_config){.data_dir = r->data_dir,
                                            .free_space_min = r->config.free_space_min,
                                            .is_witness = r->config.is_witness,
                                            .loop = r->loop,
                                            .pool = r->files,
                                            .fetched = state_fetched,
                                            .restored = state_restored});
    rc = log_writer_open(r->raftdb, r->loop, log_written, &r->writer);
    if (rc == 0 && !r->config.is_witness)
        rc = index_service_open(r->statedb, r->data_dir, r->config.free_space_min, r->loop,
                                &r->index);
    if (rc == 0)
        rc = state_writer_open(r->statedb, r->raftdb, r->loop, state_written, &r->flusher);
    if (rc == 0)
        rc = replicator_new(&r->config, &io, boot_id, r->raftdb, r->statedb, &r->shared,
                            &r->replicator, why);
    if (rc < 0)
        return rc;
    r->checkpoint_source =
        checkpoint_source_new(&(struct checkpoint_source_config){.data_dir = r->data_dir,
                                                                 .node_id = r->config.node_id,
                                                                 .loop = r->loop,
                                                                 .pool = r->files,
                                                                 .writer = r->flusher,
                                                                 .state = replica_view(r),
                                                                 .replicator = r->replicator});
    return 0;
}

static void free_replica(struct replica **r)
{
    replica_free(*r);
}

int replica_open(const struct replica_config *config, const struct replica_events *events,
                 struct replica **ret_replica, struct strbuf *why)
{
    const size_t name_size = strlen(config->node_name);
    if (name_size == 0 || name_size > REPLICA_NAME_MAX || config->node_id == 0 ||
        config->seed == 0 || !events->failed) {
        strbuf_add_text(why, "node name, id, seed and the failed event are needed");
        return ERR_INVALID;
    }
    CLEANUP(free_replica) struct replica *r = mem_zeroed(1, sizeof(*r));
    r->config = *config;
    r->events = *events;
    config_watch_hub_init(&r->config_hub);
    fill_defaults(&r->config);
    r->config.data_dir = r->data_dir = mem_text(config->data_dir, strlen(config->data_dir));
    r->config.node_name = r->node_name = mem_text(config->node_name, name_size);
    int rc = open_databases(r, why);
    if (rc == 0)
        rc = loop_new("replication", r->config.in_flight_max, &r->loop);
    if (rc == 0)
        rc = open_replicator(r, why);
    if (rc < 0) {
        replica_io_report_log(r, strbuf_span(why).ptr);
        return rc; /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees it */
    }
    rc = loop_start(r->loop);
    if (rc < 0)
        return rc; /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees it */
    r->is_loop_started = true;
    *ret_replica = STEAL(r);
    return 0;
}

/* ---- Requests to the replication thread ------------------------------------------------- */

enum replica_ask {
    REPLICA_CLOSE,
    REPLICA_FOUND,
    REPLICA_REMOVED,
    REPLICA_LOST,
    REPLICA_LISTEN,
    REPLICA_UNLISTEN,
};

struct replica_request {
    struct message message;
    enum replica_ask ask;
    struct wakeup *wakeup; /* holds a reference */
    struct commit_watch_filter filter;
};

static void ask_discarded(struct message *self)
{
    struct replica_request *request = CONTAINER_OF(self, struct replica_request, message);
    if (request->wakeup)
        wakeup_unref(request->wakeup);
    free(request);
}

static void request_arrived(struct message *self, void *owner)
{
    struct replica_request *request = CONTAINER_OF(self, struct replica_request, message);
    struct replica *r = owner;
    const uint64_t applied = statedb_index(r->statedb);
    switch (request->ask) {
    case REPLICA_CLOSE:
        replicator_close(r->replicator);
        break;
    case REPLICA_FOUND:
        (void)replicator_found(r->replicator);
        break;
    case REPLICA_REMOVED:
    case REPLICA_LOST:
        replicator_exclude(r->replicator, request->ask == REPLICA_LOST);
        break;
    case REPLICA_LISTEN:
        commit_watch_add(&r->listeners, wakeup_ref(request->wakeup), request->filter);
        if (applied > 0)
            wakeup_send(request->wakeup, applied);
        break;
    case REPLICA_UNLISTEN:
        commit_watch_remove(&r->listeners, request->wakeup);
        break;
    }
    ask_discarded(self);
}

static void request_filtered(struct replica *r, enum replica_ask ask, struct wakeup *w,
                             struct commit_watch_filter filter)
{
    struct replica_request *m = mem_zeroed(1, sizeof(*m));
    m->message.deliver = request_arrived;
    m->message.discard = ask_discarded;
    m->ask = ask;
    m->wakeup = w ? wakeup_ref(w) : NULL;
    m->filter = filter;
    loop_reply(r->loop, &m->message);
}

static void request(struct replica *r, enum replica_ask ask, struct wakeup *w)
{
    request_filtered(r, ask, w, (struct commit_watch_filter){0});
}

void replica_found(struct replica *r)
{
    request(r, REPLICA_FOUND, NULL);
}

void replica_exclude(struct replica *r, bool is_lost)
{
    request(r, is_lost ? REPLICA_LOST : REPLICA_REMOVED, NULL);
}

void replica_listen(struct replica *r, struct wakeup *w)
{
    request(r, REPLICA_LISTEN, w);
}

void replica_listen_to(struct replica *r, struct wakeup *w, unsigned shard,
                       unsigned shard_count)
{
    request_filtered(r, REPLICA_LISTEN, w,
                     (struct commit_watch_filter){true, shard, shard_count});
}

struct commit_interest *replica_interest(struct replica *r)
{
    return &r->listeners.interest;
}

void replica_unlisten(struct replica *r, struct wakeup *w)
{
    request(r, REPLICA_UNLISTEN, w);
}

void replica_close(struct replica *r)
{
    if (atomic_cell_get(&r->shared.is_closing))
        return;
    atomic_cell_set(&r->shared.is_closing, true);
    request(r, REPLICA_CLOSE, NULL);
}

void replica_free(struct replica *r)
{
    if (!r)
        return;
    if (r->is_loop_started) {
        replica_close(r);
        loop_join(r->loop);
    }
    log_writer_close(r->writer);
    state_writer_close(r->flusher);
    index_service_close(r->index);
    pool_free(r->files);
    loop_free(r->loop);
    replicator_free(r->replicator);
    checkpoint_source_free(r->checkpoint_source);
    checkpoint_install_free(r->taker);
    commit_watch_done(&r->listeners);
    config_watch_hub_done(&r->config_hub);
    statedb_close(r->statedb);
    raftdb_close(r->raftdb);
    free(r->data_dir);
    free(r->node_name);
    free(r);
}

/* ---- Raft group membership --------------------------------------------------------------- */

static void group_returned(struct message *self, void *owner)
{
    struct replica_group *group = CONTAINER_OF(self, struct replica_group, message);
    group->returned(group, owner);
}

static void group_asked(struct message *self, void *owner)
{
    struct replica_group *group = CONTAINER_OF(self, struct replica_group, message);
    replicator_look(((struct replica *)owner)->replicator, group);
    group->digest =
        replicator_history_digest(((struct replica *)owner)->replicator, group->digest_index);
    group->message.deliver = group_returned;
    loop_reply(group->home, &group->message);
}

static void group_forgotten(struct message *self)
{
    (void)self; /* owned by the requester */
}

void replica_look(struct replica *r, struct replica_group *group)
{
    group->message.deliver = group_asked;
    group->message.discard = group_forgotten;
    loop_reply(r->loop, &group->message);
}

struct replica_change {
    struct message message;
    enum consensus_event_type type;
    uint64_t member;
    enum membership_role role;
};

static void change_request_discarded(struct message *self)
{
    free(CONTAINER_OF(self, struct replica_change, message));
}

static void change_request_received(struct message *self, void *owner)
{
    struct replica_change *request = CONTAINER_OF(self, struct replica_change, message);
    replicator_change(((struct replica *)owner)->replicator, request->type, request->member,
                      request->role);
    free(request);
}

void replica_change(struct replica *r, enum consensus_event_type type, uint64_t member,
                    enum membership_role role)
{
    struct replica_change *request = mem_zeroed(1, sizeof(*request));
    request->message.deliver = change_request_received;
    request->message.discard = change_request_discarded;
    request->type = type;
    request->member = member;
    request->role = role;
    loop_reply(r->loop, &request->message);
}

struct replica_append {
    struct message message;
    struct proposal proposal; /* only holds the bytes; it is never answered */
};

static void append_request_discarded(struct message *self)
{
    struct replica_append *request = CONTAINER_OF(self, struct replica_append, message);
    proposal_release(&request->proposal);
    free(request);
}

static void append_request_received(struct message *self, void *owner)
{
    const struct replica_append *request = CONTAINER_OF(self, struct replica_append, message);
    replicator_append_unowned(((struct replica *)owner)->replicator,
                              strbuf_span(&request->proposal.command));
    append_request_discarded(self);
}

void replica_append(struct replica *r, const Store__Command *command)
{
    struct replica_append *request = mem_zeroed(1, sizeof(*request));
    request->message.deliver = append_request_received;
    request->message.discard = append_request_discarded;
    proposal_fill(&request->proposal, command);
    loop_reply(r->loop, &request->message);
}

/* ---- Incoming messages ------------------------------------------------------------------- */

struct replica_mail {
    struct message message;
    struct replica *replica;
    uint64_t from;
    size_t size;
    char bytes[];
};

static void mail_discarded(struct message *self)
{
    struct replica_mail *mail = CONTAINER_OF(self, struct replica_mail, message);
    atomic_cell_lower(&mail->replica->mail_size, mail->size);
    free(mail);
}

static void mail_arrived(struct message *self, void *owner)
{
    const struct replica_mail *mail = CONTAINER_OF(self, struct replica_mail, message);
    replicator_received(((struct replica *)owner)->replicator, mail->from,
                        span_of(mail->bytes, mail->size));
    mail_discarded(self);
}

int replica_receive(struct replica *r, uint64_t from, struct span message)
{
    if (message.size > RAFT_RPC_SIZE_MAX)
        return ERR_TOO_BIG;
    if (atomic_cell_raise(&r->mail_size, message.size) > REPLICA_MAIL_SIZE_MAX) {
        atomic_cell_lower(&r->mail_size, message.size);
        return ERR_FULL;
    }
    struct replica_mail *mail = mem_zeroed(1, sizeof(*mail) + message.size);
    mail->message.deliver = mail_arrived;
    mail->message.discard = mail_discarded;
    metric_add(r->received_bytes, (int64_t)message.size);
    mail->replica = r;
    mail->from = from;
    mail->size = message.size;
    memcpy(mail->bytes, message.ptr, message.size);
    const int rc = loop_post(r->loop, &mail->message);
    if (rc < 0)
        mail_discarded(&mail->message);
    return rc;
}

static void give_arrived(struct message *self, void *owner)
{
    checkpoint_source_ask(((struct replica *)owner)->checkpoint_source,
                          CONTAINER_OF(self, struct checkpoint_source_request, job.done));
}

static void give_rejected(struct message *self)
{
    checkpoint_source_answer(CONTAINER_OF(self, struct checkpoint_source_request, job.done),
                             ERR_CLOSED);
}

int replica_give(struct replica *r, struct checkpoint_source_request *q)
{
    if (atomic_cell_get(&r->shared.is_closing) || atomic_cell_get(&r->shared.is_failed))
        return ERR_CLOSED;
    if (r->config.is_witness)
        return ERR_NOT_FOUND;
    q->job.done = (struct message){.deliver = give_arrived, .discard = give_rejected};
    return loop_post(r->loop, &q->job.done);
}

int replica_take(struct replica *r, struct checkpoint_install_piece *p)
{
    if (atomic_cell_get(&r->shared.is_closing) || atomic_cell_get(&r->shared.is_failed))
        return ERR_CLOSED;
    return checkpoint_install_take(r->taker, p);
}

static void proposal_arrived(struct message *self, void *owner)
{
    struct proposal *p = CONTAINER_OF(self, struct proposal, message);
    p->since_us = monoclock_us();
    replicator_propose(((struct replica *)owner)->replicator, p);
}

int replica_propose(struct replica *r, struct proposal *p)
{
    if (p->command.size <= COMMAND_HEADER_SIZE)
        return ERR_TOO_BIG;
    if (atomic_cell_get(&r->shared.is_closing) || atomic_cell_get(&r->shared.is_failed))
        return ERR_CLOSED;
    p->message.deliver = proposal_arrived;
    p->message.discard = proposal_queue_rejected;
    return loop_post(r->loop, &p->message);
}

static void read_rejected(struct message *self)
{
    struct read_index_read *read = CONTAINER_OF(self, struct read_index_read, message);
    read->rc = ERR_CLOSED;
    replica_io_answer_read(read, NULL);
}

static void read_arrived(struct message *self, void *owner)
{
    replicator_read(((struct replica *)owner)->replicator,
                    CONTAINER_OF(self, struct read_index_read, message));
}

int replica_read(struct replica *r, struct read_index_read *read)
{
    if (atomic_cell_get(&r->shared.is_closing) || atomic_cell_get(&r->shared.is_failed))
        return ERR_CLOSED;
    read->message.deliver = read_arrived;
    read->message.discard = read_rejected;
    return loop_post(r->loop, &read->message);
}

/* ---- Reading -------------------------------------------------------------------------- */

const struct statedb_view *replica_view(struct replica *r)
{
    return statedb_view(r->statedb);
}

struct loop *replica_loop(const struct replica *r)
{
    return r->loop;
}

struct loop *replica_log_loop(const struct replica *r)
{
    return log_writer_loop(r->writer);
}

struct loop *replica_state_loop(const struct replica *r)
{
    return state_writer_loop(r->flusher);
}

uint64_t replica_applied(const struct replica *r)
{
    return statedb_index(r->statedb);
}
