/* SPDX-License-Identifier: Apache-2.0 */
/* Both ends of a handshake in memory, their credentials too: who trusts whom. */
#include "tests/support/unit.h"

#include "base/net/tls_context.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "tests/support/clustercert.h"

#define CLUSTER "00112233445566778899aabbccddeeff"

struct two_clusters {
    struct clustercert_ca ca, other_ca;
    struct clustercert server, client, stranger;
};

static void clusters_make(struct two_clusters *c)
{
    clustercert_ca_make(&c->ca, CLUSTER);
    clustercert_ca_make(&c->other_ca, CLUSTER);
    clustercert_make(&c->server, &c->ca, CLUSTER, "n1", 1);
    clustercert_make(&c->client, &c->ca, CLUSTER, "n2", 2);
    clustercert_make(&c->stranger, &c->other_ca, CLUSTER, "n2", 2);
}

static void clusters_done(struct two_clusters *c)
{
    clustercert_done(&c->server);
    clustercert_done(&c->client);
    clustercert_done(&c->stranger);
    clustercert_ca_done(&c->ca);
    clustercert_ca_done(&c->other_ca);
}

static struct tls_context *make_side(enum tls_context_side side, const struct tls_pem *pem)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct tls_context *t = NULL;
    const struct tls_context_config config = {.pem = pem,
                                              .alpn = {"h2"},
                                              .is_alpn_required = true,
                                              .is_tls13_only = true,
                                              .session_id_context = "link",
                                              .side = side};
    if (tls_context_new(&config, &t, &why) < 0)
        fail_msg("%s", why.data);
    return t;
}

/* Until both are done or one fails. What the client thinks of the server; the server's view
 * of the client's certificate comes back too. */
static bool shake_hands(struct tls_context *client_ctx, struct tls_context *server_ctx,
                        bool *ret_is_client_known)
{
    SSL *client = tls_context_ssl(client_ctx), *server = tls_context_ssl(server_ctx);
    BIO *to_server = NULL, *to_client = NULL;
    assert_int_equal(BIO_new_bio_pair(&to_server, 0, &to_client, 0), 1);
    SSL_set_bio(client, to_server, to_server);
    SSL_set_bio(server, to_client, to_client);
    int done = 0, served = 0;
    for (int i = 0; i < 20 && !(done == 1 && served == 1); i++) {
        done = SSL_do_handshake(client);
        if (done <= 0 && SSL_get_error(client, done) == SSL_ERROR_SSL)
            break;
        served = SSL_do_handshake(server);
    }
    assert_int_equal(SSL_get_num_tickets(server), 0);
    X509 *seen = SSL_get1_peer_certificate(server);
    *ret_is_client_known = seen && SSL_get_verify_result(server) == X509_V_OK;
    X509_free(seen);
    SSL_free(client);
    SSL_free(server);
    return done == 1 && served == 1;
}

enum client_kind { MEMBER, STRANGER, GUEST, GUEST_MISLED, NAIVE };

struct trust_case {
    const char *name;
    enum client_kind client;
    bool is_fine, is_known;
};

static const struct trust_case cases[] = {
    {"a node of the cluster", MEMBER, true, true},
    {"a node of another trusts us not", STRANGER, false, false},
    {"a guest with the CA's fingerprint", GUEST, true, false},
    {"a guest with another fingerprint", GUEST_MISLED, false, false},
    {"nobody to trust", NAIVE, false, false},
};

static void trust(void **state)
{
    const struct trust_case *row = *state;
    CLEANUP(clusters_done) struct two_clusters c;
    clusters_make(&c);
    struct tls_pem server = clustercert_pem(&c.server, &c.ca), client = {0};
    if (row->client == MEMBER)
        client = clustercert_pem(&c.client, &c.ca);
    else if (row->client == STRANGER)
        client = clustercert_pem(&c.stranger, &c.other_ca);
    else if (row->client == GUEST)
        client.ca_fingerprint = c.ca.fingerprint;
    else if (row->client == GUEST_MISLED)
        client.ca_fingerprint = c.other_ca.fingerprint;
    struct tls_context *server_ctx = make_side(TLS_CONTEXT_SERVER, &server);
    struct tls_context *client_ctx = make_side(TLS_CONTEXT_CLIENT, &client);
    bool is_known = false;
    assert_int_equal(shake_hands(client_ctx, server_ctx, &is_known), row->is_fine);
    if (row->is_fine)
        assert_int_equal(is_known, row->is_known);
    tls_context_free(client_ctx);
    tls_context_free(server_ctx);
}

/* The server does not trust the client's certificate, but lets it in as one without. */
static void a_bad_client_certificate_counts_as_none(void **state)
{
    (void)state;
    CLEANUP(clusters_done) struct two_clusters c;
    clusters_make(&c);
    struct tls_pem server = clustercert_pem(&c.server, &c.ca);
    struct tls_pem client = clustercert_pem(&c.stranger, &c.ca);
    struct tls_context *server_ctx = make_side(TLS_CONTEXT_SERVER, &server);
    struct tls_context *client_ctx = make_side(TLS_CONTEXT_CLIENT, &client);
    bool is_known = true;
    assert_true(shake_hands(client_ctx, server_ctx, &is_known));
    assert_false(is_known);
    tls_context_free(client_ctx);
    tls_context_free(server_ctx);
}

static void credentials_are_replaced_live(void **state)
{
    (void)state;
    CLEANUP(clusters_done) struct two_clusters c;
    clusters_make(&c);
    struct tls_pem server = clustercert_pem(&c.server, &c.ca);
    struct tls_pem client = clustercert_pem(&c.stranger, &c.other_ca);
    struct tls_context *server_ctx = make_side(TLS_CONTEXT_SERVER, &server);
    struct tls_context *client_ctx = make_side(TLS_CONTEXT_CLIENT, &client);
    CLEANUP(strbuf_done) struct strbuf why = {0};
    bool is_known = false;
    assert_false(shake_hands(client_ctx, server_ctx, &is_known));
    client = clustercert_pem(&c.client, &c.ca);
    assert_int_equal(tls_context_replace(client_ctx, &client, &why), 0);
    assert_true(shake_hands(client_ctx, server_ctx, &is_known));

    client.key = strbuf_span(&c.stranger.key); /* refused: the former stay */
    assert_int_equal(tls_context_replace(client_ctx, &client, &why), ERR_TLS);
    assert_non_null(strstr(why.data, "key"));
    assert_true(shake_hands(client_ctx, server_ctx, &is_known));
    tls_context_free(client_ctx);
    tls_context_free(server_ctx);
}

static void what_is_no_pem_is_refused(void **state)
{
    (void)state;
    CLEANUP(clusters_done) struct two_clusters c;
    clusters_make(&c);
    const struct tls_pem good = clustercert_pem(&c.server, &c.ca);
    struct tls_pem rows[3] = {good, good, good};
    static const char *const wants[] = {"certificate: ", "key: ", "CA: "};
    rows[0].cert = SPAN("-----BEGIN");
    rows[1].key = SPAN("");
    rows[2].ca = SPAN("x");
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf why = {0};
        const struct tls_context_config config = {.pem = &rows[i],
                                                  .session_id_context = "link"};
        struct tls_context *t = NULL;
        assert_int_equal(tls_context_new(&config, &t, &why), ERR_TLS);
        assert_true(span_has_prefix(strbuf_span(&why), span_text(wants[i])));
    }
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases)];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = trust, .initial_state = (void *)&cases[i]};
    const struct CMUnitTest others[] = {
        cmocka_unit_test(a_bad_client_certificate_counts_as_none),
        cmocka_unit_test(credentials_are_replaced_live),
        cmocka_unit_test(what_is_no_pem_is_refused),
    };
    return cmocka_run_group_tests(rows, NULL, NULL) +
           cmocka_run_group_tests(others, NULL, NULL);
}
