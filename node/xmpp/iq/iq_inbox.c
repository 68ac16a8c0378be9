/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_inbox.h"

#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/remote/remote_call.h"
#include "node/im/spool/spool.h"
#include "node/xmpp/core/muc_render.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/conversation_list.h"
#include "node/xmpp/iq/conversation_peer.h"
#include "node/xmpp/iq/mam_page.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_archive_id.h"
#include "replication/read/read_team.h"

#define INBOX_EXTENSION READ_CONVERSATION_OPTIONS

enum { INBOX_QUEUE_MAX = 1024 }; /* for each worker */
enum { INBOX_PEER_WAIT_MS = 3000 };
#define INBOX_ANNOUNCEMENT_US                                                                  \
    (UINT64_C(7) * 86400 * 1000000) /* then an immediate one expires */

struct inbox_request {
    struct pool_job job;
    struct im_worker *worker;
    char session_id[SESSION_ID_SIZE];
    struct span address; /* of the session */
    struct strbuf ticket;
    struct conversation_list list;
    bool has_messages;
    bool is_degraded; /* the archives may lack spooled messages */
    uint64_t took_us;
    int rc;                      /* above 0: the hosts of rooms have to be asked */
    struct wheel_timer deadline; /* set while their answers are awaited */
    size_t call_count;           /* a late call outlasts the response */
    bool is_prepared, is_answered;
};

struct inbox_call {
    struct remote_call call;
    struct inbox_request *request;
    struct conversation_list_host *host;
};

/* ---- The response ------------------------------------------------------------------------ */

static void inbox_set_flag(struct arena *arena, struct xml_node *n, const char *name,
                           bool is_set)
{
    xml_node_set(arena, n, name, is_set ? SPAN("true") : SPAN_NONE);
}

static void inbox_add_extension(const struct inbox_request *r,
                                const struct conversation_scan_entry *e, struct xml_node *entry,
                                struct arena *arena)
{
    struct xml_node *n = xml_node_add_new(arena, entry, "conversation", INBOX_EXTENSION);
    const char *type = e->is_room                               ? "room"
                       : !span_is_none(im_resource(e->address)) ? "private"
                       : span_equal(e->address, r->list.domain) ? "announcement"
                                                                : "chat";
    char stamp[XMPP_TIME_SIZE];

    xmpp_time_format(e->stamp_us, stamp);
    xml_node_set(arena, n, "queryid", xmpp_iq_ticket_read(strbuf_span(&r->ticket)).id);
    xml_node_set(arena, n, "type", span_text(type));
    xml_node_set_copy(arena, n, "stamp", span_text(stamp));
    xml_node_set(arena, n, "name", e->name.size ? e->name : SPAN_NONE);
    if (e->mentions)
        xml_node_set_number(arena, n, "mentions", e->mentions);
    const struct {
        const char *name;
        uint64_t number;
    } ids[] = {{"displayed", e->state.position},
               {"first-unread", e->first_unread},
               {"read", e->read_by_contact},
               {"marked-at", e->state.marked}};
    for (size_t i = 0; i < COUNT_OF(ids); i++)
        if (ids[i].number)
            xml_node_set(
                arena, n, ids[i].name,
                read_archive_id_text(arena, e->is_room ? 0 : r->list.tag, ids[i].number));
    xml_node_set(arena, n, "nick", e->nick.size ? e->nick : SPAN_NONE);
    if (e->state.notify)
        xml_node_set(
            arena, n, "notify",
            span_text(e->state.notify == READ_CONVERSATION_NOTIFY_ALL ? "all" : "mentions"));
    if (e->affiliation)
        xml_node_set(arena, n, "affiliation",
                     span_text(muc_affiliation_name(muc_render_affiliation(e->affiliation))));
    inbox_set_flag(arena, n, "muted", e->state.is_muted);
    inbox_set_flag(arena, n, "hidden", e->state.is_hidden);
    inbox_set_flag(arena, n, "team", e->is_of_team);
    inbox_set_flag(arena, n, "group", e->is_group_chat);
    inbox_set_flag(arena, n, "free-mentions", e->has_free_mentions);
    inbox_set_flag(arena, n, "favourite", e->state.is_favourite);
    inbox_set_flag(arena, n, "marked", e->state.is_marked);
    for (size_t i = 0; i < e->team_count; i++)
        xml_node_add_leaf(arena, n, "team", e->teams[i]);
}

static struct xml_node *inbox_entry(const struct inbox_request *r,
                                    const struct conversation_scan_entry *e,
                                    struct arena *arena)
{
    const struct mam_page page = {.owner = e->is_room ? e->address : r->list.user,
                                  .secret = e->secret,
                                  .query_id = xmpp_iq_ticket_read(strbuf_span(&r->ticket)).id,
                                  .tag = e->is_room ? 0 : r->list.tag,
                                  .shows_addresses = e->shows_addresses};
    struct xml_node *message =
        stanza_new(arena, STANZA_MESSAGE, STANZA_NORMAL, r->list.user, r->address, SPAN_NONE);
    struct xml_node *entry = xml_node_add_new(arena, message, "entry", IQ_INBOX_NS);

    xml_node_set(arena, entry, "jid", e->address);
    xml_node_set_number(arena, entry, "unread", e->unread);
    if (e->last)
        xml_node_set(arena, entry, "id", read_archive_id_text(arena, page.tag, e->last));
    inbox_add_extension(r, e, entry, arena);
    if (e->message && r->has_messages)
        xml_node_add(message, mam_page_result(&page, e->message, arena));
    for (size_t i = 0; r->has_messages && i < CONVERSATION_SCAN_SIGNALS_MAX && e->signals[i];
         i++)
        xml_node_add(xml_node_child(entry, "conversation", INBOX_EXTENSION),
                     mam_page_result(&page, e->signals[i], arena));
    return message;
}

/* An entry's place in the order, for RSM. */
static struct span inbox_cursor(const struct conversation_scan_entry *e, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    strbuf_add_number(&text, e->stamp_us);
    strbuf_printf(&text, ",%.*s", SPAN_ARG(e->address));
    return arena_copy(arena, strbuf_span(&text));
}

static struct xml_node *inbox_fin(const struct inbox_request *r, struct arena *arena)
{
    const struct conversation_list *list = &r->list;
    struct xml_node *fin = xml_node_new(arena, "fin", IQ_INBOX_NS);
    const struct rsm_page page = {
        .first = list->count ? inbox_cursor(list->page[0], arena) : SPAN_NONE,
        .last = list->count ? inbox_cursor(list->page[list->count - 1], arena) : SPAN_NONE,
        .has_count = true,
        .count = list->is_flagged_only  ? list->flagged_count
                 : list->is_unread_only ? list->unread_count
                                        : list->total};
    const uint64_t most = CONVERSATION_SCAN_UNREAD_MAX;

    xml_node_set_number(arena, fin, "total", list->total);
    xml_node_set_number(arena, fin, "unread", list->unread_count);
    xml_node_set_number(arena, fin, "all-unread", MIN(list->unread, most));
    rsm_add_page(arena, fin, &page);
    struct xml_node *totals = xml_node_add_new(arena, fin, "totals", INBOX_EXTENSION);
    xml_node_set(arena, totals, "complete", span_text(list->is_complete ? "true" : "false"));
    xml_node_set_number(arena, totals, "mentions", MIN(list->mentions, most));
    xml_node_set_number(arena, totals, "unmuted", MIN(list->unmuted, most));
    if (list->flagged_count)
        xml_node_set_number(arena, totals, "flagged", list->flagged_count);
    xml_node_set(arena, totals, "name", list->name.size ? list->name : SPAN_NONE);
    READ_EACH (read_team_of, it, list->view, list->user, NULL)
        xml_node_add_leaf(arena, totals, "team", arena_copy(arena, it.team));
    if (r->is_degraded)
        xml_node_add_new(arena, fin, "degraded", INBOX_EXTENSION);
    for (size_t i = 0; i < list->host_count; i++)
        if (!list->hosts[i].answer)
            xml_node_set(arena, xml_node_add_new(arena, fin, "unreachable", INBOX_EXTENSION),
                         "cluster", span_text(list->hosts[i].name));
    return fin;
}

/* NULL if it has ended, which writing may cause. */
static struct session *inbox_session(const struct inbox_request *r)
{
    return r->worker->is_open
               ? hashmap_find(&r->worker->sessions, span_of(r->session_id, SESSION_ID_SIZE))
               : NULL;
}

static void inbox_answer(struct inbox_request *r)
{
    struct session *s = inbox_session(r);

    for (size_t i = 0; s && r->rc == 0 && i < r->list.count; i++, s = inbox_session(r)) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(strbuf_done) struct strbuf out = {0};
        xml_writer_node(&out, inbox_entry(r, r->list.page[i], &arena), SPAN(XMPP_NS_CLIENT));
        session_write(s, strbuf_span(&out));
    }
    if (s && r->rc < 0)
        xmpp_iq_refuse(s, strbuf_span(&r->ticket),
                       r->rc == ERR_FULL ? STANZA_ERROR_RESOURCE_CONSTRAINT
                                         : STANZA_ERROR_INTERNAL_SERVER_ERROR);
    else if (s)
        xmpp_iq_accept(s, strbuf_span(&r->ticket), inbox_fin(r, &r->list.arena));
}

/* ---- The request ------------------------------------------------------------------------- */

static void inbox_work(struct pool_job *job)
{
    struct inbox_request *r = CONTAINER_OF(job, struct inbox_request, job);
    const uint64_t began_us = monoclock_us();

    r->rc = r->is_prepared ? 0 : conversation_peer_prepare(&r->list, r->has_messages);
    r->is_prepared = true;
    if (r->rc == 0)
        r->rc = conversation_list_read(&r->list);
    r->took_us += monoclock_us() - began_us;
}

static void inbox_free(struct message *message)
{
    struct inbox_request *r = CONTAINER_OF(message, struct inbox_request, job.done);

    conversation_list_done(&r->list);
    strbuf_done(&r->ticket);
    free(r);
}

static void inbox_finish(struct inbox_request *r)
{
    struct im_worker *w = r->worker;

    inbox_answer(r);
    const struct session *s = inbox_session(r);
    struct xmpp_session *f = s && s->frontend ? s->arg : NULL;
    if (f && f->share.is_working)
        f->share.worked(f, r->took_us);
    r->is_answered = true;
    if (r->call_count == 0)
        inbox_free(&r->job.done);
    w->pending--;
    im_worker_settled(w);
}

/* All hosts have answered, or the time is up. */
static void inbox_continue(struct wheel_timer *deadline, void *arg)
{
    struct inbox_request *r = arg;

    wheel_cancel(loop_wheel(r->job.home), deadline);
    r->rc = ERR_FULL;
    if (!iq_inbox_submit(r->worker, &r->job, r->list.user))
        inbox_finish(r);
}

static void inbox_called(struct remote_call *call, struct span answer)
{
    const struct inbox_call *c = CONTAINER_OF(call, struct inbox_call, call);
    struct inbox_request *r = c->request;
    const bool is_awaited = wheel_is_set(&r->deadline);
    ProtobufCMessage *rooms = NULL;

    if (is_awaited && !span_is_none(answer) &&
        rpc_message_unpack_large(call->answer_type, answer, answer.size, &r->list.arena,
                                 &rooms) == 0)
        c->host->answer = (const Peering__ListedRooms *)rooms;
    if (--r->call_count > 0)
        return;
    if (is_awaited)
        inbox_continue(&r->deadline, r);
    else if (r->is_answered)
        inbox_free(&r->job.done);
}

static void inbox_ask_hosts(struct inbox_request *r)
{
    for (size_t i = 0; i < r->list.host_count; i++) {
        struct conversation_list_host *host = &r->list.hosts[i];
        if (!host->request)
            continue;
        struct inbox_call *c = arena_zeroed(&r->list.arena, sizeof(*c));
        *c = (struct inbox_call){.call = {.peer = host->peer,
                                          .path = CONVERSATION_PEER_LIST_ROOMS,
                                          .request = &host->request->base,
                                          .answer_type = &peering__listed_rooms__descriptor,
                                          .deadline_ms = INBOX_PEER_WAIT_MS,
                                          .done = inbox_called},
                                 .request = r,
                                 .host = host};
        r->call_count++;
        remote_call_start(r->worker, &c->call);
    }
    r->deadline = (struct wheel_timer){.expired = inbox_continue, .arg = r};
    loop_timer_after(r->job.home, &r->deadline, INBOX_PEER_WAIT_MS);
}

static void inbox_worked(struct message *message, void *owner)
{
    struct inbox_request *r = CONTAINER_OF(message, struct inbox_request, job.done);

    (void)owner;
    if (r->rc > 0)
        inbox_ask_hosts(r);
    else
        inbox_finish(r);
}

/* Returns false, with the error, if the request is refused. */
static bool inbox_parse(const struct xml_node *payload, struct conversation_list *list,
                        enum stanza_error_condition *ret_condition)
{
    const struct xml_node *only = xml_node_child(payload, "only", INBOX_EXTENSION);
    const struct span jid = only ? xml_node_attr(only, "jid") : SPAN_NONE;
    const struct span type = only ? xml_node_attr(only, "type") : SPAN_NONE;
    struct address address;
    struct rsm rsm;

    list->is_flagged_only = span_is(type, "flagged");
    *ret_condition = STANZA_ERROR_BAD_REQUEST;
    if (rsm_parse(payload, &list->arena, &rsm) < 0 ||
        (only && !jid.size && !span_is(type, "room") && !list->is_flagged_only))
        return false;
    *ret_condition = STANZA_ERROR_FEATURE_NOT_IMPLEMENTED;
    if (rsm.has_index || !span_is_none(rsm.before))
        return false;
    *ret_condition = STANZA_ERROR_JID_MALFORMED;
    if (jid.size && address_parse_in(jid, &list->arena, &address) < 0)
        return false;
    list->only = jid.size ? arena_copy(&list->arena, address_full(&address)) : SPAN_NONE;
    list->has_chats = !span_is(type, "room");
    list->is_unread_only = xml_node_is_true(xml_node_attr(payload, "unread-only"));
    list->max = rsm.has_max ? MIN(rsm.max, CONVERSATION_LIST_PAGE_MAX) : MAM_PAGE_DEFAULT;
    if (span_is_none(rsm.after))
        return true;
    const size_t comma = span_index(rsm.after, ',');
    *ret_condition = STANZA_ERROR_ITEM_NOT_FOUND;
    list->after = arena_copy(&list->arena, span_from(rsm.after, comma + 1));
    return decimal_u64(span_first(rsm.after, comma), &list->after_us) == 0 && list->after.size;
}

bool iq_inbox_submit(struct im_worker *w, struct pool_job *job, struct span user)
{
    return (w->lists || pool_new(1, INBOX_QUEUE_MAX, &w->lists) == 0) &&
           pool_submit_for(w->lists, job, hashmap_hash(user)) == 0;
}

void iq_inbox_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct inbox_request *r = mem_zeroed(1, sizeof(*r));
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;
    const struct span messages = xml_node_attr(payload, "messages");
    struct session *s = iq->xmpp->session;

    r->job = (struct pool_job){.done = {.deliver = inbox_worked, .discard = inbox_free},
                               .work = inbox_work,
                               .home = im_worker_loop(iq->worker)};
    r->worker = iq->worker;
    memcpy(r->session_id, s->live.id, SESSION_ID_SIZE);
    r->address = arena_copy(&r->list.arena, session_info_address(s));
    r->has_messages = span_is_none(messages) || xml_node_is_true(messages);
    const struct spool *spool = iq->worker->im->config.spool;
    r->is_degraded = iq->worker->degraded.is_on || (spool && spool_is_catching_up(spool));
    xmpp_iq_ticket(iq, &r->ticket);
    r->list.view = xmpp_iq_view(iq);
    r->list.user = address_bare_of(r->address);
    r->list.domain = im_domain(iq->xmpp->im);
    r->list.is_of_guest = iq->xmpp->is_guest;
    r->list.has_rooms = im_worker_settings(iq->worker)->has_rooms;
    if (iq->stanza->type != STANZA_GET || !inbox_parse(payload, &r->list, &condition)) {
        xmpp_iq_fail(iq, condition);
    } else if (r->list.only.size && !(read_conversation_is_of_room(r->list.only) &&
                                      im_peer_of(iq->xmpp->im, r->list.only))) {
        r->is_prepared = true;
        inbox_work(&r->job);
        inbox_answer(r);
        if (inbox_session(r))
            session_handled(s, iq->n);
    } else if (iq_inbox_submit(r->worker, &r->job, r->list.user)) {
        iq->worker->pending++;
        iq->xmpp->share.is_working = true;
        session_handled(s, iq->n);
        return;
    } else {
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
    }
    inbox_free(&r->job.done);
}

void iq_inbox_announcements(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct xml_node *result = xml_node_new(iq->arena, "announcements", INBOX_EXTENSION);
    READ_OWNED Store__UserRow *user = NULL;
    char stamp[XMPP_TIME_SIZE];
    int rc = 0;

    (void)payload;
    (void)read_user(xmpp_iq_view(iq), iq->requester, &user);
    const uint64_t since_us =
        MAX(wallclock_us() - INBOX_ANNOUNCEMENT_US, user ? user->created_us : 0);
    READ_EACH (read_account_announcements, it, xmpp_iq_view(iq), &rc) {
        const Store__Announce *announce = it.row->announce;
        if (announce->kind == STORE__ANNOUNCE__KIND__NOW && it.row->stamp_us < since_us)
            continue;
        struct xml_node *n =
            xml_node_add_leaf(iq->arena, result, "announcement",
                              arena_copy(iq->arena, span_text(announce->text)));
        xmpp_time_format(it.row->stamp_us, stamp);
        xml_node_set_copy(iq->arena, n, "stamp", span_text(stamp));
        xml_node_set_copy(iq->arena, n, "subject", span_text(announce->subject));
    }
    if (rc < 0 || iq->stanza->type != STANZA_GET)
        xmpp_iq_fail(iq,
                     rc < 0 ? STANZA_ERROR_INTERNAL_SERVER_ERROR : STANZA_ERROR_BAD_REQUEST);
    else
        xmpp_iq_result(iq, result);
}
