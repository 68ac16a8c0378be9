/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_session.h"

#include <limits.h>

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_device_row.h"
#include "replication/apply/apply_event.h"
#include "replication/apply/chat/apply_dedupe.h"
#include "replication/apply/chat/apply_mark.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/raft/level_past.h"
#include "replication/read/read.h"

enum {
    SESSION_RESOURCE_MAX = 1023, /* RFC 6122, 2.4: bytes of a resource part */
    SESSION_MARKS_MAX = 32768,   /* marks per command; no more fit in 1 MiB */
    SESSION_REFUSED_MAX = 16,    /* refused changes that are remembered */
    SESSION_CLAIMS_MAX = 8,      /* earlier claims whose h is retained */
};

static struct span session_row_bytes(ProtobufCBinaryData data)
{
    return span_of(data.data, data.len);
}

static struct span session_row_id(const Store__SessionRow *row)
{
    return session_row_bytes(row->session_id);
}

Store__SessionRow *apply_session_find(struct apply *a, struct span id)
{
    if (id.size != KEYSPACE_SESSION_SIZE)
        return NULL;
    keyspace_session(&a->key, a->group, id);
    Store__SessionRow *row = APPLY_GET(a, KEYSPACE_SESSIONS, store__session_row);
    return row && row->session_id.len == KEYSPACE_SESSION_SIZE ? row : NULL;
}

void apply_session_put(struct apply *a, const Store__SessionRow *row)
{
    keyspace_session(&a->key, a->group, session_row_id(row));
    apply_put(a, KEYSPACE_SESSIONS, &row->base);
}

char *apply_session_address(struct apply *a)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};

    strbuf_printf(&address, "%s/%s", a->session->user, a->session->resource);
    return apply_text(a, strbuf_span(&address));
}

static void session_row_repeat_refusal(struct apply *a, const Store__SessionRow *row,
                                       uint64_t n)
{
    for (size_t i = 0; i < row->n_refused; i++) {
        if (row->refused[i]->n != n)
            continue;
        apply_outcome(a, (Store__Result__Outcome)row->refused[i]->outcome);
        a->result->reason = row->refused[i]->reason;
        a->result->is_repeated = true;
    }
}

void apply_session_note_refusal(struct apply *a)
{
    const Store__Result__Outcome outcome = a->result->outcome;

    if (outcome == STORE__RESULT__OUTCOME__DONE || outcome == STORE__RESULT__OUTCOME__DUPLICATE)
        return;
    Store__SessionRow *row = apply_session_find(a, session_row_id(a->session));
    if (!row || !row->is_resumable || !apply_has_level(a, LEVEL_SESSION_REFUSALS))
        return;

    Store__RefusedChange newest = STORE__REFUSED_CHANGE__INIT;
    Store__RefusedChange *list[SESSION_REFUSED_MAX] = {&newest};
    Store__SessionRow changed = *row;
    newest.n = row->durable_n;
    newest.outcome = (uint32_t)outcome;
    newest.reason = a->result->reason;
    changed.refused = list;
    changed.n_refused = 1;
    for (size_t i = 0; i < row->n_refused && changed.n_refused < SESSION_REFUSED_MAX; i++)
        if (row->refused[i]->n > row->safe) /* the client does not resend the others */
            list[changed.n_refused++] = row->refused[i];
    if (newest.n > row->safe)
        apply_session_put(a, &changed);
}

bool apply_session_origin(struct apply *a, const Store__Origin *origin)
{
    if (!origin || origin->session_id.len == 0)
        return true; /* not requested by a client session */

    Store__SessionRow *row = apply_session_find(a, session_row_bytes(origin->session_id));
    Store__Result__Outcome outcome = STORE__RESULT__OUTCOME__DONE;
    if (!row || row->ended_us || origin->epoch != row->epoch)
        outcome = STORE__RESULT__OUTCOME__STALE;
    else if (origin->n == 0 || origin->prev >= origin->n)
        outcome = STORE__RESULT__OUTCOME__MALFORMED;
    else if (origin->n <= row->durable_n)
        outcome = STORE__RESULT__OUTCOME__DUPLICATE;
    else if (origin->prev != row->durable_n)
        outcome = STORE__RESULT__OUTCOME__GAP;
    apply_outcome(a, outcome);
    if (outcome == STORE__RESULT__OUTCOME__DUPLICATE)
        session_row_repeat_refusal(a, row, origin->n);
    if (outcome != STORE__RESULT__OUTCOME__DONE)
        return false;

    /* The stanza counts as handled even if the command is refused. */
    row->durable_n = origin->n;
    if (origin->n > row->spooled_n)
        row->n_spooled_ids = 0;
    if (origin->safe > row->safe)
        row->safe = origin->safe;
    apply_session_put(a, row);
    a->session = row;
    return true;
}

/* ---- Ending sessions --------------------------------------------------------------------- */

static void session_row_feed(struct apply *a, const Store__SessionRow *row,
                             Store__FeedRow__Kind kind)
{
    Store__FeedRow feed = STORE__FEED_ROW__INIT;

    feed.kind = kind;
    feed.user = row->user;
    feed.session_id = row->session_id;
    apply_feed(a, &feed);
}

static void session_row_delete_ended(struct apply *a, const Store__SessionRow *row)
{
    if (row->ended_us == 0)
        return;
    keyspace_ended(&a->key, a->group, row->ended_us, session_row_id(row));
    apply_delete(a, KEYSPACE_ENDED);
}

void apply_session_erase(struct apply *a, const Store__SessionRow *row)
{
    apply_occupant_release_rooms(a, row);
    session_row_delete_ended(a, row);
    apply_mark_forget(a, session_row_id(row));
    keyspace_session(&a->key, a->group, session_row_id(row));
    apply_delete(a, KEYSPACE_SESSIONS);
    keyspace_session_of(&a->key, a->group, span_text(row->user), session_row_id(row));
    apply_delete(a, KEYSPACE_SESSIONS_OF);
}

static void session_row_set_last_seen(struct apply *a, const Store__SessionRow *row)
{
    const struct span user = span_text(row->user);
    Store__CountersRow *counters = apply_counters(a, user);

    if (row->ended_us) /* last_seen_us was set when it ended */
        return;
    counters->last_seen_us = a->stamp_us;
    apply_counters_put(a, user, counters);
}

/* Ends a session. With is_kept, its row and marks stay so that a late h can be interpreted. */
static void session_row_close(struct apply *a, Store__SessionRow *row, bool is_kept)
{
    session_row_set_last_seen(a, row);
    apply_occupant_end(a, row);
    if (row->bounce_count > 0)
        apply_message_drop_of_session(a, span_text(row->user), session_row_id(row));
    if (!is_kept) {
        apply_session_erase(a, row);
        return;
    }
    session_row_delete_ended(a, row);
    row->ended_us = a->stamp_us ? a->stamp_us : 1;
    row->bounce_count = 0;
    apply_session_put(a, row);
    keyspace_ended(&a->key, a->group, row->ended_us, session_row_id(row));
    apply_put_bytes(a, KEYSPACE_ENDED, SPAN(""));
}

/* Records a failed resumption. From now on, the user's messages may be duplicates. */
static void session_row_fail(struct apply *a, Store__SessionRow *row)
{
    const struct span user = span_text(row->user);
    Store__CountersRow *counters = apply_counters(a, user);

    counters->resume_failed_us = a->stamp_us ? a->stamp_us : 1;
    apply_counters_put(a, user, counters);
    if (!row->is_resume_failed) /* only once, or it would undo later reassignments */
        apply_dedupe_resume_failed(a, row);
    row->is_resume_failed = true;
    apply_occupant_keep_rooms(a, row);
}

size_t apply_session_list_all(struct apply *a, struct span user, Store__SessionRow ***ret_rows)
{
    keyspace_text(&a->key, a->group, user);
    const struct apply_list ids = apply_list_prefix(a, KEYSPACE_SESSIONS_OF, SIZE_MAX);
    Store__SessionRow **rows = arena_zeroed(a->arena, (ids.count + 1) * sizeof(void *));
    size_t count = 0;

    for (size_t i = 0; i < ids.count; i++) {
        Store__SessionRow *row =
            apply_session_find(a, keyspace_tail(ids.rows[i].key, KEYSPACE_SESSION_SIZE));
        if (row)
            rows[count++] = row;
    }
    *ret_rows = rows;
    return count;
}

/* The user's active sessions, in the order of their ids. */
static size_t session_row_list(struct apply *a, struct span user, Store__SessionRow ***ret_rows)
{
    const size_t all_count = apply_session_list_all(a, user, ret_rows);
    size_t count = 0;

    for (size_t i = 0; i < all_count; i++)
        if (!(*ret_rows)[i]->ended_us)
            (*ret_rows)[count++] = (*ret_rows)[i];
    return count;
}

void apply_session_end(struct apply *a, const Store__SessionEnd *c)
{
    Store__SessionRow *row = apply_session_find(a, session_row_bytes(c->session_id));
    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (row->epoch != c->epoch) {
        apply_outcome(a, STORE__RESULT__OUTCOME__STALE);
        return;
    }
    a->result->session = row;
    const bool has_ended = row->ended_us != 0;
    if (has_ended && !c->has_client_h) {
        apply_outcome(a, STORE__RESULT__OUTCOME__DUPLICATE);
        return;
    }
    if (c->has_client_h) {
        apply_mark_take(a, row, c->client_h, false);
        apply_mark_forget(a, session_row_id(row));
        row->client_h = c->client_h;
    }
    if (c->is_resume_failed)
        session_row_fail(a, row);
    if (!has_ended)
        session_row_feed(a, row, STORE__FEED_ROW__KIND__SESSION_ENDED);
    /* Without a quorum, a client can enable resumption and the row not show it. */
    const bool is_resumable =
        row->is_resumable || (row->is_resume_failed && apply_has_level(a, LEVEL_COPY_CONTENT));
    session_row_close(a, row, is_resumable && (row->is_resume_failed || !c->has_client_h));
    if (!has_ended && c->has_client_h && !c->is_resume_failed)
        apply_dedupe_session_closed(a, row);
}

size_t apply_session_sent(struct apply *a, struct span user)
{
    Store__SessionRow **rows = NULL;
    const size_t count = session_row_list(a, user, &rows);
    size_t most = 0;

    for (size_t i = 0; i < count; i++) {
        const size_t sent = apply_mark_count(a, session_row_id(rows[i]));
        most = MAX(sent, most);
    }
    return most;
}

bool apply_session_exists(struct apply *a, struct span user)
{
    Store__SessionRow **rows = NULL;
    return session_row_list(a, user, &rows) > 0;
}

Store__SessionRow *apply_session_of_address(struct apply *a, struct span address)
{
    const struct span user = address_bare_of(address);
    Store__SessionRow **rows = NULL;
    const size_t count = user.size < address.size ? session_row_list(a, user, &rows) : 0;

    for (size_t i = 0; i < count; i++)
        if (span_is(span_from(address, user.size + 1), rows[i]->resource))
            return rows[i];
    return NULL;
}

void apply_session_end_all(struct apply *a, struct span user, struct span keep_id)
{
    Store__SessionRow **rows = NULL;
    const size_t count = session_row_list(a, user, &rows);

    for (size_t i = 0; i < count; i++) {
        if (span_equal(session_row_id(rows[i]), keep_id))
            continue;
        session_row_feed(a, rows[i], STORE__FEED_ROW__KIND__SESSION_ENDED);
        session_row_close(a, rows[i], rows[i]->is_resumable);
    }
}

void apply_session_forget(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    const struct apply_list ids = apply_list_prefix(a, KEYSPACE_SESSIONS_OF, SIZE_MAX);

    for (size_t i = 0; i < ids.count; i++) {
        const Store__SessionRow *row =
            apply_session_find(a, keyspace_tail(ids.rows[i].key, KEYSPACE_SESSION_SIZE));
        if (row && !row->ended_us)
            apply_event_session(a, "session.ended", row);
        if (row) {
            apply_occupant_end(a, row);
            apply_session_erase(a, row);
        }
        apply_delete_key(a, KEYSPACE_SESSIONS_OF, ids.rows[i].key);
    }
}

/* ---- Claims ----------------------------------------------------------------------------- */

/* A bind and a resumption both require an existing, enabled account (M22). */
static bool session_row_may_claim(struct apply *a, const Store__SessionClaim *c)
{
    const size_t resource_size = strlen(c->resource);
    const bool is_good =
        c->session_id.len == KEYSPACE_SESSION_SIZE && apply_is_bare(span_text(c->user)) &&
        resource_size <= SESSION_RESOURCE_MAX && (resource_size > 0 || c->expected_epoch > 0);
    if (!is_good) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return false;
    }
    const Store__UserRow *user = apply_user(a, span_text(c->user));
    if (user && !user->is_disabled && !user->is_im_disabled &&
        apply_device_row_use(a, c->user, c->device_password))
        return true;
    apply_refuse(a, user ? REFUSAL_DISABLED : REFUSAL_NO_SUCH_USER);
    return false;
}

static void session_row_replace(struct apply *a, Store__SessionRow *row)
{
    session_row_feed(a, row, STORE__FEED_ROW__KIND__SESSION_REPLACED);
    session_row_close(a, row, row->is_resumable);
}

static bool session_row_is_detached(const Store__SessionClaim *c, const Store__SessionRow *row)
{
    for (size_t i = 0; i < c->n_detached; i++)
        if (span_equal(session_row_bytes(c->detached[i]), session_row_id(row)))
            return true;
    return false;
}

/* Whether session a is evicted before b when the user has too many. */
static bool session_row_goes_first(const Store__SessionClaim *c, const Store__SessionRow *a,
                                   const Store__SessionRow *b)
{
    const bool is_a = session_row_is_detached(c, a), is_b = session_row_is_detached(c, b);
    return is_a != is_b ? is_a : a->claim_index < b->claim_index;
}

/* Makes room for a new session. Ends the one with the same resource, then the oldest ones until
 * the limit is met, detached sessions first. */
static void session_row_make_space(struct apply *a, const Store__SessionClaim *c,
                                   Store__SessionRow **rows, size_t count)
{
    size_t left = 0;

    for (size_t i = 0; i < count; i++) {
        if (strcmp(rows[i]->resource, c->resource) == 0)
            session_row_replace(a, rows[i]);
        else
            rows[left++] = rows[i];
    }
    while (c->sessions_max > 0 && left >= c->sessions_max) {
        size_t oldest = 0;
        for (size_t i = 1; i < left; i++)
            if (session_row_goes_first(c, rows[i], rows[oldest]))
                oldest = i;
        session_row_replace(a, rows[oldest]);
        rows[oldest] = rows[--left];
    }
}

/* A delayed claim must not replace a newer session that its client has bound since. */
static bool session_row_is_late(const Store__SessionClaim *c, Store__SessionRow *const *rows,
                                size_t count)
{
    for (size_t i = 0; c->seen_index && i < count; i++)
        if (rows[i]->bind_index > c->seen_index && strcmp(rows[i]->resource, c->resource) == 0)
            return true;
    return false;
}

static void session_row_bind(struct apply *a, const Store__SessionClaim *c)
{
    if (apply_session_find(a, session_row_bytes(c->session_id))) {
        apply_outcome(a, STORE__RESULT__OUTCOME__EXISTS);
        return;
    }
    Store__SessionRow **rows = NULL;
    const size_t count = session_row_list(a, span_text(c->user), &rows);
    if (session_row_is_late(c, rows, count)) {
        apply_refuse(a, REFUSAL_NEWER_SESSION);
        return;
    }
    session_row_make_space(a, c, rows, count);

    Store__SessionRow *row = RPC_MESSAGE_NEW(a->arena, store__session_row);
    row->session_id = c->session_id;
    row->user = c->user;
    row->resource = c->resource;
    row->epoch = 1;
    row->node_id = c->node_id;
    row->node_epoch = c->node_epoch;
    row->claim_index = row->bind_index = row->position = a->index;
    row->is_resumable = c->is_resumable;
    row->claimed_us = a->stamp_us;
    row->has_mark_rows = true;
    row->device_password = c->device_password;
    apply_event_session(a, "session.started", row);
    apply_session_put(a, row);
    keyspace_session_of(&a->key, a->group, span_text(c->user), session_row_id(row));
    apply_put_bytes(a, KEYSPACE_SESSIONS_OF, SPAN(""));
    a->result->session = row;
}

/* Retains the h of earlier claims, because a message may still be committed whose early copy
 * was sent under an earlier epoch. */
static void session_row_remember_h(struct apply *a, Store__SessionRow *row)
{
    if (row->epoch == 1) /* never resumed */
        return;
    uint64_t *list = arena_zeroed(a->arena, SESSION_CLAIMS_MAX * sizeof(*list));
    size_t count = 0;
    list[count++] = row->claim_h;
    for (size_t i = 0; i < row->n_former_claim_h && count < SESSION_CLAIMS_MAX; i++)
        list[count++] = row->former_claim_h[i];
    row->former_claim_h = list;
    row->n_former_claim_h = count;
}

static void session_row_resume(struct apply *a, const Store__SessionClaim *c)
{
    Store__SessionRow *row = apply_session_find(a, session_row_bytes(c->session_id));
    if (!row || row->ended_us || strcmp(row->user, c->user) != 0 || !row->is_resumable) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (row->epoch != c->expected_epoch) {
        apply_outcome(a, STORE__RESULT__OUTCOME__STALE);
        return;
    }
    apply_mark_take(a, row, c->client_h, false);
    apply_mark_forget(a, session_row_id(row));
    row->has_mark_rows = true; /* no old-format mark rows remain */
    session_row_remember_h(a, row);
    (void)apply_device_row_use(a, row->user, row->device_password);
    row->epoch++;
    row->node_id = c->node_id;
    row->node_epoch = c->node_epoch;
    row->claim_index = a->index;
    if (c->safe > row->safe)
        row->safe = c->safe;
    row->client_h = row->claim_h = c->client_h; /* the new owner counts from here */
    row->claimed_us = a->stamp_us;
    apply_session_put(a, row);
    a->result->session = row;
}

void apply_session_claim(struct apply *a, const Store__SessionClaim *c)
{
    if (!session_row_may_claim(a, c))
        return;
    if (c->expected_epoch == 0)
        session_row_bind(a, c);
    else
        session_row_resume(a, c);
}

/* ---- Batches ---------------------------------------------------------------------------- */

static Store__Result__Outcome *session_row_rows(struct apply *a, size_t count)
{
    a->result->rows = arena_zeroed(a->arena, (count + 1) * sizeof(a->result->rows[0]));
    a->result->n_rows = count;
    return a->result->rows;
}

/* The active session if it has this epoch, or NULL. Updates from a former owner are ignored. */
static Store__SessionRow *session_row_current(struct apply *a, ProtobufCBinaryData id,
                                              uint64_t epoch)
{
    Store__SessionRow *row = apply_session_find(a, session_row_bytes(id));
    return row && !row->ended_us && row->epoch == epoch ? row : NULL;
}

void apply_session_marks(struct apply *a, const Store__SendMarks *c)
{
    if (c->n_marks > SESSION_MARKS_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__Result__Outcome *outcomes = session_row_rows(a, c->n_marks);
    struct apply_mark_row current = {0};
    const Store__SendMark *former = NULL;
    const Store__SessionRow *row = NULL;
    for (size_t i = 0; i < c->n_marks; i++) {
        const Store__SendMark *m = c->marks[i];
        const struct span id = session_row_bytes(m->session_id);
        if (!former || m->epoch != former->epoch ||
            !span_equal(id, session_row_bytes(former->session_id)))
            row = session_row_current(a, m->session_id, m->epoch);
        former = m;
        if (!row || m->seq <= row->client_h || (m->message == 0) != m->is_reserved ||
            m->message >= a->index)
            outcomes[i] = STORE__RESULT__OUTCOME__STALE;
        else
            apply_mark_add(
                a, &current, id,
                (struct apply_mark){m->seq, m->message, m->is_early, m->is_reserved});
    }
    apply_mark_flush(a, &current);
}

bool apply_session_sent_early(struct apply *a, const Store__SendMark *m)
{
    const Store__SessionRow *row = apply_session_find(a, session_row_bytes(m->session_id));
    struct apply_mark_row current = {0};
    if (!row || row->ended_us || m->seq == 0)
        return false;
    if (row->epoch != m->epoch)
        return !m->is_reserved && m->seq <= read_session_h_of(row, m->epoch);
    if (m->seq <= row->client_h)
        return !m->is_reserved;
    apply_mark_add(a, &current, session_row_id(row),
                   (struct apply_mark){m->seq, a->index, !m->is_reserved, m->is_reserved});
    apply_mark_flush(a, &current);
    return false;
}

static void session_row_progress(struct apply *a, Store__SessionRow *row,
                                 const Store__SessionProgress *p)
{
    if (p->safe > row->safe)
        row->safe = p->safe;
    if (p->is_resumable)
        row->is_resumable = true;
    if (p->has_client_h && p->client_h > row->client_h) {
        apply_mark_take(a, row, p->client_h, p->is_in_order);
        row->client_h = p->client_h;
    }
    for (size_t i = 0; i < p->n_delivered; i++) {
        apply_message_delivered(a, span_text(row->user), p->delivered[i]);
        if (p->delivered[i] > row->position && p->delivered[i] < a->index)
            row->position = p->delivered[i];
    }
    apply_session_put(a, row);
}

/* An ended session's row answers a late resumption, so it still takes a higher safe count. */
static void session_row_final_count(struct apply *a, const Store__SessionProgress *p)
{
    Store__SessionRow *row = apply_session_find(a, session_row_bytes(p->session_id));
    if (!row || row->epoch != p->epoch || p->safe <= row->safe ||
        !apply_has_level(a, LEVEL_SAFE_COUNTS))
        return;
    row->safe = p->safe;
    apply_session_put(a, row);
}

void apply_session_progress(struct apply *a, const Store__Progress *c)
{
    if (c->n_sessions > SESSION_MARKS_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__Result__Outcome *outcomes = session_row_rows(a, c->n_sessions);
    for (size_t i = 0; i < c->n_sessions; i++) {
        const Store__SessionProgress *p = c->sessions[i];
        Store__SessionRow *row = session_row_current(a, p->session_id, p->epoch);
        if (row) {
            session_row_progress(a, row, p);
        } else {
            session_row_final_count(a, p);
            outcomes[i] = STORE__RESULT__OUTCOME__STALE;
        }
    }
    for (size_t i = 0; i < c->n_gates; i++)
        apply_message_taken(a, span_text(c->gates[i]->domain), c->gates[i]->last);
}
