/* SPDX-License-Identifier: Apache-2.0 */
/* Client connections over loopback sockets with TLS: the full stream negotiation, and the
 * errors that abort it. */
#include "node/im/core/im_worker.h"
#include "node/xmpp/c2s/c2s_state.h"
#include "tests/support/c2sworld.h"

/* ---- Tests ---------------------------------------------------------------------------- */

static void full_negotiation(void **state)
{
    struct caller c;
    (void)state;
    caller_sign_in(&c);
    caller_send(&c, "<iq type='get' id='p'>" PING "</iq>");
    caller_wants(&c, "id='p'");
    caller_send(&c, "<presence/><message to='alice@" IMWORLD_DOMAIN
                    "'><body>to myself</body></message>");
    caller_wants(&c, "<body>to myself</body>");
    caller_send(&c, "</stream:stream>");
    caller_wants(&c, "</stream:stream>");
    caller_wants_end(&c);
    caller_leave(&c);
}

static void direct_tls(void **state)
{
    struct caller c;
    (void)state;
    listener_kind = C2S_LISTENER_TLS;
    caller_connect(&c);
    caller_secure(&c);
    caller_send(&c, HEADER);
    caller_wants(&c, "<mechanisms ");
    caller_wants(&c, "<max-bytes>10000</max-bytes>");
    caller_plain(&c, "secret");
    caller_wants(&c, "<success ");
    caller_send(&c, HEADER);
    caller_wants(&c, "<bind ");
    caller_wants(&c, "<max-bytes>20000</max-bytes>");
    caller_leave(&c);
}

/* STARTTLS injection (CVE-2011-0411): plaintext that follows <starttls/> is discarded. */
static void plaintext_after_starttls_is_discarded(void **state)
{
    struct caller c;
    (void)state;
    caller_connect(&c);
    caller_send(&c, HEADER);
    caller_wants(&c, "</stream:features>");
    caller_send(&c, STARTTLS HEADER "<auth " SASL " mechanism='SMUGGLED'>AGEAYg==</auth>");
    caller_wants(&c, "<proceed ");
    caller_wants(&c, ">");
    caller_secure(&c);
    caller_send(&c, HEADER);
    caller_wants(&c, "</stream:features>");
    caller_plain(&c, "secret");
    caller_wants(&c, "<success ");
    assert_null(strstr(c.in.data, "failure"));
    caller_leave(&c);
}

static void scram_authenticates(void **state)
{
    struct caller c;
    CLEANUP(strbuf_done) struct strbuf text = {0}, challenge = {0}, final = {0};
    const struct span bare = SPAN("n=alice,r=clientnonce");
    (void)state;
    caller_begin(&c);
    assert_non_null(strstr(c.in.data, "<mechanism>SCRAM-SHA-256-PLUS</mechanism>"));
    assert_non_null(strstr(c.in.data, "tls-server-end-point"));
    strbuf_add_text(&text, "<auth " SASL " mechanism='SCRAM-SHA-256'>");
    base64_encode(&text, SPAN("n,,n=alice,r=clientnonce"));
    strbuf_add_text(&text, "</auth>");
    caller_send(&c, text.data);
    caller_wants(&c, "<challenge " SASL ">");
    const size_t start = c.read;
    caller_wants(&c, "</challenge>");
    const size_t end = c.read - strlen("</challenge>");
    assert_int_equal(base64_decode(&challenge, span_of(c.in.data + start, end - start)), 0);
    scram_client_final(SCRAM_VERIFIER_SHA_256, SPAN("secret"), SPAN("n,,"), SPAN(""), bare,
                       strbuf_span(&challenge), &final);
    strbuf_clear(&text);
    strbuf_add_text(&text, "<response " SASL ">");
    base64_encode(&text, strbuf_span(&final));
    strbuf_add_text(&text, "</response>");
    caller_send(&c, text.data);
    caller_wants(&c, "<success " SASL ">dj"); /* "v=": the server signature */
    caller_leave(&c);
}

static void sasl_retries_are_allowed_up_to_a_limit(void **state)
{
    struct caller c;
    (void)state;
    caller_begin(&c);
    for (int i = 0; i < 7; i++) {
        caller_send(&c, "<auth " SASL " mechanism='SCRAM-MD5'>AA==</auth>");
        caller_wants(&c, "<invalid-mechanism/>");
        caller_wants(&c, "</failure>");
    }
    caller_plain(&c, "wrong");
    caller_wants(&c, "<not-authorized/>");
    caller_wants(&c, "</failure>");
    caller_plain(&c, "secret");
    caller_wants(&c, "<success ");
    caller_leave(&c);

    caller_begin(&c);
    for (int i = 0; i < 16; i++) {
        caller_send(&c, "<auth " SASL " mechanism='SCRAM-MD5'>AA==</auth>");
        caller_wants(&c, "<invalid-mechanism/>");
    }
    caller_wants(&c, "<policy-violation ");
    caller_wants_end(&c);
    caller_leave(&c);
}

/* The negotiation stage at which the client sends invalid input. */
enum caller_stage { CALLER_PLAIN, CALLER_SECURED, CALLER_AUTHENTICATED, CALLER_BOUND };

static const struct c2s_fatal {
    const char *name;
    enum caller_stage stage;
    const char *sent;
    size_t filler; /* bytes of x that follow */
    const char *condition;
} fatal[] = {
    {"SASL without TLS", CALLER_PLAIN, "<auth " SASL " mechanism='PLAIN'>AA==</auth>", 0,
     "policy-violation"},
    {"a stanza without TLS", CALLER_PLAIN, "<message/>", 0, "policy-violation"},
    {"a stanza before authentication", CALLER_SECURED, "<message/>", 0, "not-authorized"},
    {"oversized input before authentication", CALLER_SECURED,
     "<auth " SASL " mechanism='PLAIN'>", SIGN_IN_MAX, "policy-violation"},
    {"an unterminated tag", CALLER_PLAIN, "<starttls ns='", 2UL * SIGN_IN_MAX,
     "policy-violation"},
    {"another domain after authentication", CALLER_AUTHENTICATED,
     "<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' "
     "to='evil.example' version='1.0'>",
     0, "host-unknown"},
    {"a stanza before bind", CALLER_AUTHENTICATED, HEADER "<message to='bob@d.example'/>", 0,
     "not-authorized"},
    {"oversized stanza after bind", CALLER_BOUND, "<message><body>", STANZA_MAX,
     "policy-violation"},
    {"malformed XML", CALLER_BOUND, "<message></presence>", 0, "not-well-formed"},
    {"an entity", CALLER_BOUND, "<message><body>&lol;</body></message>", 0, "stream:error"},
    {"a comment", CALLER_BOUND, "<!-- hidden -->", 0, "restricted-xml"},
    {"an unknown stanza type", CALLER_BOUND, "<letter/>", 0, "unsupported-stanza-type"},
    {"a forged from", CALLER_BOUND, "<message from='bob@d.example'/>", 0, "invalid-from"},
};

static void caller_go(struct caller *c, enum caller_stage stage)
{
    if (stage == CALLER_PLAIN) {
        caller_connect(c);
        caller_send(c, HEADER);
        caller_wants(c, "</stream:features>");
    } else if (stage == CALLER_BOUND) {
        caller_sign_in(c);
    } else {
        caller_begin(c);
    }
    if (stage == CALLER_AUTHENTICATED) {
        caller_plain(c, "secret");
        caller_wants(c, "<success ");
    }
}

static void invalid_input_causes_a_stream_error(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(fatal); i++) {
        const struct c2s_fatal *f = &fatal[i];
        CLEANUP(strbuf_done) struct strbuf text = {0};
        struct caller c;
        strbuf_add_text(&text, f->sent);
        for (size_t x = 0; x < f->filler; x++)
            strbuf_add_byte(&text, 'x');
        caller_go(&c, f->stage);
        const size_t start = c.read;
        caller_send(&c, text.data);
        caller_wants_end(&c);
        if (c.in.size <= start || !strstr(c.in.data + start, f->condition))
            fail_msg("%s: %s", f->name, c.in.size > start ? c.in.data + start : "nothing");
        caller_leave(&c);
    }
}

/* A stanza of exactly the maximum size is accepted. */
static void a_stanza_at_the_limit(void **state)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *head = "<message to='d.example' id='big'><body>", *tail = "</body></message>";
    struct caller c;
    (void)state;
    strbuf_add_text(&text, head);
    while (text.size < STANZA_MAX - strlen(tail))
        strbuf_add_byte(&text, 'x');
    strbuf_add_text(&text, tail);
    caller_sign_in(&c);
    caller_send(&c, text.data);
    caller_wants(&c, "id='big'"); /* a message to the server returns an error */
    caller_leave(&c);
}

static void login_times_out(void **state)
{
    struct c2s_limits hasty = limits;
    struct caller c;
    (void)state;
    hasty.sign_in_ms = 50;
    c2s_service_set_limits(service, &hasty);
    caller_connect(&c);
    caller_send(&c, HEADER);
    caller_wants(&c, "<connection-timeout ");
    caller_wants_end(&c);
    caller_leave(&c);
}

/* The second response exceeds the lowered limit on unread output. */
static void too_much_unread_output_closes_the_connection(void **state)
{
    struct c2s_limits narrow = limits;
    struct caller c;
    (void)state;
    caller_sign_in(&c);
    caller_send(&c, "<iq type='get' id='1' to='" IMWORLD_DOMAIN
                    "'><query xmlns='http://jabber.org/protocol/disco#info'/></iq>");
    caller_wants(&c, "id='1'");
    narrow.unread_max = 500;
    c2s_service_set_limits(service, &narrow);
    caller_send(&c, "<iq type='get' id='2' to='" IMWORLD_DOMAIN
                    "'><query xmlns='http://jabber.org/protocol/disco#info'/></iq>");
    caller_wants_end(&c);
    caller_leave(&c);
    c2s_service_set_limits(service, &limits);
}

static void closing_the_service_sends_system_shutdown(void **state)
{
    struct caller c;
    (void)state;
    caller_begin(&c);
    c2s_service_close(service, c2s_test_closed, NULL);
    caller_wants(&c, "<system-shutdown ");
    caller_wants_end(&c);
    caller_drop(&c);
    c2s_test_reopen();
}

/* Configures redirects for two nodes, of which this one is the first. */
static void two_nodes(enum failover_state one, enum failover_state two)
{
    redirect = (struct redirect){
        .self = 1,
        .placement = {.nodes = {{.id = 1, .state = one}, {.id = 2, .state = two}}, .count = 2},
        .nodes = {{.id = 1, .address = "192.0.2.1", .port = 1, .tls_port = 2},
                  {.id = 2, .address = "192.0.2.2", .port = 3, .tls_port = 4}},
        .count = 2};
}

static void clients_learn_of_the_other_node(void **state)
{
    struct caller c;
    const char *first = NULL, *second = NULL;
    (void)state;
    two_nodes(FAILOVER_NORMAL, FAILOVER_NORMAL);
    listener_kind = C2S_LISTENER_TLS;
    caller_connect(&c);
    caller_secure(&c);
    caller_send(&c, HEADER);
    caller_wants(&c, "</stream:features>");
    assert_null(strstr(c.in.data, "<hostname ")); /* the user is not known yet */
    caller_leave(&c);

    caller_connect(&c);
    caller_secure(&c);
    caller_send(&c, "<stream:stream xmlns='jabber:client' version='1.0' "
                    "xmlns:stream='http://etherx.jabber.org/streams' to='" IMWORLD_DOMAIN
                    "' from='alice@" IMWORLD_DOMAIN "'>");
    caller_wants(&c, "</stream:features>");
    first = strstr(c.in.data, "<hostname xmlns='urn:xmpp:domain-based-name:0'>192.0.2.");
    assert_non_null(first);
    second = strstr(first + 1, "<hostname xmlns='urn:xmpp:domain-based-name:0'>192.0.2.");
    assert_true(second && strncmp(first, second, 56) != 0);
    caller_plain(&c, "secret");
    caller_wants(&c, "<success ");
    caller_send(&c, HEADER "<iq type='set' id='b'>" BIND "</iq>"
                           "<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
    caller_wants(&c, "location='192.0.2.2:4'"); /* the direct TLS port */
    caller_leave(&c);
}

static void a_login_that_a_drain_overtakes_is_finished(void **state)
{
    struct caller c;
    (void)state;
    two_nodes(FAILOVER_IDLE, FAILOVER_NORMAL);
    admission = (struct admission){.reason = ADMISSION_DRAINED, .is_refusing = true};
    caller_sign_in(&c); /* it was accepted before the port closed */
    caller_leave(&c);
}

static void logins_are_rate_limited(void **state)
{
    static struct login_limit_place crowd[20];
    struct login_limit *pacing = &service->turns.pacing;
    struct caller c;
    (void)state;
    for (size_t i = 0; i < 20; i++)
        login_limit_join(pacing, &crowd[i], LOGIN_LIMIT_HANDSHAKE, i, 0);
    pacing->rate = 1;
    caller_connect(&c);
    caller_send(&c, HEADER);
    caller_wants(&c, "<stream:error><resource-constraint ");
    caller_wants_end(&c);
    caller_leave(&c);
    for (size_t i = 0; i < 20; i++)
        login_limit_leave(pacing, &crowd[i]);

    pacing->rate = LOGIN_LIMIT_RATE_MIN;
    im_worker_at(world.im, 0)->scheduler.window.begun = WORK_WINDOW_MAX;
    caller_sign_in(&c); /* admitted twice: for TLS and for the password */
    caller_leave(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(full_negotiation, c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(direct_tls, c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(plaintext_after_starttls_is_discarded, c2s_setup,
                                        c2s_teardown),
        cmocka_unit_test_setup_teardown(scram_authenticates, c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(sasl_retries_are_allowed_up_to_a_limit, c2s_setup,
                                        c2s_teardown),
        cmocka_unit_test_setup_teardown(invalid_input_causes_a_stream_error, c2s_setup,
                                        c2s_teardown),
        cmocka_unit_test_setup_teardown(a_stanza_at_the_limit, c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(login_times_out, c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(too_much_unread_output_closes_the_connection, c2s_setup,
                                        c2s_teardown),
        cmocka_unit_test_setup_teardown(closing_the_service_sends_system_shutdown, c2s_setup,
                                        c2s_teardown),
        cmocka_unit_test_setup_teardown(logins_are_rate_limited, c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(clients_learn_of_the_other_node, c2s_setup,
                                        c2s_teardown),
        cmocka_unit_test_setup_teardown(a_login_that_a_drain_overtakes_is_finished, c2s_setup,
                                        c2s_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
