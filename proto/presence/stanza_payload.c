/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/presence/stanza_payload.h"

#include "base/util/cleanup.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"

#define STANZA_PAYLOAD_CLIENT   "jabber:client"
#define STANZA_PAYLOAD_RPID     "urn:ietf:params:xml:ns:pidf:rpid"
#define STANZA_PAYLOAD_MUC      "http://jabber.org/protocol/muc"
#define STANZA_PAYLOAD_OWN      "urn:presenced:own-state:0"
#define STANZA_PAYLOAD_STATES   "http://jabber.org/protocol/chatstates"
#define STANZA_PAYLOAD_RECEIPTS "urn:xmpp:receipts"
#define STANZA_PAYLOAD_MARKERS  "urn:xmpp:chat-markers:0"

/* When parsing, the first row with a given <show/> value wins. */
static const struct stanza_payload_activity {
    enum presence_state_activity activity;
    const char *show, *rpid, *status;
} stanza_payload_activities[] = {
    {PRESENCE_STATE_DND, "dnd", NULL, NULL},
    {PRESENCE_STATE_ON_THE_PHONE, "dnd", "on-the-phone", "On the phone"},
    {PRESENCE_STATE_MEETING, "dnd", "meeting", "In a meeting"},
    {PRESENCE_STATE_BUSY, "dnd", NULL, NULL},
    {PRESENCE_STATE_EXTENDED_AWAY, "xa", NULL, NULL},
    {PRESENCE_STATE_AWAY, "away", NULL, NULL},
    {PRESENCE_STATE_IDLE, "away", NULL, NULL},
    {PRESENCE_STATE_CHAT, "chat", NULL, NULL},
};
enum { STANZA_PAYLOAD_ACTIVITIES = COUNT_OF(stanza_payload_activities) };

static const struct xml_node *stanza_payload_parse(struct span payload, struct arena *arena)
{
    static const struct xml_node empty = {0};
    const struct xml_reader_limits limits = xml_reader_limits_rewritten(payload.size);
    struct xml_node *parent = NULL;
    if (payload.size == 0 ||
        xml_reader_fragment(payload, SPAN(STANZA_PAYLOAD_CLIENT), &limits, arena, &parent) < 0)
        return &empty;
    return parent;
}

static struct span stanza_payload_text(const struct xml_node *parent, const char *name,
                                       struct arena *arena, struct span *ret_lang)
{
    const struct xml_node *child = xml_node_child(parent, name, STANZA_PAYLOAD_CLIENT);
    if (child && ret_lang && xml_node_lang(child).size)
        *ret_lang = xml_node_lang(child);
    return child ? xml_node_text(child, arena) : SPAN("");
}

static void stanza_payload_leaf(struct strbuf *out, const char *name, struct span lang,
                                struct span text)
{
    if (text.size == 0)
        return;
    strbuf_printf(out, "<%s", name);
    xml_writer_attr(out, "xml:lang", lang.size ? lang : SPAN_NONE);
    strbuf_add_byte(out, '>');
    xml_writer_text(out, text);
    strbuf_printf(out, "</%s>", name);
}

void stanza_payload_read_presence(struct span payload, struct span lang, struct arena *arena,
                                  struct presence_state_tuple *tuple)
{
    const struct xml_node *parent = stanza_payload_parse(payload, arena);
    const struct xml_node *rpid = xml_node_child(parent, "activities", STANZA_PAYLOAD_RPID);
    const struct span show = stanza_payload_text(parent, "show", arena, NULL);
    uint32_t shown = 0, named = 0;
    for (size_t i = 0; i < STANZA_PAYLOAD_ACTIVITIES; i++) {
        const struct stanza_payload_activity *row = &stanza_payload_activities[i];
        if (!shown && span_is(show, row->show))
            shown = row->activity;
        if (rpid && row->rpid && xml_node_child(rpid, row->rpid, STANZA_PAYLOAD_RPID))
            named |= row->activity;
    }
    /* "dnd" with a named activity is only that activity's <show/>. */
    tuple->activities = named && shown == PRESENCE_STATE_DND ? named : named | shown;
    tuple->lang = lang;
    tuple->note = stanza_payload_text(parent, "status", arena, &tuple->lang);
}

void stanza_payload_write_presence(const struct presence_state *s, struct strbuf *out)
{
    const struct stanza_payload_activity *first = NULL, *named = NULL;
    for (size_t i = STANZA_PAYLOAD_ACTIVITIES; i-- > 0;) {
        const struct stanza_payload_activity *row = &stanza_payload_activities[i];
        if (!(s->activities & row->activity))
            continue;
        first = row;
        named = row->rpid ? row : named;
    }
    if (first)
        stanza_payload_leaf(out, "show", SPAN_NONE, span_text(first->show));
    if (s->note.size)
        stanza_payload_leaf(out, "status", s->lang, s->note);
    else if (named)
        stanza_payload_leaf(out, "status", SPAN_NONE, span_text(named->status));
    if (named)
        strbuf_printf(out, "<activities xmlns='" STANZA_PAYLOAD_RPID "'><%s/></activities>",
                      named->rpid);
}

void stanza_payload_write_published(const struct presence_state *s, struct strbuf *out)
{
    stanza_payload_write_presence(s, out);
    stanza_payload_leaf(out, "priority", SPAN_NONE, SPAN("-1"));
}

const char *stanza_payload_show(struct span payload)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span show =
        stanza_payload_text(stanza_payload_parse(payload, &arena), "show", &arena, NULL);
    for (size_t i = 0; i < STANZA_PAYLOAD_ACTIVITIES; i++)
        if (span_is(show, stanza_payload_activities[i].show))
            return stanza_payload_activities[i].show;
    return "available";
}

/* The children of a presence, as bits. */
enum {
    STANZA_PAYLOAD_SHOW = 1, /* and <activities/> */
    STANZA_PAYLOAD_STATUS = 2,
    STANZA_PAYLOAD_OTHER = 4,
    STANZA_PAYLOAD_JOIN = 8,
    STANZA_PAYLOAD_SAVED = 16,
    STANZA_PAYLOAD_STATE = STANZA_PAYLOAD_SHOW | STANZA_PAYLOAD_STATUS,
};

static void stanza_payload_copy(const struct xml_node *parent, unsigned parts,
                                struct strbuf *out)
{
    for (const struct xml_node *n = xml_node_child(parent, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        unsigned part = STANZA_PAYLOAD_OTHER;
        if (xml_node_is(n, "status", STANZA_PAYLOAD_CLIENT))
            part = STANZA_PAYLOAD_STATUS;
        else if (xml_node_is(n, "show", STANZA_PAYLOAD_CLIENT) ||
                 xml_node_is(n, "activities", STANZA_PAYLOAD_RPID))
            part = STANZA_PAYLOAD_SHOW;
        else if (xml_node_is(n, "x", STANZA_PAYLOAD_MUC))
            part = STANZA_PAYLOAD_JOIN;
        else if (xml_node_is(n, "own", STANZA_PAYLOAD_OWN))
            part = STANZA_PAYLOAD_SAVED;
        if (part & parts)
            xml_writer_node(out, n, SPAN(STANZA_PAYLOAD_CLIENT));
    }
}

bool stanza_payload_compose(struct span payload, struct span state, bool is_forced,
                            struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct xml_node *own = stanza_payload_parse(payload, &arena);
    const struct xml_node *other = stanza_payload_parse(state, &arena);
    const bool is_dnd =
        !is_forced && span_is(stanza_payload_text(own, "show", &arena, NULL), "dnd");
    unsigned replaced = is_dnd ? 0 : STANZA_PAYLOAD_SHOW;
    if (stanza_payload_text(other, "status", &arena, NULL).size &&
        !(is_dnd && stanza_payload_text(own, "status", &arena, NULL).size))
        replaced |= STANZA_PAYLOAD_STATUS;
    if (!replaced)
        return false;
    strbuf_add_text(out, "");
    stanza_payload_copy(other, replaced, out);
    stanza_payload_copy(own, ~replaced, out);
    return true;
}

void stanza_payload_adopt(struct span payload, struct span other, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    strbuf_add_text(out, "");
    stanza_payload_copy(stanza_payload_parse(other, &arena), STANZA_PAYLOAD_STATE, out);
    stanza_payload_copy(stanza_payload_parse(payload, &arena), STANZA_PAYLOAD_OTHER, out);
}

void stanza_payload_save(struct span payload, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf state = {0};
    stanza_payload_copy(stanza_payload_parse(payload, &arena), STANZA_PAYLOAD_STATE, &state);
    /* As text, so that no client takes these elements for those of the stanza. */
    strbuf_add_text(out, "<own xmlns='" STANZA_PAYLOAD_OWN "'");
    xml_writer_attr(out, "state", state.size ? strbuf_span(&state) : SPAN_NONE);
    strbuf_add_text(out, "/>");
}

bool stanza_payload_restore(struct span payload, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct xml_node *shown = stanza_payload_parse(payload, &arena);
    const struct xml_node *saved = xml_node_child(shown, "own", STANZA_PAYLOAD_OWN);
    if (!saved)
        return false;
    stanza_payload_adopt(payload, xml_node_attr(saved, "state"), out);
    return true;
}

void stanza_payload_without_join(struct span payload, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    strbuf_add_text(out, "");
    stanza_payload_copy(stanza_payload_parse(payload, &arena), ~(unsigned)STANZA_PAYLOAD_JOIN,
                        out);
}

bool stanza_payload_decompose(struct span payload, struct span state, struct span former,
                              struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct xml_node *own = stanza_payload_parse(payload, &arena);
    const struct xml_node *other = stanza_payload_parse(state, &arena);
    static const char *const names[] = {"show", "status"};
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const struct span text = stanza_payload_text(other, names[i], &arena, NULL);
        if (text.size == 0 ||
            !span_equal(text, stanza_payload_text(own, names[i], &arena, NULL)))
            return false;
    }
    strbuf_add_text(out, "");
    stanza_payload_copy(stanza_payload_parse(former, &arena), STANZA_PAYLOAD_STATE, out);
    stanza_payload_copy(own, ~(unsigned)STANZA_PAYLOAD_STATE, out);
    return true;
}

static struct span stanza_payload_id(const struct xml_node *parent, const char *name,
                                     const char *ns)
{
    const struct xml_node *child = xml_node_child(parent, name, ns);
    return child ? xml_node_attr(child, "id") : SPAN_NONE;
}

static void stanza_payload_add_id(struct strbuf *out, const char *start, struct span id)
{
    if (id.size == 0)
        return;
    strbuf_add_text(out, start);
    xml_writer_attr(out, "id", id);
    strbuf_add_text(out, "/>");
}

void stanza_payload_read_message(struct span payload, struct arena *arena,
                                 struct stanza_payload_message *ret_message)
{
    const struct xml_node *parent = stanza_payload_parse(payload, arena);
    const struct xml_node *state = xml_node_child(parent, NULL, STANZA_PAYLOAD_STATES);
    *ret_message = (struct stanza_payload_message){.lang = SPAN("")};
    ret_message->text = stanza_payload_text(parent, "body", arena, &ret_message->lang);
    ret_message->subject = stanza_payload_text(parent, "subject", arena, NULL);
    ret_message->thread = stanza_payload_text(parent, "thread", arena, NULL);
    ret_message->wants_receipt =
        xml_node_child(parent, "request", STANZA_PAYLOAD_RECEIPTS) != NULL;
    ret_message->is_markable =
        xml_node_child(parent, "markable", STANZA_PAYLOAD_MARKERS) != NULL;
    ret_message->received_id = stanza_payload_id(parent, "received", STANZA_PAYLOAD_RECEIPTS);
    ret_message->displayed_id = stanza_payload_id(parent, "displayed", STANZA_PAYLOAD_MARKERS);
    if (state)
        ret_message->typing = span_is(state->name, "composing") ? STANZA_PAYLOAD_TYPING_ACTIVE
                                                                : STANZA_PAYLOAD_TYPING_IDLE;
}

void stanza_payload_write_message(const struct stanza_payload_message *m, struct strbuf *out)
{
    stanza_payload_leaf(out, "subject", SPAN_NONE, m->subject);
    stanza_payload_leaf(out, "body", SPAN_NONE, m->text);
    stanza_payload_leaf(out, "thread", SPAN_NONE, m->thread);
    if (m->wants_receipt)
        strbuf_add_text(out, "<request xmlns='" STANZA_PAYLOAD_RECEIPTS "'/>");
    if (m->is_markable)
        strbuf_add_text(out, "<markable xmlns='" STANZA_PAYLOAD_MARKERS "'/>");
    stanza_payload_add_id(out, "<received xmlns='" STANZA_PAYLOAD_RECEIPTS "'", m->received_id);
    stanza_payload_add_id(out, "<displayed xmlns='" STANZA_PAYLOAD_MARKERS "'",
                          m->displayed_id);
    if (m->typing != STANZA_PAYLOAD_TYPING_UNKNOWN)
        strbuf_printf(out, "<%s xmlns='" STANZA_PAYLOAD_STATES "'/>",
                      m->typing == STANZA_PAYLOAD_TYPING_ACTIVE ? "composing" : "active");
}
