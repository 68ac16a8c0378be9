/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/inbox.h"

#include "base/sys/log.h"
#include "base/util/err.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/session/abandoned_session.h"
#include "node/im/stream/progress.h"
#include "node/im/stream/session_output.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_room.h"

/* M6: a message that the client fetched from the archive before its initial presence counts as
 * delivered. Its class does not tell whether this user's archive has it. */
static bool inbox_is_read(const struct session *s, uint64_t index)
{
    return index <= s->queried_to &&
           read_archive_shows(im_view(s->worker->im), user_name(s->user), index);
}

/* Whether the row is queued for this session, or for another session with a connected client. A
 * row queued for a detached session is still sent to the device that the user is on now, and a
 * client does not wait for a SIP phone that may refuse it. */
static bool inbox_is_held(const struct session *wants, uint64_t index)
{
    if (!user_row(wants->user, index))
        return false;
    for (const struct session *s = wants->user->sessions; s; s = s->next)
        if ((s == wants || s->frontend) && !s->is_ending &&
            (wants->live.is_receiver || !s->live.is_receiver) &&
            outbound_queue_has_message(&s->outbound, index))
            return true;
    return false;
}

void inbox_flush(struct session *s)
{
    const uint64_t position = s->worker->feed.position;
    if (s->is_resuming && (s->live.epoch || !s->worker->degraded.is_total))
        return;
    s->flushed_to = position;
    int rc = 0;
    READ_EACH (read_inbox, it, im_view(s->worker->im), user_name(s->user), 0, &rc) {
        if (it.index > position)
            break;
        if (it.row->kind != STORE__INBOX_ROW__KIND__MESSAGE)
            continue;
        const struct user_row *known = user_row(s->user, it.index);
        /* The confirming session may have ended before it stored the confirmation. */
        if (known && known->is_done) {
            progress_confirm(s, it.index, false);
            continue;
        }
        if (inbox_is_held(s, it.index) || abandoned_session_holds(s, it.index))
            continue;
        if (inbox_is_read(s, it.index)) {
            user_row_hold(s->user, it.index);
            user_row_confirm(s->user, it.index);
            progress_confirm(s, it.index, false);
            continue;
        }
        session_output_inbox(s, it.index);
    }
    if (rc < 0)
        log_error("im: inbox cannot be read", LOG_SPAN("user", user_name(s->user)), LOG_RC(rc));
}

/* Whether this session has the message in its queue, or will take it from the inbox. */
static bool inbox_is_addressee(const struct user *u, const struct live_session *l,
                               uint64_t index, const Store__MessageRow *message)
{
    READ_OWNED Store__RoomOccupantRow *occupant = NULL;
    const struct span to = span_text(message->to);
    if (message->room)
        return read_room_occupant(im_view(u->worker->im), address_bare_of(to),
                                  span_of(l->id, SESSION_ID_SIZE), &occupant) == 1;
    return span_equal(im_resource(to), l->resource) &&
           (l->bound_index < index || l->shown || l->is_receiver);
}

/* Whether the client of a mirrored session has since logged in here. Without a quorum, that
 * login could not replace the session. */
static bool inbox_is_superseded(const struct user *u, const struct live_session *l)
{
    for (const struct session *s = u->sessions; s; s = s->next)
        if (span_equal(s->live.resource, l->resource) && live_session_is_newer(&s->live, l))
            return true;
    return false;
}

static bool inbox_is_free(const struct user *u, uint64_t index, bool needs_full_jid)
{
    READ_OWNED Store__MessageRow *message = NULL;
    if (user_row(u, index) || read_message(im_view(u->worker->im), index, &message) < 1)
        return false;
    if (span_is_none(im_resource(span_text(message->to))))
        return !needs_full_jid;
    for (const struct live_session *l = u->live_sessions; l; l = l->next)
        if (!l->session && inbox_is_addressee(u, l, index, message) &&
            !inbox_is_superseded(u, l))
            return false;
    return true;
}

static void inbox_offer(struct user *u, bool needs_full_jid)
{
    const uint64_t position = u->worker->feed.position;
    bool has_recipient = false;
    for (const struct session *s = u->sessions; s; s = s->next)
        has_recipient =
            has_recipient || (live_session_takes_messages(&s->live) && !s->is_ending);
    if (!has_recipient)
        return;
    int rc = 0;
    READ_EACH (read_inbox, it, im_view(u->worker->im), user_name(u), 0, &rc) {
        if (it.index > position)
            break;
        if (it.row->kind != STORE__INBOX_ROW__KIND__MESSAGE ||
            !inbox_is_free(u, it.index, needs_full_jid))
            continue;
        for (struct session *s = u->sessions; s; s = s->next)
            if (live_session_takes_messages(&s->live) && !abandoned_session_holds(s, it.index))
                session_output_inbox(s, it.index);
    }
    if (rc < 0)
        log_error("im: inbox cannot be read", LOG_SPAN("user", user_name(u)), LOG_RC(rc));
}

void inbox_spread(struct user *u)
{
    inbox_offer(u, false);
}

void inbox_spread_addressed(struct user *u)
{
    inbox_offer(u, true);
}

void inbox_pass_on(const struct session *refuser, uint64_t index, bool to_receivers)
{
    /* A client on another node may have confirmed the row. */
    if (read_inbox_has(im_view(refuser->worker->im), refuser->live.bare, index) != 1)
        return;
    for (struct session *s = refuser->user->sessions; s; s = s->next)
        if (s != refuser && live_session_takes_messages(&s->live) &&
            (to_receivers || !s->live.is_receiver))
            session_output_inbox(s, index);
}

void inbox_route(struct user *u)
{
    const uint64_t position = u->worker->feed.position;
    if (!u->sessions)
        return;
    int rc = 0;
    READ_EACH (read_inbox, it, im_view(u->worker->im), user_name(u), 0, &rc) {
        READ_OWNED Store__MessageRow *message = NULL;
        if (it.index > position)
            break;
        if (it.row->kind != STORE__INBOX_ROW__KIND__MESSAGE || user_row(u, it.index) ||
            read_message(im_view(u->worker->im), it.index, &message) < 1)
            continue;
        struct packet *p = packet_of_row(message, it.index);
        delivery_stored(u, p, true);
        packet_unref(p);
    }
    if (rc < 0)
        log_error("im: inbox cannot be read", LOG_SPAN("user", user_name(u)), LOG_RC(rc));
}
