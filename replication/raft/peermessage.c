/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/peermessage.h"

#include <zstd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "presenced/store/v1/peer.pb-c.h"
#include "proto/rpc/rpc_message.h"

enum { COMPRESSION_LEVEL = 1 };

static ProtobufCBinaryData wire_bytes(struct span bytes)
{
    return (ProtobufCBinaryData){.len = bytes.size, .data = (uint8_t *)(uintptr_t)bytes.ptr};
}

static struct span wire_span(ProtobufCBinaryData bytes)
{
    return span_of(bytes.data, bytes.len);
}

/* ---- Encoding ---------------------------------------------------------------------------- */

static void format_compressed(const Peer__Message *inner, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf plain = {0};
    CLEANUP(strbuf_done) struct strbuf frame = {0};
    Peer__Message wire = PEER__MESSAGE__INIT;
    rpc_message_pack(&inner->base, &plain);
    const size_t size = ZSTD_compress(strbuf_reserve(&frame, plain.size), plain.size,
                                      plain.data, plain.size, COMPRESSION_LEVEL);
    if (ZSTD_isError(size)) { /* it would grow */
        strbuf_add(out, strbuf_span(&plain));
        return;
    }
    wire.body_case = PEER__MESSAGE__BODY_COMPRESSED;
    wire.compressed = wire_bytes(span_of(frame.data, size));
    rpc_message_pack(&wire.base, out);
}

static void format_append(const struct consensus_message *m, Peer__Message wire,
                          struct strbuf *out)
{
    struct arena arena = {0};
    Peer__Append append = PEER__APPEND__INIT;
    append.prev_log_index = m->prev_log_index;
    append.prev_log_term = m->prev_log_term;
    append.leader_commit = m->leader_commit;
    append.is_deferrable = m->is_deferrable;
    append.n_entries = m->entry_count;
    append.entries = arena_zeroed(&arena, m->entry_count * sizeof(Peer__Entry *));
    Peer__Entry *entries = arena_zeroed(&arena, m->entry_count * sizeof(*entries));
    for (size_t i = 0; i < m->entry_count; i++) {
        peer__entry__init(&entries[i]);
        entries[i].term = m->entries[i].term;
        entries[i].type = (uint32_t)m->entries[i].type;
        entries[i].payload = wire_bytes(m->entries[i].payload);
        append.entries[i] = &entries[i];
    }
    wire.body_case = PEER__MESSAGE__BODY_APPEND;
    wire.append = &append;
    if (m->may_compress)
        format_compressed(&wire, out);
    else
        rpc_message_pack(&wire.base, out);
    arena_done(&arena);
}

static void format_consensus(const struct consensus_message *m, Peer__Message wire,
                             struct strbuf *out)
{
    Peer__AppendResult append_result = PEER__APPEND_RESULT__INIT;
    Peer__Vote vote = PEER__VOTE__INIT;
    Peer__VoteResult vote_result = PEER__VOTE_RESULT__INIT;
    Peer__Install install = PEER__INSTALL__INIT;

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
        wire.body_case = PEER__MESSAGE__BODY_APPEND_RESULT;
        wire.append_result = &append_result;
        break;
    case CONSENSUS_VOTE:
    case CONSENSUS_TIMEOUT_NOW:
        vote.is_disruptive = m->is_disruptive;
        vote.is_pre_vote = m->is_pre_vote;
        vote.last_log_index = m->last_log_index;
        vote.last_log_term = m->last_log_term;
        wire.body_case = m->type == CONSENSUS_VOTE ? PEER__MESSAGE__BODY_VOTE
                                                   : PEER__MESSAGE__BODY_TIMEOUT_NOW;
        wire.vote = &vote; /* timeout_now shares this union member's type */
        break;
    case CONSENSUS_VOTE_RESULT:
        vote_result.is_granted = m->is_granted;
        vote_result.is_pre_vote = m->is_pre_vote;
        vote_result.features = m->features;
        vote_result.capacity = m->capacity;
        wire.body_case = PEER__MESSAGE__BODY_VOTE_RESULT;
        wire.vote_result = &vote_result;
        break;
    case CONSENSUS_INSTALL:
        install.index = m->snapshot.index;
        install.last_term = m->snapshot.term;
        install.configuration_index = m->snapshot.configuration_index;
        install.configuration = wire_bytes(m->snapshot.configuration);
        wire.body_case = PEER__MESSAGE__BODY_INSTALL;
        wire.install = &install;
        break;
    }
    rpc_message_pack(&wire.base, out);
}

static void format_propose(const struct peermessage *m, Peer__Message wire, struct strbuf *out)
{
    struct arena arena = {0};
    Peer__Propose propose = PEER__PROPOSE__INIT;
    propose.n_entries = m->entry_count;
    propose.entries = arena_zeroed(&arena, m->entry_count * sizeof(*propose.entries));
    for (size_t i = 0; i < m->entry_count; i++)
        propose.entries[i] = wire_bytes(m->entries[i]);
    wire.body_case = PEER__MESSAGE__BODY_PROPOSE;
    wire.propose = &propose;
    rpc_message_pack(&wire.base, out);
    arena_done(&arena);
}

void peermessage_format(const struct peermessage *m, struct strbuf *out)
{
    Peer__Message wire = PEER__MESSAGE__INIT;
    Peer__ReadAsk read_ask = PEER__READ_ASK__INIT;
    Peer__ReadAnswer read_answer = PEER__READ_ANSWER__INIT;
    Peer__TermAsk term_ask = PEER__TERM_ASK__INIT;
    Peer__TermAnswer term_answer = PEER__TERM_ANSWER__INIT;

    wire.group = m->group;
    wire.term = m->term;
    switch (m->kind) {
    case PEERMESSAGE_CONSENSUS:
        format_consensus(&m->consensus, wire, out);
        return;
    case PEERMESSAGE_PROPOSE:
        format_propose(m, wire, out);
        return;
    case PEERMESSAGE_READ_ASK:
        read_ask.round = m->round;
        wire.body_case = PEER__MESSAGE__BODY_READ_ASK;
        wire.read_ask = &read_ask;
        break;
    case PEERMESSAGE_READ_ANSWER:
        read_answer.round = m->round;
        read_answer.index = m->index;
        wire.body_case = PEER__MESSAGE__BODY_READ_ANSWER;
        wire.read_answer = &read_answer;
        break;
    case PEERMESSAGE_TERM_ASK:
        term_ask.round = m->round;
        wire.body_case = PEER__MESSAGE__BODY_TERM_ASK;
        wire.term_ask = &term_ask;
        break;
    case PEERMESSAGE_TERM_ANSWER:
        term_answer.round = m->round;
        wire.body_case = PEER__MESSAGE__BODY_TERM_ANSWER;
        wire.term_answer = &term_answer;
        break;
    }
    rpc_message_pack(&wire.base, out);
}

/* ---- Decoding ---------------------------------------------------------------------------- */

static void parse_append(const Peer__Append *append, struct arena *arena,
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

static void parse_vote(const Peer__Vote *vote, enum consensus_message_type type,
                       struct consensus_message *ret)
{
    ret->type = type;
    ret->is_disruptive = vote->is_disruptive;
    ret->is_pre_vote = vote->is_pre_vote;
    ret->last_log_index = vote->last_log_index;
    ret->last_log_term = vote->last_log_term;
}

/* Parses a Raft message. Returns false for any other kind. */
static bool parse_consensus(const Peer__Message *wire, struct arena *arena,
                            struct consensus_message *ret)
{
    switch (wire->body_case) {
    case PEER__MESSAGE__BODY_APPEND:
        parse_append(wire->append, arena, ret);
        return true;
    case PEER__MESSAGE__BODY_APPEND_RESULT:
        ret->type = CONSENSUS_APPEND_RESULT;
        ret->rejected = wire->append_result->rejected;
        ret->last_log_index = wire->append_result->last_log_index;
        ret->features = (uint16_t)wire->append_result->features;
        ret->capacity = (uint16_t)wire->append_result->capacity;
        ret->may_compress = wire->append_result->accepts_compressed;
        return true;
    case PEER__MESSAGE__BODY_VOTE:
        parse_vote(wire->vote, CONSENSUS_VOTE, ret);
        return true;
    case PEER__MESSAGE__BODY_TIMEOUT_NOW:
        parse_vote(wire->timeout_now, CONSENSUS_TIMEOUT_NOW, ret);
        return true;
    case PEER__MESSAGE__BODY_VOTE_RESULT:
        ret->type = CONSENSUS_VOTE_RESULT;
        ret->is_granted = wire->vote_result->is_granted;
        ret->is_pre_vote = wire->vote_result->is_pre_vote;
        ret->features = (uint16_t)wire->vote_result->features;
        ret->capacity = (uint16_t)wire->vote_result->capacity;
        return true;
    case PEER__MESSAGE__BODY_INSTALL:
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

static int parse_other(const Peer__Message *wire, struct arena *arena, struct peermessage *ret)
{
    switch (wire->body_case) {
    case PEER__MESSAGE__BODY_PROPOSE: {
        const Peer__Propose *propose = wire->propose;
        struct span *entries = arena_zeroed(arena, propose->n_entries * sizeof(*entries));
        for (size_t i = 0; i < propose->n_entries; i++)
            entries[i] = wire_span(propose->entries[i]);
        ret->kind = PEERMESSAGE_PROPOSE;
        ret->entries = entries;
        ret->entry_count = propose->n_entries;
        return 0;
    }
    case PEER__MESSAGE__BODY_READ_ASK:
        ret->kind = PEERMESSAGE_READ_ASK;
        ret->round = wire->read_ask->round;
        return 0;
    case PEER__MESSAGE__BODY_READ_ANSWER:
        ret->kind = PEERMESSAGE_READ_ANSWER;
        ret->round = wire->read_answer->round;
        ret->index = wire->read_answer->index;
        return 0;
    case PEER__MESSAGE__BODY_TERM_ASK:
        ret->kind = PEERMESSAGE_TERM_ASK;
        ret->round = wire->term_ask->round;
        return 0;
    case PEER__MESSAGE__BODY_TERM_ANSWER:
        ret->kind = PEERMESSAGE_TERM_ANSWER;
        ret->round = wire->term_answer->round;
        return 0;
    default:
        return ERR_PROTOCOL;
    }
}

static int unpack(struct span bytes, struct arena *arena, ProtobufCMessage **ret_wire)
{
    return rpc_message_unpack_large(&peer__message__descriptor, bytes, PEERMESSAGE_SIZE_MAX,
                                    arena, ret_wire);
}

static int unpack_compressed(struct span frame, struct arena *arena,
                             ProtobufCMessage **ret_wire)
{
    const unsigned long long size = ZSTD_getFrameContentSize(frame.ptr, frame.size);
    if (size == 0 || size == ZSTD_CONTENTSIZE_ERROR || size == ZSTD_CONTENTSIZE_UNKNOWN)
        return ERR_PROTOCOL;
    if (size > PEERMESSAGE_SIZE_MAX)
        return ERR_TOO_BIG;
    CLEANUP(mem_release) char *plain = mem_resized(NULL, (size_t)size, 1);
    if (ZSTD_decompress(plain, (size_t)size, frame.ptr, frame.size) != size)
        return ERR_PROTOCOL;
    return unpack(span_of(plain, (size_t)size), arena, ret_wire);
}

int peermessage_parse(struct span bytes, struct arena *arena, struct peermessage *ret_message)
{
    ProtobufCMessage *unpacked = NULL;
    int rc = unpack(bytes, arena, &unpacked);
    const Peer__Message *outer = (const Peer__Message *)unpacked;
    if (rc == 0 && outer->body_case == PEER__MESSAGE__BODY_COMPRESSED)
        rc = unpack_compressed(wire_span(outer->compressed), arena, &unpacked);
    if (rc < 0)
        return rc;
    const Peer__Message *wire = (const Peer__Message *)unpacked;
    struct peermessage m = {.group = wire->group, .term = wire->term};
    if (parse_consensus(wire, arena, &m.consensus)) {
        m.consensus.term = wire->term;
        m.consensus.version = (uint8_t)wire->version;
    } else if (parse_other(wire, arena, &m) < 0) {
        return ERR_PROTOCOL;
    }
    *ret_message = m;
    return 0;
}
