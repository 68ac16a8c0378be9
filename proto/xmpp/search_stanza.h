/* SPDX-License-Identifier: Apache-2.0 */
/* Search for people (XEP-0055): by a form, or by the elements of old clients. */
#pragma once

#include "proto/xml/xml_node.h"
#include "proto/xmpp/vcard.h"

struct search_stanza {
    struct span user;          /* how the name of the account begins, folded; or empty */
    struct search_words words; /* how words of the person begin: all of them must be found */
    bool is_form;              /* the answer is one, too */
};

/* Reads the `<query/>` of an IQ set. False: it asks for nothing. */
bool search_stanza_parse(const struct xml_node *query, struct arena *arena,
                         struct search_stanza *ret_search);

/* `<query/>` that answers an IQ get: what may be asked. */
struct xml_node *search_stanza_form(struct arena *arena);

/* `<query/>` without results, and one more. */
struct xml_node *search_stanza_result(struct arena *arena, bool is_form);
struct search_stanza_person {
    struct span jid, name, given, family, nick, email;
};
void search_stanza_add(struct arena *arena, struct xml_node *result,
                       const struct search_stanza_person *person);
