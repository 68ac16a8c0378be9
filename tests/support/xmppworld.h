/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP clients for the fixture of imworld.h. The upper end of each stream channel is the real
 * XMPP front end. The lower end is not a socket, but a client that keeps its input as text. */
#pragma once

#include "node/xmpp/core/stream_channel.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "node/xmpp/session/xmpp_session.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"
#include "tests/support/imworld.h"
#include "tests/support/xml_text.h"

static struct pool *xmppclient_pool; /* created by tests that change passwords */

struct xmppclient {
    struct imworld *w;
    struct stream_channel *channel;
    char user[64];
    struct strbuf wire; /* everything the server wrote, concatenated */
    size_t read;        /* bytes of it that the test has looked at */
    uint64_t seq;       /* of the last stanza written */
    uint32_t h;
    char address[128];
    char enabled[512]; /* the features that Bind 2 enabled */
    enum stream_channel_answer_kind answer;
    int condition;
    unsigned answer_count;
    bool has_h, is_shut, is_released;
    bool is_paused; /* the server has paused reading */
    unsigned pause_count;
};

static inline void xmppclient_answered(void *arg, const struct stream_channel_answer *answer)
{
    struct xmppclient *c = arg;
    c->answer = answer->kind;
    c->condition = answer->condition;
    c->has_h = answer->has_h;
    c->h = answer->h;
    (void)snprintf(c->address, sizeof(c->address), "%.*s", SPAN_ARG(answer->address));
    (void)snprintf(c->enabled, sizeof(c->enabled), "%.*s", SPAN_ARG(answer->enabled));
    c->answer_count++;
}

static inline void xmppclient_written(void *arg, uint64_t seq, struct span bytes)
{
    struct xmppclient *c = arg;
    strbuf_add(&c->wire, bytes);
    if (seq)
        c->seq = seq;
}

static inline void xmppclient_paused(void *arg, bool is_paused)
{
    struct xmppclient *c = arg;
    c->pause_count += is_paused;
    c->is_paused = is_paused;
}

static inline void xmppclient_shut(void *arg, struct span last)
{
    struct xmppclient *c = arg;
    strbuf_add(&c->wire, last);
    c->is_shut = true;
}

static inline void xmppclient_released(void *arg)
{
    struct xmppclient *c = arg;
    c->is_released = true;
    c->channel = NULL;
}

static const struct stream_channel_lower xmppclient_lower = {.answered = xmppclient_answered,
                                                             .write = xmppclient_written,
                                                             .pause = xmppclient_paused,
                                                             .shut = xmppclient_shut,
                                                             .released = xmppclient_released};

static bool xmppclient_uses_token; /* for the streams that are opened from now on */

/* Opens an authenticated stream that has no session yet. */
static inline void xmppclient_open(struct xmppclient *c, struct imworld *w, const char *user)
{
    static struct xmpp_metrics metrics;
    if (!metrics.sessions)
        xmpp_metrics_init(&metrics);
    *c = (struct xmppclient){.w = w};
    (void)snprintf(c->user, sizeof(c->user), "%s@" IMWORLD_DOMAIN, user);
    const struct xmpp_session_client client = {
        .user = span_text(c->user),
        .login.kind = xmppclient_uses_token ? XMPP_LOGIN_OTHER : XMPP_LOGIN_PASSWORD,
        .lang = SPAN("en"),
        .address = SPAN("127.0.0.1:1"),
        .tls = SPAN("TLSv1.3"),
        .metrics = &metrics,
        .pool = xmppclient_pool};
    c->channel =
        stream_channel_new(w->loops[0], &xmppclient_lower, c, im_loop_of(w->im, client.user));
    assert_int_equal(xmpp_session_start(w->im, c->channel, &client), 0);
}

static inline void xmppclient_bind(struct xmppclient *c, const char *resource)
{
    const unsigned before = c->answer_count;
    stream_channel_bind(c->channel, span_text(resource), 0);
    IMWORLD_UNTIL(c->w, c->answer_count > before);
}

/* Sends one element. The default namespace is jabber:client. */
static inline void xmppclient_send(struct xmppclient *c, const char *text)
{
    struct arena arena = {0};
    struct xml_node *node = xml_text_parse(&arena, text);
    int rc = stream_channel_stanza(c->channel, &arena, node);
    while (rc == ERR_FULL) {
        imworld_turn(c->w);
        rc = stream_channel_stanza(c->channel, &arena, node);
    }
    assert_int_equal(rc, 0);
}

/* Waits until the unread input contains the text, and consumes the input through it. */
static inline void xmppclient_wants(struct xmppclient *c, const char *text)
{
    const uint64_t deadline_ms = monoclock_ms() + IMWORLD_DEADLINE_MS;
    const char *found = NULL;
    while (!found) {
        imworld_turn(c->w);
        if (c->wire.size > c->read)
            found = strstr(c->wire.data + c->read, text);
        if (!found && monoclock_ms() > deadline_ms)
            fail_msg("expected: %s\nreceived: %s", text,
                     c->wire.size > c->read ? c->wire.data + c->read : "");
    }
    c->read = (size_t)(found - c->wire.data) + strlen(text);
}

/* Fails if the unread input contains the text. */
static inline void xmppclient_lacks(const struct xmppclient *c, const char *text)
{
    if (c->wire.size > c->read && strstr(c->wire.data + c->read, text))
        fail_msg("unexpected: %s\nreceived: %s", text, c->wire.data + c->read);
}

static inline void xmppclient_forget(struct xmppclient *c)
{
    c->read = c->wire.size;
}

/* Waits until everything sent so far has been processed, by a ping round trip. */
static inline void xmppclient_settle(struct xmppclient *c)
{
    xmppclient_send(c, "<iq type='get' id='settled'><ping xmlns='urn:xmpp:ping'/></iq>");
    xmppclient_wants(c, "id='settled'");
}

static inline void xmppclient_sign_in(struct xmppclient *c, struct imworld *w, const char *user,
                                      const char *resource)
{
    xmppclient_open(c, w, user);
    xmppclient_bind(c, resource);
    assert_int_equal(c->answer, STREAM_CHANNEL_BOUND);
    xmppclient_send(c, "<presence/>");
    xmppclient_settle(c);
    xmppclient_forget(c);
}

/* Simulates the closing of the socket. */
static inline void xmppclient_leave(struct xmppclient *c, bool is_orderly)
{
    if (c->channel) {
        stream_channel_gone(c->channel, is_orderly);
        IMWORLD_UNTIL(c->w, c->is_released);
    }
}

static inline void xmppclient_done(struct xmppclient *c)
{
    if (c->w)
        xmppclient_leave(c, true);
    strbuf_done(&c->wire);
    *c = (struct xmppclient){0};
}
