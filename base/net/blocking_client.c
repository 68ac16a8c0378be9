/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/blocking_client.h"

#include <errno.h>
#include <limits.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "base/util/macros.h"

enum { BLOCKING_CANCEL_MS = 50 }; /* between looks at the cancel cell */

int blocking_client_await(int fd, short events, uint64_t deadline_ms)
{
    struct pollfd wanted = {.fd = fd, .events = events};

    for (uint64_t now_ms = monoclock_ms(); now_ms < deadline_ms; now_ms = monoclock_ms())
        if (poll(&wanted, 1, (int)MIN(deadline_ms - now_ms, (uint64_t)INT_MAX)) > 0)
            return 0;
    return -ETIMEDOUT;
}

/* Returns 0 or -errno. */
static int blocking_connect_socket(int fd, const struct addrinfo *address,
                                   const struct blocking_client_target *target)
{
    const uint64_t deadline_ms = monoclock_ms() + target->wait_ms;
    int error = connect(fd, address->ai_addr, address->ai_addrlen) == 0 ? 0 : errno;

    while (error == EINPROGRESS) {
        const uint64_t now_ms = monoclock_ms();
        socklen_t size = sizeof(error);
        if (target->cancel && atomic_cell_get(target->cancel))
            return -ECANCELED;
        if (now_ms >= deadline_ms)
            return -ETIMEDOUT;
        if (blocking_client_await(fd, POLLOUT, MIN(deadline_ms, now_ms + BLOCKING_CANCEL_MS)) ==
            0)
            (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    return -error;
}

static int blocking_connect_address(const struct addrinfo *address,
                                    const struct blocking_client_target *target)
{
    const int fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    const int rc = blocking_connect_socket(fd, address, target);
    if (rc == 0)
        return fd;
    (void)close(fd);
    return rc;
}

int blocking_client_connect(struct blocking_client_target *target)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *addresses = NULL;
    char port[sizeof("65535")];
    int rc = -EHOSTUNREACH;

    (void)snprintf(port, sizeof(port), "%u", target->port);
    const int status = getaddrinfo(target->host, port, &hints, &addresses);
    if (status != 0) {
        target->lookup_error = gai_strerror(status);
        return ERR_NOT_FOUND;
    }
    for (const struct addrinfo *a = addresses; a && rc < 0 && rc != -ECANCELED; a = a->ai_next)
        rc = blocking_connect_address(a, target);
    freeaddrinfo(addresses);
    return rc;
}

SSL_CTX *blocking_client_context(const char *ca_file)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());

    if (!context)
        abort(); /* out of memory */
    (void)SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    const int is_loaded = ca_file ? SSL_CTX_load_verify_locations(context, ca_file, NULL)
                                  : SSL_CTX_set_default_verify_paths(context);
    if (is_loaded == 1)
        return context;
    SSL_CTX_free(context);
    return NULL;
}

SSL *blocking_client_tls(SSL_CTX *context, const char *host)
{
    SSL *ssl = SSL_new(context);

    if (!ssl)
        abort(); /* out of memory */
    const bool is_literal = X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host) == 1;
    if (!is_literal) {
        (void)SSL_set_tlsext_host_name(ssl, UNCONST(host));
        if (SSL_set1_host(ssl, host) != 1)
            abort(); /* out of memory */
    }
    ERR_clear_error();
    return ssl;
}

int blocking_client_await_tls(const SSL *ssl, int result, uint64_t deadline_ms)
{
    const int error = SSL_get_error(ssl, result);

    if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE)
        return ERR_TLS;
    return blocking_client_await(SSL_get_fd(ssl),
                                 error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, deadline_ms);
}

int blocking_client_handshake(SSL *ssl, int fd, uint64_t deadline_ms)
{
    int rc = SSL_set_fd(ssl, fd) == 1 ? 0 : ERR_TLS;

    while (rc == 0) {
        const int result = SSL_connect(ssl);
        if (result == 1)
            break;
        rc = blocking_client_await_tls(ssl, result, deadline_ms);
    }
    return rc;
}
