/* SPDX-License-Identifier: Apache-2.0 */
/* bulk_rows: each step of a job fits into a log entry, however much its short rows stage. */
#include "tests/support/unit.h"

#include "admin/bulk/bulk_rows.h"
#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "tests/support/store.h"

enum { ROW_COUNT = BULK_ROWS_PART_MAX };

static const struct step_case {
    const char *name;
    size_t object_size, former_size; /* what each row adds to the batch and to the journal */
    size_t step_count;
} cases[] = {
    {"small changes", 100, 100, 2},
    {"large objects", 8192, 0, 7},
    {"large journal entries", 0, 4200, 8},
    {"both", 4096, 1700, 4},
};

static char *text_of_size(size_t size, struct arena *arena)
{
    return memset(arena_zeroed(arena, size + 1), 'x', size);
}

static void stage_row(struct job_run *run, const Admin__JobChunk *chunk,
                      const Admin__BulkRow *row, void *arg)
{
    const struct step_case *t = arg;
    Admin__Job *object = job_store_new("test", "", "", &run->scratch);

    (void)chunk;
    assert_int_equal(row->line, run->job->processed);
    object->message = text_of_size(t->object_size, &run->scratch);
    (void)job_store_put(&run->batch, object);
    job_journal_add(&run->journal, JOB_JOURNAL_KIND(CONTACT), "ann", &run->scratch)
        ->former_text = text_of_size(t->former_size, &run->scratch);
}

static Admin__Job *store_input(struct store *s)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__Job *job = job_store_new("test", "", "", &s->arena);
    Admin__JobChunk chunk = ADMIN__JOB_CHUNK__INIT;
    Admin__BulkRow *rows[ROW_COUNT];

    for (uint32_t i = 0; i < ROW_COUNT; i++) {
        rows[i] = RPC_MESSAGE_NEW(&s->arena, admin__bulk_row);
        rows[i]->line = i + 1;
    }
    chunk.rows = rows;
    chunk.n_rows = ROW_COUNT;
    (void)job_store_put_chunk(&batch, job, JOB_INPUT, job->checkpoint->input_count++, &chunk);
    assert_int_equal(store_apply(s, object_batch_command(&batch)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
    return job;
}

static void every_step_fits(void **state)
{
    const struct step_case *t = *state;
    struct store s;

    store_populate(&s);
    (void)store_upgrade(&s);
    struct job_run run = {.view = store_view(&s), .job = store_input(&s)};
    for (size_t step = 1; step <= t->step_count; step++) {
        Admin__JobChunk journal = ADMIN__JOB_CHUNK__INIT;
        assert_int_equal(bulk_rows_read(&run, JOB_RUN_STEP_ROWS, stage_row, *state),
                         step < t->step_count);
        journal.changes = run.journal.changes;
        journal.n_changes = run.journal.count;
        (void)job_store_put_chunk(&run.batch, run.job, JOB_JOURNAL, 0, &journal);
        assert_in_range(store__command__get_packed_size(object_batch_command(&run.batch)), 1,
                        COMMAND_SIZE_MAX);
        object_batch_done(&run.batch);
        run.journal = (struct job_journal){0};
    }
    assert_int_equal(run.job->processed, ROW_COUNT);
    arena_done(&run.scratch);
    store_close(&s);
}

int main(void)
{
    enum { COUNT = COUNT_OF(cases) };
    struct CMUnitTest tests[COUNT];

    for (size_t i = 0; i < COUNT; i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = every_step_fits,
                                       .initial_state = UNCONST(&cases[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
