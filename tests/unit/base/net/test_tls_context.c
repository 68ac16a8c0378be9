/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <openssl/err.h>
#include <openssl/rsa.h>
#include <sys/stat.h>
#include <time.h>

#include "base/net/tls_context.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "tests/support/testcert.h"

static struct tls_context *make_ctx(const struct testcert *c, const char *session_id_context)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct tls_context *t = NULL;
    const struct tls_context_config config = {.cert_file = c->cert_file,
                                              .key_file = c->key_file,
                                              .alpn = {"xmpp-client", "h2"},
                                              .is_alpn_required = true,
                                              .session_id_context = session_id_context};
    assert_int_equal(tls_context_new(&config, &t, &why), 0);
    return t;
}

/* One handshake in memory, then a byte each way, so that TLS 1.3 tickets arrive too. Returns
 * false when the server refuses. */
static bool shake_hands(SSL *client, SSL *server)
{
    BIO *to_server = NULL;
    BIO *to_client = NULL;
    assert_int_equal(BIO_new_bio_pair(&to_server, 0, &to_client, 0), 1);
    SSL_set_bio(client, to_server, to_server);
    SSL_set_bio(server, to_client, to_client);
    SSL_set_connect_state(client);
    for (int i = 0; i < 20; i++) {
        const int done = SSL_do_handshake(client);
        const int served = SSL_do_handshake(server);
        if (served <= 0 && SSL_get_error(server, served) == SSL_ERROR_SSL)
            return false;
        if (done == 1 && served == 1)
            break;
    }
    char byte = 'x';
    assert_int_equal(SSL_write(server, &byte, 1), 1);
    assert_int_equal(SSL_read(client, &byte, 1), 1);
    return true;
}

/* Connects, offering a session if there is one; hands out the session got. */
static bool visit(struct tls_context *t, int version, SSL_SESSION **session,
                  bool *ret_is_resumed)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    (void)SSL_CTX_set_max_proto_version(ctx, version);
    SSL *client = SSL_new(ctx);
    SSL *server = tls_context_ssl(t);
    if (*session)
        assert_int_equal(SSL_set_session(client, *session), 1);
    const bool is_fine = shake_hands(client, server);
    *ret_is_resumed = is_fine && SSL_session_reused(client);
    SSL_SESSION_free(*session);
    *session = is_fine ? SSL_get1_session(client) : NULL;
    (void)SSL_shutdown(client); /* else the session would be marked as bad */
    SSL_free(client);
    SSL_free(server);
    SSL_CTX_free(ctx);
    return is_fine;
}

static void a_long_connection_gets_a_new_ticket(void **state)
{
    struct testcert cert;
    char byte = 0;
    (void)state;
    testcert_make(&cert, "a.test", 3600);
    struct tls_context *t = make_ctx(&cert, "c2s");
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL *client = SSL_new(ctx), *server = tls_context_ssl(t);
    assert_true(shake_hands(client, server));
    SSL_SESSION *first = SSL_get1_session(client);
    tls_context_renew_ticket(server);
    assert_int_equal(SSL_write(server, "x", 1), 1);
    assert_int_equal(SSL_read(client, &byte, 1), 1);
    assert_ptr_not_equal(SSL_get_session(client), first);
    assert_true(SSL_SESSION_has_ticket(SSL_get_session(client)));
    SSL_SESSION_free(first);
    SSL_free(client);
    SSL_free(server);
    SSL_CTX_free(ctx);
    tls_context_free(t);
    testcert_remove(&cert);
}

struct group_case {
    const char *name;
    int version;
    const char *allowed, *offered; /* by the server and the client, in order of preference */
    int group;                     /* NID_undef: the handshake fails */
    int hello_count;
};

static const struct group_case groups[] = {
    {"1.3, X25519 key share", TLS1_3_VERSION, "P-384:P-256:X25519", "X25519:P-384", NID_X25519,
     1},
    {"1.3, P-256 key share", TLS1_3_VERSION, "P-384:P-256:X25519", "P-256:P-384",
     NID_X9_62_prime256v1, 1},
    {"1.2, client prefers X25519", TLS1_2_VERSION, "P-384:P-256:X25519", "X25519:P-256:P-384",
     NID_X25519, 1},
    {"1.3, restricted groups", TLS1_3_VERSION, "P-384", "X25519:P-384", NID_secp384r1, 2},
    {"1.3, no common group", TLS1_3_VERSION, "P-384", "X25519:P-256", NID_undef, 1},
};

static void count_hellos(int is_sent, int version, int type, const void *bytes, size_t size,
                         SSL *ssl, void *count)
{
    (void)version, (void)ssl;
    *(int *)count += is_sent && type == SSL3_RT_HANDSHAKE && size > 0 &&
                     *(const uint8_t *)bytes == SSL3_MT_CLIENT_HELLO;
}

static void client_chooses_among_allowed_groups(void **state)
{
    const struct group_case *c = *state;
    struct testcert cert;
    int hello_count = 0;
    testcert_make(&cert, "a.test", 3600);
    struct tls_context *t = make_ctx(&cert, "c2s");
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    (void)SSL_CTX_set_max_proto_version(ctx, c->version);
    SSL *client = SSL_new(ctx), *server = tls_context_ssl(t);
    assert_int_equal(SSL_set1_groups_list(server, c->allowed), 1);
    assert_int_equal(SSL_set1_groups_list(client, c->offered), 1);
    SSL_set_msg_callback(client, count_hellos);
    SSL_set_msg_callback_arg(client, &hello_count);
    const bool is_connected = shake_hands(client, server);
    assert_int_equal(is_connected ? SSL_get_negotiated_group(server) : NID_undef, c->group);
    assert_int_equal(hello_count, c->hello_count);
    ERR_clear_error();
    SSL_free(client);
    SSL_free(server);
    SSL_CTX_free(ctx);
    tls_context_free(t);
    testcert_remove(&cert);
}

struct ticket_case {
    const char *name;
    const char *second_context;
    int version;
    char second_current, second_previous; /* key of the second node; 0: none */
    bool is_resumed;
};

static const struct ticket_case tickets[] = {
    {"1.3, same key", "c2s", TLS1_3_VERSION, 'a', 0, true},
    {"1.2, same key", "c2s", TLS1_2_VERSION, 'a', 0, true},
    {"1.3, key is the previous", "c2s", TLS1_3_VERSION, 'b', 'a', true},
    {"1.2, key is the previous", "c2s", TLS1_2_VERSION, 'b', 'a', true},
    {"1.3, other key", "c2s", TLS1_3_VERSION, 'b', 'c', false},
    {"1.2, other key", "c2s", TLS1_2_VERSION, 'b', 0, false},
    {"1.3, other listener's ticket", "link", TLS1_3_VERSION, 'a', 0, false},
    {"1.2, other listener's ticket", "link", TLS1_2_VERSION, 'a', 0, false},
};

static void ticket_on_another_node(void **state)
{
    const struct ticket_case *c = *state;
    struct testcert cert;
    testcert_make(&cert, "a.test", 3600);
    struct tls_context_ticket_key key;
    struct tls_context_ticket_key previous;
    struct tls_context *first = make_ctx(&cert, "c2s");
    struct tls_context *second = make_ctx(&cert, c->second_context);
    memset(&key, 'a', sizeof(key));
    tls_context_tickets_set(first, &key, NULL);
    memset(&key, c->second_current, sizeof(key));
    memset(&previous, c->second_previous, sizeof(previous));
    tls_context_tickets_set(second, &key, c->second_previous ? &previous : NULL);

    SSL_SESSION *session = NULL;
    bool is_resumed = true;
    assert_true(visit(first, c->version, &session, &is_resumed));
    assert_false(is_resumed);
    assert_true(visit(second, c->version, &session, &is_resumed));
    assert_int_equal(is_resumed, c->is_resumed);
    if (c->second_previous && c->is_resumed) { /* the client was given a ticket anew */
        tls_context_tickets_set(second, &key, NULL);
        assert_true(visit(second, c->version, &session, &is_resumed));
        assert_true(is_resumed);
    }
    SSL_SESSION_free(session);
    tls_context_free(first);
    tls_context_free(second);
    testcert_remove(&cert);
}

/* The client goes by the certificate that it was shown, which the other node need not have. */
static void resumed_session_keeps_its_end_point(void **state)
{
    const int *version = *state;
    struct testcert certs[2];
    struct tls_context *nodes[2];
    struct tls_context_ticket_key key;
    uint8_t first[TLS_CONTEXT_ENDPOINT_HASH_MAX], later[TLS_CONTEXT_ENDPOINT_HASH_MAX];
    SSL_SESSION *session = NULL;
    memset(&key, 'a', sizeof(key));
    for (int i = 0; i < 2; i++) {
        testcert_make(&certs[i], "a.test", 3600);
        nodes[i] = make_ctx(&certs[i], "c2s");
        tls_context_tickets_set(nodes[i], &key, NULL);
    }
    for (int visits = 0; visits < 4; visits++) { /* the last one anew */
        SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
        (void)SSL_CTX_set_max_proto_version(ctx, *version);
        SSL *client = SSL_new(ctx), *server = tls_context_ssl(nodes[visits > 0]);
        if (session && visits < 3)
            assert_int_equal(SSL_set_session(client, session), 1);
        assert_true(shake_hands(client, server));
        assert_int_equal(SSL_session_reused(client), visits == 1 || visits == 2);
        assert_int_equal(tls_context_endpoint_hash(server, visits ? later : first), 32);
        if (visits > 0)
            assert_int_equal(memcmp(first, later, 32) == 0, visits < 3);
        SSL_SESSION_free(session);
        session = SSL_get1_session(client);
        (void)SSL_shutdown(client);
        SSL_free(client);
        SSL_free(server);
        SSL_CTX_free(ctx);
    }
    SSL_SESSION_free(session);
    for (int i = 0; i < 2; i++) {
        tls_context_free(nodes[i]);
        testcert_remove(&certs[i]);
    }
}

/* RFC 5929, 4.1 */
static const struct end_point_case {
    const char *name;
    const char *key;    /* EVP key type */
    const char *digest; /* of the signature; NULL: it has none */
    bool is_pss;
    const char *want; /* digest of the binding; NULL: there is no binding */
} end_points[] = {
    {"RSA, SHA-1 becomes SHA-256", "RSA", "SHA1", false, "SHA256"},
    {"RSA, SHA-256", "RSA", "SHA256", false, "SHA256"},
    {"RSA, SHA-384", "RSA", "SHA384", false, "SHA384"},
    {"RSA, SHA-512", "RSA", "SHA512", false, "SHA512"},
    {"RSA-PSS, SHA-256", "RSA", "SHA256", true, "SHA256"},
    {"RSA-PSS, SHA-384", "RSA", "SHA384", true, "SHA384"},
    {"EC, SHA-256", "EC", "SHA256", false, "SHA256"},
    {"EC, SHA-384", "EC", "SHA384", false, "SHA384"},
    {"Ed25519 has no end point", "ED25519", NULL, false, NULL},
};

static void write_end_point_certificate(const struct end_point_case *c, struct testcert *files)
{
    EVP_PKEY *key = strcmp(c->key, "RSA") == 0  ? EVP_RSA_gen(2048)
                    : strcmp(c->key, "EC") == 0 ? EVP_EC_gen("P-256")
                                                : EVP_PKEY_Q_keygen(NULL, NULL, c->key);
    EVP_MD_CTX *signer = EVP_MD_CTX_new();
    EVP_PKEY_CTX *options = NULL;
    X509 *cert = testcert_unsigned(key, "a.test", 3600);
    assert_int_equal(EVP_DigestSignInit_ex(signer, &options, c->digest, NULL, NULL, key, NULL),
                     1);
    if (c->is_pss)
        assert_int_equal(EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING), 1);
    assert_true(X509_sign_ctx(cert, signer) > 0);
    testcert_dir(files);
    testcert_write(files, cert, key);
    X509_free(cert);
    EVP_MD_CTX_free(signer);
    EVP_PKEY_free(key);
}

static void end_point_uses_the_hash_of_the_signature(void **state)
{
    const struct end_point_case *c = *state;
    struct testcert files;
    uint8_t got[TLS_CONTEXT_ENDPOINT_HASH_MAX], want[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    write_end_point_certificate(c, &files);
    struct tls_context *t = make_ctx(&files, "c2s");
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL *client = SSL_new(ctx), *server = tls_context_ssl(t);
    assert_true(shake_hands(client, server));
    if (c->want) {
        assert_int_equal(X509_digest(SSL_get0_peer_certificate(client),
                                     EVP_get_digestbyname(c->want), want, &size),
                         1);
        assert_int_equal(tls_context_endpoint_hash(server, got), size);
        assert_memory_equal(got, want, size);
    } else {
        assert_int_equal(tls_context_endpoint_hash(server, got), ERR_TLS);
    }
    SSL_free(client);
    SSL_free(server);
    SSL_CTX_free(ctx);
    tls_context_free(t);
    testcert_remove(&files);
}

struct alpn_case {
    const char *name;
    const char *offer; /* wire form */
    unsigned size;
    const char *wanted; /* NULL: refused; "": none chosen */
};

static const struct alpn_case alpns[] = {
    {"ours comes first", "\2h2\13xmpp-client", 15, "xmpp-client"},
    {"the second", "\10http/1.1\2h2", 12, "h2"},
    {"none of ours", "\10http/1.1", 9, NULL},
    {"a prefix is another name", "\4xmpp", 5, NULL},
    {"no offer", "", 0, ""},
};

static void alpn_is_chosen(void **state)
{
    const struct alpn_case *c = *state;
    struct testcert cert;
    testcert_make(&cert, "a.test", 3600);
    struct tls_context *t = make_ctx(&cert, "c2s");
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL *client = SSL_new(ctx);
    SSL *server = tls_context_ssl(t);
    if (c->size)
        (void)SSL_set_alpn_protos(client, (const unsigned char *)c->offer, c->size);
    assert_int_equal(shake_hands(client, server), c->wanted != NULL);
    if (c->wanted) {
        const unsigned char *name = NULL;
        unsigned size = 0;
        SSL_get0_alpn_selected(server, &name, &size);
        assert_true(span_is(span_of(name ? (const void *)name : "", size), c->wanted));
    }
    SSL_free(client);
    SSL_free(server);
    SSL_CTX_free(ctx);
    tls_context_free(t);
    testcert_remove(&cert);
}

/* Who the server says it is now. */
static void assert_serves(struct tls_context *t, const char *name)
{
    char text[128] = "";
    SSL *server = tls_context_ssl(t);
    (void)X509_NAME_get_text_by_NID(X509_get_subject_name(SSL_get_certificate(server)),
                                    NID_commonName, text, sizeof(text));
    assert_string_equal(text, name);
    SSL_free(server);
}

static void reload_takes_the_good_and_keeps_the_old(void **state)
{
    (void)state;
    struct testcert cert;
    testcert_make(&cert, "old.test", 3600);
    struct tls_context *t = make_ctx(&cert, "c2s");
    CLEANUP(strbuf_done) struct strbuf why = {0};
    SSL *before = tls_context_ssl(t);
    assert_serves(t, "old.test");
    assert_false(tls_context_files_changed(t));
    assert_true(llabs(tls_context_not_after(t) - (time(NULL) + 3600)) < 10);

    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *fresh = testcert_sign(key, "new.test", 7200);
    testcert_write(&cert, fresh, NULL); /* the key is still the old one */
    assert_true(tls_context_files_changed(t));
    assert_int_equal(tls_context_reload(t, &why), ERR_TLS);
    assert_non_null(strstr(why.data, "key"));
    assert_serves(t, "old.test");
    assert_false(tls_context_files_changed(t)); /* reported once */

    testcert_write(&cert, NULL, key);
    assert_true(tls_context_files_changed(t));
    assert_int_equal(tls_context_reload(t, &why), 0);
    assert_serves(t, "new.test");
    assert_true(tls_context_not_after(t) > time(NULL) + 7000);

    X509 *expired = testcert_sign(key, "late.test", -60);
    testcert_write(&cert, expired, NULL);
    strbuf_clear(&why);
    assert_int_equal(tls_context_reload(t, &why), ERR_TLS);
    assert_non_null(strstr(why.data, "expired"));
    assert_serves(t, "new.test");

    assert_int_equal(truncate(cert.cert_file, 100), 0); /* half written */
    assert_int_equal(tls_context_reload(t, &why), ERR_TLS);
    assert_int_equal(unlink(cert.cert_file), 0);
    strbuf_clear(&why);
    assert_true(tls_context_files_changed(t));
    assert_int_equal(tls_context_reload(t, &why), ERR_TLS);
    assert_non_null(strstr(why.data, "No such file"));
    assert_serves(t, "new.test");

    tls_context_free(t); /* the connection made before still has what it needs */
    assert_non_null(SSL_get_certificate(before));
    SSL_free(before);
    X509_free(fresh);
    X509_free(expired);
    EVP_PKEY_free(key);
    testcert_remove(&cert);
}

static void a_thousand_reloads_leak_nothing(void **state)
{
    (void)state;
    struct testcert cert;
    testcert_make(&cert, "a.test", 3600);
    struct tls_context *t = make_ctx(&cert, "c2s");
    CLEANUP(strbuf_done) struct strbuf why = {0};
    for (int i = 0; i < 1000; i++)
        assert_int_equal(tls_context_reload(t, &why), 0);
    tls_context_free(t);
    testcert_remove(&cert);
}

struct bad_case {
    const char *name;
    const char *cert_file, *key_file, *client_ca_file, *session_id_context, *why;
};

static const struct bad_case bads[] = {
    {"no certificate", NULL, "/dev/null", NULL, "x", "is missing"},
    {"no context string", "/dev/null", "/dev/null", NULL, NULL, "is missing"},
    {"long context string", "/dev/null", "/dev/null", NULL, "123456789012345678901234567890123",
     "is missing"},
    {"missing file", "/nonexistent/cert.pem", "/dev/null", NULL, "x", "/nonexistent/cert.pem"},
    {"empty file", "/dev/null", "/dev/null", NULL, "x", "/dev/null: "},
};

static void bad_config_is_refused_with_a_reason(void **state)
{
    const struct bad_case *c = *state;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct tls_context *t = NULL;
    const struct tls_context_config config = {.cert_file = c->cert_file,
                                              .key_file = c->key_file,
                                              .client_ca_file = c->client_ca_file,
                                              .session_id_context = c->session_id_context};
    assert_int_equal(tls_context_new(&config, &t, &why), ERR_TLS);
    assert_null(t);
    assert_non_null(strstr(why.data, c->why));
}

#define ROWS(array, function)                                                                  \
    for (size_t i = 0; i < COUNT_OF(array); i++)                                               \
        tests[count++] = (struct CMUnitTest)                                                   \
        {                                                                                      \
            .name = (array)[i].name, .test_func = (function),                                  \
            .initial_state = (void *)&(array)[i]                                               \
        }

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(groups) + COUNT_OF(tickets) + COUNT_OF(end_points) +
                            COUNT_OF(alpns) + COUNT_OF(bads)];
    size_t count = 0;
    ROWS(groups, client_chooses_among_allowed_groups);
    ROWS(tickets, ticket_on_another_node);
    ROWS(end_points, end_point_uses_the_hash_of_the_signature);
    ROWS(alpns, alpn_is_chosen);
    ROWS(bads, bad_config_is_refused_with_a_reason);
    static int v12 = TLS1_2_VERSION, v13 = TLS1_3_VERSION;
    const struct CMUnitTest others[] = {
        {"1.2, end point", resumed_session_keeps_its_end_point, NULL, NULL, &v12},
        {"1.3, end point", resumed_session_keeps_its_end_point, NULL, NULL, &v13},
        cmocka_unit_test(reload_takes_the_good_and_keeps_the_old),
        cmocka_unit_test(a_long_connection_gets_a_new_ticket),
        cmocka_unit_test(a_thousand_reloads_leak_nothing),
    };
    tls_context_free(NULL);
    return cmocka_run_group_tests(tests, NULL, NULL) +
           cmocka_run_group_tests(others, NULL, NULL);
}
