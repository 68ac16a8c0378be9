/* SPDX-License-Identifier: Apache-2.0 */
/* zip_writer: Python's zipfile reads its files, also those that need ZIP64. */
#include "tests/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "proto/archive/zip_writer.h"

static const struct zip_case {
    const char *name;
    uint64_t offset;
    unsigned count;
} cases[] = {
    {"small", 0, 2},
    {"beyond 4 GiB", UINT32_MAX - 10, 2},
    {"many entries", 0, UINT16_MAX + 1},
};

static void zip_case_holds(void **state)
{
    const struct zip_case *t = *state;
    struct zip_writer *w = zip_writer_new(1800000000, t->offset);
    struct strbuf out = {0}, directory = {0}, text = {0};

    for (unsigned i = 0; i < t->count; i++) {
        strbuf_clear(&text);
        strbuf_printf(&text, "가/%u", i);
        zip_writer_begin(w, strbuf_span(&text), &out);
        zip_writer_add(w, strbuf_span(&text), &out);
        zip_writer_add(w, SPAN("."), &out);
        zip_writer_end(w, &out, &directory);
    }
    strbuf_add(&out, strbuf_span(&directory));
    zip_writer_finish(w, &out);

    const int fd = memfd_create("zip", 0); /* sparse */
    assert_int_equal(pwrite(fd, out.data, out.size, (off_t)t->offset), out.size);
    strbuf_clear(&text);
    strbuf_printf(&text,
                  "python3 -c 'import zipfile; z = zipfile.ZipFile(open(%d, \"rb\")); "
                  "all = z.infolist(); last = all[-1]; assert len(all) == %u; "
                  "assert z.read(last).decode() == last.filename + \".\" == \"\\uac00/%u.\"; "
                  "assert last.date_time == (2027, 1, 15, 8, 0, 0)'",
                  fd, t->count, t->count - 1);
    /* NOLINTNEXTLINE(bugprone-command-processor,cert-env33-c): a fixed command */
    assert_int_equal(system(text.data), 0);
    (void)close(fd);
    zip_writer_free(w);
    strbuf_done(&out);
    strbuf_done(&directory);
    strbuf_done(&text);
}

int main(void)
{
    enum { COUNT = COUNT_OF(cases) };
    struct CMUnitTest tests[COUNT];

    for (size_t i = 0; i < COUNT; i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = zip_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
