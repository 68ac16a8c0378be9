/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/vcard4.h"

#include "proto/xmpp/core/xmpp_ns.h"

enum { VCARD4_PARTS_MAX = 7 };

static const struct vcard4_property {
    const char *name, *legacy;
    /* Pairs of a vCard4 child and its vcard-temp counterpart. An empty name matches any value
     * element; an empty counterpart means the text of the vcard-temp element itself. */
    const char *parts[VCARD4_PARTS_MAX][2];
} vcard4_properties[] = {
    {"fn", "FN", {{"", ""}}},
    {"nickname", "NICKNAME", {{"", ""}}},
    {"title", "TITLE", {{"", ""}}},
    {"role", "ROLE", {{"", ""}}},
    {"note", "DESC", {{"", ""}}},
    {"url", "URL", {{"", ""}}},
    {"bday", "BDAY", {{"", ""}}},
    {"tz", "TZ", {{"", ""}}},
    {"email", "EMAIL", {{"", "USERID"}}},
    {"tel", "TEL", {{"", "NUMBER"}}},
    {"org", "ORG", {{"", "ORGNAME"}}},
    {"n",
     "N",
     {{"surname", "FAMILY"},
      {"given", "GIVEN"},
      {"additional", "MIDDLE"},
      {"prefix", "PREFIX"},
      {"suffix", "SUFFIX"}}},
    {"adr",
     "ADR",
     {{"pobox", "POBOX"},
      {"ext", "EXTADD"},
      {"street", "STREET"},
      {"locality", "LOCALITY"},
      {"region", "REGION"},
      {"code", "PCODE"},
      {"country", "CTRY"}}},
};

static const char *const vcard4_types[][2] = {{"home", "HOME"},   {"work", "WORK"},
                                              {"voice", "VOICE"}, {"fax", "FAX"},
                                              {"cell", "CELL"},   {"pager", "PAGER"}};
enum { VCARD4_TYPE_COUNT = COUNT_OF(vcard4_types) };

static struct span vcard4_value(struct arena *arena, const struct xml_node *property,
                                const char *name)
{
    const struct xml_node *n = xml_node_child(property, name[0] ? name : NULL, NULL);
    if (n && xml_node_is(n, "parameters", NULL))
        n = xml_node_next(n, NULL, NULL);
    const struct span text = n ? xml_node_text(n, arena) : SPAN("");
    const bool is_uri =
        xml_node_is(property, "tel", NULL) && span_has_prefix(text, SPAN("tel:"));
    return is_uri ? span_from(text, strlen("tel:")) : text;
}

static void vcard4_add_types(struct arena *arena, const struct xml_node *property,
                             struct xml_node *legacy)
{
    const struct xml_node *parameters = xml_node_child(property, "parameters", NULL);
    const struct xml_node *type = parameters ? xml_node_child(parameters, "type", NULL) : NULL;
    for (const struct xml_node *n = type ? xml_node_child(type, "text", NULL) : NULL; n;
         n = xml_node_next(n, "text", NULL))
        for (size_t i = 0; i < VCARD4_TYPE_COUNT; i++)
            if (span_is(xml_node_text(n, arena), vcard4_types[i][0]))
                (void)xml_node_add_new(arena, legacy, vcard4_types[i][1], XMPP_NS_VCARD);
}

static void vcard4_convert(struct arena *arena, const struct vcard4_property *rule,
                           const struct xml_node *property, struct xml_node *legacy)
{
    if (rule->parts[0][1][0])
        vcard4_add_types(arena, property, legacy);
    for (size_t i = 0; i < VCARD4_PARTS_MAX && rule->parts[i][0]; i++) {
        const struct span value = vcard4_value(arena, property, rule->parts[i][0]);
        if (value.size > 0 && rule->parts[i][1][0])
            (void)xml_node_add_leaf(arena, legacy, rule->parts[i][1], value);
        else if (value.size > 0)
            xml_node_add_text(arena, legacy, value);
    }
}

struct xml_node *vcard4_to_legacy(struct arena *arena, const struct xml_node *vcard)
{
    struct xml_node *legacy = xml_node_new(arena, "vCard", XMPP_NS_VCARD);
    for (size_t i = 0; i < COUNT_OF(vcard4_properties); i++) {
        const struct vcard4_property *rule = &vcard4_properties[i];
        for (const struct xml_node *n = xml_node_child(vcard, rule->name, VCARD4_NS); n;
             n = xml_node_next(n, rule->name, VCARD4_NS))
            vcard4_convert(arena, rule, n,
                           xml_node_add_new(arena, legacy, rule->legacy, XMPP_NS_VCARD));
    }
    return legacy;
}

/* ---- From vcard-temp --------------------------------------------------------------------- */

static void vcard4_add_parameters(struct arena *arena, const struct xml_node *field,
                                  struct xml_node *property)
{
    struct xml_node *type = NULL;

    for (size_t i = 0; i < VCARD4_TYPE_COUNT; i++) {
        if (!xml_node_child(field, vcard4_types[i][1], XMPP_NS_VCARD))
            continue;
        if (!type)
            type = xml_node_add_new(arena,
                                    xml_node_add_new(arena, property, "parameters", VCARD4_NS),
                                    "type", VCARD4_NS);
        (void)xml_node_add_leaf(arena, type, "text", span_text(vcard4_types[i][0]));
    }
}

/* Returns whether the part has text. */
static bool vcard4_add_value(struct arena *arena, struct xml_node *property, const char *name,
                             const struct xml_node *part)
{
    const struct span text = part ? xml_node_text(part, arena) : SPAN("");
    const char *type = xml_node_is(property, "url", NULL)    ? "uri"
                       : xml_node_is(property, "bday", NULL) ? "date"
                                                             : "text";

    if (text.size > 0)
        (void)xml_node_add_leaf(arena, property, name[0] ? name : type, text);
    else if (name[0]) /* RFC 6351 requires every part of a name or an address */
        (void)xml_node_add_new(arena, property, name, VCARD4_NS);
    return text.size > 0;
}

static void vcard4_add_property(struct arena *arena, const struct vcard4_property *rule,
                                const struct xml_node *field, struct xml_node *vcard)
{
    struct xml_node *property = xml_node_new(arena, rule->name, VCARD4_NS);
    bool has_text = false;

    vcard4_add_parameters(arena, field, property);
    for (size_t i = 0; i < VCARD4_PARTS_MAX && rule->parts[i][0]; i++) {
        const char *part = rule->parts[i][1];
        has_text |= vcard4_add_value(arena, property, rule->parts[i][0],
                                     part[0] ? xml_node_child(field, part, NULL) : field);
    }
    has_text |= vcard4_add_value(arena, property, "", xml_node_child(field, "ORGUNIT", NULL));
    if (has_text)
        xml_node_add(vcard, property);
}

struct xml_node *vcard4_of_legacy(struct arena *arena, const struct xml_node *legacy)
{
    struct xml_node *vcard = xml_node_new(arena, "vcard", VCARD4_NS);
    for (size_t i = 0; i < COUNT_OF(vcard4_properties); i++) {
        const struct vcard4_property *rule = &vcard4_properties[i];
        for (const struct xml_node *n = xml_node_child(legacy, rule->legacy, XMPP_NS_VCARD); n;
             n = xml_node_next(n, rule->legacy, XMPP_NS_VCARD))
            vcard4_add_property(arena, rule, n, vcard);
    }
    return vcard;
}
