/* SPDX-License-Identifier: Apache-2.0 */
/* Node certificates over time: long uptimes, wrong clocks and damaged files. */
#include "base/util/arena.h"
#include "cluster/join/cert_renewal.h"

#include "base/util/cleanup.h"
#include "cluster/pki/cluster_ca.h"
#include "tests/support/clusterworld.h"
#include "tests/support/turnedwall.h"

static void load(const struct clusterworld *w, size_t at, struct node_cert *ret_cert)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    assert_int_equal(node_cert_load(w->nodes[at].dir.path, ret_cert, &why), 1);
}

/* Whether the certificate on the node's disk is valid and not yet due for renewal. */
static bool has_good_certificate(const struct clusterworld *w, size_t at)
{
    CLEANUP(node_cert_done) struct node_cert cert = {0};
    const int64_t now_s = (int64_t)(monoclock_wall_us() / 1000000);
    int64_t from_s = 0, due_s = 0;
    load(w, at, &cert);
    assert_int_equal(cluster_ca_renewal(strbuf_span(&cert.certificate), &from_s, &due_s), 0);
    return now_s >= from_s && now_s < due_s;
}

/* Checks that nodes 0 and 1 can make new connections in both directions. */
static void assert_linked(struct clusterworld *w, const char *name)
{
    clusterworld_stop(w, 1);
    clusterworld_start(w, 1);
    clusterworld_set(w, 1, name, "1");
    assert_int_equal(w->rc, 0);
    CLUSTERWORLD_UNTIL(w, clusterworld_has(w, 0, name, "1"));
}

static void open_two(struct clusterworld *w)
{
    clusterworld_open(w);
    clusterworld_start(w, 0);
    clusterworld_start(w, 1);
    clusterworld_found(w);
    clusterworld_add(w, 1);
    CLUSTERWORLD_UNTIL(w, clusterworld_voters(w, 0) == 2 && clusterworld_voters(w, 1) == 2);
}

/* The clock also moves back, as when a wrong clock on all nodes is corrected. */
static void certificates_are_renewed_in_time(void **state)
{
    static const int days[] = {250, -250};
    (void)state;
    struct clusterworld w;
    open_two(&w);
    for (size_t i = 0; i < COUNT_OF(days); i++) {
        assert_true(has_good_certificate(&w, 0) && has_good_certificate(&w, 1));
        turnedwall_add_days(days[i]);
        assert_false(has_good_certificate(&w, 0) || has_good_certificate(&w, 1));
        CLUSTERWORLD_UNTIL(&w, has_good_certificate(&w, 0) && has_good_certificate(&w, 1));
        assert_linked(&w, i ? "back" : "later");
    }
    clusterworld_close(&w);
}

/* A key and a certificate that do not match, as after a power cut during a renewal. */
static void a_damaged_pair_is_replaced(void **state)
{
    (void)state;
    struct clusterworld w;
    open_two(&w);
    clusterworld_stop(&w, 1);
    CLEANUP(node_cert_done) struct node_cert cert = {0};
    CLEANUP(strbuf_done) struct strbuf request = {0}, why = {0};
    load(&w, 1, &cert);
    strbuf_wipe(&cert.key);
    cluster_ca_request(&request, &cert.key);
    assert_int_equal(node_cert_save(w.nodes[1].dir.path, &cert, &why), 0);
    clusterworld_start(&w, 1);
    clusterworld_set(&w, 1, "healed", "1");
    assert_int_equal(w.rc, 0);
    clusterworld_close(&w);
}

/* ---- Replacing the CA -------------------------------------------------------------------- */

static void replace_authority(struct clusterworld *w, struct strbuf *ret_certificate)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Store__AuthorityPut put = STORE__AUTHORITY_PUT__INIT;
    assert_true(cert_renewal_new_authority(replica_view(w->nodes[0].replica), &arena, &put));
    put.step = STORE__AUTHORITY_PUT__STEP__PREPARE;
    clusterworld_commit(w, 0, STORE_COMMAND(AUTHORITY_PUT, authority_put, &put));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
    strbuf_add_text(ret_certificate, put.certificate);
}

enum trust { FORMER_CA, FORMER_THEN_FRESH, FRESH_THEN_FORMER, FRESH_CA };

/* Which CAs the node trusts. The first one signed its certificate. */
static enum trust trust_of(const struct clusterworld *w, size_t at, const struct strbuf *fresh)
{
    CLEANUP(node_cert_done) struct node_cert cert = {0};
    load(w, at, &cert);
    const char *found = strstr(cert.authority.data, fresh->data);
    if (!found)
        return FORMER_CA;
    if (found > cert.authority.data)
        return FORMER_THEN_FRESH;
    return cert.authority.size > fresh->size ? FRESH_THEN_FORMER : FRESH_CA;
}

static void until_trust(struct clusterworld *w, size_t count, const struct strbuf *fresh,
                        enum trust trust)
{
    for (size_t i = 0; i < count; i++)
        CLUSTERWORLD_UNTIL(w, trust_of(w, i, fresh) == trust);
}

/* The witness is down for months while the CA is replaced. */
static void replacing_the_ca_cuts_no_node_off(void **state)
{
    (void)state;
    struct clusterworld w;
    CLEANUP(strbuf_done) struct strbuf fresh = {0};
    open_two(&w);
    w.nodes[2].is_witness = true;
    clusterworld_start(&w, 2);
    clusterworld_add(&w, 2);
    CLUSTERWORLD_UNTIL(&w, clusterworld_voters(&w, 0) == 3 && clusterworld_voters(&w, 2) == 3);
    clusterworld_stop(&w, 2);
    replace_authority(&w, &fresh);
    until_trust(&w, 2, &fresh, FORMER_THEN_FRESH);
    turnedwall_add_days(250); /* the certificates are renewed meanwhile */
    CLUSTERWORLD_UNTIL(&w, has_good_certificate(&w, 0) && has_good_certificate(&w, 1));
    assert_linked(&w, "before");
    assert_int_equal(trust_of(&w, 0, &fresh), FORMER_THEN_FRESH);

    clusterworld_start(&w, 2);
    until_trust(&w, 3, &fresh, FRESH_CA);
    assert_linked(&w, "after");
    clusterworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(certificates_are_renewed_in_time),
        cmocka_unit_test(a_damaged_pair_is_replaced),
        cmocka_unit_test(replacing_the_ca_cuts_no_node_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
