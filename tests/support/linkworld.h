/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: the nodes of a cluster, linked over loopback, each on its own loop. The test's
 * thread runs the loops in turn until a condition holds. */
#pragma once

#include <grpc/health/v1/health.pb-c.h>
#include <stdio.h>

#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/join/join_call.h"
#include "cluster/link/links.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_message.h"
#include "tests/support/clustercert.h"

#define LINKWORLD_CLUSTER "00112233445566778899aabbccddeeff"
#define LINKWORLD_OTHER   "ff112233445566778899aabbccddeeff"

enum { LINKWORLD_NODES = 3, LINKWORLD_WAIT_MS = 20000, LINKWORLD_PING_MS = 50 };

struct linkworld_node {
    struct linkworld *world;
    struct loop *loop;
    struct links *links;
    struct clustercert cert;
    uint64_t id;
    uint16_t port;
    uint64_t removed; /* id of a node that was removed from the cluster */
    bool is_lost;     /* the removed node was also declared lost */
    bool is_frozen, is_closed;
    int ups, downs, rc; /* link changes, and the last error */
    char why[256];
    struct strbuf got; /* "from:message;" */
    size_t got_count, got_size;
    /* Optional hooks. received replaces the recording in `got`; changed runs as well as the
     * counting above. */
    void (*received)(struct linkworld_node *n, uint64_t from, struct span message);
    void (*changed)(struct linkworld_node *n, uint64_t peer, bool is_up, int rc);
};

struct linkworld {
    struct clustercert_ca ca;
    struct linkworld_node nodes[LINKWORLD_NODES];
    uint32_t ping_ms; /* of nodes started from now on; 0: LINKWORLD_PING_MS */
    int answers;
    enum rpc_status status;
    char text[256]; /* of the last RPC response */
};

static inline void linkworld_gone(struct rpc_call *call)
{
    rpc_call_finish(call, NULL);
}

static inline void linkworld_ask(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Grpc__Health__V1__HealthCheckRequest *ask = (const void *)request;
    if (ask->service[0] == '-') { /* gets no response */
        call->gone = linkworld_gone;
        return;
    }
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "%s asks for %s as %u", call->caller.name,
                  ask->service, (unsigned)call->caller.node_id);
}

static inline void linkworld_join(struct rpc_call *call, const ProtobufCMessage *request)
{
    Grpc__Health__V1__HealthCheckResponse answer =
        GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;
    (void)request;
    answer.status = GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING;
    rpc_call_finish(call, &answer.base);
}

#define LINKWORLD_TYPES                                                                        \
    .in = &grpc__health__v1__health_check_request__descriptor,                                 \
    .out = &grpc__health__v1__health_check_response__descriptor
static const struct rpc_method linkworld_methods[] = {
    {.path = "/t/Ask",
     LINKWORLD_TYPES,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = linkworld_ask},
    {.path = "/t/Join",
     LINKWORLD_TYPES,
     .role = (enum rpc_role)LINK_SERVER_ROLE_JOINER,
     .handle = linkworld_join},
};
static const struct rpc_table linkworld_table = {linkworld_methods, 2};

static inline void linkworld_received(uint64_t from, enum link_batch_channel channel,
                                      struct span message, void *arg)
{
    struct linkworld_node *n = arg;
    if (n->received) {
        n->received(n, from, message);
        return;
    }
    n->got_count++;
    n->got_size += message.size;
    if (message.size < 100)
        strbuf_printf(&n->got, "%u%s%.*s;", (unsigned)from,
                      channel == LINK_BATCH_STORE ? ":" : "~", SPAN_ARG(message));
}

static inline void linkworld_changed(uint64_t peer, bool is_up, int rc, const char *why,
                                     void *arg)
{
    struct linkworld_node *n = arg;
    if (n->changed)
        n->changed(n, peer, is_up, rc);
    n->ups += is_up;
    n->downs += !is_up;
    if (!is_up) {
        n->rc = rc;
        (void)snprintf(n->why, sizeof(n->why), "%s", why);
    }
}

static inline enum link_server_verdict linkworld_judge(uint64_t node_id, void *arg)
{
    const struct linkworld_node *n = arg;
    if (node_id != n->removed)
        return LINK_SERVER_WELCOME;
    return n->is_lost ? LINK_SERVER_LOST : LINK_SERVER_REMOVED;
}

static inline void linkworld_closed(void *arg)
{
    ((struct linkworld_node *)arg)->is_closed = true;
}

static const struct links_events linkworld_events = {.received = linkworld_received,
                                                     .changed = linkworld_changed,
                                                     .judge = linkworld_judge,
                                                     .closed = linkworld_closed};

/* Starts node i, or starts it again. */
static inline void linkworld_start(struct linkworld *w, size_t i)
{
    struct linkworld_node *n = &w->nodes[i];
    const struct links_config config = {.loop = n->loop,
                                        .address = "127.0.0.1",
                                        .port = n->port,
                                        .product = "presenced test",
                                        .table = &linkworld_table,
                                        .events = &linkworld_events,
                                        .arg = n,
                                        .ping_ms = w->ping_ms ? w->ping_ms : LINKWORLD_PING_MS,
                                        .silent_ms = 8 * LINKWORLD_PING_MS};
    n->is_closed = false;
    assert_int_equal(links_open(&config, &n->links), 0);
    n->port = links_port(n->links);
}

static inline void linkworld_enroll(struct linkworld *w, size_t i)
{
    struct strbuf why = {0};
    const struct tls_pem pem = clustercert_pem(&w->nodes[i].cert, &w->ca);
    assert_int_equal(links_set_credentials(w->nodes[i].links, &pem, &why), 0);
}

/* Makes node j the only node that node i dials. */
static inline void linkworld_introduce(struct linkworld *w, size_t i, size_t j)
{
    static const char *const addresses[] = {"127.0.0.1"};
    const struct links_peer peer = {.id = w->nodes[j].id,
                                    .addresses = addresses,
                                    .address_count = 1,
                                    .port = w->nodes[j].port};
    links_set_peers(w->nodes[i].links, &peer, 1);
}

static inline void linkworld_open(struct linkworld *w)
{
    *w = (struct linkworld){.answers = 0};
    clustercert_ca_make(&w->ca, LINKWORLD_CLUSTER);
    for (size_t i = 0; i < LINKWORLD_NODES; i++) {
        struct linkworld_node *n = &w->nodes[i];
        char name[4];
        (void)snprintf(name, sizeof(name), "n%zu", i + 1);
        n->world = w;
        n->id = i + 1;
        clustercert_make(&n->cert, &w->ca, LINKWORLD_CLUSTER, name, n->id);
        assert_int_equal(loop_new(name, 16, &n->loop), 0);
        loop_set_owner(n->loop, n);
        linkworld_start(w, i);
        linkworld_enroll(w, i);
    }
}

static inline void linkworld_turn(struct linkworld *w)
{
    for (size_t i = 0; i < LINKWORLD_NODES; i++)
        if (!w->nodes[i].is_frozen)
            (void)uv_run(loop_uv(w->nodes[i].loop), UV_RUN_NOWAIT);
}

#define LINKWORLD_UNTIL(world, condition)                                                      \
    do {                                                                                       \
        const uint64_t until_ms_ = monoclock_ms() + LINKWORLD_WAIT_MS;                         \
        while (!(condition)) {                                                                 \
            linkworld_turn(world);                                                             \
            assert_true(monoclock_ms() < until_ms_);                                           \
        }                                                                                      \
    } while (0)

static inline void linkworld_stop(struct linkworld *w, size_t i)
{
    links_close(w->nodes[i].links);
    w->nodes[i].links = NULL;
    w->nodes[i].is_frozen = false;
    LINKWORLD_UNTIL(w, w->nodes[i].is_closed);
}

static inline void linkworld_close(struct linkworld *w)
{
    for (size_t i = 0; i < LINKWORLD_NODES; i++)
        if (w->nodes[i].links)
            linkworld_stop(w, i);
    for (size_t i = 0; i < LINKWORLD_NODES; i++) {
        struct linkworld_node *n = &w->nodes[i];
        loop_stop(n->loop);
        loop_run(n->loop);
        loop_free(n->loop);
        clustercert_done(&n->cert);
        strbuf_done(&n->got);
    }
    clustercert_ca_done(&w->ca);
}

static inline void linkworld_answered(const struct node_call_answer *answer, void *arg)
{
    struct linkworld *w = arg;
    w->answers++;
    w->status = answer->status;
    (void)snprintf(w->text, sizeof(w->text), "%.*s", SPAN_ARG(answer->message));
}
