/* SPDX-License-Identifier: Apache-2.0 */
/* Misbehaving clients of the link server: calls out of order, bad frames, floods of
 * unauthenticated connections, and second connections of one node. */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <errno.h>
#include <unistd.h>

#include "base/net/tls_context.h"
#include "cluster/link/node_client.h"
#include "tests/support/linkworld.h"

#define SERVICE "/presenced.link.v1.LinkService/"

/* A scripted client of node 2, normally with node 1's certificate. */
struct rogue {
    struct linkworld *world;
    struct tls_context *tls;
    struct node_client *client;
    int opened, closed, ended;
    enum rpc_status status;
    char text[256];
};

static void rogue_opened(const struct node_subject *name, void *arg)
{
    assert_non_null(name);
    ((struct rogue *)arg)->opened++;
}

static void rogue_closed(int rc, const char *why, void *arg)
{
    struct rogue *r = arg;
    (void)rc, (void)why;
    r->client = NULL;
    r->closed++;
}

static void rogue_received(struct span message, void *arg)
{
    (void)message, (void)arg;
}

static void rogue_ended(const struct rpc_client_outcome *outcome, void *arg)
{
    struct rogue *r = arg;
    r->ended++;
    r->status = outcome->status;
    (void)snprintf(r->text, sizeof(r->text), "%.*s", SPAN_ARG(outcome->message));
}

static const struct rpc_client_events rogue_calls = {.received = rogue_received,
                                                     .ended = rogue_ended};

static void rogue_dial(struct rogue *r, struct linkworld *w, const struct tls_pem *pem)
{
    static const struct node_client_events events = {.opened = rogue_opened,
                                                     .closed = rogue_closed};
    static const char *const addresses[] = {"127.0.0.1"};
    const struct tls_context_config tls = {
        .pem = pem, .alpn = {"h2"}, .session_id_context = "rogue", .side = TLS_CONTEXT_CLIENT};
    struct strbuf why = {0};
    *r = (struct rogue){.world = w};
    assert_int_equal(tls_context_new(&tls, &r->tls, &why), 0);
    const struct node_client_config config = {.loop = w->nodes[0].loop,
                                              .tls = r->tls,
                                              .addresses = addresses,
                                              .address_count = 1,
                                              .port = w->nodes[1].port,
                                              .ping_ms = w->ping_ms ? 0 : 20, /* 0: no pings */
                                              .events = &events,
                                              .arg = r};
    assert_int_equal(node_client_open(&config, &r->client), 0);
}

static void rogue_open(struct rogue *r, struct linkworld *w)
{
    const struct tls_pem pem = clustercert_pem(&w->nodes[0].cert, &w->ca);
    rogue_dial(r, w, &pem);
    LINKWORLD_UNTIL(w, r->opened);
}

static void rogue_close(struct rogue *r)
{
    if (r->client)
        node_client_close(r->client, UV_ECANCELED, "the test is over");
    LINKWORLD_UNTIL(r->world, r->closed);
    tls_context_free(r->tls);
}

static struct rpc_client *rogue_call(struct rogue *r, const char *path)
{
    struct rpc_client *call = node_client_call(r->client, path, 0, 1000, &rogue_calls, r);
    assert_non_null(call);
    return call;
}

static void rogue_send_hello(struct rogue *r, uint64_t epoch)
{
    struct link_hello_self self = {
        .name = {.node_id = 1, .name = "n1"}, .epoch = epoch, .product = "rogue"};
    static const uint8_t cluster[] = {0,    0x11, 0x22, 0x33, 0x44, 0x55, 0x66, 0x77,
                                      0x88, 0x99, 0xaa, 0xbb, 0xcc, 0xdd, 0xee, 0xff};
    memcpy(self.name.cluster_id, cluster, sizeof(cluster));
    Link__Hello hello;
    link_hello_fill(&self, &hello);
    const int ended = r->ended;
    struct rpc_client *call = rogue_call(r, SERVICE "Greet");
    rpc_client_send(call, &hello.base);
    rpc_client_finish(call);
    LINKWORLD_UNTIL(r->world, r->ended > ended);
}

static void the_hello_comes_first(void **state)
{
    static const char *const paths[] = {SERVICE "Carry", "/t/Ask"};
    (void)state;
    struct linkworld w;
    struct rogue r;
    linkworld_open(&w);
    rogue_open(&r, &w);
    for (size_t i = 0; i < COUNT_OF(paths); i++) {
        struct rpc_client *call = rogue_call(&r, paths[i]);
        rpc_client_send_frames(call, SPAN("\0\0\0\0\3\x0a\1x"));
        rpc_client_finish(call);
        LINKWORLD_UNTIL(&w, r.ended == (int)i + 1);
        assert_int_equal(r.status, RPC_STATUS_PERMISSION_DENIED);
    }
    assert_int_equal(w.nodes[1].got_count, 0);
    rogue_send_hello(&r, 1);
    assert_int_equal(r.status, RPC_STATUS_OK);
    struct rpc_client *call = rogue_call(&r, SERVICE "Carry");
    rpc_client_send_frames(call, SPAN("\0\0\0\0\3\x0a\1x"));
    LINKWORLD_UNTIL(&w, w.nodes[1].got_count == 1);
    rogue_close(&r);
    linkworld_close(&w);
}

static void a_second_carry_stream_is_refused(void **state)
{
    (void)state;
    struct linkworld w;
    struct rogue r;
    linkworld_open(&w);
    rogue_open(&r, &w);
    rogue_send_hello(&r, 1);
    struct rpc_client *first = rogue_call(&r, SERVICE "Carry");
    rpc_client_send_frames(first, SPAN("\0\0\0\0\3\x0a\1x"));
    LINKWORLD_UNTIL(&w, w.nodes[1].got_count == 1);
    rpc_client_send_frames(rogue_call(&r, SERVICE "Carry"), SPAN("\0\0\0\0\3\x0a\1x"));
    LINKWORLD_UNTIL(&w, r.ended == 2);
    assert_int_equal(r.status, RPC_STATUS_ALREADY_EXISTS);
    rpc_client_cancel(first);
    rpc_client_send_frames(rogue_call(&r, SERVICE "Carry"), SPAN("\0\0\0\0\3\x0a\1x"));
    LINKWORLD_UNTIL(&w, w.nodes[1].got_count == 2);
    rogue_close(&r);
    linkworld_close(&w);
}

/* Closes a connection that sends nothing, and later a joining node that stays too long. */
static void idle_connections_time_out(void **state)
{
    (void)state;
    struct linkworld w;
    struct rogue joiner;
    linkworld_open(&w);
    const struct tls_pem pem = {.ca_fingerprint = w.ca.fingerprint};
    rogue_dial(&joiner, &w, &pem);
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_port = htons(w.nodes[1].port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int silent = socket(AF_INET, SOCK_STREAM, 0);
    char byte;
    assert_int_equal(connect(silent, (const struct sockaddr *)&at, sizeof(at)), 0);
    LINKWORLD_UNTIL(&w, recv(silent, &byte, 1, MSG_DONTWAIT) == 0 || errno == ECONNRESET);
    assert_int_equal(joiner.closed, 0);
    LINKWORLD_UNTIL(&w, joiner.closed);
    (void)close(silent);
    rogue_close(&joiner);
    linkworld_close(&w);
}

struct frame_case {
    const char *name;
    struct span frames;
    enum rpc_status want;
};

static const struct frame_case frames[] = {
    {"a malformed batch", {"\0\0\0\0\3\x0a\2x", 8}, RPC_STATUS_INVALID_ARGUMENT},
    {"an oversized frame", {"\0\377\377\377\377", 5}, RPC_STATUS_RESOURCE_EXHAUSTED},
    {"invalid frame flags", {"\7\0\0\0\0", 5}, RPC_STATUS_INTERNAL},
};

static void wrong_frames_end_the_call_only(void **state)
{
    const struct frame_case *c = *state;
    struct linkworld w;
    struct rogue r;
    linkworld_open(&w);
    rogue_open(&r, &w);
    rogue_send_hello(&r, 1);
    rpc_client_send_frames(rogue_call(&r, SERVICE "Carry"), c->frames);
    LINKWORLD_UNTIL(&w, r.ended == 2);
    assert_int_equal(r.status, c->want);
    assert_int_equal(r.closed, 0);
    rogue_close(&r);
    linkworld_close(&w);
}

static void a_node_has_one_connection(void **state)
{
    (void)state;
    struct linkworld w;
    struct rogue first, second, third;
    linkworld_open(&w);
    rogue_open(&first, &w);
    rogue_send_hello(&first, 5);
    rogue_open(&second, &w);
    rogue_send_hello(&second, 4);
    assert_int_equal(second.status, RPC_STATUS_PERMISSION_DENIED);
    assert_string_equal(second.text, "n1 is already connected with a newer epoch");
    assert_int_equal(first.closed, 0);
    rogue_open(&third, &w);
    rogue_send_hello(&third, 5);
    assert_int_equal(third.status, RPC_STATUS_OK);
    LINKWORLD_UNTIL(&w, first.closed);
    rogue_close(&first);
    rogue_close(&second);
    rogue_close(&third);
    linkworld_close(&w);
}

static int count_closed(const struct rogue *rogues, int count)
{
    int closed = 0;
    for (int i = 0; i < count; i++)
        closed += rogues[i].closed;
    return closed;
}

/* Joining nodes have their own connection limit, and never use up the members' slots. */
static void joining_connections_are_limited(void **state)
{
    enum { JOINERS = LINK_SERVER_JOINERS_MAX + 4 };
    (void)state;
    struct linkworld w;
    struct rogue joiners[JOINERS], node;
    linkworld_open(&w);
    const struct tls_pem pem = {.ca_fingerprint = w.ca.fingerprint};
    for (int i = 0; i < JOINERS; i++) {
        rogue_dial(&joiners[i], &w, &pem);
        LINKWORLD_UNTIL(&w, joiners[i].opened);
    }
    LINKWORLD_UNTIL(&w, count_closed(joiners, JOINERS) == JOINERS - LINK_SERVER_JOINERS_MAX);
    rogue_open(&node, &w);
    rogue_send_hello(&node, 1);
    assert_int_equal(node.status, RPC_STATUS_OK);
    rogue_close(&node);
    for (int i = 0; i < JOINERS; i++)
        rogue_close(&joiners[i]);
    linkworld_close(&w);
}

/* Restarts the server node with a longer ping interval, and so longer timeouts. */
static void slow_down(struct linkworld *w, uint32_t ping_ms)
{
    linkworld_stop(w, 1);
    w->ping_ms = ping_ms;
    linkworld_start(w, 1);
    linkworld_enroll(w, 1);
}

/* After a reboot the node's old connection still seems alive, because it was never closed. */
static void a_rebooted_node_is_admitted_soon(void **state)
{
    enum { PING_MS = 200 };
    (void)state;
    struct linkworld w;
    struct rogue former, again;
    linkworld_open(&w);
    slow_down(&w, PING_MS);
    rogue_open(&former, &w);
    rogue_send_hello(&former, 5);
    rogue_open(&again, &w);
    const uint64_t begun_ms = monoclock_ms();
    do
        rogue_send_hello(&again, 0);
    while (again.status == RPC_STATUS_PERMISSION_DENIED);
    assert_int_equal(again.status, RPC_STATUS_OK);
    assert_true((monoclock_ms() - begun_ms) / PING_MS < LINK_SERVER_SILENT_PINGS - 1);
    rogue_close(&former);
    rogue_close(&again);
    linkworld_close(&w);
}

static void unauthenticated_connections_do_not_keep_nodes_out(void **state)
{
    (void)state;
    struct linkworld w;
    struct rogue node;
    int sockets[LINK_SERVER_CONNECTIONS_MAX];
    linkworld_open(&w);
    slow_down(&w, 5000);
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_port = htons(w.nodes[1].port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    for (size_t i = 0; i < COUNT_OF(sockets); i++) {
        sockets[i] = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(connect(sockets[i], (const struct sockaddr *)&at, sizeof(at)), 0);
    }
    rogue_open(&node, &w);
    rogue_send_hello(&node, 1);
    assert_int_equal(node.status, RPC_STATUS_OK);
    for (size_t i = 0; i < COUNT_OF(sockets); i++)
        (void)close(sockets[i]);
    rogue_close(&node);
    linkworld_close(&w);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(frames) + 7];
    for (size_t i = 0; i < COUNT_OF(frames); i++)
        rows[i] = (struct CMUnitTest){.name = frames[i].name,
                                      .test_func = wrong_frames_end_the_call_only,
                                      .initial_state = (void *)&frames[i]};
    rows[COUNT_OF(frames)] = (struct CMUnitTest)cmocka_unit_test(the_hello_comes_first);
    rows[COUNT_OF(frames) + 1] = (struct CMUnitTest)cmocka_unit_test(a_node_has_one_connection);
    rows[COUNT_OF(frames) + 2] =
        (struct CMUnitTest)cmocka_unit_test(joining_connections_are_limited);
    rows[COUNT_OF(frames) + 3] =
        (struct CMUnitTest)cmocka_unit_test(a_second_carry_stream_is_refused);
    rows[COUNT_OF(frames) + 4] = (struct CMUnitTest)cmocka_unit_test(idle_connections_time_out);
    rows[COUNT_OF(frames) + 5] =
        (struct CMUnitTest)cmocka_unit_test(a_rebooted_node_is_admitted_soon);
    rows[COUNT_OF(frames) + 6] =
        (struct CMUnitTest)cmocka_unit_test(unauthenticated_connections_do_not_keep_nodes_out);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
