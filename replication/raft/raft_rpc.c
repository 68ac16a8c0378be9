/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/raft_rpc.h"

#include <zstd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "presenced/store/v1/raft.pb-c.h"
#include "proto/rpc/rpc_message.h"

enum { COMPRESSION_LEVEL = 1 };

static ProtobufCBinaryData wire_bytes(struct span bytes)
{
    return (ProtobufCBinaryData){.len = bytes.size, .data = UNCONST(bytes.ptr)};
}

static struct span wire_span(ProtobufCBinaryData bytes)
{
    return span_of(bytes.data, bytes.len);
}

/* ---- Encoding ---------------------------------------------------------------------------- */

static void format_compressed(const Raft__Message *inner, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf plain = {0};
    CLEANUP(strbuf_done) struct strbuf frame = {0};
    Raft__Message wire = RAFT__MESSAGE__INIT;
    rpc_message_pack(&inner->base, &plain);
    const size_t size = ZSTD_compress(strbuf_reserve(&frame, plain.size), plain.size,
                                      plain.data, plain.size, COMPRESSION_LEVEL);
    if (ZSTD_isError(size)) { /* it would grow */
        strbuf_add(out, strbuf_span(&plain));
        return;
    }
    wire.body_case = RAFT__MESSAGE__BODY_COMPRESSED;
    wire.compressed = wire_bytes(span_of(frame.data, size));
    rpc_message_pack(&wire.base, out);
}

static void format_append(const struct consensus_message *m, Raft__Message wire,
                          struct strbuf *out)
{
    struct arena arena = {0};
    Raft__Append append = RAFT__APPEND__INIT;
    append.prev_log_index = m->prev_log_index;
    append.prev_log_term = m->prev_log_term;
    append.leader_commit = m->leader_commit;
    append.is_deferrable = m->is_deferrable;
    append.n_entries = m->entry_count;
    append.entries = arena_zeroed(&arena, m->entry_count * sizeof(Raft__Entry *));
    Raft__Entry *entries = arena_zeroed(&arena, m->entry_count * sizeof(*entries));
    for (size_t i = 0; i < m->entry_count; i++) {
        raft__entry__init(&entries[i]);
        entries[i].term = m->entries[i].term;
        entries[i].type = (uint32_t)m->entries[i].type;
        entries[i].payload = wire_bytes(m->entries[i].payload);
        append.entries[i] = &entries[i];
    }
    wire.body_case = RAFT__MESSAGE__BODY_APPEND;
    wire.append = &append;
    if (m->may_compress)
        format_compressed(&wire, out);
    else
        rpc_message_pack(&wire.base, out);
    arena_done(&arena);
}

static void format_consensus(const struct consensus_message *m, Raft__Message wire,
                             struct strbuf *out)
{
    Raft__AppendResult append_result = RAFT__APPEND_RESULT__INIT;
    Raft__Vote vote = RAFT__VOTE__INIT;
    Raft__VoteResult vote_result = RAFT__VOTE_RESULT__INIT;
    Raft__Install install = RAFT__INSTALL__INIT;

    wire.term = m->term;
    wire.version = m->version;
    switch (m->type) {
    case CONSENSUS_APPEND:
        format_append(m, wire, out);
        return;
    case CONSENSUS_APPEND_RESULT:
        append_result.rejected = m->rejected;
        append_result.last_log_index = m->last_log_index;
        append_result.features = m->features;
        append_result.capacity = m->capacity;
        append_result.accepts_compressed = m->may_compress;
        wire.body_case = RAFT__MESSAGE__BODY_APPEND_RESULT;
        wire.append_result = &append_result;
        break;
    case CONSENSUS_VOTE:
    case CONSENSUS_TIMEOUT_NOW:
        vote.is_disruptive = m->is_disruptive;
        vote.is_pre_vote = m->is_pre_vote;
        vote.last_log_index = m->last_log_index;
        vote.last_log_term = m->last_log_term;
        wire.body_case = m->type == CONSENSUS_VOTE ? RAFT__MESSAGE__BODY_VOTE
                                                   : RAFT__MESSAGE__BODY_TIMEOUT_NOW;
        wire.vote = &vote; /* timeout_now shares this union member's type */
        break;
    case CONSENSUS_VOTE_RESULT:
        vote_result.is_granted = m->is_granted;
        vote_result.is_pre_vote = m->is_pre_vote;
        vote_result.features = m->features;
        vote_result.capacity = m->capacity;
        wire.body_case = RAFT__MESSAGE__BODY_VOTE_RESULT;
        wire.vote_result = &vote_result;
        break;
    case CONSENSUS_INSTALL:
        install.index = m->snapshot.index;
        install.last_term = m->snapshot.term;
        install.configuration_index = m->snapshot.configuration_index;
        install.configuration = wire_bytes(m->snapshot.configuration);
        wire.body_case = RAFT__MESSAGE__BODY_INSTALL;
        wire.install = &install;
        break;
    }
    rpc_message_pack(&wire.base, out);
}

static void format_propose(const struct raft_rpc *m, Raft__Message wire, struct strbuf *out)
{
    struct arena arena = {0};
    Raft__Propose propose = RAFT__PROPOSE__INIT;
    propose.n_entries = m->entry_count;
    propose.entries = arena_zeroed(&arena, m->entry_count * sizeof(*propose.entries));
    for (size_t i = 0; i < m->entry_count; i++)
        propose.entries[i] = wire_bytes(m->entries[i]);
    wire.body_case = RAFT__MESSAGE__BODY_PROPOSE;
    wire.propose = &propose;
    rpc_message_pack(&wire.base, out);
    arena_done(&arena);
}

static void format_clock(const struct raft_rpc_clock *c, Raft__Message wire, struct strbuf *out)
{
    Raft__Clock clock = RAFT__CLOCK__INIT;
    clock.ask_us = c->ask_us;
    clock.echo_us = c->echo_us;
    clock.clock_us = c->clock_us;
    clock.time_us = c->time_us;
    clock.basis = c->basis;
    clock.decision = c->decision;
    clock.is_witness = c->is_witness;
    wire.body_case = RAFT__MESSAGE__BODY_CLOCK;
    wire.clock = &clock;
    rpc_message_pack(&wire.base, out);
}

void raft_rpc_format(const struct raft_rpc *m, struct strbuf *out)
{
    Raft__Message wire = RAFT__MESSAGE__INIT;
    Raft__ReadAsk read_ask = RAFT__READ_ASK__INIT;
    Raft__ReadAnswer read_answer = RAFT__READ_ANSWER__INIT;
    Raft__TermAsk term_ask = RAFT__TERM_ASK__INIT;
    Raft__TermAnswer term_answer = RAFT__TERM_ANSWER__INIT;
    Raft__Position position = RAFT__POSITION__INIT;

    wire.group = m->group;
    wire.term = m->term;
    switch (m->kind) {
    case RAFT_RPC_CONSENSUS:
        format_consensus(&m->consensus, wire, out);
        return;
    case RAFT_RPC_PROPOSE:
        format_propose(m, wire, out);
        return;
    case RAFT_RPC_CLOCK:
        format_clock(&m->clock, wire, out);
        return;
    case RAFT_RPC_READ_ASK:
        read_ask.round = m->round;
        wire.body_case = RAFT__MESSAGE__BODY_READ_ASK;
        wire.read_ask = &read_ask;
        break;
    case RAFT_RPC_READ_ANSWER:
        read_answer.round = m->round;
        read_answer.index = m->index;
        wire.body_case = RAFT__MESSAGE__BODY_READ_ANSWER;
        wire.read_answer = &read_answer;
        break;
    case RAFT_RPC_TERM_ASK:
        term_ask.round = m->round;
        wire.body_case = RAFT__MESSAGE__BODY_TERM_ASK;
        wire.term_ask = &term_ask;
        break;
    case RAFT_RPC_TERM_ANSWER:
        term_answer.round = m->round;
        wire.body_case = RAFT__MESSAGE__BODY_TERM_ANSWER;
        wire.term_answer = &term_answer;
        break;
    case RAFT_RPC_POSITION:
        wire.position = &position; /* raft_rpc_add_position() fills it */
        break;
    }
    rpc_message_pack(&wire.base, out);
}

static Raft__Position__Mark format_mark(const struct positions_mark *mark)
{
    Raft__Position__Mark wire = RAFT__POSITION__MARK__INIT;
    wire.boot_id = mark->boot_id;
    wire.term = mark->term;
    wire.index = mark->index;
    return wire;
}

static Raft__History format_history(const struct history_report *h)
{
    Raft__History wire = RAFT__HISTORY__INIT;
    wire.stamp = h->stamp;
    wire.commit_index = h->commit_index;
    wire.commit_generation = h->commit_generation;
    wire.last_index = h->last_index;
    wire.last_term = h->last_term;
    wire.last_generation = h->last_generation;
    wire.last_digest = h->last_digest;
    wire.role = h->role;
    wire.heard = h->heard;
    wire.verdict = h->verdict;
    return wire;
}

/* Protocol Buffers merges messages that follow each other. */
void raft_rpc_add_position(const struct positions_report *position, struct strbuf *out)
{
    Raft__Message wire = RAFT__MESSAGE__INIT;
    Raft__Position body = RAFT__POSITION__INIT;
    Raft__Position__Mark start = format_mark(&position->start),
                         now = format_mark(&position->now),
                         yours = format_mark(&position->yours);
    Raft__History history = format_history(&position->history);
    body.history = history.stamp ? &history : NULL;
    body.start = &start;
    body.now = &now;
    body.yours = &yours;
    body.acknowledged = position->acknowledged;
    body.offers_vote = position->offers_vote;
    wire.position = &body;
    rpc_message_pack(&wire.base, out);
}

/* ---- Decoding ---------------------------------------------------------------------------- */

static struct raft_rpc_clock parse_clock(const Raft__Clock *c)
{
    return (struct raft_rpc_clock){.ask_us = c->ask_us,
                                   .echo_us = c->echo_us,
                                   .clock_us = c->clock_us,
                                   .time_us = c->time_us,
                                   .decision = c->decision,
                                   .basis = c->basis,
                                   .is_witness = c->is_witness};
}

static void parse_append(const Raft__Append *append, struct arena *arena,
                         struct consensus_message *ret)
{
    struct consensus_entry *entries = arena_zeroed(arena, append->n_entries * sizeof(*entries));
    for (size_t i = 0; i < append->n_entries; i++)
        entries[i] = (struct consensus_entry){
            .term = append->entries[i]->term,
            .type = (enum consensus_entry_type)append->entries[i]->type,
            .payload = wire_span(append->entries[i]->payload)};
    ret->type = CONSENSUS_APPEND;
    ret->prev_log_index = append->prev_log_index;
    ret->prev_log_term = append->prev_log_term;
    ret->leader_commit = append->leader_commit;
    ret->is_deferrable = append->is_deferrable;
    ret->entries = entries;
    ret->entry_count = append->n_entries;
}

static void parse_vote(const Raft__Vote *vote, enum consensus_message_type type,
                       struct consensus_message *ret)
{
    ret->type = type;
    ret->is_disruptive = vote->is_disruptive;
    ret->is_pre_vote = vote->is_pre_vote;
    ret->last_log_index = vote->last_log_index;
    ret->last_log_term = vote->last_log_term;
}

/* Parses a Raft message. Returns false for any other kind. */
static bool parse_consensus(const Raft__Message *wire, struct arena *arena,
                            struct consensus_message *ret)
{
    switch (wire->body_case) {
    case RAFT__MESSAGE__BODY_APPEND:
        parse_append(wire->append, arena, ret);
        return true;
    case RAFT__MESSAGE__BODY_APPEND_RESULT:
        ret->type = CONSENSUS_APPEND_RESULT;
        ret->rejected = wire->append_result->rejected;
        ret->last_log_index = wire->append_result->last_log_index;
        ret->features = (uint16_t)wire->append_result->features;
        ret->capacity = (uint16_t)wire->append_result->capacity;
        ret->may_compress = wire->append_result->accepts_compressed;
        return true;
    case RAFT__MESSAGE__BODY_VOTE:
        parse_vote(wire->vote, CONSENSUS_VOTE, ret);
        return true;
    case RAFT__MESSAGE__BODY_TIMEOUT_NOW:
        parse_vote(wire->timeout_now, CONSENSUS_TIMEOUT_NOW, ret);
        return true;
    case RAFT__MESSAGE__BODY_VOTE_RESULT:
        ret->type = CONSENSUS_VOTE_RESULT;
        ret->is_granted = wire->vote_result->is_granted;
        ret->is_pre_vote = wire->vote_result->is_pre_vote;
        ret->features = (uint16_t)wire->vote_result->features;
        ret->capacity = (uint16_t)wire->vote_result->capacity;
        return true;
    case RAFT__MESSAGE__BODY_INSTALL:
        ret->type = CONSENSUS_INSTALL;
        ret->snapshot = (struct consensus_snapshot){
            .index = wire->install->index,
            .term = wire->install->last_term,
            .configuration_index = wire->install->configuration_index,
            .configuration = wire_span(wire->install->configuration)};
        return true;
    default: /* the other kinds, and those of later versions */
        return false;
    }
}

static int parse_other(const Raft__Message *wire, struct arena *arena, struct raft_rpc *ret)
{
    switch (wire->body_case) {
    case RAFT__MESSAGE__BODY_PROPOSE: {
        const Raft__Propose *propose = wire->propose;
        struct span *entries = arena_zeroed(arena, propose->n_entries * sizeof(*entries));
        for (size_t i = 0; i < propose->n_entries; i++)
            entries[i] = wire_span(propose->entries[i]);
        ret->kind = RAFT_RPC_PROPOSE;
        ret->entries = entries;
        ret->entry_count = propose->n_entries;
        return 0;
    }
    case RAFT__MESSAGE__BODY_READ_ASK:
        ret->kind = RAFT_RPC_READ_ASK;
        ret->round = wire->read_ask->round;
        return 0;
    case RAFT__MESSAGE__BODY_READ_ANSWER:
        ret->kind = RAFT_RPC_READ_ANSWER;
        ret->round = wire->read_answer->round;
        ret->index = wire->read_answer->index;
        return 0;
    case RAFT__MESSAGE__BODY_TERM_ASK:
        ret->kind = RAFT_RPC_TERM_ASK;
        ret->round = wire->term_ask->round;
        return 0;
    case RAFT__MESSAGE__BODY_TERM_ANSWER:
        ret->kind = RAFT_RPC_TERM_ANSWER;
        ret->round = wire->term_answer->round;
        return 0;
    case RAFT__MESSAGE__BODY_CLOCK:
        ret->kind = RAFT_RPC_CLOCK;
        ret->clock = parse_clock(wire->clock);
        return 0;
    default:
        ret->kind = RAFT_RPC_POSITION;
        return wire->position ? 0 : ERR_PROTOCOL;
    }
}

static struct positions_mark parse_mark(const Raft__Position__Mark *wire)
{
    return wire ? (struct positions_mark){wire->boot_id, wire->term, wire->index}
                : (struct positions_mark){0};
}

static struct history_report parse_history(const Raft__History *h)
{
    if (!h)
        return (struct history_report){0};
    return (struct history_report){
        .stamp = h->stamp,
        .commit_index = h->commit_index,
        .commit_generation = h->commit_generation,
        .last_index = h->last_index,
        .last_term = h->last_term,
        .last_generation = h->last_generation,
        .last_digest = h->last_digest,
        .role = h->role <= HISTORY_SINGLE ? (enum history_role)h->role : HISTORY_NO_PAIR,
        .heard = h->heard,
        .verdict =
            h->verdict <= HISTORY_DIVERGED ? (enum history_verdict)h->verdict : HISTORY_NONE};
}

static int unpack(struct span bytes, struct arena *arena, ProtobufCMessage **ret_wire)
{
    return rpc_message_unpack_large(&raft__message__descriptor, bytes, RAFT_RPC_SIZE_MAX, arena,
                                    ret_wire);
}

static int unpack_compressed(struct span frame, struct arena *arena,
                             ProtobufCMessage **ret_wire)
{
    const unsigned long long size = ZSTD_getFrameContentSize(frame.ptr, frame.size);
    if (size == 0 || size == ZSTD_CONTENTSIZE_ERROR || size == ZSTD_CONTENTSIZE_UNKNOWN)
        return ERR_PROTOCOL;
    if (size > RAFT_RPC_SIZE_MAX)
        return ERR_TOO_BIG;
    CLEANUP(mem_release) char *plain = mem_resized(NULL, (size_t)size, 1);
    if (ZSTD_decompress(plain, (size_t)size, frame.ptr, frame.size) != size)
        return ERR_PROTOCOL;
    return unpack(span_of(plain, (size_t)size), arena, ret_wire);
}

int raft_rpc_parse(struct span bytes, struct arena *arena, struct raft_rpc *ret_message)
{
    ProtobufCMessage *unpacked = NULL;
    int rc = unpack(bytes, arena, &unpacked);
    const Raft__Message *outer = (const Raft__Message *)unpacked;
    if (rc == 0 && outer->body_case == RAFT__MESSAGE__BODY_COMPRESSED)
        rc = unpack_compressed(wire_span(outer->compressed), arena, &unpacked);
    if (rc < 0)
        return rc;
    const Raft__Message *wire = (const Raft__Message *)unpacked;
    struct raft_rpc m = {.group = wire->group, .term = wire->term};
    if (outer->position)
        m.position =
            (struct positions_report){.start = parse_mark(outer->position->start),
                                      .now = parse_mark(outer->position->now),
                                      .yours = parse_mark(outer->position->yours),
                                      .acknowledged = outer->position->acknowledged,
                                      .offers_vote = outer->position->offers_vote,
                                      .history = parse_history(outer->position->history)};
    if (parse_consensus(wire, arena, &m.consensus)) {
        m.consensus.term = wire->term;
        m.consensus.version = (uint8_t)wire->version;
    } else if (parse_other(wire, arena, &m) < 0) {
        return ERR_PROTOCOL;
    }
    *ret_message = m;
    return 0;
}
