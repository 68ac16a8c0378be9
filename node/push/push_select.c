/* SPDX-License-Identifier: Apache-2.0 */
#include "node/push/push_select.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/push/push_device.h"
#include "cluster/services/push/push_room.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/packet.h"
#include "node/im/core/user.h"
#include "node/im/remote/remote_domain.h"
#include "node/peering/peering_item.h"
#include "node/xmpp/iq/room_mention.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/bookmarks.h"
#include "proto/xmpp/im/quiet_hours.h"
#include "replication/read/read.h"
#include "replication/read/read_archive_id.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_item.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_room.h"
#include "replication/read/read_wall_room.h"

/* The work on one row. */
struct select_job {
    struct im_worker *worker;
    const struct statedb_view *view;
    const Admin__PushSettings *settings;
    const struct push_trigger_event *event;
    push_select_fn each;
    void *arg;
    struct arena arena;
    struct object_batch batch;      /* changes to the devices' rooms */
    const struct xml_node *payload; /* of the message; NULL until a device needs it */
    struct push_content content;
    struct mention_text mentions; /* read when a device needs them */
    struct span sender;
    Store__RoomRow *room;
};

/* The registrations of a user of this worker who may use IM. */
static struct push_device_list select_list(const struct select_job *job, struct span user,
                                           struct arena *arena)
{
    struct push_device_list kept = {0};
    const struct push_device_list all = push_device_list(job->view, user, arena);
    READ_OWNED Store__UserRow *account = NULL;

    if (all.count == 0 || read_user(job->view, user, &account) != 1)
        return kept;
    for (size_t i = 0; i < all.count && !account->is_disabled && !account->is_im_disabled; i++)
        if (all.devices[i]->user_created_us == account->created_us)
            kept.devices[kept.count++] = all.devices[i];
    return kept;
}

static const struct live_session *select_session(const struct select_job *job, struct span user,
                                                 struct span resource)
{
    const struct user *u = user_find(job->worker, user);
    return u && resource.size ? user_live(u, resource) : NULL;
}

/* Parses the message once. Returns false if it wakes nobody. */
static bool select_read_message(struct select_job *job)
{
    const Store__MessageRow *message = job->event->message;

    if (job->payload)
        return job->content.kind != PUSH_CONTENT_NONE;
    if (packet_kind_of(message->kind) > PACKET_GROUPCHAT || message->refusal[0])
        return false;
    job->payload = peering_item_parse(message->body, &job->arena);
    if (job->payload)
        job->content = push_content_of(job->payload, &job->arena);
    return job->content.kind != PUSH_CONTENT_NONE;
}

/* The kind of a message to all occupants for one of them. The server cannot find a mention in
 * an encrypted message, so that is always notified. */
static enum push_content_kind select_room_kind(struct select_job *job, struct span user,
                                               struct span nick)
{
    const struct span which = span_text(job->settings->rooms);

    if (span_is(which, "none"))
        return PUSH_CONTENT_NONE;
    const struct span name = room_mention_name(job->view, user, &job->arena);
    const Store__MessageRow *m = job->event->message;
    struct room_mention who = {.view = job->view,
                               .room = address_bare_of(span_text(m->room ? m->to : m->from)),
                               .user = user,
                               .nick = nick,
                               .name = name};
    if (!job->mentions.message)
        job->mentions = mention_read(job->payload, &job->arena);
    if (room_mention_is_in(&who, m, job->event->index, &job->mentions))
        return PUSH_CONTENT_MENTION;
    return span_is(which, "mentions") && !job->content.is_encrypted ? PUSH_CONTENT_NONE
                                                                    : PUSH_CONTENT_ROOM;
}

/* A browser must show each notification, so the server applies the conversation's options. */
static bool select_is_quiet(const struct select_job *job, struct span user,
                            enum push_content_kind kind)
{
    struct read_conversation_state state = {0};

    if (kind != PUSH_CONTENT_MESSAGE && kind != PUSH_CONTENT_ROOM)
        return false;
    (void)read_conversation_state(job->view, user, read_archive_id_tag(job->view, user),
                                  address_bare_of(job->sender), READ_CONVERSATION_MUTED_HIDDEN,
                                  &state);
    if (state.is_muted || kind == PUSH_CONTENT_MESSAGE)
        return state.is_muted;
    if (state.notify != READ_CONVERSATION_NOTIFY_DEFAULT)
        return state.notify == READ_CONVERSATION_NOTIFY_MENTIONS;
    return !job->room || !job->room->config || !read_room_is_group_chat(job->room);
}

/* A browser's page may be closed, so the server keeps the user's quiet hours. */
static bool select_is_resting(const struct select_job *job, struct span user)
{
    CLEANUP(arena_done) struct arena arena = {0};
    READ_OWNED Store__ItemRow *row = NULL;

    return read_item(job->view, user, SPAN(QUIET_HOURS_NS), SPAN("current"), &row) == 1 &&
           quiet_hours_hold(
               pep_batch_element(&arena, span_of(row->payload.data, row->payload.len)),
               wallclock_us() / 1000000);
}

/* l: the device's session, or NULL. */
static void select_notify(const struct select_job *job, const Admin__PushDevice *device,
                          const struct live_session *l, struct push_select_notice notice)
{
    const uint64_t delay_ms = job->worker->settings.unreached_after_ms,
                   age_ms = job->event->age_ms;

    notice.index = job->event->index;
    if (notice.kind == PUSH_CONTENT_NONE || notice.index <= device->pushed_index ||
        (push_device_is_browser(device) &&
         (select_is_quiet(job, address_bare_of(span_text(device->name)), notice.kind) ||
          select_is_resting(job, address_bare_of(span_text(device->name))))))
        return;
    notice.due_ms = im_worker_now_ms(job->worker);
    if (l && l->has_client && notice.kind != PUSH_CONTENT_CALL &&
        notice.kind != PUSH_CONTENT_MISSED_CALL && age_ms < delay_ms)
        notice.due_ms += delay_ms - age_ms;
    notice.has_session = l != NULL;
    if (l)
        memcpy(notice.session_id, l->id, SESSION_ID_SIZE);
    job->each(job->arg, device->name, &notice, job->sender, job->content.text);
}

/* ---- Messages and requests to a user ---------------------------------------------------- */

/* Whether the session is sent the message or a carbon of it (delivery.h). */
static bool select_is_recipient(const struct select_job *job, const struct live_session *l)
{
    const Store__MessageRow *message = job->event->message;
    const struct live_session *addressed =
        select_session(job, l->bare, im_resource(span_text(message->to)));

    return (addressed ? addressed == l : live_session_takes_messages(l)) ||
           (l->has_carbons && !message->is_private);
}

/* l: the device's session, or NULL. */
static bool select_is_denied(struct select_job *job, struct span user,
                             const struct live_session *l, struct span from)
{
    const struct read_privacy_query query = {job->view, user, from, READ_PRIVACY_MESSAGE, NULL};
    Store__PrivacyLists *lists = NULL;

    if (!read_privacy_is_stored(job->view, user))
        return false;
    const int rc = read_privacy(job->view, user, &job->arena, &lists);
    if (rc != 1)
        return rc < 0;
    return read_privacy_denies(
               lists, l ? read_privacy_active(lists, span_of(l->id, SESSION_ID_SIZE)) : NULL,
               &query) != 0;
}

static void select_for_message(struct select_job *job, struct span user)
{
    const Store__MessageRow *message = job->event->message;
    const struct span from = span_text(message->from), to = span_text(message->to);
    const struct push_device_list list = select_list(job, user, &job->arena);
    /* A room of another server addresses each occupant. Its nick is not known here. */
    const bool is_of_room = packet_kind_of(message->kind) == PACKET_GROUPCHAT;

    if (list.count == 0 || span_equal(address_bare_of(from), user) || !select_read_message(job))
        return;
    job->sender = is_of_room ? from : address_bare_of(from);
    for (size_t i = 0; i < list.count; i++) {
        const struct span resource = span_text(list.devices[i]->resource);
        const struct live_session *l = select_session(job, user, resource);
        struct push_select_notice notice = {
            .kind = job->content.kind, .archive_tag = read_archive_id_tag(job->view, user)};
        if ((is_of_room && !span_equal(im_resource(to), resource)) ||
            select_is_denied(job, user, l, from))
            continue;
        if (is_of_room)
            notice.kind = select_room_kind(job, user, span_first(user, span_index(user, '@')));
        /* Without a session, the device may have received an older message before it left. */
        notice.follows_inbox = l ? l->has_client && !select_is_recipient(job, l)
                                 : job->event->age_ms >= PUSH_TRIGGER_GAP_MS;
        select_notify(job, list.devices[i], l, notice);
    }
}

static void select_for_request(struct select_job *job, struct span user)
{
    const struct push_device_list list = select_list(job, user, &job->arena);

    job->sender = span_text(job->event->row->contact);
    for (size_t i = 0; i < list.count; i++)
        select_notify(job, list.devices[i],
                      select_session(job, user, span_text(list.devices[i]->resource)),
                      (struct push_select_notice){.kind = PUSH_CONTENT_REQUEST});
}

/* ---- Rooms ------------------------------------------------------------------------------ */

static Store__RoomAffiliation select_affiliation(const struct select_job *job, struct span user)
{
    return read_room_affiliation(job->view, span_text(job->event->row->user), user);
}

/* The web client joins under the user's ID if it knows no name. As in the conversation list,
 * that is a nickname only once a bookmark has it. */
static struct span select_mention_nick(struct select_job *job, const Admin__PushDevice *device,
                                       struct span nick)
{
    const struct span user = address_bare_of(span_text(device->name));
    READ_OWNED Store__ItemRow *bookmark = NULL;

    if (!push_device_is_browser(device) ||
        !span_equal(nick, span_first(user, span_index(user, '@'))) ||
        read_item(job->view, user, SPAN(BOOKMARKS_NODE), span_text(job->event->row->user),
                  &bookmark) == 1)
        return nick;
    return room_mention_default_nick(user, &job->arena);
}

/* occupant: NULL if the device sleeps; it can then only fetch what the room archives. */
static enum push_content_kind select_kind_in_room(struct select_job *job,
                                                  const Admin__PushDevice *device,
                                                  struct span nick,
                                                  const Store__RoomOccupantRow *occupant)
{
    const Store__MessageRow *message = job->event->message;
    const Store__RoomMessage *groupchat = message->room;
    const struct span user = address_bare_of(span_text(device->name));
    const struct span to_nick = im_resource(span_text(message->to));
    const bool is_archived = message->class_ == STORE__MESSAGE_CLASS__KEEP &&
                             !(job->room->config && job->room->config->is_passing);

    if (span_equal(address_bare_of(span_text(message->from)), user) || groupchat->only_role ||
        (occupant ? span_is(nick, groupchat->nick) : !is_archived))
        return PUSH_CONTENT_NONE;
    if (!groupchat->only_user[0])
        return select_room_kind(job, user, select_mention_nick(job, device, nick));
    return occupant && span_is(user, groupchat->only_user) &&
                   (span_is_none(to_nick) || span_equal(to_nick, nick))
               ? job->content.kind
               : PUSH_CONTENT_NONE;
}

/* Returns false if the device no longer belongs to the room. */
static bool select_in_room(struct select_job *job, const Admin__PushRoom *joined,
                           const Admin__PushDevice *device)
{
    const struct span user = address_bare_of(span_text(device->name));
    const struct live_session *l = select_session(job, user, span_text(device->resource));
    READ_OWNED Store__RoomOccupantRow *occupant = NULL;

    if (l)
        (void)read_room_occupant(job->view, span_text(job->event->row->user),
                                 span_of(l->id, SESSION_ID_SIZE), &occupant);
    const enum push_room_access access =
        push_room_access(joined, device, job->room, occupant != NULL,
                         occupant ? occupant->affiliation : select_affiliation(job, user),
                         read_guest_is(job->view, user));
    const struct span nick = span_text(occupant ? occupant->nick : joined->nick);
    /* A device that is connected, but has not joined again yet, is awake. */
    if (access != PUSH_ROOM_STALE && joined->entered_index < job->event->index &&
        (occupant || !l || !l->has_client) &&
        (occupant ||
         !read_wall_room_excludes(job->view, span_text(job->event->row->user), user)))
        select_notify(job, device, l,
                      (struct push_select_notice){
                          .kind = select_kind_in_room(job, device, nick, occupant)});
    return access != PUSH_ROOM_STALE;
}

/* Reads the room and parses the message once. Returns false if it wakes nobody. */
static bool select_read_room(struct select_job *job)
{
    const char *room = job->event->row->user, *nick = job->event->message->room->nick;

    if (job->room)
        return true;
    if (!select_read_message(job) || read_room(job->view, span_text(room), &job->room) != 1)
        return false;
    job->sender =
        span_text(arena_printf(&job->arena, "%s%s%s", room, nick[0] ? "/" : "", nick));
    return true;
}

static bool select_for_joined(const void *object, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct select_job *job = arg;
    const Admin__PushRoom *joined = object;
    const struct span name = span_text(joined->device), user = address_bare_of(name);
    bool is_current = false;

    if (im_worker_of(job->worker->im, user) != job->worker)
        return true;
    if (!select_read_room(job))
        return false;
    const struct push_device_list list = select_list(job, user, &arena);
    for (size_t i = 0; i < list.count; i++)
        if (span_is(name, list.devices[i]->name))
            is_current = select_in_room(job, joined, list.devices[i]);
    if (!is_current && !object_batch_is_full(&job->batch))
        push_room_stage_removal(&job->batch, span_text(job->event->row->user), name,
                                joined->version);
    return true;
}

/* The end of a session changes nothing. A user who is removed from the room leaves it with all
 * devices. */
static void select_follow_occupant(struct select_job *job, const Store__RoomEvent *event)
{
    const struct span room = span_text(job->event->row->user);
    const struct span address = span_text(event->occupant->address);
    const bool joins = event->cause == STORE__ROOM_EVENT__CAUSE__ENTERED ||
                       event->cause == STORE__ROOM_EVENT__CAUSE__RENAMED;
    const bool leaves = event->cause == STORE__ROOM_EVENT__CAUSE__LEFT;
    const bool is_removed = event->cause >= STORE__ROOM_EVENT__CAUSE__KICKED;

    if (!joins && !leaves && !is_removed)
        return;
    const struct push_device_list list =
        select_list(job, address_bare_of(address), &job->arena);
    for (size_t i = 0; i < list.count; i++) {
        const bool is_own = span_is(im_resource(address), list.devices[i]->resource);
        if (is_own && joins)
            push_room_stage(&job->batch, job->view, room, list.devices[i], event->occupant);
        else if (is_removed || (is_own && leaves))
            push_room_stage_removal(&job->batch, room, span_text(list.devices[i]->name), 0);
    }
}

/* ---- Interface -------------------------------------------------------------------------- */

/* A lost change leaves a stale object, or a room without notifications until the next join. */
static void select_proposed(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result, (void)arg;
}

void push_select_devices(struct im_worker *w, const Admin__PushSettings *settings,
                         const struct push_trigger_event *event, push_select_fn each, void *arg)
{
    const Store__FeedRow *row = event->row;
    struct select_job job = {.worker = w,
                             .view = im_view(w->im),
                             .settings = settings,
                             .event = event,
                             .each = each,
                             .arg = arg};

    if (row->kind == STORE__FEED_ROW__KIND__MESSAGE)
        select_for_message(&job, span_text(row->user));
    else if (row->kind == STORE__FEED_ROW__KIND__SUBSCRIPTION)
        select_for_request(&job, span_text(row->user));
    else if (row->kind == STORE__FEED_ROW__KIND__ROOM_MESSAGE)
        push_room_each(job.view, span_text(row->user), select_for_joined, &job);
    else
        select_follow_occupant(&job, row->room);
    if (job.batch.count)
        im_commit(w, object_batch_command(&job.batch), select_proposed, NULL);
    if (job.room)
        store__room_row__free_unpacked(job.room, NULL);
    object_batch_done(&job.batch);
    arena_done(&job.arena);
}

bool push_select_is_withdrawn(const struct im_worker *w, struct span user, struct span sender,
                              const struct push_select_notice *notice)
{
    const struct statedb_view *view = im_view(w->im);
    READ_OWNED Store__RosterRow *contact = NULL;
    READ_OWNED Store__SessionRow *session = NULL;

    if (notice->kind == PUSH_CONTENT_REQUEST) {
        if (read_roster_item(view, user, sender, &contact) != 1)
            return true;
        return !contact->is_pending_in;
    }
    if (notice->follows_inbox && read_inbox_has(view, user, notice->index) == 0)
        return true;
    if (!notice->has_session ||
        read_session(view, span_of(notice->session_id, SESSION_ID_SIZE), &session) != 1)
        return false;
    return session->position >= notice->index;
}

void push_select_report_ringing(struct im_worker *w, const Admin__PushDevice *device,
                                uint64_t index)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf from = {0}, body = {0};
    const struct span user = address_bare_of(span_text(device->name));
    READ_OWNED Store__MessageRow *message = NULL;
    READ_OWNED Store__RosterRow *contact = NULL;

    if (read_message(im_view(w->im), index, &message) != 1 || message->room)
        return;
    const struct span caller = span_text(message->from);
    const struct xml_node *payload = peering_item_parse(message->body, &arena);
    const struct xml_node *call = payload ? push_content_signal(payload, "propose") : NULL;
    if (!call ||
        read_roster_item(im_view(w->im), user, address_bare_of(caller), &contact) != 1 ||
        !contact->is_from)
        return;
    struct xml_node *ringing = xml_node_new_span(&arena, SPAN("ringing"), call->ns);
    xml_node_set(&arena, ringing, "id", xml_node_attr(call, "id"));
    xml_writer_node(&body, ringing, SPAN(XMPP_NS_CLIENT));
    strbuf_printf(&from, "%.*s%s%s", SPAN_ARG(user), device->resource[0] ? "/" : "",
                  device->resource);
    struct packet *p = packet_new(&(struct packet){.kind = PACKET_CHAT,
                                                   .class = PACKET_TRANSIENT,
                                                   .is_important = true,
                                                   .has_no_content = true,
                                                   .from = strbuf_span(&from),
                                                   .to = caller,
                                                   .body = strbuf_span(&body)});
    remote_domain_answer(w, p);
    packet_unref(p);
}
