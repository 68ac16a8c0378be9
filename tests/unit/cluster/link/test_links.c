/* SPDX-License-Identifier: Apache-2.0 */
/* Links between three nodes on loopback, with certificates and TLS: which connections succeed,
 * and the errors of those that fail. */
#include "tests/support/unit.h"

#include "tests/support/linkworld.h"

static int send_text(struct linkworld *w, size_t from, size_t to, const char *text)
{
    return links_send(w->nodes[from].links, w->nodes[to].id, LINK_ORDINARY, LINK_BATCH_STORE,
                      span_text(text));
}

static void messages_arrive_in_order(void **state)
{
    (void)state;
    struct linkworld w;
    linkworld_open(&w);
    struct linkworld_node *a = &w.nodes[0], *b = &w.nodes[1];
    assert_int_equal(send_text(&w, 0, 1, "early"), ERR_CLOSED);
    linkworld_introduce(&w, 0, 1);
    linkworld_introduce(&w, 1, 0);
    assert_int_equal(a->ups, 0);
    LINKWORLD_UNTIL(&w, a->ups == 1 && b->ups == 1);
    assert_true(links_is_up(a->links, 2));
    assert_false(links_is_up(a->links, 3));
    assert_int_equal(send_text(&w, 0, 1, "one"), 0);
    assert_int_equal(send_text(&w, 0, 1, "two"), 0);
    assert_int_equal(links_send(a->links, 2, LINK_URGENT, LINK_BATCH_LIVE, SPAN("urgent")), 0);
    assert_int_equal(send_text(&w, 1, 0, "back"), 0);
    LINKWORLD_UNTIL(&w, b->got_count == 3 && a->got_count == 1);
    assert_string_equal(b->got.data, "1~urgent;1:one;1:two;");
    assert_string_equal(a->got.data, "2:back;");
    linkworld_close(&w);
}

static void messages_have_a_limit(void **state)
{
    (void)state;
    struct linkworld w;
    linkworld_open(&w);
    linkworld_introduce(&w, 0, 1);
    LINKWORLD_UNTIL(&w, w.nodes[0].ups == 1);
    char *bytes = mem_zeroed(1, LINK_BATCH_MESSAGE_MAX + 1);
    const struct span large = span_of(bytes, LINK_BATCH_MESSAGE_MAX);
    struct links *l = w.nodes[0].links;
    assert_int_equal(links_send(l, 2, LINK_ORDINARY, LINK_BATCH_STORE, large), 0);
    assert_int_equal(links_send(l, 2, LINK_ORDINARY, LINK_BATCH_STORE,
                                span_of(bytes, LINK_BATCH_MESSAGE_MAX + 1)),
                     ERR_TOO_BIG);
    LINKWORLD_UNTIL(&w, w.nodes[1].got_size == LINK_BATCH_MESSAGE_MAX);

    /* Messages beyond the queue limit are refused, but the queued ones still arrive. */
    int rc = 0, sent = 0;
    while ((rc = links_send(l, 2, LINK_ORDINARY, LINK_BATCH_STORE, large)) == 0)
        assert_true(++sent < 10);
    assert_int_equal(rc, ERR_FULL);
    assert_true(sent > 0);
    LINKWORLD_UNTIL(&w, w.nodes[1].got_size == (size_t)(1 + sent) * LINK_BATCH_MESSAGE_MAX);
    assert_int_equal(send_text(&w, 0, 1, "later"), 0);
    LINKWORLD_UNTIL(&w, w.nodes[1].got.size > 0);
    assert_string_equal(w.nodes[1].got.data, "1:later;");
    assert_int_equal(w.nodes[0].downs, 0);
    free(bytes);
    linkworld_close(&w);
}

static void a_restarted_node_is_reconnected(void **state)
{
    (void)state;
    struct linkworld w;
    linkworld_open(&w);
    struct linkworld_node *a = &w.nodes[0], *b = &w.nodes[1];
    linkworld_introduce(&w, 0, 1);
    LINKWORLD_UNTIL(&w, a->ups == 1);
    linkworld_stop(&w, 1);
    LINKWORLD_UNTIL(&w, a->downs >= 2);
    assert_int_equal(a->rc, UV_ECONNREFUSED);
    assert_string_equal(a->why, "connection refused");
    linkworld_start(&w, 1); /* it has no certificate yet, so the link fails */
    LINKWORLD_UNTIL(&w, a->rc != UV_ECONNREFUSED);
    assert_int_equal(a->ups, 1);
    linkworld_enroll(&w, 1);
    linkworld_introduce(&w, 1, 0); /* its incoming connection ends our backoff */
    LINKWORLD_UNTIL(&w, a->ups == 2 && b->ups == 1);
    linkworld_close(&w);
}

/* A node may learn from its store which nodes to dial before it has its own certificate. */
static void credentials_may_come_last(void **state)
{
    (void)state;
    struct linkworld w;
    linkworld_open(&w);
    linkworld_stop(&w, 0);
    linkworld_start(&w, 0);
    linkworld_introduce(&w, 0, 1);
    const uint64_t until_ms = monoclock_ms() + (uint64_t)2 * LINK_PAUSE_MIN_MS;
    LINKWORLD_UNTIL(&w, monoclock_ms() > until_ms);
    linkworld_enroll(&w, 0);
    LINKWORLD_UNTIL(&w, w.nodes[0].ups == 1);
    linkworld_close(&w);
}

static void a_silent_link_times_out(void **state)
{
    (void)state;
    struct linkworld w;
    linkworld_open(&w);
    linkworld_introduce(&w, 0, 1);
    LINKWORLD_UNTIL(&w, w.nodes[0].ups == 1);
    w.nodes[1].is_frozen = true;
    LINKWORLD_UNTIL(&w, w.nodes[0].downs == 1);
    assert_int_equal(w.nodes[0].rc, ERR_TIMEOUT);
    assert_string_equal(w.nodes[0].why, "the connection timed out");
    linkworld_close(&w);
}

enum trouble { REMOVED, LOST, OTHER_CLUSTER, OTHER_CA, OWN_CA, OTHER_NODE };

struct refusal_case {
    const char *name;
    enum trouble trouble;
    int rc;
    const char *why;
};

static const struct refusal_case refusals[] = {
    {"a removed node", REMOVED, ERR_REMOVED, "n1 was removed from the cluster"},
    {"a node declared lost", LOST, ERR_FOREIGN, "was removed by a lost-majority recovery"},
    {"another cluster with the same CA", OTHER_CLUSTER, ERR_DENIED,
     "another node answers at that address"},
    {"another CA", OTHER_CA, ERR_TLS, "its certificate is not trusted: "},
    {"a node that does not trust our CA", OWN_CA, ERR_DENIED,
     "the node does not trust our certificate"},
    {"another node at the address", OTHER_NODE, ERR_DENIED,
     "another node answers at that address: n2"},
};

static void refusal(void **state)
{
    const struct refusal_case *c = *state;
    struct linkworld w;
    linkworld_open(&w);
    struct linkworld_node *a = &w.nodes[0], *b = &w.nodes[1];
    struct clustercert_ca ca = {0};
    if (c->trouble == REMOVED || c->trouble == LOST) {
        b->removed = 1;
        b->is_lost = c->trouble == LOST;
    } else if (c->trouble == OTHER_CLUSTER) {
        clustercert_done(&b->cert);
        clustercert_make(&b->cert, &w.ca, LINKWORLD_OTHER, "n2", 2);
        linkworld_enroll(&w, 1);
    } else if (c->trouble == OTHER_CA || c->trouble == OWN_CA) {
        struct linkworld_node *n = c->trouble == OTHER_CA ? b : a;
        struct strbuf why = {0};
        clustercert_ca_make(&ca, LINKWORLD_CLUSTER);
        clustercert_done(&n->cert);
        clustercert_make(&n->cert, &ca, LINKWORLD_CLUSTER, n == b ? "n2" : "n1", n->id);
        const struct tls_pem pem = clustercert_pem(&n->cert, n == b ? &ca : &w.ca);
        assert_int_equal(links_set_credentials(n->links, &pem, &why), 0);
        clustercert_ca_done(&ca);
    } else {
        b->id = 3; /* node 1 expects id 3 at this address */
    }
    linkworld_introduce(&w, 0, 1);
    LINKWORLD_UNTIL(&w, a->downs > 0);
    assert_int_equal(a->ups, 0);
    assert_int_equal(a->rc, c->rc);
    assert_non_null(strstr(a->why, c->why));
    linkworld_close(&w);
}

static void removing_a_node_closes_its_links(void **state)
{
    (void)state;
    struct linkworld w;
    linkworld_open(&w);
    linkworld_introduce(&w, 0, 1);
    linkworld_introduce(&w, 1, 0);
    LINKWORLD_UNTIL(&w, w.nodes[0].ups == 1 && w.nodes[1].ups == 1);
    links_set_peers(w.nodes[1].links, NULL, 0);
    assert_true(links_is_up(w.nodes[1].links, 1)); /* kept while the other node is connected */
    w.nodes[1].removed = 1;
    links_set_peers(w.nodes[1].links, NULL, 0);
    assert_false(links_is_up(w.nodes[1].links, 1));
    LINKWORLD_UNTIL(&w, w.nodes[0].rc == ERR_REMOVED);
    assert_int_equal(w.nodes[0].ups, 1);
    assert_int_equal(w.nodes[1].downs, 0); /* it closed the link itself */
    linkworld_close(&w);
}

static void ask(struct linkworld *w, uint64_t to, const char *path, const char *what,
                uint32_t deadline_ms)
{
    Grpc__Health__V1__HealthCheckRequest request = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    request.service = UNCONST(what);
    const int answers = w->answers;
    links_call(w->nodes[0].links, to, path, &request.base, deadline_ms, linkworld_answered, w);
    assert_int_equal(w->answers, answers);
    LINKWORLD_UNTIL(w, w->answers == answers + 1);
}

static void calls_get_their_status(void **state)
{
    (void)state;
    struct linkworld w;
    linkworld_open(&w);
    ask(&w, 2, "/t/Ask", "x", 1000);
    assert_int_equal(w.status, RPC_STATUS_UNAVAILABLE);
    linkworld_introduce(&w, 0, 1);
    LINKWORLD_UNTIL(&w, w.nodes[0].ups == 1);
    ask(&w, 2, "/t/Ask", "more", 1000);
    assert_int_equal(w.status, RPC_STATUS_NOT_FOUND);
    assert_string_equal(w.text, "n1 asks for more as 1");
    ask(&w, 2, "/t/Join", "", 1000);
    assert_int_equal(w.status, RPC_STATUS_OK);
    ask(&w, 2, "/t/None", "", 1000);
    assert_int_equal(w.status, RPC_STATUS_UNIMPLEMENTED);
    ask(&w, 2, "/t/Ask", "-", 30);
    assert_int_equal(w.status, RPC_STATUS_DEADLINE_EXCEEDED);
    assert_int_equal(w.nodes[0].downs, 0);
    linkworld_close(&w);
}

struct join_case {
    const char *name;
    const char *path;
    bool has_wrong_fingerprint, is_closed;
    enum rpc_status want;
    const char *text;
};

static const struct join_case join_cases[] = {
    {"joins", "/t/Join", false, false, RPC_STATUS_OK, ""},
    {"a joining node may call nothing else", "/t/Ask", false, false, RPC_STATUS_UNAUTHENTICATED,
     ""},
    {"a joining node may not send a hello", "/presenced.link.v1.LinkService/Greet", false,
     false, RPC_STATUS_UNAUTHENTICATED, ""},
    {"a joining node does not trust another CA", "/t/Join", true, false, RPC_STATUS_UNAVAILABLE,
     "its certificate is not trusted"},
    {"a joining node finds no listener", "/t/Join", false, true, RPC_STATUS_UNAVAILABLE,
     "connection refused"},
};

static void join_case_holds(void **state)
{
    static const char *const addresses[] = {"127.0.0.1"};
    const struct join_case *c = *state;
    struct linkworld w;
    linkworld_open(&w);
    Grpc__Health__V1__HealthCheckRequest request = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    struct join_call_config config = {.loop = w.nodes[0].loop,
                                      .addresses = addresses,
                                      .address_count = 1,
                                      .port = w.nodes[1].port,
                                      .path = c->path,
                                      .request = &request.base,
                                      .deadline_ms = 5000};
    memcpy(config.fingerprint, w.ca.fingerprint, sizeof(config.fingerprint));
    config.fingerprint[31] ^= c->has_wrong_fingerprint;
    if (c->is_closed)
        linkworld_stop(&w, 1);
    struct join_call *call = NULL;
    assert_int_equal(join_call_start(&config, linkworld_answered, &w, &call), 0);
    assert_int_equal(w.answers, 0);
    LINKWORLD_UNTIL(&w, w.answers == 1);
    assert_int_equal(w.status, c->want);
    assert_non_null(strstr(w.text, c->text));
    linkworld_close(&w);
    assert_int_equal(w.answers, 1);
}

static void only_a_node_certificate_is_accepted(void **state)
{
    (void)state;
    struct linkworld w;
    linkworld_open(&w);
    struct strbuf why = {0};
    struct clustercert admin;
    clustercert_make(&admin, &w.ca, NULL, "ops", 1);
    struct tls_pem pem = clustercert_pem(&admin, &w.ca);
    assert_int_equal(links_set_credentials(w.nodes[0].links, &pem, &why), ERR_DENIED);
    assert_string_equal(why.data, "not a node certificate");
    pem.key = SPAN("none");
    assert_int_equal(links_set_credentials(w.nodes[0].links, &pem, &why), ERR_TLS);
    linkworld_introduce(&w, 0, 1); /* the previous credentials still work */
    LINKWORLD_UNTIL(&w, w.nodes[0].ups == 1);
    strbuf_done(&why);
    clustercert_done(&admin);
    linkworld_close(&w);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(refusals) + COUNT_OF(join_cases)];
    size_t count = 0;
    for (size_t i = 0; i < COUNT_OF(refusals); i++)
        rows[count++] = (struct CMUnitTest){.name = refusals[i].name,
                                            .test_func = refusal,
                                            .initial_state = (void *)&refusals[i]};
    for (size_t i = 0; i < COUNT_OF(join_cases); i++)
        rows[count++] = (struct CMUnitTest){.name = join_cases[i].name,
                                            .test_func = join_case_holds,
                                            .initial_state = (void *)&join_cases[i]};
    const struct CMUnitTest others[] = {
        cmocka_unit_test(messages_arrive_in_order),
        cmocka_unit_test(messages_have_a_limit),
        cmocka_unit_test(a_restarted_node_is_reconnected),
        cmocka_unit_test(a_silent_link_times_out),
        cmocka_unit_test(removing_a_node_closes_its_links),
        cmocka_unit_test(calls_get_their_status),
        cmocka_unit_test(only_a_node_certificate_is_accepted),
        cmocka_unit_test(credentials_may_come_last),
    };
    return cmocka_run_group_tests(others, NULL, NULL) +
           cmocka_run_group_tests(rows, NULL, NULL);
}
