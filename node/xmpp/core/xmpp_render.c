/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/core/xmpp_render.h"

#include "base/sys/metric.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_profile.h"
#include "node/im/core/im.h"
#include "node/im/message/rule_check.h"
#include "node/im/session/session.h"
#include "node/xmpp/core/muc_render.h"
#include "node/xmpp/core/privacy_xml.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/delay.h"
#include "proto/xmpp/core/stanza.h"
#include "proto/xmpp/core/stanza_id.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "proto/xmpp/im/blocking_stanza.h"
#include "proto/xmpp/im/carbons.h"
#include "proto/xmpp/im/roster_stanza.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_archive_id.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_wall.h"

enum { RENDER_SIZE_USUAL = 1000 };

static struct xml_node *render_error(struct arena *arena, const char *reason);

static void render_node(struct strbuf *out, const struct xml_node *n)
{
    xml_writer_node(out, n, SPAN(XMPP_NS_CLIENT));
}

/* ---- Messages and requests
 * --------------------------------------------------------------------- */

static const struct {
    enum stanza_kind kind;
    enum stanza_type type;
} render_kinds[PACKET_KINDS] = {
    [PACKET_NORMAL] = {STANZA_MESSAGE, STANZA_NORMAL},
    [PACKET_CHAT] = {STANZA_MESSAGE, STANZA_CHAT},
    [PACKET_HEADLINE] = {STANZA_MESSAGE, STANZA_HEADLINE},
    [PACKET_GROUPCHAT] = {STANZA_MESSAGE, STANZA_GROUPCHAT},
    [PACKET_ERROR] = {STANZA_MESSAGE, STANZA_ERROR},
    [PACKET_IQ_GET] = {STANZA_IQ, STANZA_GET},
    [PACKET_IQ_SET] = {STANZA_IQ, STANZA_SET},
    [PACKET_IQ_RESULT] = {STANZA_IQ, STANZA_RESULT},
    [PACKET_IQ_ERROR] = {STANZA_IQ, STANZA_ERROR},
    [PACKET_EVENT] = {STANZA_MESSAGE, STANZA_HEADLINE},
    [PACKET_ROOM] = {STANZA_PRESENCE, STANZA_AVAILABLE}, /* muc_render() sets the type */
    [PACKET_ANNOUNCEMENT] = {STANZA_MESSAGE, STANZA_NORMAL},
    [PACKET_AVAILABLE] = {STANZA_PRESENCE, STANZA_AVAILABLE},
    [PACKET_UNAVAILABLE] = {STANZA_PRESENCE, STANZA_UNAVAILABLE},
    [PACKET_PRESENCE_ERROR] = {STANZA_PRESENCE, STANZA_ERROR},
};

enum packet_kind xmpp_render_kind_of(const struct stanza *stanza)
{
    const bool is_presence = stanza->kind == STANZA_PRESENCE;
    enum packet_kind kind = is_presence ? PACKET_AVAILABLE : PACKET_NORMAL;
    while (kind < (is_presence ? PACKET_PRESENCE_ERROR : PACKET_EVENT) &&
           (render_kinds[kind].kind != stanza->kind || render_kinds[kind].type != stanza->type))
        kind++;
    return kind;
}

/* The <event/> of a PEP notification; NULL if the packet is corrupt. */
static struct xml_node *render_pubsub_event(struct arena *arena, const struct packet *p)
{
    static const enum pubsub_stanza_kind kinds[] = {
        [STORE__ITEM_STEP__KIND__PUBLISH] = PUBSUB_STANZA_PUBLISH,
        [STORE__ITEM_STEP__KIND__RETRACT] = PUBSUB_STANZA_RETRACT,
        [STORE__ITEM_STEP__KIND__PURGE] = PUBSUB_STANZA_PURGE,
        [STORE__ITEM_STEP__KIND__CREATE] = PUBSUB_STANZA_CREATE,
        [STORE__ITEM_STEP__KIND__CONFIGURE] = PUBSUB_STANZA_CONFIGURE,
        [STORE__ITEM_STEP__KIND__DELETE] = PUBSUB_STANZA_DELETE,
    };
    READ_OWNED Store__FeedRow *row =
        store__feed_row__unpack(NULL, p->body.size, (const uint8_t *)p->body.ptr);
    struct xml_node *event = NULL;

    if (!row)
        return NULL;
    if (row->step <= STORE__ITEM_STEP__KIND__DELETE)
        event = pubsub_stanza_event(
            arena, kinds[row->step], arena_copy(arena, span_text(row->contact)),
            arena_copy(arena, span_text(row->item)),
            row->body.len ? arena_copy(arena, span_of(row->body.data, row->body.len))
                          : SPAN_NONE);
    return event;
}

/* XEP-0163, 4.3: sent from the account's bare JID to the interested resource. */
struct xml_node *xmpp_render_event(struct arena *arena, const struct packet *p, struct span to)
{
    struct xml_node *n =
        stanza_new(arena, STANZA_MESSAGE, STANZA_HEADLINE, p->from, to, SPAN_NONE);
    struct xml_node *event = render_pubsub_event(arena, p);
    if (event)
        xml_node_add(n, event);
    return n;
}

static struct xml_node *render_announcement(struct arena *arena, const struct xmpp_session *f,
                                            const struct packet *p)
{
    struct xml_node *n = stanza_new(arena, STANZA_MESSAGE, STANZA_NORMAL, p->from,
                                    session_info_address(f->session), SPAN_NONE);
    ProtobufCMessage *unpacked = NULL;
    if (rpc_message_unpack(&store__announce__descriptor, p->body, arena, &unpacked) < 0)
        return n;
    const Store__Announce *announce = (const Store__Announce *)unpacked;
    if (announce->subject[0])
        xml_node_add_leaf(arena, n, "subject", span_text(announce->subject));
    xml_node_add_leaf(arena, n, "body", span_text(announce->text));
    return n;
}

struct xml_node *xmpp_render_plain(struct arena *arena, const struct packet *p,
                                   struct span from)
{
    struct xml_node *n = stanza_new(arena, render_kinds[p->kind].kind,
                                    p->refusal ? STANZA_ERROR : render_kinds[p->kind].type,
                                    from, p->to, p->id.size ? p->id : SPAN_NONE);
    if (p->lang.size)
        xml_node_set_ns(arena, n, "lang", XML_NODE_NS_XML, p->lang);
    xml_node_add_raw(arena, n, p->body);
    if (p->refusal)
        xml_node_add(n, render_error(arena, p->refusal));
    return n;
}

struct xml_node *xmpp_render_stored(struct arena *arena, const struct packet *p,
                                    struct span owner, uint64_t tag)
{
    struct xml_node *n = xmpp_render_plain(arena, p, p->from);
    if (p->index && !p->refusal && p->class != PACKET_QUEUE)
        stanza_id_add(arena, n, owner, read_archive_id_text(arena, tag, p->index));
    return n;
}

void xmpp_render_archive_id(struct arena *arena, const struct xmpp_session *f,
                            const struct packet *p, bool is_new, struct xml_node *n)
{
    const struct span owner = span_text(f->user);
    if (p->index && !p->refusal && p->class != PACKET_QUEUE &&
        (is_new ? read_archive_has(im_view(f->im), owner, p->index) == 1
                : read_archive_shows(im_view(f->im), owner, p->index)))
        stanza_id_add(arena, n, owner, read_archive_id_text(arena, f->archive_tag, p->index));
}

static struct xml_node *render_delivered(struct arena *arena, const struct xmpp_session *f,
                                         const struct packet *p, bool is_delayed)
{
    struct xml_node *n = xmpp_render_plain(arena, p, p->from);
    xmpp_render_archive_id(arena, f, p, !is_delayed, n);
    return n;
}

/* Renders a stanza without `to`, and returns where that belongs. out is empty. */
static size_t render_unaddressed(const struct xml_node *n, struct strbuf *out)
{
    (void)strbuf_reserve(out, RENDER_SIZE_USUAL);
    render_node(out, n);
    /* A value has no apostrophe, so each pair of them ends an attribute. */
    char *start = strchr(out->data, ' '), *end = NULL;
    for (;; start = end) {
        end = strchr(strchr(start, '\'') + 1, '\'') + 1;
        if (strncmp(start, " to=", strlen(" to=")) == 0)
            break;
    }
    memmove(start, end, out->size + 1 - (size_t)(end - out->data));
    out->size -= (size_t)(end - start);
    return (size_t)(start - out->data);
}

/* Renders a stanza for the first of its recipients. */
static struct packet_rendering *render_shared(const struct xml_node *n)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const size_t to_at = render_unaddressed(n, &out);
    struct packet_rendering *r = mem_zeroed(1, sizeof(*r) + out.size);
    r->size = out.size;
    r->to_at = to_at;
    memcpy(r->text, out.data, out.size);
    return r;
}

/* text: a message or presence without `to`. */
static void render_addressed(const struct xmpp_session *f, struct span text, size_t to_at,
                             struct strbuf *out)
{
    const enum stanza_kind kind =
        span_has_prefix(text, SPAN("<presence")) ? STANZA_PRESENCE : STANZA_MESSAGE;
    strbuf_add(out, span_first(text, to_at));
    xml_writer_attr(out, "to", session_info_address(f->session));
    strbuf_add(out, span_from(text, to_at));
    metric_add(f->metrics->stanzas[kind][XMPP_METRICS_OUT], 1);
}

static void render_again(const struct xmpp_session *f, const struct packet_rendering *r,
                         struct strbuf *out)
{
    render_addressed(f, span_of(r->text, r->size), r->to_at, out);
}

size_t xmpp_render_shared_event(void *arg, const struct packet *p, bool is_delayed,
                                struct strbuf *out)
{
    const struct xmpp_session *f = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    enum stanza_kind kind = STANZA_MESSAGE;
    struct xml_node *n = p->kind == PACKET_ROOM
                             ? muc_render(&arena, f, p, &kind)
                             : xmpp_render_event(&arena, p, session_info_address(f->session));

    if (is_delayed)
        delay_add(&arena, n, routing_domain(span_text(f->user)), p->stamp_us);
    return render_unaddressed(n, out);
}

static void render_for_occupant(const struct xmpp_session *f, struct packet *p,
                                struct strbuf *out)
{
    if (!p->rendering) {
        CLEANUP(arena_done) struct arena arena = {0};
        enum stanza_kind kind = STANZA_MESSAGE;
        p->rendering = render_shared(muc_render(&arena, f, p, &kind));
    }
    render_again(f, p->rendering, out);
    if (p->index)
        xmpp_metrics_delivered(f->metrics, p->stamp_us);
}

void xmpp_render_packet(void *arg, const struct packet *p, enum packet_wrap wrap,
                        bool is_delayed, struct strbuf *out)
{
    const struct xmpp_session *f = arg;
    if (p->to_at) {
        render_addressed(f, p->body, p->to_at, out);
        return;
    }
    if (p->is_shared && !is_delayed && !f->is_guest) {
        render_for_occupant(f, UNCONST(p), out);
        return;
    }
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span owner = span_text(f->user);
    const bool is_of_room = !span_is_none(p->room);
    enum stanza_kind kind = render_kinds[p->kind].kind;
    struct xml_node *n = is_of_room && wrap != PACKET_WRAP_NONE ? muc_render_sent(&arena, p)
                         : is_of_room ? muc_render(&arena, f, p, &kind)
                         : p->kind == PACKET_EVENT
                             ? xmpp_render_event(&arena, p, session_info_address(f->session))
                         : p->kind == PACKET_ANNOUNCEMENT
                             ? render_announcement(&arena, f, p)
                             : render_delivered(&arena, f, p, is_delayed);

    metric_add(f->metrics->stanzas[kind][XMPP_METRICS_OUT], 1);
    if (p->index && !is_delayed && !packet_is_presence(p))
        xmpp_metrics_delivered(f->metrics, p->stamp_us);
    if (is_delayed)
        delay_add(&arena, n, is_of_room ? p->room : routing_domain(span_text(f->user)),
                  p->stamp_us);
    if (wrap != PACKET_WRAP_NONE)
        n = carbons_wrap(&arena,
                         wrap == PACKET_WRAP_CARBON_SENT ? CARBONS_SENT : CARBONS_RECEIVED,
                         owner, session_info_address(f->session), n);
    render_node(out, n);
}

/* ---- Errors
 * -------------------------------------------------------------------------------------- */

enum stanza_error_condition xmpp_render_condition(const char *name)
{
    for (enum stanza_error_condition c = 0; c < STANZA_ERROR_CONDITIONS; c++)
        if (strcmp(stanza_error_name(c), name) == 0)
            return c;
    return STANZA_ERROR_UNDEFINED_CONDITION;
}

static struct xml_node *render_error(struct arena *arena, const char *reason)
{
    if (strcmp(reason, "blocked") == 0)
        return blocking_stanza_error(arena);
    if (strcmp(reason, "walled") == 0)
        return stanza_error_node(arena, STANZA_ERROR_POLICY_VIOLATION, READ_WALL_TEXT);
    if (strcmp(reason, "too-old") == 0)
        return stanza_error_node(
            arena, STANZA_ERROR_NOT_ACCEPTABLE,
            "A message this old cannot be retracted now. Try again later.");
    if (strcmp(reason, "not-moved") == 0)
        return stanza_error_node(arena, STANZA_ERROR_SERVICE_UNAVAILABLE,
                                 "The recipient has not moved to this system yet.");
    return stanza_error_node(arena, xmpp_render_condition(reason), NULL);
}

void xmpp_render_bounce(void *arg, const struct packet *p, const char *reason,
                        struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    /* The error for a request to an occupant comes from room/nick, not from the real JID. */
    const bool is_asked = !span_is_none(p->room) && !packet_is_message(p);
    struct xml_node *n =
        stanza_new(&arena, render_kinds[p->kind].kind, STANZA_ERROR,
                   is_asked ? p->origin_id : p->to, p->from, p->id.size ? p->id : SPAN_NONE);
    (void)arg;
    xml_node_add(n, strcmp(reason, RULE_CHECK_REFUSAL) == 0
                        ? stanza_error_node(&arena, STANZA_ERROR_POLICY_VIOLATION, p->body.ptr)
                        : render_error(&arena, reason));
    render_node(out, n);
}

/* ---- Presence
 * ------------------------------------------------------------------------------------- */

static struct xml_node *render_presence(struct arena *arena, const struct presence *p,
                                        struct span to)
{
    static const enum stanza_type types[] = {
        [PRESENCE_AVAILABLE] = STANZA_AVAILABLE,
        [PRESENCE_UNAVAILABLE] = STANZA_UNAVAILABLE,
        [PRESENCE_SUBSCRIBE] = STANZA_SUBSCRIBE,
        [PRESENCE_SUBSCRIBED] = STANZA_SUBSCRIBED,
        [PRESENCE_UNSUBSCRIBE] = STANZA_UNSUBSCRIBE,
        [PRESENCE_UNSUBSCRIBED] = STANZA_UNSUBSCRIBED,
        [PRESENCE_ERROR] = STANZA_ERROR,
        [PRESENCE_PROBE] = STANZA_PROBE,
    };
    struct xml_node *n = stanza_new(arena, STANZA_PRESENCE, types[p->kind], p->from, to,
                                    p->id.size ? p->id : SPAN_NONE);
    if (p->lang.size)
        xml_node_set_ns(arena, n, "lang", XML_NODE_NS_XML, p->lang);
    if (p->body.size)
        xml_node_add_raw(arena, n, p->body);
    if (p->kind == PRESENCE_ERROR && p->reason)
        xml_node_add(n, render_error(arena, p->reason));
    return n;
}

void xmpp_render_presence_to(const struct presence *p, struct span to, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    render_node(out, render_presence(&arena, p, to));
}

/* Presence of a temporary subscription is wrapped in an event. */
static void render_temporary(const struct xmpp_session *f, const struct presence *p,
                             struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct xml_node *n =
        stanza_new(&arena, STANZA_MESSAGE, STANZA_HEADLINE, address_bare_of(p->from),
                   session_info_address(f->session), SPAN_NONE);
    struct xml_node *event = xml_node_add_new(&arena, n, "event", XMPP_NS_PUBSUB_EVENT);
    struct xml_node *items = xml_node_add_new(&arena, event, "items", XMPP_NS_PUBSUB_EVENT);
    struct xml_node *item = xml_node_add_new(&arena, items, "item", XMPP_NS_PUBSUB_EVENT);

    xml_node_set(&arena, items, "node", SPAN(XMPP_NS_TEMP_PRESENCE));
    xml_node_set(&arena, item, "id", p->from);
    xml_node_add(item, render_presence(&arena, p, SPAN_NONE));
    metric_add(f->metrics->stanzas[STANZA_MESSAGE][XMPP_METRICS_OUT], 1);
    render_node(out, n);
}

void xmpp_render_presence(void *arg, const struct presence *p, struct strbuf *out)
{
    const struct xmpp_session *f = arg;
    if (p->temporary) {
        render_temporary(f, p, out);
        return;
    }
    if (p->kind <= PRESENCE_UNAVAILABLE && span_is_none(p->to) &&
        (p->rendering || p->ref_count > 1)) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct presence *broadcast = UNCONST(p);
        if (!p->rendering)
            broadcast->rendering =
                render_shared(render_presence(&arena, p, session_info_address(f->session)));
        render_again(f, p->rendering, out);
        return;
    }
    metric_add(f->metrics->stanzas[STANZA_PRESENCE][XMPP_METRICS_OUT], 1);
    /* RFC 6121, 3.1.3 and 8.5.2.1.2: presence sent to the bare JID keeps that `to` address. */
    const struct span user = span_text(f->user);
    const bool is_to_user = presence_is_subscription(p) || span_equal(p->to, user);
    xmpp_render_presence_to(p, is_to_user ? user : session_info_address(f->session), out);
}

/* ---- Roster pushes ----------------------------------------------------------------------- */

void xmpp_render_item_of_row(struct span contact, const Store__RosterRow *row,
                             struct roster_stanza_item *ret_item)
{
    *ret_item = (struct roster_stanza_item){.jid = contact,
                                            .name = span_text(row->name),
                                            .is_asking = row->is_pending_out,
                                            .is_approved = row->is_approved};
    if (row->is_to)
        ret_item->subscription = row->is_from ? ROSTER_STANZA_BOTH : ROSTER_STANZA_TO;
    else
        ret_item->subscription = row->is_from ? ROSTER_STANZA_FROM : ROSTER_STANZA_NONE;
    while (ret_item->group_count < row->n_groups &&
           ret_item->group_count < ROSTER_STANZA_GROUPS_MAX) {
        ret_item->groups[ret_item->group_count] = span_text(row->groups[ret_item->group_count]);
        ret_item->group_count++;
    }
}

void xmpp_render_roster_item(void *arg, struct span contact, const Store__RosterRow *row,
                             uint64_t version, struct strbuf *out)
{
    const struct xmpp_session *f = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    struct roster_stanza_item *item = arena_zeroed(&arena, sizeof(*item));
    CLEANUP(strbuf_done) struct strbuf ver = {0};
    const struct span id = decimal_text(&arena, version);

    if (row && row->is_listed)
        xmpp_render_item_of_row(contact, row, item);
    else
        *item =
            (struct roster_stanza_item){.jid = contact, .subscription = ROSTER_STANZA_REMOVE};
    if (row && row->is_listed && !row->name[0])
        item->name = directory_profile_item_name(
            im_view(f->im), directory_profile_visibility(im_view(f->im)),
            session_user(f->session), contact, row, &arena);
    strbuf_printf(&ver, "%.*s%s", SPAN_ARG(id), f->roster_suffix);
    render_node(out, roster_stanza_push(&arena, session_info_address(f->session), id,
                                        strbuf_span(&ver), item));
}

void xmpp_render_block_push(void *arg, const Store__FeedRow *change, struct strbuf *out)
{
    const struct xmpp_session *f = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    const bool is_block = change->n_added > 0;
    char **texts = is_block ? change->added : change->removed;
    const size_t count = is_block ? change->n_added : change->n_removed;
    struct span *items = arena_zeroed(&arena, (count + 1) * sizeof(*items));

    for (size_t i = 0; i < count; i++)
        items[i] = span_text(texts[i]);
    struct xml_node *n = stanza_new(&arena, STANZA_IQ, STANZA_SET, SPAN_NONE,
                                    session_info_address(f->session), SPAN("blocked"));
    if (change->contact[0])
        privacy_xml_add_name(&arena, xml_node_add_new(&arena, n, "query", XMPP_NS_PRIVACY),
                             "list", change->contact);
    else
        xml_node_add(n, blocking_stanza_new(
                            &arena, is_block ? BLOCKING_STANZA_BLOCK : BLOCKING_STANZA_UNBLOCK,
                            items, count));
    render_node(out, n);
}
