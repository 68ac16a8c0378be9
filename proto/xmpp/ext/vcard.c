/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/vcard.h"

#include "base/util/utf8.h"
#include "proto/xmpp/core/xmpp_ns.h"

static struct span vcard_field(const struct xml_node *parent, const char *name,
                               struct arena *arena)
{
    const struct xml_node *field = parent ? xml_node_child(parent, name, XMPP_NS_VCARD) : NULL;
    return field ? utf8_cut(xml_node_text(field, arena), VCARD_FIELD_MAX) : SPAN("");
}

void vcard_read(const struct xml_node *element, struct arena *arena, struct vcard *ret_vcard)
{
    const struct xml_node *n = xml_node_child(element, "N", XMPP_NS_VCARD);
    const struct xml_node *email = xml_node_child(element, "EMAIL", XMPP_NS_VCARD);
    struct vcard v = {.name = vcard_field(element, "FN", arena),
                      .given = vcard_field(n, "GIVEN", arena),
                      .family = vcard_field(n, "FAMILY", arena),
                      .nick = vcard_field(element, "NICKNAME", arena),
                      .email = vcard_field(email, "USERID", arena)};

    if (email && v.email.size == 0) /* some clients omit <USERID/> */
        v.email = vcard_field(element, "EMAIL", arena);
    const struct span fields[] = {v.name, v.given, v.family, v.nick, v.email};
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        search_words_add(&v.words, fields[i], arena);
    *ret_vcard = v;
}

/* ---- Fields from a directory ------------------------------------------------------------- */

static void vcard_add_text(struct arena *arena, struct xml_node *parent, const char *name,
                           struct span text)
{
    if (text.size > 0)
        (void)xml_node_add_leaf(arena, parent, name, text);
}

static void vcard_add_typed(struct arena *arena, struct xml_node *vcard, const char *name,
                            const char *type, struct span text)
{
    if (text.size == 0)
        return;
    const bool is_email = strcmp(name, "EMAIL") == 0;
    struct xml_node *field = xml_node_add_new(arena, vcard, name, XMPP_NS_VCARD);
    (void)xml_node_add_new(arena, field, type, XMPP_NS_VCARD);
    if (strcmp(type, "PAGER") != 0)
        (void)xml_node_add_new(arena, field, is_email ? "INTERNET" : "VOICE", XMPP_NS_VCARD);
    (void)xml_node_add_leaf(arena, field, is_email ? "USERID" : "NUMBER", text);
}

struct xml_node *vcard_of_entry(struct arena *arena, const struct vcard_entry *entry)
{
    struct xml_node *vcard = xml_node_new(arena, "vCard", XMPP_NS_VCARD);

    vcard_add_text(arena, vcard, "FN", entry->name);
    if (entry->family.size + entry->given.size + entry->middle.size > 0) {
        struct xml_node *n = xml_node_add_new(arena, vcard, "N", XMPP_NS_VCARD);
        vcard_add_text(arena, n, "FAMILY", entry->family);
        vcard_add_text(arena, n, "GIVEN", entry->given);
        vcard_add_text(arena, n, "MIDDLE", entry->middle);
    }
    vcard_add_text(arena, vcard, "TITLE", entry->title);
    if (entry->department.size > 0) {
        struct xml_node *org = xml_node_add_new(arena, vcard, "ORG", XMPP_NS_VCARD);
        (void)xml_node_add_new(arena, org, "ORGNAME", XMPP_NS_VCARD); /* the DTD requires it */
        vcard_add_text(arena, org, "ORGUNIT", entry->department);
    }
    vcard_add_typed(arena, vcard, "EMAIL", "WORK", entry->email);
    vcard_add_typed(arena, vcard, "TEL", "WORK", entry->work_number);
    vcard_add_typed(arena, vcard, "TEL", "CELL", entry->mobile_number);
    vcard_add_typed(arena, vcard, "TEL", "HOME", entry->home_number);
    vcard_add_typed(arena, vcard, "TEL", "PAGER", entry->pager_number);
    return vcard;
}

static bool vcard_has_parts(const struct xml_node *field)
{
    return xml_node_is(field, "N", NULL) || xml_node_is(field, "ORG", NULL);
}

static struct span vcard_value(const struct xml_node *field)
{
    const struct xml_node *value = xml_node_child(field, "NUMBER", NULL);

    if (!value)
        value = xml_node_child(field, "USERID", NULL);
    if (!value && xml_node_child(field, NULL, NULL))
        return SPAN(""); /* types without a value */
    return xml_node_first_text(value ? value : field);
}

/* The kind of a <TEL/>; a number without one is a work number. */
static size_t vcard_kind(const struct xml_node *field)
{
    static const char *const kinds[] = {"CELL", "PAGER", "FAX", "HOME"};

    for (size_t i = 0; xml_node_is(field, "TEL", NULL) && i < COUNT_OF(kinds); i++)
        if (xml_node_child(field, kinds[i], NULL))
            return i + 1;
    return 0;
}

/* The child of `parent` that is the same field; one with a value if there are several. */
static struct xml_node *vcard_counterpart(const struct xml_node *parent,
                                          const struct xml_node *field)
{
    struct xml_node *found = NULL;

    for (struct xml_node *n = xml_node_child(parent, NULL, XMPP_NS_VCARD); n;
         n = xml_node_next(n, NULL, XMPP_NS_VCARD))
        if (span_equal(n->name, field->name) && vcard_kind(n) == vcard_kind(field) &&
            (!found || vcard_value(n).size > 0))
            found = n;
    return found;
}

static void vcard_add_field(struct arena *arena, struct xml_node *parent,
                            const struct xml_node *field)
{
    struct xml_node *own = vcard_counterpart(parent, field);

    if (own && vcard_value(own).size > 0)
        return;
    if (own)
        xml_node_remove(parent, own);
    xml_node_add(parent, xml_node_copy(arena, field));
}

void vcard_add_supplied(struct arena *arena, struct xml_node *vcard,
                        const struct xml_node *supplied)
{
    for (const struct xml_node *field = supplied->first_child; field; field = field->next) {
        struct xml_node *own = vcard_has_parts(field) ? vcard_counterpart(vcard, field) : NULL;
        if (!own)
            vcard_add_field(arena, vcard, field);
        for (const struct xml_node *part = field->first_child; own && part; part = part->next)
            vcard_add_field(arena, own, part);
    }
}

static void vcard_remove_field(struct xml_node *parent, const struct xml_node *field)
{
    struct xml_node *own = vcard_counterpart(parent, field);

    if (own && span_equal(vcard_value(own), vcard_value(field)))
        xml_node_remove(parent, own);
}

void vcard_remove_supplied(struct xml_node *vcard, const struct xml_node *supplied)
{
    for (const struct xml_node *field = supplied->first_child; field; field = field->next) {
        struct xml_node *own = vcard_has_parts(field) ? vcard_counterpart(vcard, field) : NULL;
        if (!own)
            vcard_remove_field(vcard, field);
        for (const struct xml_node *part = field->first_child; own && part; part = part->next)
            vcard_remove_field(own, part);
        if (own && !xml_node_child(own, NULL, NULL))
            xml_node_remove(vcard, own);
    }
}

void vcard_remove_overridden(struct xml_node *vcard, const struct xml_node *supplied)
{
    const bool has_name = xml_node_child(supplied, "FN", XMPP_NS_VCARD) != NULL;

    for (struct xml_node *own = xml_node_child(vcard, NULL, NULL), *next = NULL; own;
         own = next) {
        next = xml_node_next(own, NULL, NULL);
        if (vcard_counterpart(supplied, own) || (has_name && xml_node_is(own, "N", NULL)))
            xml_node_remove(vcard, own);
    }
}
