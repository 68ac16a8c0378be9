/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "cluster/pki/node_subject.h"
#include "tests/support/clustercert.h"

#define CLUSTER "00112233445566778899aabbccddeeff"

struct name_case {
    const char *name;
    const char *cluster, *cn, *uid;
    int want;
};

static const struct name_case cases[] = {
    {"a node", CLUSTER, "n1", "00000000000000ff", 0},
    {"an administrator", NULL, "ops", NULL, ERR_DENIED},
    {"no cluster", NULL, "n1", "0000000000000001", ERR_DENIED},
    {"no name", CLUSTER, NULL, "0000000000000001", ERR_DENIED},
    {"no node id", CLUSTER, "n1", NULL, ERR_DENIED},
    {"node 0", CLUSTER, "n1", "0000000000000000", ERR_DENIED},
    {"upper case", CLUSTER, "n1", "00000000000000FF", ERR_DENIED},
    {"too short", CLUSTER, "n1", "00000000000000f", ERR_DENIED},
    {"too long", CLUSTER, "n1", "000000000000000ff", ERR_DENIED},
    {"cluster cut short", "0011", "n1", "00000000000000ff", ERR_DENIED},
};

static void reading(void **state)
{
    const struct name_case *c = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = clustercert_sign(key, NULL, c->cluster, c->cn, c->uid);
    struct node_subject name = {.node_id = 7};
    assert_int_equal(node_subject_read(certificate, &name), c->want);
    assert_int_equal(name.node_id, c->want == 0 ? 255 : 7);
    if (c->want == 0) {
        assert_string_equal(name.name, "n1");
        assert_memory_equal(name.cluster_id, "\x00\x11\x22\x33\x44\x55\x66\x77", 8);
    }
    X509_free(certificate);
    EVP_PKEY_free(key);
}

static void two_node_ids_are_refused(void **state)
{
    (void)state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = clustercert_sign(key, NULL, CLUSTER, "n1", "0000000000000001");
    clustercert_add(X509_get_subject_name(certificate), "UID", "0000000000000002");
    struct node_subject name;
    assert_int_equal(node_subject_read(certificate, &name), ERR_DENIED);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 1];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = reading, .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(two_node_ids_are_refused);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
