/* SPDX-License-Identifier: Apache-2.0 */
/* Which queries find a room. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/muc/channel_search.h"

#define FIELD(var, value) "<field var='" var "'><value>" value "</value></field>"
#define SEARCH(in)                                                                             \
    "<search xmlns='" CHANNEL_SEARCH_NS "'><x xmlns='jabber:x:data'>" in "</x></search>"

enum search_outcome { FOUND, NOT_FOUND, INVALID };

static const struct search_case {
    const char *name, *in;
    enum search_outcome want;
} cases[] = {
    {"part of a word", SEARCH(FIELD("q", "ÄRTNER")), FOUND},
    {"terms in different fields", SEARCH(FIELD("q", "tulips garden")), FOUND},
    {"every term must occur", SEARCH(FIELD("q", "tulips cacti")), NOT_FOUND},
    {"the other name of the address field",
     SEARCH(FIELD("q", "garden") FIELD("sinaddr", "false")), NOT_FOUND},
    {"all with an empty query", SEARCH(FIELD("q", "") FIELD("all", "true")), FOUND},
    {"too few occupants", SEARCH(FIELD("all", "1") FIELD("min_users", "4")), NOT_FOUND},
    {"not a number", SEARCH(FIELD("all", "1") FIELD("min_users", "-1")), INVALID},
    {"not a boolean", SEARCH(FIELD("all", "yes")), INVALID},
    {"another form", SEARCH(FIELD("FORM_TYPE", "x") FIELD("all", "1")), INVALID},
};

static void search_case_holds(void **state)
{
    const struct search_case *t = *state;
    const struct channel_search_item room = {.address = SPAN("garden@rooms"),
                                             .name = SPAN("Die Gärtnerei"),
                                             .description = SPAN("Roses, tulips."),
                                             .users = 3};
    struct arena a = {0};
    struct channel_search search;

    if (channel_search_parse(xml_text_parse(&a, t->in), &a, &search))
        assert_int_equal(INVALID, t->want);
    else
        assert_int_equal(channel_search_matches(&search, &room) ? FOUND : NOT_FOUND, t->want);
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases)];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, search_case_holds);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
