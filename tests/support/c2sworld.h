/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture for clients on real loopback sockets: a C2S service with TLS on the loops of
 * imworld.h, and a client (struct caller). alice has the password `secret`. One thread runs
 * both the server and the client. Each test sets up the global variables again. */
#pragma once

#include <fcntl.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include "base/event/pool.h"
#include "base/net/listener.h"
#include "base/net/tls_context.h"
#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "cluster/ha/admission.h"
#include "cluster/ha/redirect.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/credentials.h"
#include "node/auth/fast_token.h"
#include "node/auth/register_limit.h"
#include "node/xmpp/c2s/c2s.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "node/xmpp/web/bosh.h"
#include "proto/auth/verifier_record.h"
#include "replication/raft/command.h"
#include "tests/support/imworld.h"
#include "tests/support/scram_client.h"
#include "tests/support/testcert.h"

#define HEADER                                                                                 \
    "<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' "    \
    "to='" IMWORLD_DOMAIN "' version='1.0' xml:lang='en'>"
#define STARTTLS "<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>"
#define SASL     "xmlns='urn:ietf:params:xml:ns:xmpp-sasl'"
#define BIND     "<bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>x</resource></bind>"
#define PING     "<ping xmlns='urn:xmpp:ping'/>"

enum { STANZA_MAX = 20000, SIGN_IN_MAX = 10000 };

static const struct c2s_limits limits = {.sign_in_ms = 20000,
                                         .sign_in_stanza_max = SIGN_IN_MAX,
                                         .stanza_max = STANZA_MAX,
                                         .rate = 1 << 20,
                                         .burst = 1 << 20,
                                         .unread_max = 4 << 20,
                                         .bosh_wait_ms = 60000};

static struct imworld world;
static struct xmpp_metrics metrics;
static struct pool *pool;
static struct credentials *credentials;
static struct credentials_context *worker_credentials;
static struct fast_token *tokens;
static struct auth_penalty *penalty;
static struct redirect redirect; /* empty until a test adds nodes */
static struct admission admission;
static struct register_limit register_limit;
static struct testcert certificate;
static struct tls_context *tls, *listener_tls[C2S_LISTENER_COUNT];
static struct bosh_shared *bosh_shared;
static struct c2s_service *service;
static struct listener *listener;
static SSL_CTX *client_tls;
static enum c2s_listener_kind listener_kind;
static bool is_closed;
static unsigned ended_count;

/* ---- The server ----------------------------------------------------------------------- */

static inline void c2s_test_ended(void *arg)
{
    (void)arg;
    ended_count++;
}

/* Admits every BOSH client. */
static inline void *c2s_test_admit(const struct sockaddr_storage *peer, void *arg)
{
    (void)peer;
    (void)arg;
    return &ended_count;
}

static inline void c2s_test_came(int fd, const struct sockaddr_storage *peer, void *arg)
{
    (void)arg;
    c2s_open(service, fd, peer, listener_kind, c2s_test_ended, NULL);
}

static inline void c2s_test_closed(void *arg)
{
    (void)arg;
    is_closed = true;
}

static inline void set_password(const char *user, const char *password)
{
    static const uint8_t salts[VERIFIER_RECORD_SALTS_SIZE] = {1, 2, 3};
    struct verifier_record_set set;
    Store__UserPut put = STORE__USER_PUT__INIT;
    assert_int_equal(
        verifier_record_derive(span_text(password), SCRAM_VERIFIER_ALL, 4096, salts, &set), 0);
    put.mode = STORE__USER_PUT__MODE__REPLACE;
    put.user = UNCONST(user);
    put.verifiers = set.pointers;
    put.n_verifiers = set.count;
    imworld_commit(&world, STORE_COMMAND(USER_PUT, user_put, &put));
    assert_int_equal(world.outcome, STORE__RESULT__OUTCOME__DONE);
}

static inline int c2s_setup(void **state)
{
    struct strbuf why = {0};
    (void)state;
    imworld_make(&world);
    xmpp_metrics_init(&metrics);
    set_password("alice@" IMWORLD_DOMAIN, "secret");
    assert_int_equal(pool_new(1, 8, &pool), 0);
    assert_int_equal(credentials_new(world.replica, pool, &credentials), 0);
    worker_credentials = credentials_context_new(credentials, world.loops[0]);
    tokens = fast_token_new(world.replica, world.loops[0]);
    penalty = auth_penalty_new();
    testcert_make(&certificate, IMWORLD_DOMAIN, 3600);
    const struct tls_context_config config = {.cert_file = certificate.cert_file,
                                              .key_file = certificate.key_file,
                                              .alpn = {"xmpp-client"},
                                              .session_id_context = "test"};
    assert_int_equal(tls_context_new(&config, &tls, &why), 0);
    for (size_t i = 0; i < C2S_LISTENER_COUNT; i++)
        listener_tls[i] = tls;
    bosh_shared = bosh_shared_new(world.loops, 1);
    const struct c2s_config c2s = {.loop = world.loops[0],
                                   .im = world.im,
                                   .domain = IMWORLD_DOMAIN,
                                   .tls = listener_tls,
                                   .bosh_shared = bosh_shared,
                                   .admit = c2s_test_admit,
                                   .left = c2s_test_ended,
                                   .web_port = 5443,
                                   .sign_in = {.loop = world.loops[0],
                                               .replica = world.replica,
                                               .credentials = worker_credentials,
                                               .tokens = tokens,
                                               .penalty = penalty,
                                               .metrics = &metrics},
                                   .admission = &admission,
                                   .redirect = &redirect,
                                   .register_limit = &register_limit,
                                   .limits = limits};
    redirect = (struct redirect){.count = 0};
    admission = (struct admission){.reason = ADMISSION_OPEN};
    service = c2s_service_open(&c2s);
    listener_kind = C2S_LISTENER_STARTTLS;
    is_closed = false;
    ended_count = 0;
    assert_int_equal(
        listener_open(world.loops[0], "127.0.0.1", 0, NULL, c2s_test_came, NULL, &listener), 0);
    client_tls = SSL_CTX_new(TLS_client_method());
    return 0;
}

static inline int c2s_teardown(void **state)
{
    (void)state;
    SSL_CTX_free(client_tls);
    listener_close(listener);
    c2s_service_close(service, c2s_test_closed, NULL);
    IMWORLD_UNTIL(&world, is_closed);
    imworld_remove(&world);
    auth_penalty_free(penalty);
    credentials_context_free(worker_credentials);
    fast_token_free(tokens);
    credentials_free(credentials);
    pool_free(pool);
    tls_context_free(tls);
    bosh_shared_free(bosh_shared);
    testcert_remove(&certificate);
    return 0;
}

/* ---- The client ----------------------------------------------------------------------- */

struct caller {
    int fd;
    SSL *ssl;
    struct strbuf in;
    size_t read;
    bool is_ended;
};

static inline void caller_connect(struct caller *c)
{
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_port = htons(listener_port(listener)),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    *c = (struct caller){.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    assert_int_equal(connect(c->fd, (const struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(fcntl(c->fd, F_SETFL, O_NONBLOCK), 0);
}

static inline void caller_send_bytes(struct caller *c, struct span bytes)
{
    const uint64_t deadline_ms = monoclock_ms() + IMWORLD_DEADLINE_MS;
    for (size_t at = 0; at < bytes.size;) {
        const struct span rest = span_from(bytes, at);
        const ssize_t n = c->ssl ? SSL_write(c->ssl, rest.ptr, (int)rest.size)
                                 : send(c->fd, rest.ptr, rest.size, MSG_NOSIGNAL);
        if (n > 0)
            at += (size_t)n;
        imworld_turn(&world);
        assert_true(monoclock_ms() < deadline_ms);
    }
}

static inline void caller_send(struct caller *c, const char *text)
{
    caller_send_bytes(c, span_text(text));
}

/* Runs the loops once and reads whatever has arrived. */
static inline void caller_take(struct caller *c)
{
    char bytes[4096];
    imworld_turn(&world);
    const ssize_t n =
        c->ssl ? SSL_read(c->ssl, bytes, sizeof(bytes)) : recv(c->fd, bytes, sizeof(bytes), 0);
    if (n > 0)
        strbuf_add(&c->in, span_of(bytes, (size_t)n));
    else if (c->ssl ? SSL_get_error(c->ssl, (int)n) != SSL_ERROR_WANT_READ
                    : n == 0 || (errno != EAGAIN && errno != EWOULDBLOCK))
        c->is_ended = true;
}

static inline void caller_wants(struct caller *c, const char *text)
{
    const uint64_t deadline_ms = monoclock_ms() + IMWORLD_DEADLINE_MS;
    for (;;) {
        const char *found =
            c->in.size > c->read
                ? memmem(c->in.data + c->read, c->in.size - c->read, text, strlen(text))
                : NULL;
        if (found) {
            c->read = (size_t)(found - c->in.data) + strlen(text);
            return;
        }
        if (c->is_ended || monoclock_ms() > deadline_ms)
            fail_msg("expected: %s\nreceived: %s", text,
                     c->in.size > c->read ? c->in.data + c->read : "");
        caller_take(c);
    }
}

static inline void caller_wants_end(struct caller *c)
{
    const uint64_t deadline_ms = monoclock_ms() + IMWORLD_DEADLINE_MS;
    while (!c->is_ended && monoclock_ms() < deadline_ms)
        caller_take(c);
    if (!c->is_ended)
        fail_msg("still open, after: %s", c->in.size > c->read ? c->in.data + c->read : "");
}

static inline void caller_secure(struct caller *c)
{
    const uint64_t deadline_ms = monoclock_ms() + IMWORLD_DEADLINE_MS;
    int rc = 0;
    c->ssl = SSL_new(client_tls);
    assert_int_equal(SSL_set_fd(c->ssl, c->fd), 1);
    while ((rc = SSL_connect(c->ssl)) != 1) {
        imworld_turn(&world);
        const int error = SSL_get_error(c->ssl, rc);
        assert_true(error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE);
        assert_true(monoclock_ms() < deadline_ms);
    }
}

/* Connects, negotiates STARTTLS and reads the stream features that follow. */
static inline void caller_begin(struct caller *c)
{
    caller_connect(c);
    caller_send(c, HEADER);
    caller_wants(c, "<required/></starttls>");
    caller_wants(c, "</stream:features>");
    caller_send(c, STARTTLS);
    caller_wants(c, "<proceed ");
    caller_wants(c, ">");
    caller_secure(c);
    caller_send(c, HEADER);
    caller_wants(c, "</stream:features>");
}

static inline void caller_plain(struct caller *c, const char *password)
{
    CLEANUP(strbuf_done) struct strbuf message = {0}, text = {0};
    strbuf_add(&message, SPAN("\0alice\0"));
    strbuf_add_text(&message, password);
    strbuf_add_text(&text, "<auth " SASL " mechanism='PLAIN'>");
    base64_encode(&text, strbuf_span(&message));
    strbuf_add_text(&text, "</auth>");
    caller_send(c, text.data);
}

static inline void caller_sign_in(struct caller *c)
{
    caller_begin(c);
    caller_plain(c, "secret");
    caller_wants(c, "<success ");
    caller_send(c, HEADER "<iq type='set' id='b'>" BIND "</iq>");
    caller_wants(c, "<jid>alice@" IMWORLD_DOMAIN "/x</jid>");
    caller_wants(c, "</iq>");
}

static inline void caller_drop(struct caller *c)
{
    SSL_free(c->ssl);
    (void)close(c->fd);
    strbuf_done(&c->in);
}

static inline void caller_leave(struct caller *c)
{
    caller_drop(c);
    IMWORLD_UNTIL(&world, c2s_service_count(service) == 0);
    assert_true(ended_count > 0);
}

/* Waits until the service that the test closed has stopped, then opens a new one for the
 * teardown to close. */
static inline void c2s_test_reopen(void)
{
    const struct c2s_config again = {
        .loop = world.loops[0], .im = world.im, .domain = IMWORLD_DOMAIN};
    IMWORLD_UNTIL(&world, is_closed);
    service = c2s_service_open(&again);
    is_closed = false;
}
