/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/raft/raft_rpc.h"

static const struct consensus_entry entries[] = {{3, CONSENSUS_COMMAND, {"one", 3}},
                                                 {4, CONSENSUS_BARRIER, {"\0\0", 2}}};
static const struct span proposals[] = {{"first", 5}, {"", 0}, {"third", 5}};

struct peer_case {
    const char *name;
    struct raft_rpc message;
};

/* One message of each kind with all fields set, in the order of the golden file. */
static const struct peer_case cases[] = {
    {"append",
     {.kind = RAFT_RPC_CONSENSUS,
      .group = 9,
      .consensus = {.type = CONSENSUS_APPEND,
                    .term = 5,
                    .prev_log_index = 300,
                    .prev_log_term = 2,
                    .leader_commit = 299,
                    .entries = entries,
                    .entry_count = COUNT_OF(entries)}}},
    {"append_result",
     {.kind = RAFT_RPC_CONSENSUS,
      .consensus = {.type = CONSENSUS_APPEND_RESULT,
                    .version = 2,
                    .term = 5,
                    .rejected = 7,
                    .last_log_index = 6,
                    .features = 1,
                    .capacity = 3}}},
    {"vote",
     {.kind = RAFT_RPC_CONSENSUS,
      .consensus = {.type = CONSENSUS_VOTE,
                    .version = 2,
                    .term = 5,
                    .last_log_index = 8,
                    .last_log_term = 4,
                    .is_disruptive = true,
                    .is_pre_vote = true}}},
    {"vote_result",
     {.kind = RAFT_RPC_CONSENSUS,
      .consensus = {.type = CONSENSUS_VOTE_RESULT,
                    .version = 2,
                    .term = 5,
                    .is_granted = true,
                    .is_pre_vote = true,
                    .features = 1,
                    .capacity = 3}}},
    {"install",
     {.kind = RAFT_RPC_CONSENSUS,
      .consensus = {.type = CONSENSUS_INSTALL,
                    .term = 5,
                    .snapshot = {900, 4, 17, {"members", 7}}}}},
    {"timeout_now",
     {.kind = RAFT_RPC_CONSENSUS,
      .consensus =
          {.type = CONSENSUS_TIMEOUT_NOW, .term = 5, .last_log_index = 8, .last_log_term = 4}}},
    {"propose",
     {.kind = RAFT_RPC_PROPOSE, .entries = proposals, .entry_count = COUNT_OF(proposals)}},
    {"read_ask", {.kind = RAFT_RPC_READ_ASK, .round = 1ULL << 62}},
    {"read_answer", {.kind = RAFT_RPC_READ_ANSWER, .round = 77, .index = 1234}},
    {"term_ask", {.kind = RAFT_RPC_TERM_ASK, .round = 3, .term = 5}},
    {"term_answer", {.kind = RAFT_RPC_TERM_ANSWER, .round = 3, .term = 6}},
};

static void assert_same(const struct raft_rpc *a, const struct raft_rpc *b)
{
    const struct consensus_message *x = &a->consensus;
    const struct consensus_message *y = &b->consensus;
    assert_int_equal(a->kind, b->kind);
    assert_int_equal(a->group, b->group);
    assert_int_equal(a->round, b->round);
    assert_int_equal(a->index, b->index);
    assert_int_equal(a->entry_count, b->entry_count);
    for (size_t i = 0; i < a->entry_count; i++)
        assert_true(span_equal(a->entries[i], b->entries[i]));
    assert_int_equal(x->type, y->type);
    assert_int_equal(x->version, y->version);
    assert_int_equal(x->term, y->term);
    assert_int_equal(x->prev_log_index, y->prev_log_index);
    assert_int_equal(x->prev_log_term, y->prev_log_term);
    assert_int_equal(x->leader_commit, y->leader_commit);
    assert_int_equal(x->rejected, y->rejected);
    assert_int_equal(x->last_log_index, y->last_log_index);
    assert_int_equal(x->last_log_term, y->last_log_term);
    assert_int_equal(x->is_disruptive, y->is_disruptive);
    assert_int_equal(x->is_pre_vote, y->is_pre_vote);
    assert_int_equal(x->is_granted, y->is_granted);
    assert_int_equal(x->features, y->features);
    assert_int_equal(x->capacity, y->capacity);
    assert_int_equal(x->snapshot.index, y->snapshot.index);
    assert_int_equal(x->snapshot.term, y->snapshot.term);
    assert_int_equal(x->snapshot.configuration_index, y->snapshot.configuration_index);
    assert_true(span_equal(x->snapshot.configuration, y->snapshot.configuration));
    assert_int_equal(x->entry_count, y->entry_count);
    for (size_t i = 0; i < x->entry_count; i++) {
        assert_int_equal(x->entries[i].term, y->entries[i].term);
        assert_int_equal(x->entries[i].type, y->entries[i].type);
        assert_true(span_equal(x->entries[i].payload, y->entries[i].payload));
    }
}

static void a_message_survives_a_round_trip(void **state)
{
    const struct peer_case *c = *state;
    struct strbuf bytes = {0};
    struct arena arena = {0};
    struct raft_rpc heard;
    raft_rpc_format(&c->message, &bytes);
    assert_int_equal(raft_rpc_parse(strbuf_span(&bytes), &arena, &heard), 0);
    assert_same(&c->message, &heard);
    /* Parsing a truncated message may succeed or fail, but never reads beyond its end. */
    for (size_t size = 0; size < bytes.size; size++) {
        char *cut = mem_zeroed(1, size + 1);
        memcpy(cut, bytes.data, size);
        (void)raft_rpc_parse(span_of(cut, size), &arena, &heard);
        free(cut);
    }
    arena_done(&arena);
    strbuf_done(&bytes);
}

/* Nodes of different versions exchange these messages. After a deliberate addition,
 * GOLDEN_WRITE=1 rewrites the file: lines may be added, but none may change. */
static void the_wire_format_is_stable(void **state)
{
    (void)state;
    struct strbuf text = {0};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct strbuf bytes = {0};
        raft_rpc_format(&cases[i].message, &bytes);
        strbuf_printf(&text, "%s ", cases[i].name);
        for (size_t at = 0; at < bytes.size; at++)
            strbuf_printf(&text, "%02x", (uint8_t)bytes.data[at]);
        strbuf_add_byte(&text, '\n');
        strbuf_done(&bytes);
    }
    const bool is_writing = getenv("GOLDEN_WRITE") != NULL;
    FILE *file = fopen(GOLDEN_DIR "/peer.hex", is_writing ? "w" : "r");
    assert_non_null(file);
    char want[4096] = "";
    if (is_writing)
        assert_int_equal(fwrite(text.data, 1, text.size, file), text.size);
    else
        assert_true(fread(want, 1, sizeof(want) - 1, file) > 0);
    (void)fclose(file);
    if (!is_writing)
        assert_string_equal(text.data, want);
    strbuf_done(&text);
}

static void malformed_messages_are_refused(void **state)
{
    (void)state;
    struct arena arena = {0};
    struct raft_rpc m;
    assert_int_equal(raft_rpc_parse(SPAN(""), &arena, &m), ERR_PROTOCOL); /* no body */
    assert_int_equal(raft_rpc_parse(SPAN("\x10\x05"), &arena, &m), ERR_PROTOCOL);
    assert_int_equal(raft_rpc_parse(SPAN("\xfa\x01\x00"), &arena, &m),
                     ERR_PROTOCOL); /* a kind of a later version */
    assert_int_equal(raft_rpc_parse(SPAN("\x22\x7f"), &arena, &m), ERR_PROTOCOL);
    arena_done(&arena);
}

/* The largest entry fits with its framing. A message above the limit is refused unparsed. */
static void sizes_have_a_limit(void **state)
{
    (void)state;
    char *bytes = mem_zeroed(1, RAFT_RPC_SIZE_MAX + 1);
    const struct span entry = span_of(bytes, CONSENSUS_MESSAGE_SIZE_MAX + 100);
    const struct raft_rpc large = {
        .kind = RAFT_RPC_PROPOSE, .entries = &entry, .entry_count = 1};
    struct strbuf out = {0};
    struct arena arena = {0};
    struct raft_rpc m;
    raft_rpc_format(&large, &out);
    assert_int_equal(raft_rpc_parse(strbuf_span(&out), &arena, &m), 0);
    assert_int_equal(m.entries[0].size, entry.size);
    assert_int_equal(raft_rpc_parse(span_of(bytes, RAFT_RPC_SIZE_MAX + 1), &arena, &m),
                     ERR_TOO_BIG);
    arena_done(&arena);
    strbuf_done(&out);
    free(bytes);
}

/* Formats an AppendEntries message with one entry of that many zeros. */
static void format_zeros(size_t size, struct strbuf *bytes)
{
    char *zeros = mem_zeroed(size, 1);
    const struct consensus_entry entry = {3, CONSENSUS_COMMAND, {zeros, size}};
    struct raft_rpc m = cases[0].message;
    m.consensus.entries = &entry;
    m.consensus.entry_count = 1;
    m.consensus.may_compress = true;
    strbuf_clear(bytes);
    raft_rpc_format(&m, bytes);
    free(zeros);
}

static void compressed_messages_keep_the_size_limit(void **state)
{
    (void)state;
    struct strbuf bytes = {0};
    struct arena arena = {0};
    struct raft_rpc m;
    format_zeros(100000, &bytes);
    assert_true(bytes.size < 200);
    assert_int_equal(raft_rpc_parse(strbuf_span(&bytes), &arena, &m), 0);
    assert_int_equal(m.group, 9);
    assert_int_equal(m.consensus.prev_log_index, 300);
    assert_int_equal(m.consensus.entries[0].payload.size, 100000);
    bytes.data[2] ^= 1; /* the frame's magic number */
    assert_int_equal(raft_rpc_parse(strbuf_span(&bytes), &arena, &m), ERR_PROTOCOL);
    format_zeros(RAFT_RPC_SIZE_MAX, &bytes);
    assert_int_equal(raft_rpc_parse(strbuf_span(&bytes), &arena, &m), ERR_TOO_BIG);
    arena_done(&arena);
    strbuf_done(&bytes);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 4];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){.name = cases[i].name,
                                      .test_func = a_message_survives_a_round_trip,
                                      .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(the_wire_format_is_stable);
    rows[COUNT_OF(cases) + 1] =
        (struct CMUnitTest)cmocka_unit_test(malformed_messages_are_refused);
    rows[COUNT_OF(cases) + 2] = (struct CMUnitTest)cmocka_unit_test(sizes_have_a_limit);
    rows[COUNT_OF(cases) + 3] =
        (struct CMUnitTest)cmocka_unit_test(compressed_messages_keep_the_size_limit);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
