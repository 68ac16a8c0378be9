/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/muc/channel_search.h"

#include <string.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/stanza_error.h"
#include "proto/xmpp/core/xmpp_ns.h"

#define CHANNEL_NS(name)  "urn:xmpp:channel-search:0:" name
#define CHANNEL_TYPE_ROOM "xep-0045"

enum { CHANNEL_BY_ADDRESS, CHANNEL_BY_USERS, CHANNEL_KEYS };
static const char *const channel_keys[CHANNEL_KEYS] = {"{" CHANNEL_NS("order") "}address",
                                                       "{" CHANNEL_NS("order") "}nusers"};

/* ---- Requests --------------------------------------------------------------------------- */

static struct xml_node *channel_error(struct arena *arena,
                                      enum stanza_error_condition condition, const char *detail,
                                      const char *text)
{
    struct xml_node *error = stanza_error_node(arena, condition, text);

    xml_node_set(arena, error, "type", SPAN("modify"));
    if (detail)
        xml_node_add_new(arena, error, detail, CHANNEL_NS("error"));
    return error;
}

static bool channel_wants_rooms(const struct xml_node *form, struct arena *arena)
{
    const struct xml_node *field = dataform_field(form, "types");
    const struct xml_node *value = field ? xml_node_child(field, "value", XMPP_NS_DATA) : NULL;

    if (!value)
        return true;
    while (value && !span_is(xml_node_text(value, arena), CHANNEL_TYPE_ROOM))
        value = xml_node_next(value, "value", XMPP_NS_DATA);
    return value != NULL;
}

/* Reads the fields that have a default. Returns false for an invalid value. */
static bool channel_parse_options(const struct xml_node *form, struct arena *arena,
                                  struct channel_search *search, bool *is_all)
{
    /* XEP-0433 calls the address field "sinaddress" in its table, "sinaddr" in its example. */
    const struct {
        const char *var;
        bool *value;
    } switches[] = {{"all", is_all},
                    {"sinname", &search->in_name},
                    {"sindescription", &search->in_description},
                    {"sinaddress", &search->in_address},
                    {"sinaddr", &search->in_address}};
    const struct span users_min = dataform_value(dataform_field(form, "min_users"), arena);

    for (size_t i = 0; i < COUNT_OF(switches); i++) {
        const struct span value = dataform_value(dataform_field(form, switches[i].var), arena);
        if (value.size && !dataform_bool(value, switches[i].value))
            return false;
    }
    search->wants_rooms = channel_wants_rooms(form, arena);
    return users_min.size == 0 || decimal_u32(users_min, &search->users_min) == 0;
}

static struct xml_node *channel_parse_terms(struct span query, bool is_all, struct arena *arena,
                                            struct channel_search *search)
{
    if (is_all && query.size) {
        struct xml_node *error =
            channel_error(arena, STANZA_ERROR_BAD_REQUEST, "conflicting-fields",
                          "either search for words or list all rooms");
        xml_node_add_leaf(arena, error->last_child, "var", SPAN("all"));
        xml_node_add_leaf(arena, error->last_child, "var", SPAN("q"));
        return error;
    }
    if (is_all)
        return NULL;
    if (span_is_none(query)) {
        struct xml_node *error = channel_error(arena, STANZA_ERROR_BAD_REQUEST,
                                               "no-search-conditions", "set either q or all");
        xml_node_set(arena, error, "type", SPAN("cancel"));
        return error;
    }
    search_words_add(&search->terms, query, arena);
    return search->terms.count
               ? NULL
               : channel_error(arena, STANZA_ERROR_BAD_REQUEST, "invalid-search-terms",
                               "a search term needs a letter or a digit");
}

struct xml_node *channel_search_parse(const struct xml_node *payload, struct arena *arena,
                                      struct channel_search *ret_search)
{
    const struct xml_node *form = dataform_find(payload);
    bool is_all = false;

    *ret_search = (struct channel_search){
        .is_form_request = !form, .in_name = true, .in_description = true, .in_address = true};
    if (!form)
        return NULL;
    const struct span type = dataform_form_type(form, arena);
    if ((!span_is_none(type) && !span_is(type, CHANNEL_NS("search-params"))) ||
        rsm_parse(payload, arena, &ret_search->rsm) < 0 ||
        !channel_parse_options(form, arena, ret_search, &is_all))
        return channel_error(arena, STANZA_ERROR_BAD_REQUEST, NULL,
                             "the form or the result set has an invalid value");
    const struct span key = dataform_value(dataform_field(form, "key"), arena);
    const unsigned order =
        key.size ? dataform_choice(key, channel_keys, CHANNEL_KEYS) : CHANNEL_BY_ADDRESS;
    if (order == CHANNEL_KEYS)
        return channel_error(arena, STANZA_ERROR_FEATURE_NOT_IMPLEMENTED, "invalid-sort-key",
                             NULL);
    ret_search->is_by_users = order == CHANNEL_BY_USERS;
    return channel_parse_terms(dataform_value(dataform_field(form, "q"), arena), is_all, arena,
                               ret_search);
}

struct xml_node *channel_search_form(struct arena *arena)
{
    static const struct {
        const char *var, *type, *value, *label;
    } fields[] = {
        {"q", "text-single", NULL, "Search for"},
        {"all", "boolean", "0", "List all rooms"},
        {"sinname", "boolean", "1", "Search in names"},
        {"sindescription", "boolean", "1", "Search in descriptions"},
        {"sinaddress", "boolean", "1", "Search in addresses"},
        {"min_users", "text-single", "0", "Minimum number of occupants"},
        {"types", "list-multi", CHANNEL_TYPE_ROOM, "Service types"},
    };
    struct xml_node *search = xml_node_new(arena, "search", CHANNEL_SEARCH_NS);
    struct xml_node *form = dataform_new(arena, "form", CHANNEL_NS("search-params"));

    xml_node_add(search, form);
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        xml_node_set(arena,
                     dataform_add_field(arena, form, fields[i].var, fields[i].type,
                                        span_text(fields[i].value)),
                     "label", span_text(fields[i].label));
    dataform_add_option(arena, dataform_field(form, "types"), SPAN(CHANNEL_TYPE_ROOM));
    xml_node_set(
        arena,
        dataform_add_choice(arena, form, "key", channel_keys, CHANNEL_KEYS, CHANNEL_BY_ADDRESS),
        "label", SPAN("Sort by"));
    return search;
}

/* ---- Results ---------------------------------------------------------------------------- */

void channel_search_words(struct span text, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};

    while (text.size) {
        const struct span word = span_first(text, span_index(text, ' '));
        struct search_words parts = {0};
        text = span_from(text, word.size + 1);
        search_words_add(&parts, word, &arena);
        for (size_t i = 0; i < parts.count; i++) {
            strbuf_add(out, parts.words[i]);
            strbuf_add_byte(out, ' ');
        }
    }
}

/* The terms that occur in the words of a text, as a bit mask. */
static unsigned channel_terms_in(const struct search_words *terms, struct span text,
                                 struct span words)
{
    CLEANUP(strbuf_done) struct strbuf prepared = {0};
    unsigned found = 0;

    if (span_is_none(words)) {
        channel_search_words(text, &prepared);
        words = strbuf_span(&prepared);
    }
    for (size_t i = 0; i < terms->count; i++)
        if (memmem(words.ptr, words.size, terms->words[i].ptr, terms->words[i].size))
            found |= 1U << i;
    return found;
}

bool channel_search_matches(const struct channel_search *search,
                            const struct channel_search_item *item)
{
    const unsigned all = (1U << search->terms.count) - 1;
    unsigned found = 0;

    if (!search->wants_rooms || item->users < search->users_min)
        return false;
    if (found != all && search->in_name)
        found |= channel_terms_in(&search->terms, item->name, item->name_words);
    if (found != all && search->in_address)
        found |= channel_terms_in(&search->terms, item->address, item->address_words);
    if (found != all && search->in_description)
        found |= channel_terms_in(&search->terms, item->description, item->description_words);
    return found == all;
}

void channel_search_add(struct arena *arena, struct xml_node *result,
                        const struct channel_search_item *item)
{
    struct xml_node *n = xml_node_add_new(arena, result, "item", CHANNEL_SEARCH_NS);

    xml_node_set(arena, n, "address", item->address);
    if (item->name.size)
        xml_node_add_leaf(arena, n, "name", item->name);
    if (item->description.size)
        xml_node_add_leaf(arena, n, "description", item->description);
    if (item->language.size)
        xml_node_add_leaf(arena, n, "language", item->language);
    xml_node_add_leaf(arena, n, "service-type", SPAN(CHANNEL_TYPE_ROOM));
    if (!item->has_details)
        return;
    xml_node_add_leaf(arena, n, "nusers", decimal_text(arena, item->users));
    if (item->is_open) /* some clients test only whether the element is present */
        xml_node_add_leaf(arena, n, "is-open", SPAN("true"));
    xml_node_add_leaf(arena, n, "anonymity-mode",
                      item->is_anonymous ? SPAN("muc_semianonymous")
                                         : SPAN("{" CHANNEL_NS("anonymity") "}none"));
}
