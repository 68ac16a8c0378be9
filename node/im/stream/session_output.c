/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/session_output.h"

#include <stdlib.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/receipt_relay.h"
#include "node/im/presence/occupation.h"
#include "node/im/presence/pep_notify.h"
#include "node/im/remote/remote_presence.h"
#include "node/im/session/abandoned_session.h"
#include "node/im/session/session_teardown.h"
#include "replication/read/read.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_wall.h"
#include "replication/state/statedb_damage.h"

enum { SESSION_OUTPUT_KEPT_MAX = 16384 }; /* bytes of the buffer for rendering */

static bool session_output_is_status(const struct outbound_queue_item *item)
{
    return item->can_wait && !item->message &&
           !(item->packet && packet_is_message(item->packet));
}

static void session_output_add(struct session *s, struct outbound_queue_item *item)
{
    const bool is_status = session_output_is_status(item);
    if (s->is_ending || (s->will_end && is_status)) {
        outbound_queue_item_free(item);
        return;
    }
    if (item->message)
        user_row_hold(s->user, item->message);
    outbound_queue_add(&s->outbound, item);
    if (s->reservation.packet)
        send_marks_queued(s, item);
    const struct cluster_settings *settings = &s->worker->settings;
    const struct outbound_queue_limits limits = {settings->unread_stanzas,
                                                 settings->unread_max};
    if (outbound_queue_is_over(&s->outbound, &limits))
        session_teardown_close_later(s, SESSION_END_OVERFLOW);

    if (!(is_status || item->is_groupchat) ||
        !output_batch_defers(s, is_status ? OUTPUT_BATCH_STATUS : OUTPUT_BATCH_MESSAGE))
        session_output_pump(s);
}

/* Whether a device confirmed the stored message, which is older than this session. It may be
 * the session's own device. A provisional session meets such messages while its node catches
 * up. */
static bool session_output_was_delivered(const struct session *s, const struct packet *p)
{
    if (s->live.bound_us <= p->stamp_us)
        return false;
    return p->is_delivered ||
           (span_is_none(p->room) && (s->live.epoch == 0 || p->index < s->live.bound_index) &&
            read_inbox_has(im_view(s->worker->im), s->live.bare, p->index) == 0);
}

/* Returns a reference. A message that is not stored gets a time, because a resend needs one. */
static struct packet *session_output_timed(const struct session *s, struct packet *p)
{
    if (p->stamp_us || !s->is_resumable || p->kind >= PACKET_ERROR || p->has_no_content)
        return packet_ref(p);
    struct packet *copy = packet_new(p);
    copy->stamp_us = wallclock_us();
    return copy;
}

void session_output_packet(struct session *s, struct packet *p, enum packet_wrap wrap,
                           bool is_delayed, bool is_row)
{
    if (p->kind >= PACKET_AVAILABLE)
        occupation_note_answer(s->user, p->from, p->to, p->kind == PACKET_AVAILABLE);
    if (packet_is_presence(p))
        remote_presence_seen_occupant(s->user, p);
    if (is_row && (early_delivery_stored(s, p) || receipt_filter_stored(s, p)))
        return;
    if (is_row && session_output_was_delivered(s, p))
        return;
    if (early_delivery_is(p) && abandoned_session_holds_copy(s->user, p))
        return;
    struct outbound_queue_item *item = outbound_queue_item_new();
    if (early_delivery_is(p) && (s->worker->will_close || !early_delivery_begin(s, p, item))) {
        outbound_queue_item_free(item);
        return;
    }
    item->packet = session_output_timed(s, p);
    item->wrap = wrap;
    item->is_delayed = (p->stamp_us && (is_delayed || p->is_late || item->early)) ||
                       (item->packet->stamp_us && s->outbound.is_frozen);
    item->message = is_row ? p->index : 0;
    item->stored = item->message;
    item->can_wait = !p->is_important && p->kind != PACKET_ERROR &&
                     (packet_is_message(p) || packet_is_presence(p) || p->kind == PACKET_ROOM);
    session_output_add(s, item);
}

void session_output_receipt(struct session *s, struct packet *p, enum packet_wrap wrap,
                            const struct receipt_relay_origin *origin)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    if (s->is_ending || !receipt_filter_relayed(s, p, item)) {
        outbound_queue_item_free(item);
        return;
    }
    item->packet = packet_ref(p);
    item->wrap = wrap;
    item->can_wait = !origin && !p->is_important;
    if (origin) {
        item->origin = mem_zeroed(1, sizeof(*origin));
        *item->origin = *origin;
    }
    session_output_add(s, item);
}

void session_output_entry(struct session *s, struct packet *p, uint64_t entry)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->packet = packet_ref(p);
    item->message = entry;
    item->is_delayed = p->stamp_us != 0;
    session_output_add(s, item);
}

/* By a privacy list, or because it has expired or was purged. An error for the user's own
 * message passes, because it would wait for ever. */
static bool session_output_is_denied(const struct session *s, uint64_t index)
{
    READ_OWNED Store__MessageRow *row = NULL;
    if (read_message(im_view(s->worker->im), index, &row) < 1)
        return false;
    if (!row->is_bounced &&
        read_expiry_hides_undelivered(im_view(s->worker->im), s->live.bare, index, row) == 1)
        return true;
    return s->user->privacy && !row->refusal[0] && !row->is_bounced &&
           user_filters(s->user, &s->live, READ_PRIVACY_MESSAGE, span_text(row->from));
}

void session_output_inbox(struct session *s, uint64_t index)
{
    if (session_output_is_denied(s, index))
        return;
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->message = item->stored = index;
    item->is_delayed = item->is_from_inbox = true;
    session_output_add(s, item);
}

void session_output_presence(struct session *s, struct presence *p)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->presence = presence_ref(p);
    item->can_wait = p->kind <= PRESENCE_UNAVAILABLE;
    session_output_add(s, item);
}

bool session_output_pending_request(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct session *s = arg;
    if (row->is_pending_in &&
        !read_wall_separates(im_view(s->worker->im), s->live.bare, contact) &&
        !user_session_blocks(s->user, &s->live, READ_PRIVACY_OTHER, contact)) {
        const struct presence fields = {
            .kind = PRESENCE_SUBSCRIBE,
            .from = contact,
            .to = s->live.bare,
            .body = span_of(row->pending_body.data ? (const char *)row->pending_body.data : "",
                            row->pending_body.len)};
        struct presence *ask = presence_new(&fields);
        session_output_presence(s, ask);
        presence_unref(ask);
    }
    return true;
}

void session_output_subscription(struct session *s, const Store__FeedRow *row)
{
    struct presence *p = presence_of_row(row, s->live.bare);
    if (p && !user_filters(s->user, &s->live, READ_PRIVACY_OTHER, p->from))
        session_output_presence(s, p);
    presence_unref(p);
}

void session_output_event(struct session *s, struct packet *p, bool is_delayed)
{
    if (s->outbound.other_size + packet_weight(p) > s->worker->settings.unread_max / 2)
        return; /* drop it: a slow client can fetch the item later */
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->packet = packet_ref(p);
    item->event_number = p->event_number;
    item->is_delayed = p->stamp_us && (is_delayed || s->outbound.is_frozen);
    item->can_wait = true;
    session_output_add(s, item);
}

void session_output_wire(struct session *s, struct span wire)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->wire = mem_text(wire.ptr, wire.size);
    item->wire_size = wire.size;
    session_output_add(s, item);
}

void session_output_roster(struct session *s, struct span contact, uint64_t version)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->contact = mem_text(contact.ptr, contact.size);
    item->version = group_backlog_version(s, version);
    session_output_add(s, item);
}

void session_output_blocks(struct session *s, const Store__FeedRow *change)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->change_size = store__feed_row__get_packed_size(change);
    item->change = mem_zeroed(item->change_size + 1, 1);
    store__feed_row__pack(change, item->change);
    session_output_add(s, item);
}

void session_output_bounce(struct session *s, struct packet *p, const char *reason,
                           uint64_t row)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->packet = packet_ref(p);
    item->bounce = reason;
    item->message = item->stored = row;
    session_output_add(s, item);
}

void session_output_refusal(struct session *s, struct packet *p, const char *reason, uint64_t n)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->packet = packet_ref(p);
    item->bounce = reason;
    item->refused_n = n;
    session_output_add(s, item);
}

/* ---- Writing -------------------------------------------------------------------------- */

static void session_output_render_roster(struct session *s,
                                         const struct outbound_queue_item *item,
                                         struct strbuf *wire)
{
    const struct span contact = span_text(item->contact);
    READ_OWNED Store__RosterRow *row = NULL;
    read_roster_shown_item(im_view(s->worker->im), user_name(s->user), contact, &row);
    s->frontend->render_roster_item(s->arg, contact, row, item->version, wire);
}

static void session_output_render_blocks(struct session *s,
                                         const struct outbound_queue_item *item,
                                         struct strbuf *wire)
{
    READ_OWNED Store__FeedRow *change =
        store__feed_row__unpack(NULL, item->change_size, item->change);
    if (change && s->frontend->render_block_push)
        s->frontend->render_block_push(s->arg, change, wire);
}

static void session_output_render(struct session *s, const struct outbound_queue_item *item,
                                  struct strbuf *wire)
{
    if (item->bounce)
        s->frontend->render_bounce(s->arg, item->packet, item->bounce, wire);
    else if (item->packet)
        s->frontend->render_packet(s->arg, item->packet, item->wrap, item->is_delayed, wire);
    else if (item->presence)
        s->frontend->render_presence(s->arg, item->presence, wire);
    else if (item->contact)
        session_output_render_roster(s, item, wire);
    else if (item->change)
        session_output_render_blocks(s, item, wire);
}

/* Whether a resend is rendered anew: with a delay stamp, or from what all recipients share. */
static bool session_output_renders_again(const struct outbound_queue_item *item)
{
    const struct packet *p = item->packet;
    if (item->presence)
        return item->presence->rendering != NULL;
    return p && ((p->stamp_us && !item->bounce) || p->to_at || (item->is_room && p->rendering));
}

/* Takes the worker's buffer, because write() may render for another session. */
static struct strbuf session_output_take_buffer(struct im_worker *w)
{
    struct strbuf wire = w->wire;
    w->wire = (struct strbuf){0};
    strbuf_clear(&wire);
    return wire;
}

static void session_output_return_buffer(struct im_worker *w, struct strbuf *wire)
{
    if (w->wire.data || wire->capacity > SESSION_OUTPUT_KEPT_MAX)
        strbuf_done(wire);
    else
        w->wire = *wire;
}

struct packet *session_output_render_event(struct session *s, const struct packet *event,
                                           size_t unrendered_size, bool is_delayed)
{
    if (!s->frontend || !s->frontend->render_event)
        return NULL;
    struct strbuf wire = session_output_take_buffer(s->worker);
    struct packet fields = *event;
    fields.to_at = (uint32_t)s->frontend->render_event(s->arg, event, is_delayed, &wire);
    fields.unrendered_size = (uint32_t)unrendered_size;
    fields.body = strbuf_span(&wire);
    struct packet *p = packet_new(&fields);
    session_output_return_buffer(s->worker, &wire);
    return p;
}

static void session_output_send(struct session *s, struct outbound_queue_item *item)
{
    struct im_worker *w = s->worker;
    if (item->wire) {
        s->frontend->write(s->arg, item->seq, span_of(item->wire, item->wire_size));
        return;
    }
    struct strbuf wire = session_output_take_buffer(w);
    session_output_render(s, item, &wire);
    if (s->outbound.has_acks && !session_output_renders_again(item)) {
        item->wire = mem_text(wire.data, wire.size);
        item->wire_size = wire.size;
    }
    s->frontend->write(s->arg, item->seq, strbuf_span(&wire));
    session_output_return_buffer(w, &wire);
}

/* After the write, keeps only the data needed for a resend or for teardown. */
static void session_output_evict(struct session *s, struct outbound_queue_item *item)
{
    if (s->outbound.has_acks && !item->wire)
        return;
    if (item->packet && !packet_is_request(item->packet) && !item->early && !item->origin) {
        packet_unref(item->packet);
        item->packet = NULL;
    }
    presence_unref(item->presence);
    item->presence = NULL;
    if (!s->outbound.has_acks) {
        free(item->wire);
        item->wire = NULL;
    }
}

static void session_output_write(struct session *s, struct outbound_queue_item *item)
{
    output_batch_wrote(s);
    if (item->is_from_inbox && item->packet)
        trace_add(s->worker, TRACE_GIVEN, item->packet, s->live.resource);
    if (!session_output_is_status(item) && !item->is_room && !item->is_mirrored)
        s->urgent_seq = item->seq;
    session_output_send(s, item);
    /* No send mark in the log covers these, so only an acknowledgement prevents a duplicate. */
    if ((item->origin || item->early) && s->frontend && s->frontend->request_ack)
        s->frontend->request_ack(s->arg);
    if ((item->contact || item->change) && s->is_resumable) {
        s->push_seq = item->seq;
        progress_touch(s); /* advances the roster mark */
    }
    early_delivery_written(s, item);
    if (item->event_number)
        pep_notify_written(s, item->event_number, item->seq);
    session_output_evict(s, item);
}

/* Whether to skip the message at the head of the backlog: it was already delivered, or was
 * erased. Loads its packet if necessary. Returns 1, 0, or the error of that read. */
static int session_output_is_obsolete(struct session *s, const struct outbound_queue_item *item)
{
    if (!item->message)
        return false;
    const struct user_row *row = user_row(s->user, item->message);
    if (item->is_from_inbox && row && row->is_done)
        return true;
    if (item->packet)
        return false;
    READ_OWNED Store__MessageRow *message = NULL;
    const int rc = read_message(im_view(s->worker->im), item->stored, &message);
    if (rc < 1)
        return rc < 0 ? rc : true;
    struct packet *p = packet_of_row(message, item->stored);
    const bool was_early = !item->bounce && early_delivery_stored(s, p);
    outbound_queue_load(&s->outbound, p);
    return was_early;
}

/* A push of an unreadable item would tell the client that the contact was removed. */
static bool session_output_is_unreadable_push(const struct session *s,
                                              const struct outbound_queue_item *item)
{
    READ_OWNED Store__RosterRow *row = NULL;
    return item && item->contact &&
           read_roster_item(im_view(s->worker->im), user_name(s->user),
                            span_text(item->contact), &row) < 0;
}

/* Returns false if the queue must wait at an unreadable message: the client is about to be sent
 * to a node that has it. Without such a node the message is skipped, and stays in the inbox. */
static bool session_output_skim(struct session *s)
{
    for (;;) {
        struct outbound_queue_item *item = outbound_queue_candidate(&s->outbound);
        if (session_output_is_unreadable_push(s, item)) {
            /* The client logs in again, and asks for its roster with the former version. */
            session_teardown_close_later(s, SESSION_END_CLOSED);
            return false;
        }
        const int rc = item ? session_output_is_obsolete(s, item) : 0;
        if (rc == 0 || (rc < 0 && statedb_damage_is_replaceable(im_view(s->worker->im))))
            return rc == 0;
        user_row_drop(s->user, item->message);
        outbound_queue_discard(&s->outbound);
        if (s->confirmed_count)
            progress_touch(s); /* newer rows may have waited for it */
    }
}

void session_output_pump(struct session *s)
{
    output_batch_forget(s);
    if (s->is_pumping || s->is_ending || !s->frontend)
        return;
    s->is_pumping = true;
    enum outbound_queue_action action = OUTBOUND_QUEUE_NOTHING;
    do {
        struct outbound_queue_item *item = NULL;
        if (!session_output_skim(s))
            break;
        action = outbound_queue_step(&s->outbound, &item);
        if (action == OUTBOUND_QUEUE_MARK)
            send_marks_add(s, item);
        else if (action == OUTBOUND_QUEUE_WRITE)
            session_output_write(s, item);
    } while (action != OUTBOUND_QUEUE_NOTHING);
    s->is_pumping = false;
    pep_notify_send_written(s);
}

uint64_t session_output_confirmed(struct session *s, struct outbound_queue_item *items)
{
    uint64_t refused_n = 0;
    live_session_confirm_marks(&s->live, s->outbound.acked_seq);
    while (items) {
        struct outbound_queue_item *item = items;
        items = item->next;
        if ((item->message && !item->is_mirrored) || item->early)
            s->acked_marked = s->outbound.acked_seq;
        if (item->is_mirrored) {
            (void)user_row_drop(s->user, item->message);
            user_row_forget(s->user, item->message); /* another session may have confirmed it */
        } else if (item->message) {
            user_row_confirm(s->user, item->message);
            progress_confirm(s, item->message, item->is_marked);
        }
        if (item->stored)
            trace_acknowledged(s->worker, item->stored, s->live.bare, s->live.resource);
        if (item->origin)
            receipt_relay_answer(s->worker, address_bare_of(item->packet->from), item->origin,
                                 true);
        early_delivery_confirmed(s, item);
        receipt_filter_confirmed(s, item);
        refused_n = MAX(item->refused_n, refused_n);
        outbound_queue_item_free(item);
    }
    return refused_n;
}

/* A push has unblocked JIDs, or blocked ones, or in `contact` the name of a privacy list. */
void session_output_block_change(struct session *s, const Store__FeedRow *row)
{
    const Store__PrivacyEvent *event = row->privacy;
    Store__FeedRow push = STORE__FEED_ROW__INIT;

    push.removed = row->removed;
    push.added = row->added;
    push.n_removed = row->n_removed;
    if (s->live.wants_blocks && push.n_removed > 0)
        session_output_blocks(s, &push);
    push.n_removed = 0;
    push.n_added = row->n_added;
    if (s->live.wants_blocks && push.n_added > 0)
        session_output_blocks(s, &push);
    push.n_added = 0;
    if (!s->live.wants_privacy && !(event && event->is_requested && !s->live.is_receiver))
        return;
    for (size_t i = 0; i < (event ? event->n_edited : 1); i++) {
        push.contact = event ? event->edited[i] : UNCONST(READ_PRIVACY_BLOCKED);
        session_output_blocks(s, &push);
    }
}
