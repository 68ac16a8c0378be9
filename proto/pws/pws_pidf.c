/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/pws/pws_pidf.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "proto/sip/body/pidf.h"

#define PWS_PIDF_NS_SOURCE "urn:cisco:params:xml:ns:pidf:source"
#define PWS_PIDF_SOURCE    "Presence Web Service"

/* ---- Reading ---------------------------------------------------------------------------- */

enum pws_error pws_pidf_read_basic(struct span value, bool is_override, struct arena *arena,
                                   struct pws_pidf_change *ret_change)
{
    /* Cisco's server turns BUSY and VACATION into away. */
    static const struct {
        const char *name;
        uint32_t activities;
    } values[] = {{"AVAILABLE", PRESENCE_STATE_AVAILABLE},
                  {"AWAY", PRESENCE_STATE_AWAY},
                  {"BUSY", PRESENCE_STATE_AWAY},
                  {"VACATION", PRESENCE_STATE_AWAY},
                  {"DND", PRESENCE_STATE_DND},
                  {"UNAVAILABLE", 0}};
    const size_t count = COUNT_OF(values);
    size_t i = 0;
    while (i < count && !span_is(value, values[i].name))
        i++;
    if (i == count)
        return value.size ? PWS_BAD_PRESENCE : PWS_NO_BASIC;
    const uint32_t activities = values[i].activities;
    if (activities == PRESENCE_STATE_AVAILABLE && is_override)
        return PWS_AVAILABLE_OVERRIDE;
    if (activities == PRESENCE_STATE_DND && !is_override)
        return PWS_DND_NO_OVERRIDE;
    is_override = is_override && activities; /* UNAVAILABLE cannot override other clients */
    struct presence_state_tuple *tuple = arena_zeroed(arena, sizeof(*tuple));
    tuple->id = is_override ? SPAN(PWS_PIDF_OVERRIDE) : SPAN(PWS_PIDF_TUPLE);
    tuple->is_open = activities != 0;
    *ret_change = (struct pws_pidf_change){
        .state = {.activities = activities, .tuples = tuple, .tuple_count = 1},
        .is_override = is_override,
        .clears_override = !is_override};
    return PWS_OK;
}

static struct span pws_pidf_namespace(struct span name)
{
    static const char *const names[][2] = {{"presence", PIDF_NS},      {"tuple", PIDF_NS},
                                           {"status", PIDF_NS},        {"basic", PIDF_NS},
                                           {"contact", PIDF_NS},       {"timestamp", PIDF_NS},
                                           {"servcaps", PIDF_NS_CAPS}, {"audio", PIDF_NS_CAPS},
                                           {"video", PIDF_NS_CAPS},    {"text", PIDF_NS_CAPS}};
    for (size_t i = 0; i < COUNT_OF(names); i++)
        if (span_is(name, names[i][0]))
            return span_text(names[i][1]);
    return SPAN(PIDF_NS_CISCO);
}

/* Gives each element without a namespace of its own the one that its name implies. Returns
 * whether there is a clear element. */
static bool pws_pidf_qualify(struct xml_node *root)
{
    enum { DEPTH_MAX = 5 }; /* presence, tuple, status, activities, away */
    struct xml_node *path[DEPTH_MAX] = {root};
    bool has_clear = false;
    for (size_t depth = 0;;) {
        struct xml_node *n = path[depth];
        if (n->ns.size == 0 || span_is(n->ns, PIDF_NS) ||
            span_is(n->ns, "urn:cisco:params:xml:ns:pidf"))
            n->ns = depth == 1 && span_is(n->name, "note") ? SPAN(PIDF_NS)
                                                           : pws_pidf_namespace(n->name);
        has_clear = has_clear || span_is(n->name, "clear");
        if (depth + 1 < DEPTH_MAX && xml_node_child(n, NULL, NULL)) {
            path[++depth] = xml_node_child(n, NULL, NULL);
            continue;
        }
        while (depth > 0 && !xml_node_next(path[depth], NULL, NULL))
            depth--;
        if (depth == 0)
            return has_clear;
        path[depth] = xml_node_next(path[depth], NULL, NULL);
    }
}

static bool pws_pidf_is_override(struct span id)
{
    return span_is(id, PWS_PIDF_OVERRIDE) || span_is(id, "pws_override") ||
           span_is(id, PWS_PIDF_PERSISTENT);
}

enum pws_error pws_pidf_read_rich(struct xml_node *root, bool is_override, struct arena *arena,
                                  struct pws_pidf_change *ret_change)
{
    struct pidf_document document;
    if (!root || !xml_node_is(root, "presence", NULL))
        return PWS_BAD_PRESENCE;
    const bool has_clear = pws_pidf_qualify(root);
    for (const struct xml_node *tuple = xml_node_child(root, "tuple", NULL); tuple;
         tuple = xml_node_next(tuple, "tuple", NULL)) {
        const struct span source = body_xml_text(xml_node_child(tuple, "source", NULL));
        if (source.size && !span_is(source, PWS_PIDF_SOURCE) && !span_is(source, "Human"))
            return PWS_BAD_SOURCE;
    }
    if (has_clear) {
        *ret_change = (struct pws_pidf_change){.clears_override = true};
        return PWS_OK;
    }
    pidf_read_root(root, arena, &document);
    if (document.fields.tuple_count == 0)
        return PWS_BAD_PRESENCE;
    for (size_t i = 0; i < document.fields.tuple_count; i++)
        if (pws_pidf_is_override(document.fields.tuples[i].id) != is_override)
            return PWS_BAD_TUPLE;
    *ret_change =
        (struct pws_pidf_change){.state = document.fields, .is_override = is_override};
    return PWS_OK;
}

/* ---- Writing ---------------------------------------------------------------------------- */

const char *pws_pidf_basic(const struct presence_state *state)
{
    if (!state)
        return "UNKNOWN";
    if (!presence_state_is_open(state))
        return "UNAVAILABLE";
    const enum presence_state_activity summary = presence_state_summary(state->activities);
    if (summary == PRESENCE_STATE_DND)
        return "DND";
    if (summary >= PRESENCE_STATE_BUSY)
        return "BUSY";
    return summary >= PRESENCE_STATE_IDLE ? "AWAY" : "AVAILABLE";
}

static void pws_pidf_write_empty(struct xml_builder *b, const char *name)
{
    xml_builder_open(b, name);
    xml_builder_close(b);
}

static void pws_pidf_write_person(struct xml_builder *b, struct span user,
                                  const struct presence_state *state, const char *basic)
{
    static const char *const elements[][2] = {
        {"AVAILABLE", "available"}, {"BUSY", "busy"},       {"DND", "dnd"},
        {"AWAY", "away"},           {"UNKNOWN", "unknown"}, {"UNAVAILABLE", "unavailable"}};
    uint32_t capabilities = 0;
    for (size_t i = 0; i < state->tuple_count; i++)
        capabilities |= state->tuples[i].capabilities;
    xml_builder_open(b, "person");
    xml_builder_attr(b, "xmlns", SPAN(PIDF_NS_CISCO));
    xml_builder_attr(b, "id", span_first(user, span_index(user, '@')));
    xml_builder_open(b, "activities");
    for (size_t i = 0; i < COUNT_OF(elements); i++)
        if (strcmp(basic, elements[i][0]) == 0)
            pws_pidf_write_empty(b, elements[i][1]);
    if (state->activities & PRESENCE_STATE_MEETING)
        pws_pidf_write_empty(b, "meeting");
    if (state->activities & PRESENCE_STATE_ON_THE_PHONE)
        pws_pidf_write_empty(b, "on-the-phone");
    const bool has_phone = (capabilities & PRESENCE_STATE_AUDIO) ||
                           (state->activities & PRESENCE_STATE_ON_THE_PHONE);
    xml_builder_leaf(b, "phone-status", has_phone ? "available" : "unavailable");
    xml_builder_leaf(b, "im-status",
                     capabilities & PRESENCE_STATE_TEXT ? "available" : "unavailable");
    if (state->activities & PRESENCE_STATE_IDLE)
        xml_builder_leaf(b, "user-input", "idle");
    xml_builder_close(b);
    if (state->note.size)
        xml_builder_leaf_span(b, "note", state->note);
    xml_builder_close(b);
}

static void pws_pidf_write_tuple(struct xml_builder *b, struct span entity,
                                 const struct presence_state_tuple *tuple)
{
    char priority[32];
    xml_builder_open(b, "tuple");
    xml_builder_attr(b, "id", tuple->id);
    xml_builder_open(b, "status");
    xml_builder_leaf(b, "basic", tuple->is_open ? "open" : "closed");
    xml_builder_close(b);
    if (span_is(tuple->id, PWS_PIDF_TUPLE) || pws_pidf_is_override(tuple->id))
        xml_builder_raw(
            b, SPAN("<source xmlns=\"" PWS_PIDF_NS_SOURCE "\">" PWS_PIDF_SOURCE "</source>"));
    xml_builder_open(b, "servcaps");
    xml_builder_attr(b, "xmlns", SPAN(PIDF_NS_OLD_CAPS));
    xml_builder_leaf_bool(b, "audio", tuple->capabilities & PRESENCE_STATE_AUDIO);
    xml_builder_leaf_bool(b, "video", tuple->capabilities & PRESENCE_STATE_VIDEO);
    xml_builder_leaf_bool(b, "text", tuple->capabilities & PRESENCE_STATE_TEXT);
    xml_builder_close(b);
    xml_builder_leaf(b, "user-input",
                     tuple->activities & PRESENCE_STATE_IDLE ? "idle" : "active");
    xml_builder_open(b, "contact");
    (void)snprintf(priority, sizeof(priority), "%u.%03u", tuple->priority / 1000,
                   tuple->priority % 1000);
    xml_builder_attr(b, "priority", tuple->has_priority ? span_text(priority) : SPAN_NONE);
    xml_builder_text(b, tuple->contact.size ? tuple->contact : entity);
    xml_builder_close(b);
    if (tuple->note.size)
        xml_builder_leaf_span(b, "note", tuple->note);
    xml_builder_close(b);
}

void pws_pidf_write(struct xml_builder *b, struct span user, const char *display_name,
                    const struct presence_state *state)
{
    static const struct presence_state nothing;
    CLEANUP(strbuf_done) struct strbuf entity = {0};
    strbuf_printf(&entity, "sip:%.*s", SPAN_ARG(user));
    xml_builder_open(b, "presence");
    xml_builder_attr(b, "xmlns", SPAN(PIDF_NS));
    xml_builder_attr(b, "entity", strbuf_span(&entity));
    pws_pidf_write_person(b, user, state ? state : &nothing, pws_pidf_basic(state));
    if (display_name && display_name[0]) {
        xml_builder_open(b, "display-name");
        xml_builder_attr(b, "xmlns", SPAN("urn:ietf:params:xml:ns:pidf:cipid"));
        xml_builder_text(b, span_text(display_name));
        xml_builder_close(b);
    }
    for (size_t i = 0; state && i < state->tuple_count; i++)
        pws_pidf_write_tuple(b, strbuf_span(&entity), &state->tuples[i]);
    xml_builder_close(b);
}
