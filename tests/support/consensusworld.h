/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: the Raft cores of up to four nodes in one thread, with logs in memory. The test
 * controls message delivery and the clock. */
#pragma once

#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "replication/raft/consensus.h"
#include "tests/support/unit.h"

enum { NODES_MAX = 4, LOG_MAX = 4096, MAIL_MAX = 512, ELECTION_MS = 500, HEARTBEAT_MS = 100 };

/* The log array stands for the node's disk. A crash loses the entries after `durable`. */
struct node {
    struct consensus *core;
    struct consensus_entry log[LOG_MAX]; /* by index; payloads owned */
    uint64_t last, durable, generation;
    uint64_t term, voted_for;
    uint64_t applied;
    bool is_slow; /* the test itself reports writes as durable */
    uint64_t truncated_from;
    size_t sent_count;
};

struct mail {
    struct consensus_message message;
    struct consensus_entry *entries;
    bool is_taken;
};

struct world {
    struct node nodes[NODES_MAX]; /* node id = position + 1 */
    struct mail mail[MAIL_MAX];
    size_t mail_count, mail_read;
    uint64_t now_ms;
    uint64_t cut_off; /* id of a node whose messages are dropped, in both directions */
};

static inline void world_step(struct world *w, struct node *n, struct consensus_event event,
                              int expected);

static inline uint64_t id_of(const struct world *w, const struct node *n)
{
    return (uint64_t)(n - w->nodes) + 1;
}

static inline void log_put(struct node *n, uint64_t index, const struct consensus_entry *e)
{
    assert_true(index < LOG_MAX);
    free(UNCONST(n->log[index].payload.ptr));
    n->log[index] = *e;
    n->log[index].payload = span_of(mem_text(e->payload.ptr, e->payload.size), e->payload.size);
}

static inline int log_read(uint64_t index, struct consensus_entry *ret_entry, void *arg)
{
    struct node *n = arg;
    if (index == 0 || index > n->last)
        return ERR_CORRUPT;
    *ret_entry = n->log[index];
    return 0;
}

static inline void post(struct world *w, const struct consensus_message *m)
{
    assert_true(w->mail_count < MAIL_MAX);
    struct mail *mail = &w->mail[w->mail_count++];
    *mail = (struct mail){.message = *m};
    mail->entries = mem_zeroed(m->entry_count + 1, sizeof(*mail->entries));
    for (size_t i = 0; i < m->entry_count; i++) {
        mail->entries[i] = m->entries[i];
        mail->entries[i].payload =
            span_of(mem_text(m->entries[i].payload.ptr, m->entries[i].payload.size),
                    m->entries[i].payload.size);
    }
    mail->message.entries = mail->entries;
}

static inline void carry_out_in_world(struct world *w, struct node *n,
                                      struct consensus_update *u)
{
    if (u->has_vote) {
        assert_true(u->term >= n->term);
        n->term = u->term;
        n->voted_for = u->voted_for;
    }
    n->truncated_from = u->truncate_from;
    if (u->truncate_from) {
        assert_true(u->truncate_from > n->applied);
        n->last = u->truncate_from - 1;
        if (n->durable > n->last)
            n->durable = n->last;
    }
    for (uint64_t i = 0; i < u->append_count; i++) {
        struct consensus_entry e;
        assert_int_equal(u->append_from + i, n->last + 1);
        assert_true(consensus_entry(n->core, u->append_from + i, &e));
        log_put(n, ++n->last, &e);
    }
    n->generation = u->generation;
    n->sent_count = u->message_count;
    for (size_t i = 0; i < u->message_count; i++)
        post(w, &u->messages[i]);
    const uint64_t apply_to = u->apply_to;
    const bool has_written = u->append_count > 0;
    while (n->applied < apply_to) {
        n->applied++;
        const struct consensus_entry *e = &n->log[n->applied];
        if (e->type == CONSENSUS_CHANGE)
            world_step(w, n,
                       (struct consensus_event){.type = CONSENSUS_CHANGED,
                                                .index = n->applied,
                                                .payload = e->payload},
                       0);
    }
    if (has_written && !n->is_slow) {
        n->durable = n->last;
        world_step(w, n,
                   (struct consensus_event){.type = CONSENSUS_DURABLE,
                                            .generation = n->generation,
                                            .index = n->durable},
                   0);
    }
}

static inline void world_step(struct world *w, struct node *n, struct consensus_event event,
                              int expected)
{
    struct consensus_update update;
    event.now_ms = w->now_ms;
    assert_int_equal(consensus_step(n->core, &event, &update), expected);
    carry_out_in_world(w, n, &update);
}

/* Starts a node from what is on its disk. */
static inline int world_boot(struct world *w, struct node *n)
{
    const struct consensus_config config = {.id = id_of(w, n),
                                            .seed = (uint32_t)id_of(w, n) * 77 + 1,
                                            .election_timeout_ms = ELECTION_MS,
                                            .heartbeat_timeout_ms = HEARTBEAT_MS,
                                            .in_flight_max = 8192,
                                            .read_entry = log_read,
                                            .arg = n};
    n->last = n->durable;
    const struct consensus_boot boot = {.term = n->term,
                                        .voted_for = n->voted_for,
                                        .start_index = 1,
                                        .entries = &n->log[1],
                                        .entry_count = n->last,
                                        .applied = n->applied};
    struct consensus_update update;
    const int rc = consensus_new(&config, &boot, w->now_ms, &n->core, &update);
    if (rc == 0)
        carry_out_in_world(w, n, &update);
    return rc;
}

static inline void world_crash(struct node *n)
{
    consensus_free(n->core);
    n->core = NULL;
}

static inline void set_first_entry(struct node *n, uint64_t voters)
{
    struct strbuf bytes = {0};
    struct membership m = {.count = 0};
    for (uint64_t id = 1; id <= voters; id++)
        assert_int_equal(membership_set(&m, id, MEMBERSHIP_VOTER), 0);
    membership_format(&m, &bytes);
    log_put(n, 1,
            &(struct consensus_entry){
                .term = 1, .type = CONSENSUS_CHANGE, .payload = strbuf_span(&bytes)});
    n->last = n->durable = 1;
    n->term = 1;
    strbuf_done(&bytes);
}

static inline struct world *world_new(uint64_t voters)
{
    struct world *w = mem_zeroed(1, sizeof(*w));
    w->now_ms = 1000;
    for (uint64_t i = 0; i < voters; i++)
        set_first_entry(&w->nodes[i], voters);
    for (uint64_t i = 0; i < voters; i++)
        assert_int_equal(world_boot(w, &w->nodes[i]), 0);
    return w;
}

static inline void drop_mail(struct mail *m)
{
    for (size_t i = 0; i < m->message.entry_count; i++)
        free(UNCONST(m->entries[i].payload.ptr));
    free(m->entries);
}

static inline void world_free(struct world *w)
{
    for (size_t i = w->mail_read; i < w->mail_count; i++)
        drop_mail(&w->mail[i]);
    for (size_t i = 0; i < NODES_MAX; i++) {
        consensus_free(w->nodes[i].core);
        for (size_t k = 0; k < LOG_MAX; k++)
            free(UNCONST(w->nodes[i].log[k].payload.ptr));
    }
    free(w);
}

/* Delivers all queued messages, and the replies that they cause. */
static inline void world_settle(struct world *w)
{
    while (w->mail_read < w->mail_count) {
        struct mail mail = w->mail[w->mail_read++];
        struct node *to = &w->nodes[mail.message.to - 1];
        if (w->mail_read == w->mail_count)
            w->mail_read = w->mail_count = 0;
        if (to->core && mail.message.to != w->cut_off && mail.message.from != w->cut_off)
            world_step(
                w, to,
                (struct consensus_event){.type = CONSENSUS_RECEIVED, .message = &mail.message},
                0);
        drop_mail(&mail);
    }
}

static inline void world_pass(struct world *w, uint64_t ms)
{
    for (const uint64_t end = w->now_ms + ms; w->now_ms < end; w->now_ms += 10) {
        for (size_t i = 0; i < NODES_MAX; i++)
            if (w->nodes[i].core)
                world_step(w, &w->nodes[i], (struct consensus_event){.type = CONSENSUS_TICK},
                           0);
        world_settle(w);
    }
}

static inline struct node *world_leader(struct world *w)
{
    struct node *leader = NULL;
    for (size_t i = 0; i < NODES_MAX; i++)
        if (w->nodes[i].core && id_of(w, &w->nodes[i]) != w->cut_off &&
            consensus_role(w->nodes[i].core) == CONSENSUS_LEADER)
            leader = &w->nodes[i];
    assert_non_null(leader);
    return leader;
}

static inline void world_propose(struct world *w, struct node *n, const char *text,
                                 size_t count, int expected)
{
    struct span *payloads = mem_zeroed(count, sizeof(*payloads));
    const struct span payload = span_text(text);
    char *block = consensus_block_new(payload.size * count + 1);
    for (size_t i = 0; i < count; i++) {
        payloads[i] = span_of(block + i * payload.size, payload.size);
        memcpy(block + i * payload.size, payload.ptr, payload.size);
    }
    world_step(w, n,
               (struct consensus_event){.type = CONSENSUS_PROPOSED,
                                        .block = block,
                                        .payloads = payloads,
                                        .payload_count = count},
               expected);
    free(payloads);
}

static inline struct consensus_event member(enum consensus_event_type type, uint64_t id,
                                            enum membership_role role)
{
    return (struct consensus_event){.type = type, .member = id, .role = role};
}

/* Three voters. Node 1 follows node 2 in term 5 and has entries 2..last of that term. */
static inline struct world *follower_with(uint64_t last)
{
    struct world *w = world_new(3);
    struct consensus_entry entries[16];
    for (uint64_t i = 0; i + 1 < last; i++)
        entries[i] = (struct consensus_entry){
            .term = 5, .type = CONSENSUS_COMMAND, .payload = SPAN("x")};
    const struct consensus_message m = {.type = CONSENSUS_APPEND,
                                        .from = 2,
                                        .to = 1,
                                        .term = 5,
                                        .prev_log_index = 1,
                                        .prev_log_term = 1,
                                        .leader_commit = 1,
                                        .entries = entries,
                                        .entry_count = last - 1};
    world_step(w, &w->nodes[0],
               (struct consensus_event){.type = CONSENSUS_RECEIVED, .message = &m}, 0);
    assert_int_equal(w->nodes[0].last, last);
    return w;
}

static inline void receive(struct world *w, const struct consensus_message *m, int expected)
{
    world_step(w, &w->nodes[0],
               (struct consensus_event){.type = CONSENSUS_RECEIVED, .message = m}, expected);
}
