/* SPDX-License-Identifier: Apache-2.0 */
/* The loops of object_store.h over a real store. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "tests/support/store.h"

static struct store store;

static void put_job(const char *name, const char *state, bool is_damaged)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__Job job = ADMIN__JOB__INIT;

    job.name = UNCONST(name);
    job.state = UNCONST(state);
    Store__ObjectOp *op = object_batch_put(&batch, &kinds_ldap_job, &job, OBJECT_BATCH_PUT);
    if (is_damaged)
        op->row->data.len--;
    assert_int_equal(store_apply(&store, object_batch_command(&batch)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
}

static int jobs_setup(void **state)
{
    (void)state;
    store_populate(&store);
    assert_int_equal(store_upgrade(&store).outcome, STORE__RESULT__OUTCOME__DONE);
    put_job("b1", "failed", false);
    put_job("a2", "queued", false);
    put_job("a1", "failed", false);
    return 0;
}

static int jobs_teardown(void **state)
{
    (void)state;
    store_close(&store);
    return 0;
}

static void expect_range(const char *prefix, const char *after, const char *want, int want_rc)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    int rc = 1;

    OBJECT_EACH_FROM (kinds_ldap_job, job, store_view(&store), span_text(prefix),
                      span_text(after), &rc)
        strbuf_add_text(&names, job->name);
    assert_string_equal(strbuf_span(&names).ptr, want);
    assert_int_equal(rc, want_rc);
}

static void expect_indexed(struct span state, const char *want, int want_rc)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    int rc = 1;

    OBJECT_EACH_WITH (kinds_ldap_job, job, store_view(&store), "state", state, &rc)
        strbuf_add_text(&names, job->name);
    assert_string_equal(strbuf_span(&names).ptr, want);
    assert_int_equal(rc, want_rc);
}

static void loops_select_by_name_or_index(void **state)
{
    (void)state;
    expect_range("", "", "a1a2b1", 0);
    expect_range("a", "", "a1a2", 0);
    expect_range("", "a1", "a2b1", 0);
    expect_range("a", "b", "", 0);
    expect_indexed(SPAN("failed"), "a1b1", 0);
    expect_indexed(SPAN("failed\0a1"), "", 0);
    assert_int_equal(object_store_any(store_view(&store), &kinds_ldap_job), 1);
    assert_int_equal(object_store_any(store_view(&store), &kinds_ldap_filter), 0);
}

static void continue_and_break_apply_to_the_whole_loop(void **state)
{
    size_t count = 0;
    (void)state;
    OBJECT_EACH (kinds_ldap_job, job, store_view(&store), NULL) {
        if (++count == 1)
            continue;
        assert_string_equal(job->name, "a2");
        break;
    }
    assert_int_equal(count, 2);
}

static void a_damaged_object_ends_the_loop(void **state)
{
    (void)state;
    put_job("a3", "failed", true);
    expect_range("", "", "a1a2", ERR_CORRUPT);
    expect_indexed(SPAN("failed"), "a1", ERR_CORRUPT);
}

#define JOBS_TEST(name) cmocka_unit_test_setup_teardown(name, jobs_setup, jobs_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        JOBS_TEST(loops_select_by_name_or_index),
        JOBS_TEST(continue_and_break_apply_to_the_whole_loop),
        JOBS_TEST(a_damaged_object_ends_the_loop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
