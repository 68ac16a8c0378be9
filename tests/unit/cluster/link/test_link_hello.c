/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "cluster/link/link_hello.h"

struct hello_case {
    const char *name;
    uint64_t node_id, certified_id;
    const char *why;
    uint32_t version_min, version_max;
    int want;
    char cluster, certified_cluster;
};

static const struct hello_case cases[] = {
    {"welcome", 2, 2, "", 1, 1, 1, 'a', 'a'},
    {"a later version", 2, 2, "", 1, 9, LINK_HELLO_VERSION_MAX, 'a', 'a'},
    {"too new", 2, 2, "upgrade the older", LINK_HELLO_VERSION_MAX + 1, 9, ERR_PROTOCOL, 'a',
     'a'},
    {"too old", 2, 2, "upgrade the older", 0, 0, ERR_PROTOCOL, 'a', 'a'},
    {"minimum version above the maximum", 2, 2, "upgrade the older", 1, 0, ERR_PROTOCOL, 'a',
     'a'},
    {"another cluster", 2, 2, "n2 is not in the same cluster", 1, 1, ERR_FOREIGN, 'b', 'b'},
    {"claims another cluster", 2, 2, "not in the same cluster", 1, 1, ERR_FOREIGN, 'b', 'a'},
    {"a certificate of another cluster", 2, 2, "not in the same cluster", 1, 1, ERR_FOREIGN,
     'a', 'b'},
    {"claims another id", 3, 2, "the id of n2 does not match", 1, 1, ERR_DENIED, 'a', 'a'},
    {"ourselves", 1, 1, "n2 has the same id as n1", 1, 1, ERR_DENIED, 'a', 'a'},
};

static void checking(void **state)
{
    const struct hello_case *c = *state;
    struct link_hello_self self = {.name = {.node_id = 1, .name = "n1"}, .product = "p 1"};
    struct link_hello_self other = {.name = {.node_id = c->node_id}, .product = "p 2"};
    struct node_subject certified = {.node_id = c->certified_id, .name = "n2"};
    memset(self.name.cluster_id, 'a', NODE_SUBJECT_CLUSTER_SIZE);
    memset(other.name.cluster_id, c->cluster, NODE_SUBJECT_CLUSTER_SIZE);
    memset(certified.cluster_id, c->certified_cluster, NODE_SUBJECT_CLUSTER_SIZE);
    Link__Hello hello;
    link_hello_fill(&other, &hello);
    hello.version_min = c->version_min;
    hello.version_max = c->version_max;
    struct strbuf why = {0};
    assert_int_equal(link_hello_check(&self, &certified, &hello, &why), c->want);
    assert_non_null(strstr(strbuf_span(&why).ptr, c->why));
    strbuf_clear(&why);
    hello.cluster_id.len = 3;
    assert_int_equal(link_hello_check(&self, &certified, &hello, &why), ERR_FOREIGN);
    strbuf_done(&why);
}

static void kinds_must_match(void **state)
{
    (void)state;
    struct link_hello_self self = {.name = {.node_id = 1, .name = "n1"}, .kind = "central"};
    struct link_hello_self other = {.name = {.node_id = 2, .name = "n2"}, .kind = "telephony"};
    struct strbuf why = {0};
    Link__Hello hello;
    link_hello_fill(&other, &hello);
    assert_int_equal(link_hello_check(&self, &other.name, &hello, &why), ERR_DENIED);
    assert_non_null(strstr(why.data, "n2 is a telephony node and n1 is a central node"));
    other.kind = NULL; /* an older version */
    link_hello_fill(&other, &hello);
    assert_int_equal(link_hello_check(&self, &other.name, &hello, &why),
                     LINK_HELLO_VERSION_MAX);
    strbuf_done(&why);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 1] = {[COUNT_OF(cases)] =
                                                       cmocka_unit_test(kinds_must_match)};
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = checking, .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(rows, NULL, NULL);
}
