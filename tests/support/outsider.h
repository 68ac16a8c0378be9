/* SPDX-License-Identifier: Apache-2.0 */
/* A fake server for a remote domain (node/im/remote/remote_domain.h). It records each stanza
 * that it is given as one line:
 *
 *     M alice@d.example/a hello                    a message or request; a bounce adds a reason
 *     P alice@d.example/a x@gate.test available    presence: sender, recipient and type */
#pragma once

#include "node/federation/component_queue.h"
#include "node/im/core/im_worker.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/remote/remote_input.h"
#include "node/im/remote/remote_presence.h"
#include "proto/xml/xml_reader.h"
#include "tests/support/imcluster.h"

#define GATE    "gate.test"
#define CONTACT "x@" GATE

struct outsider {
    struct imworld *w;
    struct remote_domain *remote;
    struct component_queue *queue;
    struct strbuf heard; /* lines not yet consumed; the first byte is a newline */
    bool is_replaced;
};

static inline void outsider_queued(void *arg, struct span stanzas)
{
    static const char *const kinds[][2] = {{"subscribe", "ask"},
                                           {"subscribed", "grant"},
                                           {"unsubscribe", "cancel"},
                                           {"unsubscribed", "deny"}};
    CLEANUP(arena_done) struct arena arena = {0};
    const struct xml_reader_limits limits = xml_reader_limits_rewritten(stanzas.size);
    struct outsider *o = arg;
    struct xml_node *all = NULL;

    assert_int_equal(xml_reader_fragment(stanzas, SPAN("jabber:client"), &limits, &arena, &all),
                     0);
    for (const struct xml_node *n = all->first_child; n; n = n->next) {
        const struct span from = xml_node_attr(n, "from"), text = xml_node_text(n, &arena);
        if (span_is(n->name, "message"))
            strbuf_printf(&o->heard, "M %.*s %.*s\n", SPAN_ARG(from), SPAN_ARG(text));
        for (size_t i = 0; i < COUNT_OF(kinds); i++)
            if (span_is(xml_node_attr(n, "type"), kinds[i][0]))
                strbuf_printf(&o->heard, "P %.*s %.*s %s\n", SPAN_ARG(from),
                              SPAN_ARG(xml_node_attr(n, "to")), kinds[i][1]);
    }
}

static inline void outsider_packet(void *arg, const struct packet *p, const char *reason)
{
    struct outsider *o = arg;
    component_queue_flush(o->queue);
    strbuf_printf(&o->heard, "M %.*s %.*s%s%s\n", SPAN_ARG(p->from), SPAN_ARG(p->body),
                  reason ? " " : "", reason ? reason : "");
}

static inline void outsider_presence(void *arg, const struct presence *p)
{
    static const char *const kinds[PRESENCE_KINDS] = {
        "available", "unavailable", "ask", "grant", "cancel", "deny", "error", "probe"};
    struct outsider *o = arg;
    component_queue_flush(o->queue);
    strbuf_printf(&o->heard, "P %.*s %.*s %s\n", SPAN_ARG(p->from), SPAN_ARG(p->to),
                  kinds[p->kind]);
}

static inline void outsider_window(void *arg, bool is_open)
{
    (void)arg;
    (void)is_open;
}

static inline void outsider_replaced(void *arg)
{
    ((struct outsider *)arg)->is_replaced = true;
}

static inline void outsider_open(struct outsider *o, struct imworld *w)
{
    static const struct remote_domain_frontend front = {.packet = outsider_packet,
                                                        .presence = outsider_presence,
                                                        .window = outsider_window,
                                                        .replaced = outsider_replaced};
    *o = (struct outsider){.w = w};
    strbuf_add_byte(&o->heard, '\n');
    o->queue = component_queue_open(im_worker_of(w->im, SPAN(GATE)), GATE, outsider_queued, o);
    o->remote = remote_domain_open(im_worker_of(w->im, SPAN(GATE)), SPAN(GATE), &front, o);
}

static inline void outsider_close(struct outsider *o)
{
    remote_domain_close(o->remote);
    component_queue_close(o->queue);
    strbuf_done(&o->heard);
    *o = (struct outsider){0};
}

/* If the line has arrived, consumes it and all lines before it. */
static inline bool outsider_has_heard(struct outsider *o, const char *line)
{
    char whole[300];
    const int size = snprintf(whole, sizeof(whole), "\n%s\n", line);
    const char *at = strstr(o->heard.data, whole);
    if (at)
        strbuf_consume(&o->heard, (size_t)(at - o->heard.data) + (size_t)size - 1);
    return at != NULL;
}

/* Whether the unconsumed lines contain the text. */
static inline bool outsider_knows(const struct outsider *o, const char *line)
{
    return strstr(o->heard.data, line) != NULL;
}

/* Waits for a line, skipping others. */
static inline void outsider_await(struct outsider *o, const char *line)
{
    const uint64_t deadline_ms = monoclock_ms() + IMWORLD_DEADLINE_MS;
    while (!outsider_has_heard(o, line)) {
        imworld_turn(o->w);
        if (monoclock_ms() > deadline_ms)
            fail_msg("the remote domain never got: %s, only%s", line, o->heard.data);
    }
}

static inline void outsider_say(const struct outsider *o, enum packet_class class,
                                const char *to, const char *text)
{
    struct packet *p = packet_new(&(struct packet){.kind = PACKET_CHAT,
                                                   .class = class,
                                                   .from = SPAN(CONTACT),
                                                   .to = span_text(to),
                                                   .body = span_text(text)});
    remote_domain_send(o->remote, p);
    packet_unref(p);
}

/* Subscription stanzas go through the log, as those of component_session.c do. */
static inline void outsider_subscribe(const struct outsider *o, enum presence_kind kind,
                                      const char *to)
{
    static const Store__SubscribeKind kinds[] = {
        [PRESENCE_SUBSCRIBE] = STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK,
        [PRESENCE_SUBSCRIBED] = STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT,
        [PRESENCE_UNSUBSCRIBE] = STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL,
        [PRESENCE_UNSUBSCRIBED] = STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY};
    struct remote_input_queue *queue = remote_domain_input(o->remote);
    Peering__Subscription subscription = PEERING__SUBSCRIPTION__INIT;
    Peering__Item item = PEERING__ITEM__INIT;
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;

    if (!queue)
        return;
    subscription.from = UNCONST(CONTACT);
    subscription.to = UNCONST(to);
    subscription.kind = kinds[kind];
    item.body_case = PEERING__ITEM__BODY_SUBSCRIPTION;
    item.subscription = &subscription;
    limits.roster_max = o->w->settings.roster_max;
    change.step = STORE__PEER_CHANGE__STEP__FEDERATION_RECEIVE;
    change.item = &item;
    change.limits = &limits;
    remote_input_federated(queue, span_text(to), SPAN_NONE, &change, NULL);
}

/* Sends presence from the contact's resource `phone`, or from the bare JID for a
 * subscription. */
static inline void outsider_show(const struct outsider *o, enum presence_kind kind,
                                 const char *to)
{
    const struct presence fields = {
        .kind = kind, .from = SPAN(CONTACT "/phone"), .to = span_text(to)};
    if (presence_is_subscription(&fields)) {
        outsider_subscribe(o, kind, to);
        return;
    }
    struct presence *p = presence_new(&fields);
    remote_domain_send_presence(o->remote, p);
    presence_unref(p);
}

/* Sets the domain's secret, which allows it to connect. */
static inline void outsider_allow(struct imworld *w)
{
    imworld_set(w, ROUTING_SETTING GATE, "secret");
}

/* Waits until the client's worker knows that the domain can be reached. */
static inline void outsider_reach(struct imclient *c)
{
    IMWORLD_UNTIL(c->w, im_worker_reaches(session_worker(c->session), SPAN(GATE)));
}
