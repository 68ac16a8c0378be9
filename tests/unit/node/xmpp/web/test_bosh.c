/* SPDX-License-Identifier: Apache-2.0 */
/* BOSH over loopback sockets: a complete session, and requests that are late, early, repeated
 * or for an unknown session. */
#include <stdio.h>

#include "node/xmpp/web/bosh.h"
#include "node/xmpp/web/c2s_web.h"
#include "tests/support/c2sworld.h"

#define CLIENT "xmlns='jabber:client'"
#define XBOSH  "xmlns:xmpp='urn:xmpp:xbosh'"

/* A BOSH client with two connections, like a browser; rid numbers its requests. */
struct page {
    struct caller callers[2];
    char sid[64];
    unsigned rid;
};

static void page_post(struct caller *c, const char *body)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_printf(
        &text, "POST " C2S_WEB_PATH_BOSH " HTTP/1.1\r\nHost: d\r\nContent-Length: %zu\r\n\r\n",
        strlen(body));
    strbuf_add_text(&text, body);
    caller_send(c, text.data);
}

/* Sends a request of the session with the given rid. */
static void page_ask_as(struct page *p, int connection, unsigned rid, const char *attributes,
                        const char *payload)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    strbuf_printf(
        &body,
        "<body xmlns='http://jabber.org/protocol/httpbind' rid='%u' sid='%s' %s>%s</body>", rid,
        p->sid, attributes, payload);
    page_post(&p->callers[connection], body.data);
}

static void page_ask(struct page *p, int connection, const char *payload)
{
    page_ask_as(p, connection, ++p->rid, "", payload);
}

static void page_connect(struct page *p)
{
    *p = (struct page){.rid = 1000};
    listener_kind = C2S_LISTENER_WEB;
    for (int i = 0; i < 2; i++) {
        caller_connect(&p->callers[i]);
        caller_secure(&p->callers[i]);
    }
}

static void page_open(struct page *p, const char *terms)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    struct caller *c = &p->callers[0];
    page_connect(p);
    strbuf_printf(
        &body,
        "<body xmlns='http://jabber.org/protocol/httpbind' rid='%u' to='" IMWORLD_DOMAIN
        "' ver='1.6' %s/>",
        p->rid, terms);
    page_post(c, body.data);
    caller_wants(c, "HTTP/1.1 200 OK");
    caller_wants(c, "<body xmlns='http://jabber.org/protocol/httpbind' sid='");
    assert_int_equal(sscanf(c->in.data + c->read, "%63[0-9a-f]", p->sid), 1);
}

static void page_sign_in(struct page *p, const char *terms)
{
    struct caller *c = &p->callers[0];
    page_open(p, terms);
    caller_wants(c, "<mechanisms " SASL "><mechanism>SCRAM-SHA-512</mechanism>");
    assert_null(strstr(c->in.data, "-PLUS")); /* no channel binding in BOSH */
    caller_wants(c, "</body>");
    page_ask(p, 0, "<auth " SASL " mechanism='PLAIN'>AGFsaWNlAHNlY3JldA==</auth>");
    caller_wants(c, "<success " SASL);
    caller_wants(c, "</body>");
    page_ask_as(p, 0, ++p->rid, XBOSH " xmpp:restart='true'", "");
    caller_wants(c, "<bind ");
    caller_wants(c, "</body>");
    page_ask(p, 0, "<iq " CLIENT " type='set' id='b'>" BIND "</iq>");
    caller_wants(c, "<iq " CLIENT " type='result' id='b'>");
    caller_wants(c, "<jid>alice@" IMWORLD_DOMAIN "/x</jid>");
    caller_wants(c, "</body>");
}

static void page_leave(struct page *p)
{
    for (int i = 0; i < 2; i++) {
        SSL_free(p->callers[i].ssl);
        (void)close(p->callers[i].fd);
        strbuf_done(&p->callers[i].in);
    }
}

static void page_terminate(struct page *p)
{
    page_ask_as(p, 0, ++p->rid, "type='terminate'", "");
    caller_wants(&p->callers[0], "type='terminate'></body>");
    page_leave(p);
    IMWORLD_UNTIL(&world, c2s_service_count(service) == 0);
}

/* ---- Tests ---------------------------------------------------------------------------- */

static void a_complete_session(void **state)
{
    struct page p;
    (void)state;
    page_sign_in(&p, "wait='60' hold='2'");
    assert_non_null(strstr(p.callers[0].in.data, " hold='1' requests='2'"));
    page_ask(&p, 0, "<presence " CLIENT "/>");
    caller_wants(&p.callers[0], "<presence " CLIENT);
    caller_wants(&p.callers[0], "</body>");
    page_ask(&p, 1, ""); /* the server holds this request */
    page_ask(&p, 0,
             "<message " CLIENT " to='alice@" IMWORLD_DOMAIN "'><body>me</body></message>");
    caller_wants(&p.callers[1], "HTTP/1.1 200 OK"); /* released by data or a new request */
    caller_wants(&p.callers[1], "</body>");
    if (!strstr(p.callers[1].in.data, "<body>me</body>"))
        caller_wants(&p.callers[0], "<body>me</body>");
    page_terminate(&p);
}

/* The response was lost with its connection. Repeating the request returns the same response
 * and has no second effect. */
static void a_lost_response_is_repeated(void **state)
{
    struct page p;
    (void)state;
    page_sign_in(&p, "wait='60' hold='1'");
    page_ask(&p, 0, "<iq " CLIENT " type='get' id='once'>" PING "</iq>");
    caller_wants(&p.callers[0], "id='once'");
    page_ask_as(&p, 1, p.rid, "", "<iq " CLIENT " type='get' id='once'>" PING "</iq>");
    caller_wants(&p.callers[1], "id='once'");
    caller_wants(&p.callers[1], "</body>");
    page_ask(&p, 1, "<iq " CLIENT " type='get' id='next'>" PING "</iq>");
    caller_wants(&p.callers[1], "id='next'");
    assert_null(strstr(strstr(p.callers[1].in.data, "</body>"), "'once'"));
    page_terminate(&p);
}

/* The connection of a held request broke. The repeated request replaces it. */
static void a_held_request_is_repeated(void **state)
{
    struct page p;
    (void)state;
    page_sign_in(&p, "wait='60' hold='1'");
    page_ask(&p, 0, "");
    page_ask_as(&p, 1, p.rid, "", "");
    caller_wants(&p.callers[0], "type='error'");
    page_ask(&p, 0, "<iq " CLIENT " type='get' id='x'>" PING "</iq>");
    caller_wants(&p.callers[1], "</body>");
    page_terminate(&p);
}

static void requests_in_the_wrong_order(void **state)
{
    struct page p;
    (void)state;
    page_sign_in(&p, "wait='60' hold='1'");
    page_ask_as(&p, 0, p.rid + 2, "", "<iq " CLIENT " type='get' id='second'>" PING "</iq>");
    page_ask_as(&p, 1, p.rid + 1, "", "<iq " CLIENT " type='get' id='first'>" PING "</iq>");
    caller_wants(&p.callers[1], "</body>");    /* over the hold limit: empty response */
    caller_wants(&p.callers[0], "id='first'"); /* the newer request gets both results */
    caller_wants(&p.callers[0], "id='second'");
    p.rid += 2;
    page_terminate(&p);
}

static void a_held_request_times_out(void **state)
{
    struct page p;
    const uint64_t begun_ms = monoclock_ms();
    (void)state;
    page_sign_in(&p, "wait='1' hold='1'");
    page_ask(&p, 0, "");
    caller_wants(&p.callers[0], "httpbind'></body>");
    assert_true(monoclock_ms() - begun_ms >= 1000);
    page_terminate(&p);
    struct c2s_limits hasty = limits;
    page_sign_in(&p, "wait='60' hold='1'");
    hasty.bosh_wait_ms = 100; /* also applies to existing sessions */
    c2s_service_set_limits(service, &hasty);
    page_ask(&p, 0, "");
    caller_wants(&p.callers[0], "httpbind'></body>");
    page_terminate(&p);
    c2s_service_set_limits(service, &limits);
    page_sign_in(&p, "wait='60' hold='0'"); /* a polling client */
    page_ask(&p, 0, "");
    caller_wants(&p.callers[0], "httpbind'></body>");
    page_terminate(&p);
}

static const struct wrong_request {
    const char *name;
    int ahead; /* offset from the next rid */
    const char *payload, *wanted;
} wrongs[] = {
    {"too far ahead", 2, "", "item-not-found"},
    {"an old rid", -5, "", "item-not-found"},
    {"a rid from before the session", -900, "", "item-not-found"},
    {"malformed XML", 0, "<a", "bad-request"},
    {"an unknown stanza type", 0, "<letter " CLIENT "/>", "remote-stream-error"},
};

static void wrong_requests(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(wrongs); i++) {
        struct page p;
        print_message("%s\n", wrongs[i].name);
        page_sign_in(&p, "wait='60' hold='1'");
        page_ask_as(&p, 0, (unsigned)((int)p.rid + 1 + wrongs[i].ahead), "", wrongs[i].payload);
        caller_wants(&p.callers[0], "type='terminate' condition='");
        caller_wants(&p.callers[0], wrongs[i].wanted);
        if (strcmp(wrongs[i].wanted, "bad-request") == 0) { /* the session survives */
            page_ask(&p, 1, "<iq " CLIENT " type='get' id='x'>" PING "</iq>");
            caller_wants(&p.callers[1], "id='x'");
            page_ask_as(&p, 1, p.rid + 9, "", "");
        }
        page_leave(&p);
        IMWORLD_UNTIL(&world, c2s_service_count(service) == 0);
    }
}

static void requests_without_a_valid_session(void **state)
{
    struct page p;
    (void)state;
    page_connect(&p);
    page_ask(&p, 0, "");
    caller_wants(&p.callers[0], "condition='item-not-found'");
    (void)snprintf(p.sid, sizeof(p.sid), "ff%032d", 0);
    page_ask(&p, 0, "");
    caller_wants(&p.callers[0], "condition='item-not-found'");
    caller_send(&p.callers[0], "GET " C2S_WEB_PATH_BOSH " HTTP/1.1\r\nHost: d\r\n\r\n");
    caller_wants(&p.callers[0], "HTTP/1.1 405 ");
    caller_send(&p.callers[0], "OPTIONS /httpbinding HTTP/1.1\r\nHost: d\r\n\r\n");
    caller_wants(&p.callers[0], "access-control-allow-headers: content-type");
    page_leave(&p);
    IMWORLD_UNTIL(&world, c2s_service_count(service) == 0);
}

/* The service closes connections that have no session; the IM core closes the others. */
static void closing_the_service_ends_connections(void **state)
{
    struct page p;
    (void)state;
    page_open(&p, "wait='60' hold='1'");
    caller_wants(&p.callers[0], "</body>");
    page_ask(&p, 0, "");
    for (int i = 0; i < 20; i++)
        imworld_turn(&world);
    c2s_service_close(service, c2s_test_closed, NULL);
    caller_wants_end(&p.callers[1]);
    page_leave(&p);
    c2s_test_reopen();
}

/* All tests share one fixture, because setup takes longer than the tests. The last test closes
 * the service. */
int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_complete_session),
        cmocka_unit_test(a_lost_response_is_repeated),
        cmocka_unit_test(a_held_request_is_repeated),
        cmocka_unit_test(requests_in_the_wrong_order),
        cmocka_unit_test(a_held_request_times_out),
        cmocka_unit_test(wrong_requests),
        cmocka_unit_test(requests_without_a_valid_session),
        cmocka_unit_test(closing_the_service_ends_connections),
    };
    return cmocka_run_group_tests(tests, c2s_setup, c2s_teardown);
}
