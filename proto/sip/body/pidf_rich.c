/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/pidf_rich.h"

#include <stdio.h>

#include "proto/sip/body/pidf.h"
#include "proto/xml/xml_writer.h"

struct rich_part {
    struct strbuf sections[PIDF_RICH_SECTIONS];
    bool has_note;
};

static const struct xml_node *rich_first(const struct xml_node *parent)
{
    return xml_node_child(parent, NULL, NULL);
}

static const struct xml_node *rich_next(const struct xml_node *element)
{
    return xml_node_next(element, NULL, NULL);
}

/* Whether pidf.c reads elements of this namespace. */
static bool rich_is_translated(struct span ns)
{
    return span_is(ns, PIDF_NS) || span_is(ns, PIDF_NS_DATA_MODEL) ||
           span_is(ns, PIDF_NS_XMPP) || span_is(ns, PIDF_NS_OLD_RPID) ||
           span_is(ns, PIDF_NS_OLD_CAPS) || span_is(ns, PIDF_NS ":ext") ||
           span_is(ns, PIDF_NS ":person") || span_has_prefix(ns, SPAN(PIDF_NS_RPID)) ||
           span_has_prefix(ns, SPAN("urn:cisco:params:xml:ns:pidf:"));
}

/* The bytes of the namespaces that writing it declares. A document names one once and can then
 * use its prefix on any number of elements and attributes. The parser limits the depth. */
static size_t rich_declared_size(const struct xml_node *n)
{
    size_t size = 0;
    for (const struct xml_attr *a = n->attrs; a; a = a->next)
        size += span_is(a->ns, XML_NODE_NS_XML) ? 0 : a->ns.size;
    for (const struct xml_node *child = rich_first(n); child; child = rich_next(child))
        size += (span_equal(child->ns, n->ns) ? 0 : child->ns.size) + rich_declared_size(child);
    return size;
}

/* Clients match the usual prefixes literally, so those are written. */
static void rich_write_node(struct strbuf *out, const struct xml_node *n)
{
    const char *prefix = span_is(n->ns, PIDF_NS_RPID)         ? "rpid:"
                         : span_is(n->ns, PIDF_NS_DATA_MODEL) ? "dm:"
                                                              : NULL;
    if (n->kind != XML_NODE_ELEMENT) {
        xml_writer_text(out, n->text);
        return;
    }
    if (!prefix) {
        xml_writer_node(out, n, SPAN(PIDF_NS));
        return;
    }
    char name[XML_DOCUMENT_NAME_MAX + 8];
    struct xml_node tag = *n;
    (void)snprintf(name, sizeof(name), "%s%.*s", prefix, SPAN_ARG(n->name));
    tag.name = span_text(name);
    xml_writer_open(out, &tag, n->ns);
    if (!n->first_child) {
        out->size--;
        strbuf_add_text(out, "/>");
        return;
    }
    for (const struct xml_node *child = n->first_child; child; child = child->next)
        if (child->kind == XML_NODE_ELEMENT || !rich_first(n)) /* not the indentation */
            rich_write_node(out, child);
    xml_writer_close(out, &tag);
}

/* If it is certain to exceed the limit, only makes `out` do so. */
static void rich_write(struct strbuf *out, const struct xml_node *n)
{
    if (out->size > PRESENCE_STATE_RICH_MAX)
        return;
    if (rich_declared_size(n) > PRESENCE_STATE_RICH_MAX)
        strbuf_printf(out, "%*s", PRESENCE_STATE_RICH_MAX + 1, "");
    else
        rich_write_node(out, n);
}

/* Whether it is an extension, and not of a dialect that pidf.c translates. */
static bool rich_is_extension(const struct xml_node *n)
{
    if (span_is(n->ns, PIDF_NS_DATA_MODEL))
        return !span_is(n->name, "timestamp") && !span_is(n->name, "status");
    if (span_is(n->ns, PIDF_NS_CAPS)) { /* unless the tuple's capabilities say it all */
        for (const struct xml_node *cap = rich_first(n); cap; cap = rich_next(cap))
            if (!span_is(body_xml_text(cap), "true") ||
                (!span_is(cap->name, "audio") && !span_is(cap->name, "video") &&
                 !span_is(cap->name, "text")))
                return true;
        return false;
    }
    if (span_is(n->ns, PIDF_NS_RPID))
        return !span_is(n->name, "activities") && !span_is(n->name, "status");
    return n->ns.size > 0 && !rich_is_translated(n->ns);
}

/* ns: the namespace that a note has at that place. */
static bool rich_take_note(struct rich_part *part, const struct xml_node *n, const char *ns)
{
    if (!xml_node_is(n, "note", PIDF_NS) && !xml_node_is(n, "note", PIDF_NS_DATA_MODEL) &&
        !xml_node_is(n, "note", PIDF_NS_RPID))
        return false;
    struct xml_node note = *n;
    note.ns = span_text(ns);
    if (part->has_note && body_xml_text(n).size > 0)
        rich_write(&part->sections[PIDF_RICH_NOTES], &note);
    part->has_note = part->has_note || body_xml_text(n).size > 0;
    return true;
}

static void rich_read_tuple(const struct xml_node *tuple, struct rich_part *part)
{
    for (const struct xml_node *n = rich_first(tuple); n; n = rich_next(n)) {
        if (xml_node_is(n, "status", PIDF_NS)) {
            for (const struct xml_node *inner = rich_first(n); inner; inner = rich_next(inner))
                if (rich_is_extension(inner))
                    rich_write(&part->sections[PIDF_RICH_STATUS], inner);
        } else if (!rich_take_note(part, n, PIDF_NS) && rich_is_extension(n)) {
            rich_write(&part->sections[PIDF_RICH_ELEMENTS], n);
        }
    }
}

/* Whether the renderer would write these activities or this user input again as they are. */
static bool rich_is_plain(const struct xml_node *n)
{
    for (const struct xml_node *a = rich_first(n); a; a = rich_next(a))
        if (!span_is(a->name, "away") && !span_is(a->name, "busy") &&
            !span_is(a->name, "meeting") && !span_is(a->name, "on-the-phone"))
            return false;
    return !n->attrs && !span_is(body_xml_text(n), "active");
}

static bool rich_is_status(const struct xml_node *n)
{
    return xml_node_is(n, "activities", PIDF_NS_RPID) ||
           xml_node_is(n, "user-input", PIDF_NS_RPID);
}

static void rich_read_person(const struct xml_node *person, uint32_t activities,
                             struct rich_part *part)
{
    bool is_plain = true;
    for (const struct xml_node *n = rich_first(person); n; n = rich_next(n)) {
        if (rich_is_status(n))
            is_plain = is_plain && rich_is_plain(n);
        else if (!rich_take_note(part, n, PIDF_NS_DATA_MODEL) && rich_is_extension(n))
            rich_write(&part->sections[PIDF_RICH_ELEMENTS], n);
    }
    if (is_plain ||
        (activities & PRESENCE_STATE_DND)) /* RPID has no DND, so it is translated */
        return;
    for (const struct xml_node *n = rich_first(person); n; n = rich_next(n))
        if (rich_is_status(n))
            rich_write(&part->sections[PIDF_RICH_STATUS], n);
}

static size_t rich_size(const struct rich_part *part)
{
    size_t size = 0;
    for (size_t i = 0; i < PIDF_RICH_SECTIONS; i++)
        size += part->sections[i].size;
    return size > 0 ? size + PIDF_RICH_SECTIONS : 0;
}

/* Frees the part. */
static struct span rich_finish(struct rich_part *part, bool is_kept, struct arena *arena)
{
    const size_t size = is_kept ? rich_size(part) : 0;
    char *bytes = size > 0 ? arena_zeroed(arena, size) : NULL;
    for (size_t i = 0, at = 0; i < PIDF_RICH_SECTIONS; i++) {
        if (bytes && part->sections[i].size > 0)
            memcpy(bytes + at, part->sections[i].data, part->sections[i].size);
        at += part->sections[i].size + 1;
        strbuf_done(&part->sections[i]);
    }
    return span_of(bytes, size);
}

void pidf_rich_read(const struct xml_node *root, uint32_t activities, struct arena *arena,
                    struct presence_state *state, struct presence_state_tuple *tuples)
{
    struct rich_part parts[PRESENCE_STATE_TUPLES_MAX], person = {0};
    size_t count = 0, first_open = 0;
    if (state->tuple_count == 0)
        return;
    memset(parts, 0, state->tuple_count * sizeof(*parts));
    while (first_open + 1 < state->tuple_count && !tuples[first_open].is_open)
        first_open++;
    for (const struct xml_node *n = rich_first(root); n; n = rich_next(n)) {
        if (xml_node_is(n, "tuple", PIDF_NS) && count < state->tuple_count)
            rich_read_tuple(n, &parts[count++]);
        else if (span_is(n->name, "person") && rich_is_translated(n->ns))
            rich_read_person(n, activities, &person);
        else if (!rich_take_note(&person, n, PIDF_NS_DATA_MODEL) && rich_is_extension(n))
            rich_write(&parts[first_open].sections[PIDF_RICH_ROOT], n);
    }
    if (rich_size(&person) > 0)
        strbuf_add_number(&person.sections[PIDF_RICH_BITS], activities);
    size_t size = rich_size(&person);
    for (size_t i = 0; i < state->tuple_count; i++)
        size += rich_size(&parts[i]);
    state->rich = rich_finish(&person, size <= PRESENCE_STATE_RICH_MAX, arena);
    for (size_t i = 0; i < state->tuple_count; i++)
        tuples[i].rich = rich_finish(&parts[i], size <= PRESENCE_STATE_RICH_MAX, arena);
}

struct span pidf_rich_section(struct span rich, enum pidf_rich_section section)
{
    if (rich.size == 0)
        return SPAN("");
    for (unsigned i = 0; i < section; i++)
        rich = span_from(rich, span_index(rich, '\0') + 1);
    return span_first(rich, span_index(rich, '\0'));
}
