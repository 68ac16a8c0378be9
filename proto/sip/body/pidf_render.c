/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/pidf_render.h"

#include <ctype.h>
#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "proto/sip/body/pidf_rich.h"
#include "proto/sip/sip_text.h"
#include "proto/xml/xml_builder.h"

enum { RENDER_RICH_MAX = 2 * PRESENCE_STATE_RICH_MAX }; /* of a document's tuples */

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
    for (size_t i = 0; i < COUNT_OF(render_activities); i++) {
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

static void render_rich(struct xml_builder *b, struct span rich, enum pidf_rich_section section)
{
    const struct span xml = pidf_rich_section(rich, section);
    if (xml.size > 0)
        xml_builder_raw(b, xml);
}

static void render_tuple_status(struct xml_builder *b, const struct presence_state_tuple *tuple,
                                struct span rich, enum pidf_render_dialect dialect)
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
    render_rich(b, rich, PIDF_RICH_STATUS);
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
                         struct span rich, struct span entity, enum pidf_render_dialect dialect)
{
    const struct span elements = pidf_rich_section(rich, PIDF_RICH_ELEMENTS);
    char text[UTC_TIME_SIZE];

    xml_builder_open(b, "tuple");
    render_tuple_id(b, tuple->id);
    render_tuple_status(b, tuple, rich, dialect);
    if (!memmem(elements.ptr, elements.size, "<servcaps ", strlen("<servcaps ")))
        render_capabilities(b, tuple->capabilities, dialect);
    render_rich(b, rich, PIDF_RICH_ELEMENTS);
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
    render_rich(b, rich, PIDF_RICH_NOTES);
    if (tuple->stamp_us >= 1000000)
        xml_builder_leaf(b, "timestamp",
                         utc_time_format(tuple->stamp_us, UTC_TIME_RFC3339, text));
    xml_builder_close(b);
}

static void render_person(struct xml_builder *b, const struct presence_state *state,
                          enum pidf_render_dialect dialect)
{
    const struct span rich = dialect == PIDF_RENDER_STANDARD ? state->rich : SPAN("");
    const uint32_t published = sip_text_seconds(pidf_rich_section(rich, PIDF_RICH_BITS), 0);
    /* Another source, such as a call, may have replaced the published activities. */
    const bool agrees =
        state->tuple_count == 0 ||
        presence_state_summary(published) == presence_state_summary(state->activities);
    const bool is_passed = agrees && pidf_rich_section(rich, PIDF_RICH_STATUS).size > 0;
    const uint32_t others = state->activities & ~(is_passed ? published : 0);
    xml_builder_open(b, "dm:person");
    xml_builder_attr(b, "id", SPAN("p0"));
    if (dialect == PIDF_RENDER_CISCO) {
        xml_builder_open(b, "status");
        xml_builder_leaf(b, "basic", presence_state_is_open(state) ? "open" : "closed");
        xml_builder_close(b);
    }
    render_activity_list(b, others, dialect);
    if (is_passed)
        render_rich(b, rich, PIDF_RICH_STATUS);
    else if (state->activities & (PRESENCE_STATE_IDLE | PRESENCE_STATE_EXTENDED_AWAY))
        xml_builder_leaf(b, dialect == PIDF_RENDER_CISCO ? "e:user-input" : "rpid:user-input",
                         "idle");
    render_rich(b, rich, PIDF_RICH_ELEMENTS);
    render_note(b, "dm:note", state->note, state->lang);
    if (agrees)
        render_rich(b, rich, PIDF_RICH_NOTES);
    xml_builder_close(b);
}

void pidf_render_document(struct strbuf *out, struct span entity,
                          const struct presence_state *state, enum pidf_render_dialect dialect)
{
    static const struct presence_state offline;
    struct span rich[PRESENCE_STATE_TUPLES_MAX];
    size_t rich_size = 0, count = 0;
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
    for (; count < state->tuple_count && count < PRESENCE_STATE_TUPLES_MAX; count++) {
        const struct presence_state_tuple *tuple = &state->tuples[count];
        rich_size += tuple->rich.size;
        rich[count] = dialect == PIDF_RENDER_STANDARD && rich_size <= RENDER_RICH_MAX
                          ? tuple->rich
                          : SPAN("");
        render_tuple(&b, tuple, rich[count], entity, dialect);
    }
    if (count == 0) {
        const struct presence_state_tuple closed = {
            .id = SPAN("offline"), .note = state->note, .lang = state->lang};
        render_tuple(&b, &closed, SPAN(""), entity, dialect);
    }
    render_person(&b, state, dialect);
    for (size_t i = 0; i < count; i++)
        render_rich(&b, rich[i], PIDF_RICH_ROOT);
    (void)xml_builder_finish(&b);
    *out = b.out;
}
