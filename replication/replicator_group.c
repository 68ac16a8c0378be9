/* SPDX-License-Identifier: Apache-2.0 */
/* Group commit on the leader. The proposals that arrive in one loop iteration become one
 * append.
 *
 * A commit costs syncs, packets and wake-ups on every node, however few entries it has. While
 * many users chat, their entries are therefore batched for a few milliseconds: the minimum
 * interval between commits grows with the cluster, and a send mark waits for the next message.
 * Nothing waits in a quiet cluster or for a single conversation, and any other command ends the
 * wait. */
#include "base/util/mem.h"
#include "replication/raft/command.h"
#include "replication/replicator_core.h"

enum {
    GROUP_WAIT_MS = 10,
    GROUP_FOLLOWER_MS = 2, /* interval between commits, per follower */
    GROUP_WINDOW_MS = 100,
    /* Messages per window at which the next one is likely to arrive during the wait. */
    GROUP_BUSY_MESSAGES = 10,
};

static void group_clear(struct replicator_group *g)
{
    strbuf_done(&g->bytes);
    g->bytes = (struct strbuf){0};
    g->count = 0;
}

/* The deadline for appending the entry; 0: now. */
static uint64_t group_due_ms(const struct replicator *r, struct span entry)
{
    const struct replicator_group *g = &r->group;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    const Store__Command__BodyCase body = command_body_case(entry);
    if (now_ms >= g->busy_until_ms)
        return 0;
    if (body == STORE__COMMAND__BODY_SEND_MARKS || body == STORE__COMMAND__BODY_PROGRESS)
        return now_ms + GROUP_WAIT_MS;
    if (body != STORE__COMMAND__BODY_MESSAGE_PUT)
        return 0;
    const uint64_t gap_ms = GROUP_FOLLOWER_MS * (consensus_membership(r->consensus)->count - 1);
    return g->appended_ms + (gap_ms < GROUP_WAIT_MS ? gap_ms : GROUP_WAIT_MS);
}

void replicator_group_add(struct replicator *r, struct span entry)
{
    struct replicator_group *g = &r->group;
    const uint64_t due_ms = group_due_ms(r, entry);
    if (g->term != consensus_term(r->consensus))
        group_clear(g);
    g->term = consensus_term(r->consensus);
    if (g->count == 0 || due_ms < g->due_ms)
        g->due_ms = due_ms;
    if (g->count == g->capacity) {
        g->capacity = g->capacity ? g->capacity * 2 : 16;
        g->entries = mem_resized(g->entries, g->capacity, sizeof(*g->entries));
    }
    g->entries[g->count++].size = entry.size;
    strbuf_add(&g->bytes, entry);
}

/* Counts the messages whose sender is not among the last few. */
void replicator_group_observe(struct replicator *r, const struct commit_news *news)
{
    struct replicator_group *g = &r->group;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    if (now_ms - g->window_ms >= GROUP_WINDOW_MS) {
        g->window_ms = now_ms;
        g->message_count = 0;
    }
    for (size_t i = 0; i < news->user_count; i += 2) {
        bool is_new = true;
        for (size_t k = 0; k < REPLICATOR_GROUP_SENDERS; k++)
            is_new = is_new && g->senders[k] != news->users[i];
        if (is_new)
            g->senders[g->message_count++ % REPLICATOR_GROUP_SENDERS] = news->users[i];
    }
    if (g->message_count >= GROUP_BUSY_MESSAGES)
        g->busy_until_ms = g->window_ms + 2 * (uint64_t)GROUP_WINDOW_MS;
}

void replicator_group_turn(struct replicator *r)
{
    struct replicator_group *g = &r->group;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    if (g->term != consensus_term(r->consensus))
        group_clear(g); /* the proposers resend them to the new leader */
    if (g->count == 0 || now_ms < g->due_ms)
        return;
    const uint64_t now_us = r->io.now_us(r->io.arg);
    if (now_us > r->run.stamp_us)
        r->run.stamp_us = now_us; /* timestamps never decrease, even if the clock does */
    char *block = consensus_block_new(g->bytes.size), *at = block;
    memcpy(block, g->bytes.data, g->bytes.size);
    for (size_t i = 0; i < g->count; i++) {
        command_stamp(at, r->run.stamp_us);
        g->entries[i].ptr = at;
        at += g->entries[i].size;
    }
    const struct consensus_event event = {.type = CONSENSUS_PROPOSED,
                                          .now_ms = now_ms,
                                          .block = block,
                                          .payloads = g->entries,
                                          .payload_count = g->count};
    group_clear(g);
    g->appended_ms = now_ms;
    if (replicator_step(r, &event) < 0)
        proposal_dedupe_reset(&r->filter); /* a leadership transfer is in progress */
}

uint64_t replicator_group_wake_ms(const struct replicator *r)
{
    return r->group.count ? r->group.due_ms : UINT64_MAX;
}

void replicator_group_done(struct replicator *r)
{
    group_clear(&r->group);
    free(r->group.entries);
}
