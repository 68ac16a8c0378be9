/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/search_stanza.h"

#include "proto/auth/address.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* The fields of the data form, of legacy requests and of results. */
static const struct search_field {
    const char *var, *label;
} search_fields[] = {
    {"user", "User name"}, {"name", "Name"},     {"first", "First name"},
    {"last", "Last name"}, {"nick", "Nickname"}, {"email", "Email address"},
};
enum { SEARCH_FIELDS = COUNT_OF(search_fields), SEARCH_USER = 0 };

static struct span search_value(const struct xml_node *query, const struct xml_node *form,
                                const char *var, struct arena *arena)
{
    if (form)
        return dataform_value(dataform_field(form, var), arena);
    const struct xml_node *child = xml_node_child(query, var, XMPP_NS_SEARCH);
    return child ? xml_node_text(child, arena) : SPAN_NONE;
}

/* Trims spaces and wildcards, since users also type "ali*". */
static struct span search_trim(struct span text)
{
    while (text.size && (text.ptr[text.size - 1] == '*' || text.ptr[text.size - 1] == ' '))
        text.size--;
    while (text.size && (text.ptr[0] == '*' || text.ptr[0] == ' '))
        text = span_from(text, 1);
    return text;
}

static struct span search_join(struct span one, struct span other, struct arena *arena)
{
    if (one.size == 0)
        return other;
    char *both = arena_zeroed(arena, one.size + 1 + other.size);
    memcpy(both, one.ptr, one.size);
    both[one.size] = ' ';
    memcpy(both + one.size + 1, other.ptr, other.size);
    return span_of(both, one.size + 1 + other.size);
}

bool search_stanza_parse(const struct xml_node *query, struct arena *arena,
                         struct search_stanza *ret_search)
{
    const struct xml_node *form = dataform_find(query);
    struct search_stanza s = {.user = SPAN(""), .is_form = form != NULL};

    for (size_t i = 0; i < SEARCH_FIELDS; i++) {
        struct span value = search_trim(search_value(query, form, search_fields[i].var, arena));
        struct address_part storage;
        if (value.size == 0)
            continue;
        if (i != SEARCH_USER) {
            s.text = search_join(s.text, value, arena);
            search_words_add(&s.words, value, arena);
        } else if (address_local(span_first(value, span_index(value, '@')), &storage, &value) ==
                   0) {
            s.user = arena_copy(arena, value);
        }
    }
    *ret_search = s;
    return s.user.size > 0 || s.words.count > 0;
}

struct xml_node *search_stanza_form(struct arena *arena)
{
    const struct span text = SPAN("The beginning of a name is enough.");
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_SEARCH);
    struct xml_node *form = dataform_new(arena, "form", XMPP_NS_SEARCH);

    xml_node_add_leaf(arena, query, "instructions", text);
    xml_node_add_leaf(arena, form, "title", SPAN("User search"));
    xml_node_add_leaf(arena, form, "instructions", text);
    for (size_t i = 0; i < SEARCH_FIELDS; i++) {
        const struct search_field *f = &search_fields[i];
        xml_node_add_new(arena, query, f->var, XMPP_NS_SEARCH);
        xml_node_set(arena, dataform_add_field(arena, form, f->var, "text-single", SPAN_NONE),
                     "label", span_text(f->label));
    }
    xml_node_add(query, form);
    return query;
}

/* ---- Results ---------------------------------------------------------------------------- */

struct xml_node *search_stanza_result(struct arena *arena, bool is_form)
{
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_SEARCH);
    if (!is_form)
        return query;
    struct xml_node *form = dataform_new(arena, "result", XMPP_NS_SEARCH);
    struct xml_node *reported = xml_node_add_new(arena, form, "reported", XMPP_NS_DATA);
    xml_node_set(arena, dataform_add_field(arena, reported, "jid", "jid-single", SPAN_NONE),
                 "label", SPAN("Address"));
    for (size_t i = SEARCH_USER + 1; i < SEARCH_FIELDS; i++)
        xml_node_set(
            arena,
            dataform_add_field(arena, reported, search_fields[i].var, "text-single", SPAN_NONE),
            "label", span_text(search_fields[i].label));
    xml_node_add(query, form);
    return query;
}

void search_stanza_add(struct arena *arena, struct xml_node *result,
                       const struct search_stanza_person *person)
{
    const struct span values[SEARCH_FIELDS] = {SPAN(""),       person->name, person->given,
                                               person->family, person->nick, person->email};
    struct xml_node *form = dataform_find(result);
    struct xml_node *item = xml_node_add_new(arena, form ? form : result, "item",
                                             form ? XMPP_NS_DATA : XMPP_NS_SEARCH);

    if (form)
        (void)dataform_add_field(arena, item, "jid", "jid-single", person->jid);
    else
        xml_node_set(arena, item, "jid", person->jid);
    for (size_t i = SEARCH_USER + 1; i < SEARCH_FIELDS; i++) {
        if (form)
            (void)dataform_add_field(arena, item, search_fields[i].var, "text-single",
                                     values[i]);
        else
            xml_node_add_leaf(arena, item, search_fields[i].var, values[i]);
    }
}
