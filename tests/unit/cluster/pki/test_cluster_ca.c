/* SPDX-License-Identifier: Apache-2.0 */
/* The certificates that the cluster's CA signs, verified with OpenSSL. */
#include "tests/support/unit.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/pki/node_subject.h"
#include "cluster/pki/pem.h"

enum { DAY = 24 * 3600 };
static const int64_t now = 1800000000; /* 2027-01-15 */
static const struct span cluster = {"0123456789abcde\xff", 16};

struct fixture {
    struct strbuf certificate, key; /* of the CA */
    struct strbuf request, node_key;
    struct cluster_ca *authority;
    struct strbuf out, why;
};

static int setup(void **state)
{
    static struct fixture f;
    f = (struct fixture){.authority = NULL};
    cluster_ca_make(cluster, now, &f.certificate, &f.key);
    cluster_ca_request(&f.request, &f.node_key);
    assert_int_equal(
        cluster_ca_open(strbuf_span(&f.certificate), strbuf_span(&f.key), &f.authority), 0);
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    cluster_ca_free(f->authority);
    strbuf_done(&f->certificate);
    strbuf_wipe(&f->key);
    strbuf_done(&f->request);
    strbuf_wipe(&f->node_key);
    strbuf_done(&f->out);
    strbuf_done(&f->why);
    return 0;
}

/* X509_V_OK, or why a peer that knows the CA refuses the certificate. */
static int verify(const struct fixture *f, X509 *x, int purpose, int64_t at_s)
{
    CLEANUP(pem_release_certificate)
    X509 *ca = pem_read_certificate(strbuf_span(&f->certificate));
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    assert_int_equal(X509_STORE_add_cert(store, ca), 1);
    assert_int_equal(X509_STORE_CTX_init(context, store, x, NULL), 1);
    X509_VERIFY_PARAM *rules = X509_STORE_CTX_get0_param(context);
    X509_VERIFY_PARAM_set_time(rules, at_s);
    (void)X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_X509_STRICT);
    (void)X509_VERIFY_PARAM_set_purpose(rules, purpose);
    (void)X509_verify_cert(context);
    const int error = X509_STORE_CTX_get_error(context);
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    return error;
}

static const char *const addresses[] = {"127.0.1.2", "2001:db8::2"};
static const struct cluster_ca_node n2 = {
    .id = 0x00ffULL << 48 | 2, .name = "n2", .addresses = addresses, .address_count = 2};

static X509 *sign_node(struct fixture *f, int64_t now_s)
{
    strbuf_clear(&f->out);
    assert_int_equal(cluster_ca_sign_node(f->authority, &n2, strbuf_span(&f->request), now_s,
                                          &f->out, &f->why),
                     0);
    return pem_read_certificate(strbuf_span(&f->out));
}

static void assert_subject(const X509 *x, const char *expected)
{
    char text[256] = "";
    BIO *bio = BIO_new(BIO_s_mem());
    (void)X509_NAME_print_ex(bio, X509_get_subject_name(x), 0, XN_FLAG_ONELINE);
    (void)BIO_read(bio, text, sizeof(text) - 1);
    BIO_free(bio);
    assert_string_equal(text, expected);
}

static void node_certificate_identifies_the_node(void **state)
{
    struct fixture *f = *state;
    struct node_subject name;
    CLEANUP(pem_release_certificate) X509 *x = sign_node(f, now);
    CLEANUP(pem_release_key) EVP_PKEY *key = pem_read_key(strbuf_span(&f->node_key));
    assert_subject(x, "O = 303132333435363738396162636465ff, CN = n2, UID = 00ff000000000002");
    assert_int_equal(X509_check_private_key(x, key), 1);
    assert_int_equal(verify(f, x, X509_PURPOSE_SSL_SERVER, now), X509_V_OK);
    assert_int_equal(verify(f, x, X509_PURPOSE_SSL_CLIENT, now), X509_V_OK);
    assert_int_equal(X509_check_host(x, "n2", 0, 0, NULL), 1);
    assert_int_equal(X509_check_ip_asc(x, "127.0.1.2", 0), 1);
    assert_int_equal(X509_check_ip_asc(x, "2001:db8::2", 0), 1);
    assert_int_equal(X509_check_ip_asc(x, "127.0.1.3", 0), 0);
    assert_int_equal(X509_check_ca(x), 0);
    assert_int_equal(node_subject_read(x, &name), 0);
    assert_true(name.node_id == n2.id);
    assert_memory_equal(name.cluster_id, cluster.ptr, cluster.size);
}

static const struct time_case {
    const char *name;
    int64_t at_s;
    int error;
} times[] = {
    {"a clock that is an hour behind", now - 3600, X509_V_OK},
    {"a clock that is further behind", now - 3601, X509_V_ERR_CERT_NOT_YET_VALID},
    {"just under a year later", now + 365LL * DAY - 1, X509_V_OK},
    {"just over a year later", now + 365LL * DAY + 1, X509_V_ERR_CERT_HAS_EXPIRED},
};

static void certificates_have_a_validity_period(void **state)
{
    struct fixture *f = *state;
    int64_t from = 0, due = 0;
    CLEANUP(pem_release_certificate) X509 *x = sign_node(f, now);
    for (size_t i = 0; i < COUNT_OF(times); i++)
        if (verify(f, x, X509_PURPOSE_ANY, times[i].at_s) != times[i].error)
            fail_msg("%s", times[i].name);
    assert_int_equal(cluster_ca_renewal(strbuf_span(&f->out), &from, &due), 0);
    assert_true(from == now - 3600 && due > now + 243LL * DAY && due < now + 244LL * DAY);
    assert_int_equal(cluster_ca_renewal(strbuf_span(&f->key), &from, &due), ERR_TLS);

    /* No certificate outlives the CA, which is valid for 20 years. */
    const int64_t late = now + 7300LL * DAY;
    CLEANUP(pem_release_certificate) X509 *last = sign_node(f, late);
    assert_int_equal(verify(f, last, X509_PURPOSE_ANY, late), X509_V_OK);
    CLEANUP(pem_release_certificate)
    X509 *ca = pem_read_certificate(strbuf_span(&f->certificate));
    assert_int_equal(ASN1_TIME_compare(X509_get0_notAfter(last), X509_get0_notAfter(ca)), 0);
    assert_int_equal(cluster_ca_sign_node(f->authority, &n2, strbuf_span(&f->request),
                                          now + 7305LL * DAY, &f->out, &f->why),
                     ERR_INVALID);
    assert_string_equal(f->why.data, "the cluster's CA has expired");
}

static void admin_certificate_has_a_role_and_is_no_node(void **state)
{
    struct fixture *f = *state;
    struct node_subject name;
    assert_int_equal(cluster_ca_sign_admin(f->authority, RPC_ROLE_OPERATOR, "J\xc3\xbcrgen",
                                           strbuf_span(&f->request), now, 0, &f->out, &f->why),
                     0);
    CLEANUP(pem_release_certificate) X509 *x = pem_read_certificate(strbuf_span(&f->out));
    assert_subject(x, "OU = operator, CN = J\\C3\\BCrgen");
    assert_int_equal(verify(f, x, X509_PURPOSE_SSL_CLIENT, now), X509_V_OK);
    assert_int_not_equal(verify(f, x, X509_PURPOSE_SSL_SERVER, now), X509_V_OK);
    assert_int_equal(node_subject_read(x, &name), ERR_DENIED);
    static const struct {
        enum rpc_role role;
        const char *name;
    } bad[] = {
        {RPC_ROLE_UNSET, "x"},
        {RPC_ROLE_ANYONE, "x"},
        {RPC_ROLE_COUNT, "x"},
        {RPC_ROLE_ADMIN, ""},
        {RPC_ROLE_ADMIN, "\n"},
        {RPC_ROLE_ADMIN, "\xff"},
        {RPC_ROLE_ADMIN, "0123456789012345678901234567890123456789012345678901234567890123"}};
    for (size_t i = 0; i < COUNT_OF(bad); i++)
        assert_int_equal(cluster_ca_sign_admin(f->authority, bad[i].role, bad[i].name,
                                               strbuf_span(&f->request), now, 0, &f->out,
                                               &f->why),
                         ERR_INVALID);
}

static void the_ca_needs_its_certificate_and_matching_key(void **state)
{
    struct fixture *f = *state;
    struct cluster_ca *a = NULL;
    uint8_t print[CLUSTER_CA_FINGERPRINT_SIZE] = {0}, again[sizeof(print)];
    const struct span certificate = strbuf_span(&f->certificate), key = strbuf_span(&f->key);
    assert_int_equal(cluster_ca_open(certificate, strbuf_span(&f->node_key), &a), ERR_TLS);
    assert_int_equal(cluster_ca_open(key, key, &a), ERR_TLS);
    assert_int_equal(cluster_ca_open(certificate, SPAN(""), &a), ERR_TLS);
    assert_null(a);
    assert_int_equal(cluster_ca_fingerprint(key, print), ERR_TLS);
    assert_int_equal(cluster_ca_fingerprint(certificate, print), 0);
    CLEANUP(pem_release_certificate) X509 *x = sign_node(f, now);
    assert_int_equal(cluster_ca_open(strbuf_span(&f->out), strbuf_span(&f->node_key), &a),
                     ERR_TLS); /* a node is no CA */
    assert_int_equal(cluster_ca_fingerprint(strbuf_span(&f->out), again), 0);
    assert_memory_not_equal(print, again, sizeof(print));
}

/* ---- Requests that are refused ----------------------------------------------------------- */

enum fault { NO_FAULT, OTHER_CURVE, RSA_KEY, OTHER_SIGNER, WITH_NAME, WITH_EXTENSION };

static const struct request_case {
    enum fault fault;
    const char *why;
} requests[] = {
    {NO_FAULT, ""},
    {OTHER_CURVE, "the key of a certificate request must be EC P-256"},
    {RSA_KEY, "the key of a certificate request must be EC P-256"},
    {OTHER_SIGNER, "the certificate request is not signed by its own key"},
    {WITH_NAME, "a certificate request may contain only a key"},
    {WITH_EXTENSION, "a certificate request may contain only a key"},
};

static void make_request(enum fault fault, struct strbuf *out)
{
    CLEANUP(pem_release_request) X509_REQ *request = X509_REQ_new();
    CLEANUP(pem_release_key)
    EVP_PKEY *key = fault == RSA_KEY ? EVP_RSA_gen(2048)
                                     : EVP_EC_gen(fault == OTHER_CURVE ? "P-384" : "P-256");
    CLEANUP(pem_release_key) EVP_PKEY *other = EVP_EC_gen("P-256");
    assert_int_equal(X509_REQ_set_pubkey(request, key), 1);
    if (fault == WITH_NAME)
        assert_int_equal(X509_NAME_add_entry_by_NID(X509_REQ_get_subject_name(request),
                                                    NID_userId, MBSTRING_ASC,
                                                    (const unsigned char *)"1", -1, -1, 0),
                         1);
    if (fault == WITH_EXTENSION) {
        X509_EXTENSION *ca = X509V3_EXT_conf_nid(NULL, NULL, NID_basic_constraints, "CA:TRUE");
        STACK_OF(X509_EXTENSION) *all = sk_X509_EXTENSION_new_null();
        (void)sk_X509_EXTENSION_push(all, ca);
        assert_int_equal(X509_REQ_add_extensions(request, all), 1);
        sk_X509_EXTENSION_pop_free(all, X509_EXTENSION_free);
    }
    assert_true(X509_REQ_sign(request, fault == OTHER_SIGNER ? other : key, EVP_sha256()) > 0);
    pem_write_request(request, out);
}

static void request_holds_a_key_and_nothing_else(void **state)
{
    struct fixture *f = *state;
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        CLEANUP(strbuf_done) struct strbuf request = {0}, why = {0};
        make_request(requests[i].fault, &request);
        const int rc = cluster_ca_check_request(strbuf_span(&request), &why);
        assert_int_equal(rc, requests[i].fault == NO_FAULT ? 0 : ERR_INVALID);
        assert_true(span_is(strbuf_span(&why), requests[i].why));
    }
    assert_int_equal(cluster_ca_check_request(SPAN("hello"), &f->why), ERR_INVALID);
    assert_string_equal(f->why.data, "not a PEM certificate request");
    (void)strbuf_reserve(&f->request, CLUSTER_CA_REQUEST_MAX);
    while (f->request.size < CLUSTER_CA_REQUEST_MAX)
        strbuf_add_byte(&f->request, '\n');
    assert_int_equal(cluster_ca_check_request(strbuf_span(&f->request), &f->why), 0);
    strbuf_add_byte(&f->request, '\n');
    assert_int_equal(cluster_ca_check_request(strbuf_span(&f->request), &f->why), ERR_INVALID);
}

static void invalid_node_names_and_addresses_are_refused(void **state)
{
    struct fixture *f = *state;
    static const char *const bad_address[] = {"127.0.1.2", "n2"};
    const struct cluster_ca_node bad[] = {
        {.id = 0, .name = "n2"},
        {.id = 2, .name = ""},
        {.id = 2, .name = "n2,DNS:n1"},
        {.id = 2, .name = "0123456789012345678901234567890123456789012345678901234567890123"},
        {.id = 2, .name = "n2", .addresses = bad_address, .address_count = 2},
    };
    for (size_t i = 0; i < COUNT_OF(bad); i++)
        assert_int_equal(cluster_ca_sign_node(f->authority, &bad[i], strbuf_span(&f->request),
                                              now, &f->out, &f->why),
                         ERR_INVALID);
    assert_int_equal(f->out.size, 0);
    assert_non_null(strstr(f->why.data, "'n2' is not an IP address"));
}

#define WITH_AUTHORITY(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_AUTHORITY(node_certificate_identifies_the_node),
        WITH_AUTHORITY(certificates_have_a_validity_period),
        WITH_AUTHORITY(admin_certificate_has_a_role_and_is_no_node),
        WITH_AUTHORITY(the_ca_needs_its_certificate_and_matching_key),
        WITH_AUTHORITY(request_holds_a_key_and_nothing_else),
        WITH_AUTHORITY(invalid_node_names_and_addresses_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
