/* SPDX-License-Identifier: Apache-2.0 */
/* Extended channel search (XEP-0433): the form, a submitted query, matching and results. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "proto/auth/search_words.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/rsm.h"

#define CHANNEL_SEARCH_NS "urn:xmpp:channel-search:0:search"

struct channel_search {
    bool is_form_request;
    struct search_words terms; /* none: all channels */
    bool in_name, in_description, in_address;
    bool wants_rooms; /* the service types include XEP-0045 */
    bool is_by_users; /* most occupants first; otherwise by address */
    uint32_t users_min;
    struct rsm rsm;
};

struct channel_search_item {
    struct span address, name, description, language;
    /* channel_search_words() of the searched fields. SPAN_NONE: not prepared. */
    struct span address_words, name_words, description_words;
    bool has_details; /* the following fields are known */
    uint32_t users;
    bool is_open, is_anonymous;
};

/* Parses `<search/>`. Returns NULL, or the `<error/>` to reply with. */
struct xml_node *channel_search_parse(const struct xml_node *payload, struct arena *arena,
                                      struct channel_search *ret_search);

/* `<search/>` with the form and its defaults. */
struct xml_node *channel_search_form(struct arena *arena);

/* Appends the words of a text, folded as the terms are, with spaces between them. */
void channel_search_words(struct span text, struct strbuf *out);

/* Whether every term occurs in one of the searched fields, ignoring case. */
bool channel_search_matches(const struct channel_search *search,
                            const struct channel_search_item *item);

/* Appends an item to a `<result/>`. Borrows its texts. */
void channel_search_add(struct arena *arena, struct xml_node *result,
                        const struct channel_search_item *item);
