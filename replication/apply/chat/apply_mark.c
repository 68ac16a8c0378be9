/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_mark.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_message.h"

/* Maximum rows that are looked up by key. A larger step of h uses a scan. */
enum { MARK_LOOKS_MAX = 16 };

static uint64_t mark_first(uint64_t seq)
{
    return seq - seq % KEYSPACE_MARKS_CHUNK;
}

/* The bit for a stanza number in MarkRow.early. */
static uint64_t mark_bit(uint32_t number)
{
    return UINT64_C(1) << number % KEYSPACE_MARKS_CHUNK;
}

static struct span mark_session_id(const Store__SessionRow *session)
{
    return span_of(session->session_id.data, session->session_id.len);
}

static size_t mark_count(const Store__MarkRow *row)
{
    return MIN(row->n_seqs, row->n_messages);
}

/* ---- Adding ----------------------------------------------------------------------------- */

/* Reallocates the row's arrays with space for a full row. */
static void mark_make_space(struct apply *a, Store__MarkRow *row)
{
    uint32_t *seqs = arena_zeroed(a->arena, KEYSPACE_MARKS_CHUNK * sizeof(*seqs));
    uint64_t *messages = arena_zeroed(a->arena, KEYSPACE_MARKS_CHUNK * sizeof(*messages));
    size_t count = 0;

    if (row->message > 0) /* old format: one mark, whose number is the row's key */
        messages[count++] = row->message;
    for (size_t i = 0; i < mark_count(row) && count < KEYSPACE_MARKS_CHUNK; i++) {
        seqs[count] = row->seqs[i];
        messages[count++] = row->messages[i];
    }
    row->message = 0;
    row->seqs = seqs;
    row->messages = messages;
    row->n_seqs = row->n_messages = count;
}

static void mark_load(struct apply *a, struct apply_mark_row *current, struct span id,
                      uint64_t first)
{
    keyspace_mark(&a->key, a->group, id, first);
    const Store__MarkRow *row = APPLY_GET(a, KEYSPACE_MARKS, store__mark_row);

    store__mark_row__init(&current->row);
    if (row)
        current->row = *row;
    current->id = id;
    current->first = first;
    current->is_new = !row;
    mark_make_space(a, &current->row);
}

void apply_mark_add(struct apply *a, struct apply_mark_row *current, struct span id,
                    struct apply_mark mark)
{
    const uint64_t first = mark_first(mark.seq);

    if (span_is_none(current->id) || current->first != first || !span_equal(current->id, id)) {
        apply_mark_flush(a, current);
        mark_load(a, current, id, first);
    }
    Store__MarkRow *row = &current->row;
    const uint32_t number = (uint32_t)(mark.seq - first);
    size_t at = row->n_seqs; /* marks arrive in order, except for repeats */
    while (at > 0 && row->seqs[at - 1] >= number)
        at--;
    const bool exists = at < row->n_seqs && row->seqs[at] == number;
    if (!exists && row->n_seqs == KEYSPACE_MARKS_CHUNK)
        return; /* invalid stored row: it has a number twice */
    if (exists && mark.is_reserved && (mark.message || !(row->reserved & mark_bit(number))))
        return;
    if (!exists) {
        for (size_t i = row->n_seqs; i > at; i--) {
            row->seqs[i] = row->seqs[i - 1];
            row->messages[i] = row->messages[i - 1];
        }
        row->n_messages = ++row->n_seqs;
    }
    row->seqs[at] = number;
    row->messages[at] = mark.message;
    row->early &= ~mark_bit(number);
    if (mark.is_early)
        row->early |= mark_bit(number);
    row->reserved &= ~mark_bit(number);
    if (mark.is_reserved)
        row->reserved |= mark_bit(number);
}

void apply_mark_flush(struct apply *a, struct apply_mark_row *current)
{
    if (span_is_none(current->id))
        return;
    keyspace_mark(&a->key, a->group, current->id, current->first);
    if (current->is_new)
        apply_put_new(a, KEYSPACE_MARKS, &current->row.base);
    else
        apply_put(a, KEYSPACE_MARKS, &current->row.base);
    current->id = SPAN_NONE;
}

/* ---- Acknowledging ----------------------------------------------------------------------- */

static void mark_delivered(struct apply *a, Store__SessionRow *session, uint64_t message)
{
    apply_message_delivered(a, span_text(session->user), message);
    if (message > session->position)
        session->position = message;
}

/* Removes the marks up to h from the row that starts at `first`. An empty row stays while marks
 * can still be added to it, because most sessions have only a few marks at a time. */
static void mark_take_row(struct apply *a, Store__SessionRow *session, Store__MarkRow *row,
                          uint64_t first, uint64_t h, bool is_in_order)
{
    const uint64_t early = row->early | (is_in_order ? 0 : row->reserved);
    const bool has_one = row->message > 0 && first <= h;
    size_t count = 0;

    if (has_one)
        mark_delivered(a, session, row->message);
    for (; count < mark_count(row) && first + row->seqs[count] <= h; count++) {
        if (row->messages[count] == 0)
            continue; /* a cancelled reservation */
        if (early & mark_bit(row->seqs[count]))
            apply_message_had_early(a, session, row->messages[count]);
        else
            mark_delivered(a, session, row->messages[count]);
    }
    if (row->message > 0 && !has_one)
        return; /* h is before this row */

    keyspace_mark(&a->key, a->group, mark_session_id(session), first);
    if (has_one || h - first >= KEYSPACE_MARKS_CHUNK - 1) {
        apply_delete(a, KEYSPACE_MARKS);
    } else if (count > 0) {
        row->n_seqs = row->n_messages = mark_count(row) - count;
        row->seqs += count;
        row->messages += count;
        apply_put(a, KEYSPACE_MARKS, &row->base);
    }
}

/* The same for all rows up to h, by a scan. This also finds the single-mark rows of earlier
 * builds. */
static void mark_take_scanned(struct apply *a, Store__SessionRow *session, uint64_t h,
                              bool is_in_order)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    keyspace_mark(&upper, a->group, mark_session_id(session), h);
    strbuf_add_byte(&upper, '\0'); /* the first key after h */
    keyspace_session(&a->key, a->group, mark_session_id(session));
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_MARKS, strbuf_span(&upper), SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        Store__MarkRow *row = APPLY_UNPACK(a, rows.rows[i].value, store__mark_row);
        if (!row)
            return;
        mark_take_row(a, session, row, keyspace_tail_u64(rows.rows[i].key, sizeof(uint64_t)), h,
                      is_in_order);
    }
}

void apply_mark_take(struct apply *a, Store__SessionRow *session, uint64_t h, bool is_in_order)
{
    if (h <= session->client_h)
        return; /* all marks are above client_h */

    const uint64_t first = mark_first(session->client_h + 1), last = mark_first(h);
    if (!session->has_mark_rows ||
        (last - first) / KEYSPACE_MARKS_CHUNK >= (uint64_t)MARK_LOOKS_MAX) {
        mark_take_scanned(a, session, h, is_in_order);
        return;
    }
    for (uint64_t at = first; at <= last; at += KEYSPACE_MARKS_CHUNK) {
        keyspace_mark(&a->key, a->group, mark_session_id(session), at);
        Store__MarkRow *row = APPLY_GET(a, KEYSPACE_MARKS, store__mark_row);
        if (row)
            mark_take_row(a, session, row, at, h, is_in_order);
        if (last - at < KEYSPACE_MARKS_CHUNK)
            return; /* prevents an overflow of at */
    }
}

size_t apply_mark_count(struct apply *a, struct span id)
{
    size_t count = 0;

    keyspace_session(&a->key, a->group, id);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MARKS, SIZE_MAX);
    for (size_t i = 0; i < rows.count; i++) {
        const Store__MarkRow *row = APPLY_UNPACK(a, rows.rows[i].value, store__mark_row);
        for (size_t k = 0; row && k < mark_count(row); k++)
            count += row->messages[k] > 0;
        count += row && row->message > 0;
    }
    return count;
}

void apply_mark_forget(struct apply *a, struct span id)
{
    keyspace_session(&a->key, a->group, id);
    apply_delete_prefix(a, KEYSPACE_MARKS);
}
