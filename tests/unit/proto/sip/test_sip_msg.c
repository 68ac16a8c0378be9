/* SPDX-License-Identifier: Apache-2.0 */
/* Rows that begin with a lower-case word are modelled on the torture messages of that name in
 * RFC 4475 and RFC 5118. */
#include "tests/support/unit.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "proto/sip/sip_msg.h"

#define START                 "OPTIONS sip:bob@example.com SIP/2.0\r\n"
#define VIA                   "Via: SIP/2.0/UDP 192.0.2.1:5070;rport;branch=z9hG4bK1\r\n"
#define FROM                  "From: \"Alice\" <sip:alice@example.com>;tag=a1\r\n"
#define TO                    "To: <sip:bob@example.com>\r\n"
#define CALL                  "Call-ID: c1@192.0.2.1\r\n"
#define CSEQ                  "CSeq: 7 OPTIONS\r\n"
#define REST                  VIA FROM TO CALL CSEQ
#define END                   "\r\n"
#define PLUS(lines)           START REST lines END
#define FIRST(line)           line "\r\n" REST END
#define WITH_VIA(value)       START "Via: " value "\r\n" FROM TO CALL CSEQ END
#define WITH_FROM(value)      START VIA "From: " value "\r\n" TO CALL CSEQ END
#define WITH_CSEQ(value)      START VIA FROM TO CALL "CSeq: " value "\r\n" END
#define ROW(name, want, text) {name, want, {text, sizeof(text) - 1}}

enum { DROPPED = -1 };

static const struct {
    const char *name;
    int want; /* the fault */
    struct span text;
} verdicts[] = {
    ROW("Plain", 0, PLUS("")),
    ROW("Leading CRLF", 0, "\r\n\r\n" PLUS("")),
    ROW("wsinv", 0,
        START "v  :  SIP / 2.0\r\n /UDP\r\n  192.0.2.1 ; branch = z9hG4bK1\r\n"
              "f:\r\n \"A \\\" \\\\\" <sip:alice@example.com>\r\n ;\r\n tag = a1\r\n"
              "TO : sip:bob@example.com\r\ni: c1\r\ncseq: 0007\r\n\tOPTIONS\r\ns :\r\n" END),
    ROW("intmeth, without the + and ` that sofia-sip refuses", 0,
        "!odd-Method*_.%'~ sip:a_b.c~(d!)&e+f$/g?,/;;*@example.com SIP/2.0\r\n" VIA FROM TO CALL
        "CSeq: 1 !odd-Method*_.%'~\r\n" END),
    ROW("esc01", 0, FIRST("OPTIONS sip:sips%3Abob%40example.com@example.net SIP/2.0")),
    ROW("escnull", 0, WITH_FROM("<sip:null-%00-null@example.com>;tag=1")),
    ROW("esc02", 0, PLUS("C%6Fntact: not a contact\r\n")),
    ROW("lwsdisp", 0, WITH_FROM("alice<sip:alice@example.com>;tag=1")),
    ROW("dblreq", 0, PLUS("Content-Length: 0\r\n") PLUS("")),
    ROW("semiuri", 0, FIRST("OPTIONS sip:bob;par=b%40example.net@example.com SIP/2.0")),
    ROW("transports", 0, WITH_VIA("SIP/2.0/SCTP a.example;branch=1, SIP/2.0/ODD b.example")),
    ROW("unreason", 0, "SIP/2.0 200 \xc3\xa4 = 2**3\r\n" REST END),
    ROW("noreason", 0, "SIP/2.0 100 \r\n" REST END),
    ROW("inv2543", 0,
        START "Via: SIP/2.0/UDP a.example\r\nFrom: sip:a@b.example\r\n" TO CALL CSEQ END),
    ROW("baddate, in a field that is not read", 0,
        PLUS("Date: Fri, 01 Jan 2010 16:00:00 EST\r\n")),
    ROW("unksm2", 0, WITH_FROM("<http://example.com>;tag=1")),
    ROW("escruri; the headers are dropped", 0,
        FIRST("OPTIONS sip:bob@example.com?Route=%3Csip:a%3E SIP/2.0")),
    ROW("ipv6-good", 0, FIRST("OPTIONS sip:[2001:db8::10]:5070 SIP/2.0")),
    ROW("via-received-param", 0,
        WITH_VIA("SIP/2.0/UDP [2001:db8::1];received=2001:db8::2;branch=1")),
    ROW("ipv4-mapped-ipv6", 0, WITH_VIA("SIP/2.0/UDP [::ffff:192.0.2.1]:5070;branch=1")),
    ROW("Format strings", 0, PLUS("Subject: %s%n%x\r\n")),

    ROW("badinv01", 400, WITH_VIA("SIP/2.0/UDP 192.0.2.1;;,;,,")),
    ROW("clerr", 400, PLUS("Content-Length: 99\r\n") "short"),
    ROW("ncl", 400, PLUS("Content-Length: -2\r\n")),
    ROW("mcl01", 400, PLUS("Content-Length: 0\r\nl: 0\r\n")),
    ROW("Length with a letter", 400, PLUS("Content-Length: 3x\r\n") "abc"),
    ROW("Length 2^32 + 2", 400, PLUS("Content-Length: 4294967298\r\n") "ab"),
    ROW("Length 2^64 + 2", 400, PLUS("Content-Length: 18446744073709551618\r\n") "ab"),
    ROW("scalar02", 400, WITH_CSEQ("36893488147419103232 OPTIONS")),
    ROW("CSeq 2^31", 400, WITH_CSEQ("2147483648 OPTIONS")),
    ROW("CSeq -1", 400, WITH_CSEQ("-1 OPTIONS")),
    ROW("mismatch01", 400, WITH_CSEQ("7 PUBLISH")),
    ROW("mismatch02", 400, FIRST("NEWMETHOD sip:bob@example.com SIP/2.0")),
    ROW("Method in lower case", 400, FIRST("options sip:bob@example.com SIP/2.0")),
    ROW("quotbal", 400, WITH_FROM("\"Alice <sip:alice@example.com>;tag=1")),
    ROW("ltgtruri", 400, FIRST("OPTIONS <sip:bob@example.com> SIP/2.0")),
    ROW("lwsruri", 400, FIRST("OPTIONS sip:bob@example.com; lr SIP/2.0")),
    ROW("baddn", 400, WITH_FROM("Smith, Alice <sip:alice@example.com>;tag=1")),
    ROW("insuf", 400, START VIA CSEQ END),
    ROW("multi01", 400, PLUS(CALL)),
    ROW("ipv6-bad", 400, FIRST("OPTIONS sip:2001:db8::10 SIP/2.0")),
    ROW("Two Event fields", 400, PLUS("Event: presence\r\no: dialog\r\n")),
    ROW("Two Expires fields", 400, PLUS("Expires: 1\r\nExpires: 2\r\n")),
    ROW("Two entity tags", 400, PLUS("SIP-If-Match: a\r\nSIP-If-Match: b\r\n")),
    ROW("No empty line", 400, START REST),
    ROW("Cut in a field", 400, START REST "Subject: a"),
    ROW("Bare LF", 400, PLUS("Subject: a\n")),
    ROW("Bare CR", 400, PLUS("Subject: a\rb\r\n")),
    ROW("NUL", 400, PLUS("Subject: a\0b\r\n")),
    ROW("Not UTF-8", 400, PLUS("Subject: \xc3\x28\r\n")),
    ROW("No colon", 400, PLUS("Subject\r\n")),
    ROW("Expires -1", 400, PLUS("Expires: -1\r\n")),
    ROW("Expires as a date", 400, PLUS("Expires: Thu, 01 Dec 2044 16:00:00 GMT\r\n")),
    ROW("Via port 0", 400, WITH_VIA("SIP/2.0/UDP a.example:0;branch=1")),
    ROW("Via port 65536", 400, WITH_VIA("SIP/2.0/UDP a.example:65536;branch=1")),
    ROW("Empty branch", 400, WITH_VIA("SIP/2.0/UDP a.example;branch=")),
    ROW("Quoted tag", 400, WITH_FROM("<sip:alice@example.com>;tag=\"a b\"")),
    ROW("CVE-2018-14767: a second To with an empty tag", 400, PLUS("To: <sip:a@b>;tag=\r\n")),
    ROW("CVE-2018-16657: a cut Via", 400, WITH_VIA("SIP/2.0/")),
    ROW("CVE-2020-28361: a space hides a repeated field", 400, PLUS("From : <sip:a@b>\r\n")),
    ROW("CVE-2021-43611: a lone escaped quote", 400, WITH_FROM("\\\" <sip:a@b>;tag=1")),
    ROW("CVE-2021-33056: a slash in the host", 400, WITH_FROM("<sip:a@b/>;tag=1")),
    ROW("CVE-2022-31002: a URI that ends in %", 400, FIRST("OPTIONS sip:a% SIP/2.0")),

    ROW("unkscm", 416, FIRST("OPTIONS nobody:opaque SIP/2.0")),
    ROW("Telephone URI", 416, FIRST("OPTIONS tel:+15550100 SIP/2.0")),
    ROW("badvers", 505, FIRST("OPTIONS sip:bob@example.com SIP/7.0")),

    ROW("Empty", DROPPED, ""),
    ROW("HTTP", DROPPED, FIRST("GET / HTTP/1.1")),
    ROW("No start line", DROPPED, REST END),
    ROW("No Via", DROPPED, START FROM TO CALL CSEQ END),
    ROW("bigcode", DROPPED, FIRST("SIP/2.0 4294967301 Big")),
    ROW("Status 099", DROPPED, FIRST("SIP/2.0 099 Small")),
    ROW("Status 700", DROPPED, FIRST("SIP/2.0 700 Large")),
    ROW("scalarlg", DROPPED,
        "SIP/2.0 503 No\r\n" VIA FROM TO CALL "CSeq: 92233720368547758 OPTIONS\r\n" END),
};

static int verdict_of(struct span text)
{
    struct sip_msg *m = NULL;
    if (sip_msg_parse(text, &m) < 0)
        return DROPPED;
    const int fault = (int)m->fault;
    assert_true(!fault || m->fault_reason[0]);
    sip_msg_free(m);
    return fault;
}

static void torture_messages(void **state)
{
    size_t wrong = 0;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(verdicts); i++) {
        const int got = verdict_of(verdicts[i].text);
        if (got != verdicts[i].want)
            print_error("%s: %d instead of %d\n", verdicts[i].name, got, verdicts[i].want);
        wrong += got != verdicts[i].want;
    }
    assert_int_equal(wrong, 0);
}

/* Each row is accepted with `most` repetitions, and refused with one more. */
static void limits(void **state)
{
    static const struct {
        const char *name, *before, *repeated, *after;
        size_t most;
    } rows[] = {
        {"Fields", START REST, "X: y\r\n", END, SIP_MSG_HEADERS_MAX - 5},
        {"Bytes of a field", START REST "X:", "y", "\r\n" END, SIP_MSG_HEADER_MAX - 2},
        {"Commas", START REST "X: ", "a,", "\r\n" END, SIP_MSG_COMMAS_MAX},
        {"All commas", START REST, "X: ,,,,,,,,\r\n", END, SIP_MSG_ALL_COMMAS_MAX / 8},
        {"Vias", START REST, VIA, END, SIP_MSG_VIAS_MAX - 1},
        {"Contacts", START REST, "m: <sip:a@b>\r\n", END, SIP_MSG_CONTACTS_MAX},
        {"Routes", START REST, "Record-Route: <sip:a;lr>\r\n", END, SIP_MSG_ROUTES_MAX},
        {"URI", "OPTIONS sip:", "u", "@b SIP/2.0\r\n" REST END, SIP_MSG_URI_MAX - 6},
        {"Call-ID", START VIA FROM TO CSEQ "i: ", "c", "\r\n" END, SIP_MSG_TOKEN_MAX},
        {"CVE-2018-8828: branch", START "Via: SIP/2.0/UDP a;branch=", "b",
         "\r\n" FROM TO CALL CSEQ END, SIP_MSG_TOKEN_MAX},
        {"CVE-2020-27507: tag", START VIA TO CALL CSEQ "f: <sip:a@b>;tag=", "t", "\r\n" END,
         SIP_MSG_TOKEN_MAX},
    };
    (void)state;
    for (size_t i = 0; i < 2 * COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        strbuf_add_text(&text, rows[i / 2].before);
        for (size_t k = 0; k < rows[i / 2].most + i % 2; k++)
            strbuf_add_text(&text, rows[i / 2].repeated);
        strbuf_add_text(&text, rows[i / 2].after);
        if (verdict_of(strbuf_span(&text)) != (i % 2 ? 400 : 0))
            fail_msg("%s, %s the limit", rows[i / 2].name, i % 2 ? "above" : "at");
    }
}

static void fields(void **state)
{
    struct sip_msg *m = NULL;
    (void)state;
    assert_int_equal(
        sip_msg_parse(
            SPAN("SUBSCRIBE sips:b%6Fb:secret@example.com:5071;transport=tcp SIP/2.0\r\n" VIA
                     FROM TO CALL
                 "CSeq: 2147483647 SUBSCRIBE\r\nMax-Forwards: 300\r\no: presence;id=4\r\n"
                 "Expires: 18446744073709551616\r\nSIP-If-Match: e.1\r\n"
                 "m: \"a, b\" <sip:a@[2001:db8::1]>;q=0.5;expires=60, *\r\n"
                 "Record-Route: <sip:p1;lr>;x=1\r\nRecord-Route: P <sip:p2;lr>\r\n"
                 "Accept: text/*, Application/PIDF+xml;q=0.5\r\nAccept: text/html;q=0\r\n"
                 "k: a,\r\n EventList\r\nc: Text/Plain; charset=utf-8\r\nl: 2\r\n\r\nhi there"),
            &m),
        0);
    assert_int_equal(m->fault, 0);
    assert_int_equal(m->method, SIP_MSG_SUBSCRIBE);
    assert_true(span_is(m->uri.text, "sips:bob@example.com:5071;transport=tcp"));
    assert_true(m->uri.scheme == SIP_MSG_SIPS && m->uri.port == 5071 &&
                span_is(m->uri.user, "bob"));
    assert_true(m->via.port == 5070 && m->via.has_rport && span_is(m->via.branch, "z9hG4bK1"));
    assert_true(span_is(m->from.tag, "a1") && span_is_none(m->to.tag));
    assert_true(m->cseq == INT32_MAX && m->expires == INT32_MAX && m->max_forwards == 255);
    assert_true(span_is(m->event, "presence") && span_is(m->event_id, "4"));
    assert_true(span_is(m->if_match, "e.1"));
    assert_true(m->contact_count == 1 && m->has_wildcard_contact &&
                m->contacts[0].expires == 60);
    assert_true(span_is(m->contacts[0].uri.host, "[2001:db8::1]"));
    assert_true(span_is(m->contacts[0].params, ";q=0.5"));
    assert_true(span_is(m->record_route, "<sip:p1;lr>, <sip:p2;lr>"));
    assert_true(sip_msg_accepts(m, "application/pidf+xml") && sip_msg_accepts(m, "text/plain"));
    assert_false(sip_msg_accepts(m, "text/html") || sip_msg_accepts(m, "image/png"));
    assert_true(sip_msg_has_item(m, "Supported", "eventlist"));
    assert_true(span_is(m->content_type, "text/plain") && span_is(m->body, "hi"));
    sip_msg_free(m);
}

static void uris(void **state)
{
    static const char *const bad[] = {
        "",          "bob",       "*",        "sip:",   "sip:a@b:0",
        "sip:a@b:x", "sip:a b@c", "sip:a@b>", "sip:a@", "sip:a@b\r\nX: y"};
    CLEANUP(arena_done) struct arena arena = {0};
    struct sip_msg_uri uri;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(bad); i++)
        if (sip_msg_uri_parse(span_text(bad[i]), &arena, &uri) != ERR_INVALID)
            fail_msg("\"%s\" was accepted", bad[i]);
    assert_int_equal(sip_msg_uri_parse(SPAN("pres:bob@example.com"), &arena, &uri), 0);
    assert_true(uri.scheme == SIP_MSG_PRES && span_is(uri.host, "example.com"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(torture_messages),
        cmocka_unit_test(limits),
        cmocka_unit_test(fields),
        cmocka_unit_test(uris),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
