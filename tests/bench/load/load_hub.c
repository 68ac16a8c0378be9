/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_hub.h"

#include <openssl/x509v3.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_line.h"

enum { HUB_EVENTS_MAX = 256 };

uint64_t load_hub_clock_us(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* A server shows the same certificate each time: its chain and name are checked once, its
 * proof of the key (CertificateVerify) by OpenSSL in every handshake. */
static int hub_verify(X509_STORE_CTX *chain, void *arg)
{
    struct load_hub *hub = arg;
    X509 *leaf = X509_STORE_CTX_get0_cert(chain);
    if (hub->known && X509_cmp(leaf, hub->known) == 0)
        return 1;
    if (X509_verify_cert(chain) != 1)
        return 0;
    X509_free(hub->known);
    hub->known = X509_up_ref(leaf) ? leaf : NULL;
    return 1;
}

int load_hub_init(struct load_hub *hub, const char *ca, const char *domain, bool is_direct,
                  bool keeps_buffers, const struct load_hub_events *events)
{
    static const unsigned char alpn[] = "\x0bxmpp-client";
    *hub = (struct load_hub){.epoll = epoll_create1(EPOLL_CLOEXEC),
                             .tls = SSL_CTX_new(TLS_client_method()),
                             .domain = domain,
                             .scratch = mem_zeroed(1, sizeof(struct scratch_bio)),
                             .events = events,
                             .now_us = load_hub_clock_us()};
    if (!hub->tls || hub->epoll < 0)
        return ERR_TLS;
    (void)prctl(PR_SET_TIMERSLACK, 1000UL, 0UL, 0UL, 0UL);
    (void)SSL_CTX_set_min_proto_version(hub->tls, TLS1_3_VERSION);
    (void)SSL_CTX_set_session_cache_mode(hub->tls, SSL_SESS_CACHE_OFF);
    if (!keeps_buffers)
        (void)SSL_CTX_set_mode(hub->tls, SSL_MODE_RELEASE_BUFFERS);
    if (is_direct)
        (void)SSL_CTX_set_alpn_protos(hub->tls, alpn, sizeof(alpn) - 1);
    if (!ca)
        return 0;
    SSL_CTX_set_verify(hub->tls, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(hub->tls, hub_verify, hub);
    return SSL_CTX_load_verify_file(hub->tls, ca) == 1 ? 0 : ERR_TLS;
}

void load_hub_done(struct load_hub *hub)
{
    SSL_CTX_free(hub->tls);
    X509_free(hub->known);
    if (hub->scratch)
        strbuf_done(&hub->scratch->output);
    free(hub->scratch);
    free(hub->lines);
    free(hub->dirty);
    if (hub->epoll >= 0)
        (void)close(hub->epoll);
    *hub = (struct load_hub){.epoll = -1};
}

SSL *load_hub_ssl(struct load_hub *hub)
{
    SSL *ssl = SSL_new(hub->tls);
    if (!ssl)
        abort(); /* out of memory */
    BIO *bio = scratch_bio_new(hub->scratch);
    SSL_set_bio(ssl, bio, bio);
    SSL_set_connect_state(ssl);
    (void)SSL_set_tlsext_host_name(ssl, hub->domain);
    (void)SSL_set1_host(ssl, hub->domain);
    return ssl;
}

uint32_t load_hub_add(struct load_hub *hub, struct load_line *line)
{
    const size_t count = hub->line_count + 1;
    if ((count & (count - 1)) == 0 || !hub->lines) { /* room for twice as many */
        hub->lines = mem_resized(hub->lines, 2 * count, sizeof(struct load_line *));
        hub->dirty = mem_resized(hub->dirty, 2 * count, sizeof(struct load_line *));
    }
    hub->lines[hub->line_count] = line;
    return (uint32_t)hub->line_count++;
}

void load_hub_watch(struct load_hub *hub, const struct load_line *line, bool is_new,
                    bool wants_out)
{
    struct epoll_event e = {
        .events =
            (line->is_paused ? 0U : (uint32_t)EPOLLIN) | (wants_out ? (uint32_t)EPOLLOUT : 0U),
        .data.u64 = (uint64_t)line->epoch << 32 | line->number,
    };
    (void)epoll_ctl(hub->epoll, is_new ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, line->fd, &e);
}

void load_hub_mark(struct load_hub *hub, struct load_line *line)
{
    if (line->is_dirty)
        return;
    line->is_dirty = true;
    hub->dirty[hub->dirty_count++] = line;
}

static void hub_flush(struct load_hub *hub)
{
    while (hub->dirty_count > 0) { /* closed() may mark others, or the line itself */
        struct load_line *line = hub->dirty[--hub->dirty_count];
        line->is_dirty = false;
        if (load_line_is_open(line))
            load_line_flush(line);
    }
}

void load_hub_turn(struct load_hub *hub, uint64_t until_us)
{
    struct epoll_event events[HUB_EVENTS_MAX];
    hub_flush(hub);
    const uint64_t now_us = load_hub_clock_us();
    const uint64_t wait_us = until_us > now_us ? until_us - now_us : 0;
    const struct timespec wait = {.tv_sec = (time_t)(wait_us / 1000000),
                                  .tv_nsec = (long)(wait_us % 1000000 * 1000)};
    const int count = epoll_pwait2(hub->epoll, events, HUB_EVENTS_MAX, &wait, NULL);
    hub->now_us = load_hub_clock_us();
    for (int i = 0; i < count; i++) {
        struct load_line *line = hub->lines[(uint32_t)events[i].data.u64];
        if (line->epoch == (uint32_t)(events[i].data.u64 >> 32)) /* still the one that was */
            load_line_ready(line, events[i].events);
    }
    hub_flush(hub);
}
