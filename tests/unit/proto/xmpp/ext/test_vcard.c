/* SPDX-License-Identifier: Apache-2.0 */
/* vcard: names, and the words that lead to a person. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/ext/vcard.h"

#define V(in) "<vCard xmlns='vcard-temp'>" in "</vCard>"
#define TEN   "aaaaaaaaaa"

static const struct vcard_case {
    const char *name, *in;
    const char *want; /* name|given|family|nick|email: words */
} cases[] = {
    {"all",
     V("<FN>Anna Berg</FN><N><FAMILY>Berg</FAMILY><GIVEN>Anna</GIVEN></N>"
       "<NICKNAME>Änni</NICKNAME><EMAIL><INTERNET/><USERID>anna@b.example</USERID></EMAIL>"),
     "Anna Berg|Anna|Berg|Änni|anna@b.example: anna berg anni b example"},
    {"mail without an id", V("<EMAIL>a@b.c</EMAIL>"), "||||a@b.c: a b c"},
    {"nothing", V(""), "||||:"},
    {"a name of signs", V("<FN>&lt;!?&gt;</FN>"), "<!?>||||:"},
    {"more words than are kept", V("<FN>a b c d e f g h i j k l m n o p q r</FN>"),
     "a b c d e f g h i j k l m n o p q r||||: a b c d e f g h i j k l m n o p"},
    {"a long word", V("<NICKNAME>" TEN TEN TEN TEN TEN TEN TEN "</NICKNAME>"),
     "|||" TEN TEN TEN TEN TEN TEN TEN "|: " TEN TEN TEN TEN TEN TEN "aaaa"},
};

static void vcard_case_holds(void **state)
{
    const struct vcard_case *t = *state;
    struct arena arena = {0};
    struct strbuf got = {0};
    struct vcard v;
    vcard_read(xml_text_parse(&arena, t->in), &arena, &v);
    strbuf_printf(&got, "%.*s|%.*s|%.*s|%.*s|%.*s:", SPAN_ARG(v.name), SPAN_ARG(v.given),
                  SPAN_ARG(v.family), SPAN_ARG(v.nick), SPAN_ARG(v.email));
    for (size_t i = 0; i < v.words.count; i++)
        strbuf_printf(&got, " %.*s", SPAN_ARG(v.words.words[i]));
    assert_string_equal(got.data, t->want);
    strbuf_done(&got);
    arena_done(&arena);
}

#define FN   "<FN>Ann Lee</FN>"
#define ORG  "<ORG><ORGNAME/><ORGUNIT>Sales</ORGUNIT></ORG>"
#define WORK "<TEL><WORK/><VOICE/><NUMBER>1</NUMBER></TEL>"
#define CELL "<TEL><CELL/><NUMBER>2</NUMBER></TEL>"

static const struct supplied_case {
    const char *name, *set, *stored, *shown;
} supplied_cases[] = {
    {"nothing set", V(""), V(""), V(FN ORG WORK)},
    {"written back", V(FN ORG "<TEL><NUMBER>1</NUMBER></TEL>"), V(""), V(FN ORG WORK)},
    {"own name", V("<FN>A</FN>"), V("<FN>A</FN>"), V("<FN>A</FN>" ORG WORK)},
    {"empty field", V("<FN/>"), V("<FN/>"), V(FN ORG WORK)},
    {"another kind of number", V(CELL WORK), V(CELL), V(CELL FN ORG WORK)},
    {"one part", V("<ORG><ORGNAME>X</ORGNAME><ORGUNIT>Sales</ORGUNIT></ORG>"),
     V("<ORG><ORGNAME>X</ORGNAME></ORG>"),
     V("<ORG><ORGNAME>X</ORGNAME><ORGUNIT>Sales</ORGUNIT></ORG>" FN WORK)},
};

static void own_fields_win(void **state)
{
    const struct supplied_case *t = *state;
    struct arena arena = {0};
    const struct xml_node *supplied =
        vcard_of_entry(&arena, &(struct vcard_entry){.name = SPAN("Ann Lee"),
                                                     .department = SPAN("Sales"),
                                                     .work_number = SPAN("1")});
    struct xml_node *vcard = xml_text_parse(&arena, t->set);
    vcard_remove_supplied(vcard, supplied);
    assert_true(xml_node_equal(vcard, xml_text_parse(&arena, t->stored)));
    vcard_add_supplied(&arena, vcard, supplied);
    assert_true(xml_node_equal(vcard, xml_text_parse(&arena, t->shown)));
    arena_done(&arena);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + COUNT_OF(supplied_cases)];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, vcard_case_holds);
    XML_TEXT_ROWS(tests, n, supplied_cases, own_fields_win);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
