/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>

#include "base/net/blocking_client.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "tests/support/testcert.h"

enum { LONG_MS = 30000, SHORT_MS = 100 };

/* Binds a port of loopback, which refuses connections until listen(). */
static int bind_target(struct blocking_client_target *ret_target)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(at);
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    if (fd < 0)
        abort();
    assert_int_equal(bind(fd, (struct sockaddr *)&at, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &size), 0);
    *ret_target = (struct blocking_client_target){
        .host = "127.0.0.1", .port = ntohs(at.sin_port), .wait_ms = LONG_MS};
    return fd;
}

static void a_failed_connection_names_its_cause(void **state)
{
    struct blocking_client_target target;
    struct atomic_cell cancel = {0};
    const int server = bind_target(&target);

    (void)state;
    assert_int_equal(blocking_client_connect(&target), -ECONNREFUSED);
    assert_int_equal(listen(server, 0), 0);
    const int first = blocking_client_connect(&target); /* fills the backlog */
    assert_true(first >= 0);
    assert_int_equal(blocking_client_await(server, POLLIN, monoclock_ms() + LONG_MS), 0);
    target.wait_ms = SHORT_MS;
    assert_int_equal(blocking_client_connect(&target), -ETIMEDOUT);
    atomic_cell_set(&cancel, 1);
    target.cancel = &cancel;
    assert_int_equal(blocking_client_connect(&target), -ECANCELED);
    target.host = "";
    assert_int_equal(blocking_client_connect(&target), ERR_NOT_FOUND);
    assert_non_null(target.lookup_error);
    (void)close(first);
    (void)close(server);
}

static void *accept_tls(void *ssl)
{
    (void)SSL_accept(ssl);
    return NULL;
}

/* Returns the verdict on the certificate. */
static long shake_hands(const struct testcert *served, const char *ca_file, const char *host)
{
    SSL_CTX *serving = SSL_CTX_new(TLS_server_method());
    SSL_CTX *context = blocking_client_context(ca_file);
    pthread_t thread;
    int fds[2];

    assert_int_equal(SSL_CTX_use_certificate_chain_file(serving, served->cert_file), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(serving, served->key_file, SSL_FILETYPE_PEM),
                     1);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    SSL *server = SSL_new(serving), *client = blocking_client_tls(context, host);
    assert_int_equal(SSL_set_fd(server, fds[0]), 1);
    assert_int_equal(pthread_create(&thread, NULL, accept_tls, server), 0);
    const int rc = blocking_client_handshake(client, fds[1], monoclock_ms() + LONG_MS);
    const long verdict = SSL_get_verify_result(client);
    assert_int_equal(rc, verdict == X509_V_OK ? 0 : ERR_TLS);
    (void)close(fds[1]);
    assert_int_equal(pthread_join(thread, NULL), 0);
    (void)close(fds[0]);
    SSL_free(client);
    SSL_free(server);
    SSL_CTX_free(context);
    SSL_CTX_free(serving);
    return verdict;
}

static void the_issuer_and_the_name_are_checked(void **state)
{
    struct testcert cert;

    (void)state;
    testcert_make(&cert, "im.test", 3600);
    assert_int_equal(shake_hands(&cert, cert.cert_file, "im.test"), X509_V_OK);
    assert_int_equal(shake_hands(&cert, cert.cert_file, "other.test"),
                     X509_V_ERR_HOSTNAME_MISMATCH);
    assert_int_equal(shake_hands(&cert, cert.cert_file, "::1"), X509_V_ERR_IP_ADDRESS_MISMATCH);
    assert_int_equal(shake_hands(&cert, NULL, "im.test"),
                     X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT);
    assert_null(blocking_client_context(cert.key_file));
    testcert_remove(&cert);
}

static void a_silent_server_ends_the_handshake_at_the_deadline(void **state)
{
    SSL_CTX *context = blocking_client_context(NULL);
    SSL *client = blocking_client_tls(context, "im.test");
    int fds[2];

    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    assert_int_equal(blocking_client_handshake(client, fds[0], monoclock_ms() + SHORT_MS),
                     -ETIMEDOUT);
    (void)close(fds[0]);
    (void)close(fds[1]);
    SSL_free(client);
    SSL_CTX_free(context);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_connection_names_its_cause),
        cmocka_unit_test(the_issuer_and_the_name_are_checked),
        cmocka_unit_test(a_silent_server_ends_the_handshake_at_the_deadline),
    };
    (void)signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
