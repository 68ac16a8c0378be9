/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/services/config/node_config.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/object_rules.h"
#include "tests/support/failing_reads.h"
#include "tests/support/store.h"

static struct store store;

static void check_filters(struct check_report *report)
{
    unsigned count = 0;
    OBJECT_EACH (kinds_ldap_filter, filter, store_view(&store), NULL)
        count++;
    check_report_add(report, "ldap.filters", CHECK_REPORT_PASS, NULL, "%u filters", count);
    check_report_add(report, "ldap.server", CHECK_REPORT_WARN, NULL, "slow");
}

/* The IDs of the findings, each with its state. */
static const char *findings(void)
{
    struct services_context services = {.node = &(struct node_config){.name = "n1"}};
    struct check_report report = {.services = &services};
    CLEANUP(strbuf_done) struct strbuf text = {0};

    check_report_add(&report, "raft.leader", CHECK_REPORT_PASS, NULL, "n1");
    check_report_run(&report, &(struct check_report_family){"ldap", check_filters, false});
    for (size_t i = 0; i < report.count; i++)
        strbuf_printf(&text, "%s%s ", report.findings[i]->id,
                      report.findings[i]->state == CHECK_REPORT_FAIL ? "!" : "");
    arena_done(&report.arena);
    return store_text(&store, text.data);
}

static void a_family_that_cannot_read_does_not_pass(void **state)
{
    static const char failed[] = "raft.leader ldap.server ldap.unreadable! ";
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    (void)state;
    store_populate(&store);
    (void)store_upgrade(&store);
    assert_true(failing_reads_arm(1));
    assert_string_equal(findings(), failed);
    faults_reset();
    assert_string_equal(findings(), "raft.leader ldap.filters ldap.server ");

    Admin__LdapFilter *filter = OBJECT_NEW(kinds_ldap_filter, &store.arena);
    filter->name = UNCONST("undecodable");
    object_batch_put(&batch, &kinds_ldap_filter, filter, OBJECT_BATCH_PUT)->row->data =
        store_bytes("\xff");
    assert_int_equal(store_apply(&store, object_batch_command(&batch)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
    assert_string_equal(findings(), failed);
    store_close(&store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_family_that_cannot_read_does_not_pass)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
