/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/reach.h"

#include <errno.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/net/blocking_client.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"

enum {
    REACH_STUN_SIZE = 20,
    REACH_STUN_COOKIE_AT = 4,
    REACH_STUN_ID_AT = 8,
    REACH_STUN_TRIES = 3
};

/* Returns a connected socket, or -errno. */
static int reach_open_udp(const char *address, uint16_t port)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_DGRAM};
    struct addrinfo *where = NULL;
    char service[8];

    (void)snprintf(service, sizeof(service), "%u", port);
    if (getaddrinfo(address, service, &hints, &where) != 0)
        return -EINVAL;
    int rc = socket(where->ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (rc < 0) {
        rc = -errno;
    } else if (connect(rc, where->ai_addr, where->ai_addrlen) != 0) {
        const int error = errno;
        (void)close(rc);
        rc = -error;
    }
    freeaddrinfo(where);
    return rc;
}

static int reach_connect(const char *address, uint16_t port, int wait_ms)
{
    const int fd = blocking_client_connect(&(struct blocking_client_target){
        .host = address, .port = port, .wait_ms = (uint32_t)wait_ms});
    return fd == ERR_NOT_FOUND ? -EINVAL : fd;
}

int reach_tcp(const char *address, uint16_t port, int wait_ms)
{
    const int fd = reach_connect(address, port, wait_ms);
    if (fd < 0)
        return fd;
    (void)close(fd);
    return 0;
}

int reach_tls(const char *address, uint16_t port, const char *host, int wait_ms)
{
    const uint64_t deadline_ms = monoclock_ms() + (uint64_t)wait_ms;
    const bool is_name = strcmp(host, address) != 0;
    const int fd = reach_connect(address, port, wait_ms);
    if (fd < 0)
        return fd;
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *tls = context ? blocking_client_tls(context, host) : NULL;
    int rc = tls ? blocking_client_handshake(tls, fd, deadline_ms) : ERR_TLS;
    X509 *leaf = rc == 0 ? SSL_get0_peer_certificate(tls) : NULL;
    if (rc == 0 &&
        (!leaf ||
         (is_name ? X509_check_host(leaf, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL)
                  : X509_check_ip_asc(leaf, host, 0)) != 1))
        rc = ERR_DENIED;
    else if (rc == 0 && X509_cmp_current_time(X509_get0_notAfter(leaf)) < 0)
        rc = ERR_INVALID;
    SSL_free(tls);
    SSL_CTX_free(context);
    ERR_clear_error();
    (void)close(fd);
    return rc;
}

int reach_stun(const char *address, uint16_t port, int wait_ms)
{
    uint8_t request[REACH_STUN_SIZE] = {0x00, 0x01, 0, 0, 0x21, 0x12, 0xa4, 0x42};
    uint8_t response[REACH_STUN_SIZE];
    struct pollfd wait = {.fd = reach_open_udp(address, port), .events = POLLIN};
    int rc = -ETIMEDOUT;

    if (wait.fd < 0)
        return wait.fd;
    entropy_fill(request + REACH_STUN_ID_AT, REACH_STUN_SIZE - REACH_STUN_ID_AT);
    for (int i = 0; i < REACH_STUN_TRIES && rc == -ETIMEDOUT; i++) {
        ssize_t size = send(wait.fd, request, sizeof(request), 0);
        if (size >= 0)
            size = poll(&wait, 1, wait_ms / REACH_STUN_TRIES) == 1
                       ? recv(wait.fd, response, sizeof(response), 0)
                       : 0;
        if (size < 0 && errno != EAGAIN)
            rc = -errno;
        else if (size == REACH_STUN_SIZE && response[0] == 0x01 && /* success or error */
                 memcmp(response + REACH_STUN_COOKIE_AT, request + REACH_STUN_COOKIE_AT,
                        REACH_STUN_SIZE - REACH_STUN_COOKIE_AT) == 0)
            rc = 0;
    }
    (void)close(wait.fd);
    return rc;
}
