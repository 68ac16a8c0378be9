/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_history.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/util/mem.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

enum { VIOLATION_SIZE = 512 };

void sim_history_done(struct sim_history *h)
{
    free(h->leaders);
    free(h->votes);
    free(h->hashes);
    free(h->messages);
    strbuf_done(&h->violation);
    *h = (struct sim_history){0};
}

void sim_history_broken(struct sim_history *h, const char *format, ...)
{
    char text[VIOLATION_SIZE];
    va_list arguments;
    if (h->violation.size > 0)
        return;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    strbuf_add_text(&h->violation, text);
}

/* Grows the array, zero-filled, so that it has the index `at`. */
static void *history_grow(void *items, size_t *count, uint64_t at, size_t item_size)
{
    if (at < *count)
        return items;
    const size_t wanted = (size_t)(at + 1) * 2;
    char *larger = mem_resized(items, wanted, item_size);
    memset(larger + *count * item_size, 0, (wanted - *count) * item_size);
    *count = wanted;
    return larger;
}

void sim_history_leader(struct sim_history *h, uint64_t term, uint64_t node)
{
    h->leaders = history_grow(h->leaders, &h->term_count, term, sizeof(*h->leaders));
    if (!h->is_forked && h->leaders[term] && h->leaders[term] != node)
        sim_history_broken(h, "term %" PRIu64 " has two leaders: %" PRIu64 " and %" PRIu64,
                           term, h->leaders[term], node);
    h->leaders[term] = node;
}

void sim_history_voted(struct sim_history *h, uint64_t voter, uint64_t term, uint64_t candidate)
{
    h->votes = history_grow(h->votes, &h->voter_count, voter, sizeof(*h->votes));
    struct sim_history_vote *last = &h->votes[voter];
    if (!h->is_forked && last->term == term && last->candidate != candidate)
        sim_history_broken(
            h, "node %" PRIu64 " voted for %" PRIu64 " and %" PRIu64 " in term %" PRIu64, voter,
            last->candidate, candidate, term);
    if (term > last->term)
        *last = (struct sim_history_vote){.term = term, .candidate = candidate};
}

void sim_history_applied(struct sim_history *h, uint64_t index, uint64_t hash)
{
    h->hashes = history_grow(h->hashes, &h->index_count, index, sizeof(*h->hashes));
    if (!h->is_forked && h->hashes[index] && h->hashes[index] != hash)
        sim_history_broken(h, "two states at index %" PRIu64, index);
    h->hashes[index] = hash;
}

void sim_history_ended(struct sim_history *h, uint64_t began, uint64_t index)
{
    if (!h->is_forked && index < began)
        sim_history_broken(
            h, "an operation at index %" PRIu64 " began after one at %" PRIu64 " had ended",
            index, began);
    if (index > h->completed)
        h->completed = index;
}

void sim_history_message(struct sim_history *h, size_t number, enum sim_history_message what)
{
    h->messages = history_grow(h->messages, &h->message_count, number, 1);
    h->messages[number] = (uint8_t)what;
}

/* Counts the rows of each message number in a state. Returns the length of *ret_seen. */
static size_t history_count(struct sim_history *h, const struct statedb *state, uint64_t node,
                            uint8_t **ret_seen)
{
    struct statedb_scan *scan = NULL;
    struct span key, value;
    uint8_t *seen = NULL;
    size_t count = 0;
    (void)statedb_scan_open(statedb_view(state), KEYSPACE_MESSAGES, SPAN(""), SPAN_NONE, false,
                            &scan);
    while (statedb_scan_next(scan, &key, &value)) {
        Store__MessageRow *row =
            store__message_row__unpack(NULL, value.size, (const uint8_t *)value.ptr);
        const size_t number = row ? strtoull(row->id, NULL, 10) : 0;
        seen = history_grow(seen, &count, number, 1);
        if (!row || seen[number]++)
            sim_history_broken(h, "node %" PRIu64 " has message %zu twice", node, number);
        if (row)
            store__message_row__free_unpacked(row, NULL);
    }
    (void)statedb_scan_close(scan);
    *ret_seen = seen;
    return count;
}

void sim_history_check_messages(struct sim_history *h, const struct statedb *state,
                                uint64_t node)
{
    uint8_t *seen = NULL;
    const size_t count = history_count(h, state, node, &seen);
    for (size_t i = 0; i < h->message_count; i++) {
        const bool exists = i < count && seen[i];
        if (!exists && h->messages[i] == SIM_HISTORY_ACKNOWLEDGED)
            sim_history_broken(h, "node %" PRIu64 " has lost message %zu, acknowledged before",
                               node, i);
        if (exists && h->messages[i] == SIM_HISTORY_REFUSED)
            sim_history_broken(h, "node %" PRIu64 " has message %zu, refused before", node, i);
    }
    free(seen);
}
