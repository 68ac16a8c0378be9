/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <errno.h>
#include <unistd.h>

#include "base/sys/faults.h"
#include "node/im/spool/spool_file.h"
#include "tests/support/tempdir.h"

struct test {
    struct tempdir dir;
    struct spool_file file;
    struct strbuf seen; /* the records read, as "M:one M:two " */
    uint64_t damaged_size, second_offset;
};

static void note_record(const struct spool_file_record *record, void *arg)
{
    const bool is_text = record->type == SPOOL_FILE_MESSAGE;
    strbuf_printf(arg, "%c:%.*s ", record->type, is_text ? (int)record->payload.size : 0,
                  record->payload.ptr);
}

static const char *reopen(struct test *t)
{
    spool_file_close(&t->file);
    strbuf_clear(&t->seen);
    assert_int_equal(
        spool_file_open(&t->file, t->dir.path, note_record, &t->seen, &t->damaged_size), 0);
    return strbuf_span(&t->seen).ptr;
}

static void append(struct test *t, const char *text)
{
    (void)spool_file_add(&t->file, SPOOL_FILE_MESSAGE, span_text(text));
    assert_int_equal(spool_file_sync(&t->file), 0);
}

static int setup(void **state)
{
    static struct test t;
    t = (struct test){0};
    tempdir_make(&t.dir);
    assert_string_equal(reopen(&t), "");
    append(&t, "one");
    t.second_offset = spool_file_add(&t.file, SPOOL_FILE_MESSAGE, SPAN("two"));
    append(&t, "three");
    *state = &t;
    return 0;
}

static int teardown(void **state)
{
    struct test *t = *state;
    faults_reset();
    spool_file_close(&t->file);
    strbuf_done(&t->seen);
    tempdir_remove(&t->dir);
    return 0;
}

static void records_are_read_back(void **state)
{
    struct test *t = *state;
    assert_string_equal(reopen(t), "M:one M:two M:three ");
    assert_int_equal(spool_file_read(&t->file, t->second_offset, 3, &t->seen), 0);
    assert_memory_equal(t->seen.data, "two", 3);
}

static void an_interrupted_write_is_removed(void **state)
{
    struct test *t = *state;
    assert_int_equal(ftruncate(t->file.fd, (off_t)t->file.size - 2), 0);
    assert_string_equal(reopen(t), "M:one M:two ");
    append(t, "four");
    assert_string_equal(reopen(t), "M:one M:two M:four ");
    assert_int_equal(t->damaged_size, 0);
}

static void damage_costs_only_its_record(void **state)
{
    struct test *t = *state;
    assert_int_equal(pwrite(t->file.fd, "x", 1, (off_t)t->second_offset), 1);
    assert_string_equal(reopen(t), "M:one M:three ");
    assert_int_equal(t->damaged_size, SPOOL_FILE_HEAD_SIZE + 3);
}

static void a_failed_write_leaves_nothing(void **state)
{
    struct test *t = *state;
    assert_int_equal(faults_arm("spool.write", 1, 1), 0);
    (void)spool_file_add(&t->file, SPOOL_FILE_MESSAGE, SPAN("lost"));
    assert_int_equal(spool_file_sync(&t->file), -ENOSPC);
    append(t, "four");
    assert_string_equal(reopen(t), "M:one M:two M:three M:four ");
}

static void a_reset_keeps_only_the_base(void **state)
{
    struct test *t = *state;
    assert_int_equal(spool_file_reset(&t->file, 7), 0);
    append(t, "four");
    assert_string_equal(reopen(t), "B: M:four ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(records_are_read_back, setup, teardown),
        cmocka_unit_test_setup_teardown(an_interrupted_write_is_removed, setup, teardown),
        cmocka_unit_test_setup_teardown(damage_costs_only_its_record, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failed_write_leaves_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(a_reset_keeps_only_the_base, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
