/* SPDX-License-Identifier: Apache-2.0 */
/* SASL2 over real connections: a client gets a FAST token with its password login, and later
 * logs in with it in one round trip. */
#include <openssl/hmac.h>

#include "node/xmpp/c2s/c2s_state.h"
#include "tests/support/c2sworld.h"

/* ---- SASL2 ---------------------------------------------------------------------------- */

#define SASL2 "xmlns='urn:xmpp:sasl:2'"
#define FAST  "xmlns='urn:xmpp:fast:0'"
#define SM    "xmlns='urn:xmpp:sm:3'"

/* Sends <authenticate/> with PLAIN or a token and a user agent; inner: further inline
 * requests. */
static void caller_authenticate(struct caller *c, const char *token, const char *inner)
{
    CLEANUP(strbuf_done) struct strbuf message = {0}, text = {0};
    uint8_t proof[32];
    if (token) {
        HMAC(EVP_sha256(), token, (int)strlen(token), (const unsigned char *)"Initiator", 9,
             proof, NULL);
        strbuf_add(&message, SPAN("alice\0"));
        strbuf_add(&message, span_of(proof, sizeof(proof)));
    } else {
        strbuf_add(&message, SPAN("\0alice\0secret"));
    }
    strbuf_printf(&text, "<authenticate " SASL2 " mechanism='%s'><initial-response>",
                  token ? "HT-SHA-256-NONE" : "PLAIN");
    base64_encode(&text, strbuf_span(&message));
    strbuf_printf(&text, "</initial-response><user-agent id='u1'/>%s</authenticate>", inner);
    caller_send(c, text.data);
}

/* Returns the input from the read position up to `end`; the caller frees it. */
static char *caller_read_to(struct caller *c, const char *end)
{
    const size_t start = c->read;
    caller_wants(c, end);
    return strndup(c->in.data + start, c->read - start - strlen(end));
}

/* With a token, one request takes the client from the stream features to a session. */
static void one_round_trip(void **state)
{
    struct caller c;
    (void)state;
    caller_begin(&c);
    assert_non_null(strstr(c.in.data, "<fast " FAST "><mechanism>HT-SHA-256-EXPR</mechanism>"));
    caller_authenticate(&c, NULL,
                        "<bind xmlns='urn:xmpp:bind:0'><tag>t</tag><enable " SM
                        " resume='true'/></bind><request-token " FAST
                        " mechanism='HT-SHA-256-NONE'/>");
    caller_wants(&c, "<success " SASL2 "><authorization-identifier>");
    char *address = caller_read_to(&c, "</authorization-identifier>");
    assert_true(span_has_prefix(span_text(address), SPAN("alice@" IMWORLD_DOMAIN "/t/")));
    caller_wants(&c, "<token " FAST " expiry='");
    caller_wants(&c, "token='");
    char *token = caller_read_to(&c, "'/>");
    caller_wants(&c, "<bound ");
    caller_wants(&c, "<enabled " SM " id='");
    char *id = caller_read_to(&c, "' ");
    caller_wants(&c, "</bound></success><stream:features>");
    caller_wants(&c, "</stream:features>");
    caller_send(&c,
                "<message to='alice@" IMWORLD_DOMAIN "'><body>one</body></message><r " SM "/>");
    caller_wants(&c, "<a " SM " h='1'/>");
    SSL_free(c.ssl); /* the connection breaks */
    c.ssl = NULL;
    caller_leave(&c);

    /* XEP-0198, 4: h acknowledges a stanza that was never sent. */
    CLEANUP(strbuf_done) struct strbuf resume = {0};
    strbuf_printf(&resume, "<resume " SM " h='1' previd='%s'/>", id);
    caller_begin(&c);
    caller_authenticate(&c, NULL, resume.data);
    caller_wants(&c, "<handled-count-too-high " SM " h='1' send-count='0'/></stream:error>");
    caller_wants_end(&c);
    caller_leave(&c);

    /* Resume the same session. */
    strbuf_clear(&resume);
    strbuf_printf(&resume, "<fast " FAST " count='1'/><resume " SM " h='0' previd='%s'/>", id);
    caller_begin(&c);
    caller_authenticate(&c, token, resume.data);
    caller_wants(&c, "<success " SASL2 "><additional-data>");
    caller_wants(&c, address);
    caller_wants(&c, "<resumed " SM);
    caller_wants(&c, "</success>");
    caller_send(&c, "<iq type='get' id='p'>" PING "</iq>");
    caller_wants(&c, "id='p'");
    caller_send(&c, "</stream:stream>");
    caller_wants_end(&c);
    caller_leave(&c);

    /* The session has ended. A replayed request is rejected, and a fresh one binds the same
     * resource. */
    strbuf_add_text(&resume, "<bind xmlns='urn:xmpp:bind:0'><tag>t</tag></bind>");
    caller_begin(&c);
    caller_authenticate(&c, token, resume.data);
    caller_wants(&c, "<failure " SASL2 "><not-authorized ");
    resume.data[strlen("<fast " FAST " count='")] = '2';
    caller_authenticate(&c, token, resume.data);
    caller_wants(&c, address);
    caller_wants(&c, "<failed " SM);
    caller_wants(&c, "<bound ");
    caller_leave(&c);
    free(address);
    free(token);
    free(id);
}

/* Logs in with the password; returns a token for HT-SHA-256-NONE. */
static char *caller_get_token(void)
{
    struct caller c;
    caller_begin(&c);
    caller_authenticate(&c, NULL, "<request-token " FAST " mechanism='HT-SHA-256-NONE'/>");
    caller_wants(&c, "<authorization-identifier>alice@" IMWORLD_DOMAIN "</authorization-id");
    caller_wants(&c, " token='");
    char *token = caller_read_to(&c, "'/></success><stream:features><bind ");
    caller_leave(&c);
    return token;
}

static void a_new_password_revokes_tokens(void **state)
{
    struct caller c;
    (void)state;
    char *token = caller_get_token();
    caller_begin(&c);
    caller_authenticate(&c, token, "");
    caller_wants(&c, "<success ");
    caller_leave(&c);
    set_password("alice@" IMWORLD_DOMAIN, "secret");
    caller_begin(&c);
    caller_authenticate(&c, token, "");
    caller_wants(&c, "<not-authorized ");
    caller_authenticate(&c, NULL, ""); /* retry on the same stream */
    caller_wants(&c, "<success ");
    caller_leave(&c);
    free(token);
}

/* Outdated tokens do not count as password guesses, and failed passwords do not delay a token
 * login. */
static void tokens_are_exempt_from_the_login_backoff(void **state)
{
    struct caller c;
    (void)state;
    char *token = caller_get_token();
    caller_begin(&c);
    for (int i = 0; i < 5; i++) {
        caller_authenticate(&c, "an old one", "");
        caller_wants(&c, "</failure>");
    }
    caller_plain(&c, "secret"); /* not delayed */
    caller_wants(&c, "<success ");
    caller_leave(&c);

    caller_begin(&c);
    for (int i = 0; i < AUTH_PENALTY_PAIR_FREE + 2; i++)
        auth_penalty_failed(penalty, SPAN("alice@" IMWORLD_DOMAIN),
                            &(struct sockaddr_storage){0}, loop_now_ms(world.loops[0]));
    const uint64_t began_ms = monoclock_ms();
    caller_authenticate(&c, token, "");
    caller_wants(&c, "<success ");
    assert_true(monoclock_ms() - began_ms < IMWORLD_DEADLINE_MS / 2);
    caller_leave(&c);
    free(token);
}

/* Only a login that needs no password check bypasses the rate limit for password checks. */
static void a_fake_resume_does_not_bypass_the_rate_limit(void **state)
{
    struct caller c;
    (void)state;
    char *token = caller_get_token();
    for (int is_plain = 0; is_plain < 2; is_plain++) {
        caller_begin(&c);
        caller_authenticate(&c, is_plain ? NULL : token, "<resume " SM "/>");
        caller_wants(&c, "<success ");
        assert_int_equal(LIST_FIRST(&service->connections)->place.step, /* last admitted step */
                         is_plain ? LOGIN_LIMIT_PASSWORD : LOGIN_LIMIT_HANDSHAKE);
        caller_leave(&c);
    }
    free(token);
}

/* XEP-0388, 2.1 and 2.2. */
static void the_stream_from_must_match_the_authenticated_user(void **state)
{
    struct caller c;
    (void)state;
    listener_kind = C2S_LISTENER_TLS;
    caller_connect(&c);
    caller_secure(&c);
    caller_send(&c, "<stream:stream xmlns='jabber:client' "
                    "xmlns:stream='http://etherx.jabber.org/streams' to='" IMWORLD_DOMAIN
                    "' from='bob@" IMWORLD_DOMAIN "' version='1.0'>");
    caller_wants(&c, "</stream:features>");
    caller_authenticate(&c, NULL, "");
    caller_wants(&c, "<invalid-authzid ");
    caller_leave(&c);
}

static void scram_by_sasl2(void **state)
{
    struct caller c;
    CLEANUP(strbuf_done) struct strbuf text = {0}, challenge = {0}, final = {0};
    (void)state;
    caller_begin(&c);
    strbuf_add_text(&text, "<authenticate " SASL2 " mechanism='SCRAM-SHA-256'>"
                           "<initial-response>");
    base64_encode(&text, SPAN("n,,n=alice,r=clientnonce"));
    strbuf_add_text(&text, "</initial-response></authenticate>");
    caller_send(&c, text.data);
    caller_wants(&c, "<challenge " SASL2 ">");
    char *sent = caller_read_to(&c, "</challenge>");
    assert_int_equal(base64_decode(&challenge, span_text(sent)), 0);
    scram_client_final(SCRAM_VERIFIER_SHA_256, SPAN("secret"), SPAN("n,,"), SPAN(""),
                       SPAN("n=alice,r=clientnonce"), strbuf_span(&challenge), &final);
    strbuf_clear(&text);
    strbuf_add_text(&text, "<response " SASL2 ">");
    base64_encode(&text, strbuf_span(&final));
    strbuf_add_text(&text, "</response>");
    caller_send(&c, text.data);
    caller_wants(&c, "<success " SASL2 "><additional-data>dj"); /* "v=": the server signature */
    caller_leave(&c);
    free(sent);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(one_round_trip, c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(a_new_password_revokes_tokens, c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(tokens_are_exempt_from_the_login_backoff, c2s_setup,
                                        c2s_teardown),
        cmocka_unit_test_setup_teardown(a_fake_resume_does_not_bypass_the_rate_limit, c2s_setup,
                                        c2s_teardown),
        cmocka_unit_test_setup_teardown(the_stream_from_must_match_the_authenticated_user,
                                        c2s_setup, c2s_teardown),
        cmocka_unit_test_setup_teardown(scram_by_sasl2, c2s_setup, c2s_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
