/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/core/dataform.h"

#include "proto/xmpp/core/xmpp_ns.h"

struct xml_node *dataform_find(const struct xml_node *parent)
{
    return xml_node_child(parent, "x", XMPP_NS_DATA);
}

struct span dataform_form_type(const struct xml_node *form, struct arena *arena)
{
    return dataform_value(dataform_field(form, "FORM_TYPE"), arena);
}

struct xml_node *dataform_field(const struct xml_node *form, const char *var)
{
    struct xml_node *field = xml_node_child(form, "field", XMPP_NS_DATA);
    while (field && !span_is(xml_node_attr(field, "var"), var))
        field = xml_node_next(field, "field", XMPP_NS_DATA);
    return field;
}

struct span dataform_value(const struct xml_node *field, struct arena *arena)
{
    const struct xml_node *value = field ? xml_node_child(field, "value", XMPP_NS_DATA) : NULL;
    return value ? xml_node_text(value, arena) : SPAN_NONE;
}

size_t dataform_value_count(const struct xml_node *field)
{
    size_t count = 0;
    const struct xml_node *value = xml_node_child(field, "value", XMPP_NS_DATA);
    for (; value; value = xml_node_next(value, "value", XMPP_NS_DATA))
        count++;
    return count;
}

bool dataform_bool(struct span value, bool *ret_is_true)
{
    const bool is_true = span_is(value, "1") || span_is(value, "true");
    if (!is_true && !span_is(value, "0") && !span_is(value, "false"))
        return false;
    *ret_is_true = is_true;
    return true;
}

unsigned dataform_choice(struct span value, const char *const *words, unsigned count)
{
    unsigned i = 0;
    while (i < count && !span_is(value, words[i]))
        i++;
    return i;
}

struct xml_node *dataform_new(struct arena *arena, const char *type, const char *form_type)
{
    struct xml_node *form = xml_node_new(arena, "x", XMPP_NS_DATA);
    xml_node_set(arena, form, "type", span_text(type));
    dataform_add_field(arena, form, "FORM_TYPE", "hidden", span_text(form_type));
    return form;
}

struct xml_node *dataform_add_field(struct arena *arena, struct xml_node *form, const char *var,
                                    const char *type, struct span value)
{
    struct xml_node *field = xml_node_add_new(arena, form, "field", XMPP_NS_DATA);
    xml_node_set(arena, field, "var", span_text(var));
    xml_node_set(arena, field, "type", span_text(type));
    if (!span_is_none(value))
        xml_node_add_leaf(arena, field, "value", value);
    return field;
}

struct xml_node *dataform_add_bool(struct arena *arena, struct xml_node *form, const char *var,
                                   bool is_true)
{
    return dataform_add_field(arena, form, var, "boolean", is_true ? SPAN("1") : SPAN("0"));
}

struct xml_node *dataform_add_choice(struct arena *arena, struct xml_node *form,
                                     const char *var, const char *const *words, unsigned count,
                                     unsigned chosen)
{
    struct xml_node *field =
        dataform_add_field(arena, form, var, "list-single", span_text(words[chosen]));
    for (unsigned i = 0; i < count; i++)
        dataform_add_option(arena, field, span_text(words[i]));
    return field;
}

void dataform_add_option(struct arena *arena, struct xml_node *field, struct span value)
{
    xml_node_add_leaf(arena, xml_node_add_new(arena, field, "option", XMPP_NS_DATA), "value",
                      value);
}

static bool dataform_is_among(struct span values, struct span value)
{
    while (values.size) {
        const struct span first = span_first(values, span_index(values, ' '));
        if (span_equal(first, value))
            return true;
        values = span_from(values, first.size + 1);
    }
    return false;
}

static bool dataform_keeps(const struct xml_node *field, const struct dataform_fixed *fixed,
                           struct arena *arena)
{
    for (const struct xml_node *n = xml_node_child(field, "value", XMPP_NS_DATA); n;
         n = xml_node_next(n, "value", XMPP_NS_DATA)) {
        const struct span value = xml_node_text(n, arena);
        if (value.size && !dataform_is_among(span_text(fixed->values), value))
            return false;
    }
    return true;
}

bool dataform_keeps_fixed(const struct xml_node *form, const struct dataform_fixed *fields,
                          size_t count, struct arena *arena)
{
    for (size_t i = 0; i < count; i++) {
        const struct xml_node *field = dataform_field(form, fields[i].var);
        if (field && !dataform_keeps(field, &fields[i], arena))
            return false;
    }
    return true;
}
