/* SPDX-License-Identifier: Apache-2.0 */
/* guest_stanza: the requests about guests, and the form of an invitation. */
#include "tests/support/xml_text.h"

#include "base/util/utc_time.h"
#include "proto/xmpp/ext/guest_stanza.h"

#define NS " xmlns='urn:presenced:guest:0'"
#define FORM(days)                                                                             \
    "<x xmlns='jabber:x:data' type='submit'><field var='note'><value>Kim</value></field>"      \
    "<field var='days'><value>" days "</value></field></x>"

static const struct request_case {
    const char *name, *in;
    bool is_set;
    const char *fault; /* a part of it */
    struct guest_stanza request;
} cases[] = {
    {"list", "<guests" NS "/>", false, NULL, {GUEST_STANZA_LIST, "", 0}},
    {"status", "<status" NS "/>", false, NULL, {GUEST_STANZA_STATUS, "", 0}},
    {"plain invitation", "<invite" NS "/>", true, NULL, {GUEST_STANZA_CREATE, "", 0}},
    {"whole invitation",
     "<invite" NS " note='A &amp; B' until='1970-01-01T01:00:01+01:00'/>",
     true,
     NULL,
     {GUEST_STANZA_CREATE, "A & B", 1000000}},
    {"revoke", "<revoke" NS " id='a1'/>", true, NULL, {GUEST_STANZA_REVOKE, "a1", 0}},
    {"accept", "<accept" NS " secret='aB_'/>", true, NULL, {GUEST_STANZA_ACCEPT, "aB_", 0}},
    {"extend", "<extend" NS " jid='G@X'/>", true, NULL, {GUEST_STANZA_EXTEND, "g@x", 0}},
    {"take over",
     "<take-over" NS " jid='g@x'/>",
     true,
     NULL,
     {GUEST_STANZA_TAKE_OVER, "g@x", 0}},
    {"end", "<end" NS " jid='g@x'/>", true, NULL, {GUEST_STANZA_END, "g@x", 0}},
    {"unknown", "<promote" NS "/>", true, "no such request", {}},
    {"other namespace", "<invite xmlns='x'/>", true, "no such request", {}},
    {"a change by get", "<invite" NS "/>", false, "type set", {}},
    {"a list by set", "<guests" NS "/>", true, "type get", {}},
    {"no guest", "<end" NS "/>", true, "jid is missing", {}},
    {"a full address", "<end" NS " jid='g@x/r'/>", true, "bare address", {}},
    {"a bad address", "<end" NS " jid='@'/>", true, "bare address", {}},
    {"a date only", "<invite" NS " until='2027-03-01'/>", true, "until", {}},
    {"a time that reads as none",
     "<invite" NS " until='1960-01-01T00:00:00Z'/>",
     true,
     "until",
     {}},
    {"form", FORM("2"), true, NULL, {GUEST_STANZA_CREATE, "Kim", 5 + (2 * UTC_TIME_DAY_US)}},
    {"form without days", FORM(""), true, NULL, {GUEST_STANZA_CREATE, "Kim", 0}},
    {"form with no day", FORM("0"), true, "days", {}},
    {"form with words", FORM("two"), true, "days", {}},
    {"form that would overflow", FORM("18446744073709551615"), true, "days", {}},
};

static void request_case_holds(void **state)
{
    const struct request_case *t = *state;
    struct arena a = {0};
    struct guest_stanza got = {0};
    const struct xml_node *n = xml_text_parse(&a, t->in);
    const char *fault = span_is(n->name, "x") ? guest_stanza_parse_form(n, 5, &a, &got)
                                              : guest_stanza_parse(n, t->is_set, &a, &got);
    if (t->fault) {
        assert_true(fault && strstr(fault, t->fault));
    } else {
        assert_null(fault);
        assert_int_equal(got.kind, t->request.kind);
        assert_string_equal(got.text, t->request.text);
        assert_int_equal(got.until_us, t->request.until_us);
    }
    arena_done(&a);
}

static void limits_a_text(void **state)
{
    (void)state;
    struct arena a = {0};
    struct guest_stanza got;
    struct xml_node *n = xml_text_parse(&a, "<invite" NS "/>");
    const struct span note = span_text(arena_printf(&a, "%0*d", GUEST_STANZA_TEXT_MAX + 1, 0));

    xml_node_set(&a, n, "note", span_from(note, 1));
    assert_null(guest_stanza_parse(n, true, &a, &got));
    xml_node_set(&a, n, "note", note);
    assert_string_equal(guest_stanza_parse(n, true, &a, &got), "The note is too long");
    arena_done(&a);
}

static void reads_its_own_form(void **state)
{
    (void)state;
    struct arena a = {0};
    struct guest_stanza got;

    assert_null(guest_stanza_parse_form(guest_stanza_form(&a, 30), 0, &a, &got));
    assert_int_equal(got.until_us, 30 * UTC_TIME_DAY_US);
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 2];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, request_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(limits_a_text);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(reads_its_own_form);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
