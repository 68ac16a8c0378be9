/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/pidf_render.h"

#include <ctype.h>
#include <stdio.h>
#include <time.h>

#include "base/util/cleanup.h"
#include "proto/xml/xml_builder.h"

/* The elements for activities, in the order of RPID's schema. baresip matches these prefixes
 * literally. */
static const struct {
    uint32_t activities;
    const char *names[2]; /* by dialect; NULL: none */
} render_activities[] = {
    {PRESENCE_STATE_AWAY | PRESENCE_STATE_EXTENDED_AWAY, {"rpid:away", "e:away"}},
    {PRESENCE_STATE_BUSY, {"rpid:busy", "e:busy"}},
    {PRESENCE_STATE_MEETING, {"rpid:meeting", "e:meeting"}},
    {PRESENCE_STATE_ON_THE_PHONE, {"rpid:on-the-phone", "e:on-the-phone"}},
    {PRESENCE_STATE_ALERTING, {"ce:alerting", "ce:alerting"}},
    {PRESENCE_STATE_DND, {"ce:dnd", "ce:dnd"}},
    {PRESENCE_STATE_AVAILABLE, {NULL, "ce:available"}},
};

/* Whether the id is a valid XML ID that cannot collide with an escaped id or the person's. */
static bool render_is_plain_id(struct span id)
{
    bool is_plain = id.size > 0 && isalpha((unsigned char)id.ptr[0]) &&
                    !span_has_prefix(id, SPAN("ID-")) && !span_is(id, "p0");
    for (size_t i = 0; is_plain && i < id.size; i++)
        is_plain = isalnum((unsigned char)id.ptr[i]) || id.ptr[i] == '-' || id.ptr[i] == '.' ||
                   id.ptr[i] == '_';
    return is_plain;
}

static void render_tuple_id(struct xml_builder *b, struct span id)
{
    CLEANUP(strbuf_done) struct strbuf escaped = {0};

    if (render_is_plain_id(id)) {
        xml_builder_attr(b, "id", id);
        return;
    }
    strbuf_add_text(&escaped, "ID-");
    for (size_t i = 0; i < id.size; i++) {
        const unsigned char c = (unsigned char)id.ptr[i];
        if (isalnum(c) || c == '-' || c == '.')
            strbuf_add_byte(&escaped, (char)c);
        else
            strbuf_printf(&escaped, "_%02x", c);
    }
    xml_builder_attr(b, "id", strbuf_span(&escaped));
}

static void render_activity_list(struct xml_builder *b, uint32_t activities,
                                 enum pidf_render_dialect dialect)
{
    /* RPID has no DND: a standard watcher sees "busy". */
    if (dialect == PIDF_RENDER_STANDARD && (activities & PRESENCE_STATE_DND))
        activities |= PRESENCE_STATE_BUSY;
    if (activities & PRESENCE_STATE_DND)
        activities &= ~(uint32_t)PRESENCE_STATE_AVAILABLE;
    bool is_open = false;
    for (size_t i = 0; i < sizeof(render_activities) / sizeof(render_activities[0]); i++) {
        const char *name = render_activities[i].names[dialect];
        if (!name || !(activities & render_activities[i].activities))
            continue;
        if (!is_open)
            xml_builder_open(b,
                             dialect == PIDF_RENDER_CISCO ? "e:activities" : "rpid:activities");
        is_open = true;
        xml_builder_open(b, name);
        xml_builder_close(b);
    }
    if (is_open)
        xml_builder_close(b);
}

static void render_note(struct xml_builder *b, const char *name, struct span note,
                        struct span lang)
{
    if (note.size == 0)
        return;
    xml_builder_open(b, name);
    xml_builder_attr(b, "xml:lang", lang.size > 0 ? lang : SPAN_NONE);
    xml_builder_text(b, note);
    xml_builder_close(b);
}

static void render_tuple_status(struct xml_builder *b, const struct presence_state_tuple *tuple,
                                enum pidf_render_dialect dialect)
{
    const uint32_t is = tuple->activities;
    const char *show = is & PRESENCE_STATE_DND             ? "dnd"
                       : is & PRESENCE_STATE_EXTENDED_AWAY ? "xa"
                       : is & PRESENCE_STATE_AWAY          ? "away"
                       : is & PRESENCE_STATE_CHAT          ? "chat"
                                                           : NULL;
    xml_builder_open(b, "status");
    xml_builder_leaf(b, "basic", tuple->is_open ? "open" : "closed");
    if (dialect == PIDF_RENDER_CISCO) {
        render_activity_list(b, is, dialect);
    } else if (show) {
        xml_builder_open(b, "show");
        xml_builder_attr(b, "xmlns", SPAN(PIDF_NS_XMPP));
        xml_builder_text(b, span_text(show));
        xml_builder_close(b);
    }
    xml_builder_close(b);
}

static void render_capabilities(struct xml_builder *b, uint32_t capabilities,
                                enum pidf_render_dialect dialect)
{
    if (!capabilities)
        return;
    xml_builder_open(b, "sc:servcaps");
    xml_builder_attr(b, "xmlns:sc",
                     dialect == PIDF_RENDER_CISCO ? SPAN(PIDF_NS_OLD_CAPS)
                                                  : SPAN(PIDF_NS_CAPS));
    if (capabilities & PRESENCE_STATE_AUDIO)
        xml_builder_leaf_bool(b, "sc:audio", true);
    if (capabilities & PRESENCE_STATE_TEXT)
        xml_builder_leaf_bool(b, "sc:text", true);
    if (capabilities & PRESENCE_STATE_VIDEO)
        xml_builder_leaf_bool(b, "sc:video", true);
    xml_builder_close(b);
}

static void render_tuple(struct xml_builder *b, const struct presence_state_tuple *tuple,
                         struct span entity, enum pidf_render_dialect dialect)
{
    const time_t seconds = (time_t)(tuple->stamp_us / 1000000);
    struct tm time;
    char text[32];

    xml_builder_open(b, "tuple");
    render_tuple_id(b, tuple->id);
    render_tuple_status(b, tuple, dialect);
    render_capabilities(b, tuple->capabilities, dialect);
    if (tuple->contact.size > 0 || tuple->has_priority) {
        xml_builder_open(b, "contact");
        if (tuple->has_priority) {
            (void)snprintf(text, sizeof(text), "%u.%03u", tuple->priority / 1000,
                           tuple->priority % 1000);
            xml_builder_attr(b, "priority", span_text(text));
        }
        xml_builder_text(b, tuple->contact.size > 0 ? tuple->contact : entity);
        xml_builder_close(b);
    }
    render_note(b, "note", tuple->note, tuple->lang);
    if (seconds > 0 && gmtime_r(&seconds, &time) &&
        strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &time) > 0)
        xml_builder_leaf(b, "timestamp", text);
    xml_builder_close(b);
}

static void render_person(struct xml_builder *b, const struct presence_state *state,
                          enum pidf_render_dialect dialect)
{
    xml_builder_open(b, "dm:person");
    xml_builder_attr(b, "id", SPAN("p0"));
    if (dialect == PIDF_RENDER_CISCO) {
        xml_builder_open(b, "status");
        xml_builder_leaf(b, "basic", presence_state_is_open(state) ? "open" : "closed");
        xml_builder_close(b);
    }
    render_activity_list(b, state->activities, dialect);
    if (state->activities & (PRESENCE_STATE_IDLE | PRESENCE_STATE_EXTENDED_AWAY))
        xml_builder_leaf(b, dialect == PIDF_RENDER_CISCO ? "e:user-input" : "rpid:user-input",
                         "idle");
    render_note(b, "dm:note", state->note, state->lang);
    xml_builder_close(b);
}

void pidf_render_document(struct strbuf *out, struct span entity,
                          const struct presence_state *state, enum pidf_render_dialect dialect)
{
    static const struct presence_state offline;
    static const struct presence_state_tuple closed = {.id = {"offline", 7}};
    struct xml_builder b = {.out = *out};

    state = state ? state : &offline;
    xml_builder_declaration(&b);
    xml_builder_open(&b, "presence");
    xml_builder_attr(&b, "xmlns", SPAN(PIDF_NS));
    xml_builder_attr(&b, "xmlns:dm", SPAN(PIDF_NS_DATA_MODEL));
    if (dialect == PIDF_RENDER_CISCO)
        xml_builder_attr(&b, "xmlns:e", SPAN(PIDF_NS_OLD_RPID));
    else
        xml_builder_attr(&b, "xmlns:rpid", SPAN(PIDF_NS_RPID));
    if (dialect == PIDF_RENDER_CISCO ||
        (state->activities & (PRESENCE_STATE_ALERTING | PRESENCE_STATE_DND)))
        xml_builder_attr(&b, "xmlns:ce", SPAN(PIDF_NS_CISCO));
    xml_builder_attr(&b, "entity", entity);
    for (size_t i = 0; i < state->tuple_count; i++)
        render_tuple(&b, &state->tuples[i], entity, dialect);
    if (state->tuple_count == 0)
        render_tuple(&b, &closed, entity, dialect);
    render_person(&b, state, dialect);
    (void)xml_builder_finish(&b);
    *out = b.out;
}
