/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/rpc/bulk_file.h"

struct file_case {
    const char *name, *method, *text;
    const char *read; /* the columns, then each row and warning; or the refusal */
};

static const struct file_case cases[] = {
    {"aliases", "InsertUsers", "sn;uid;Shoe\nLee;ann;7\n", "name last_name -Shoe|2 ann Lee"},
    {"no_header", "DeleteUsers", "ann\n\nbob\n", "name|1 ann|3 bob"},
    {"windows_domain", "DeleteUsers", "CORP\\ann\no\\27neil\n",
     "name|1 ann|2 o\\27neil|1 CORP\\ann is read as ann, without its Windows domain"},
    {"vcards", "ImportContacts",
     "a@x,b@y,G,text/directory,3.0,BEGIN:VCARD\nFN:A, B\nEND:VCARD\n",
     "user_id contact_id group_name info|1 a@x b@y G BEGIN:VCARD\nFN:A, B\nEND:VCARD"},
    {"blank", "DeleteUsers", " \n", "the file is empty"},
    {"encrypted", "SetSipCredentials", "USER ID,DIGEST CREDENTIALS,USER PKID\na,b,c\n",
     "this is an export of Unified CM, whose digest credentials are encrypted"},
};

static void describe(struct bulk_file *f, struct strbuf *out)
{
    for (size_t i = 0; i < f->n_columns; i++)
        strbuf_printf(out, "%s%s", i ? " " : "", f->columns[i]);
    for (size_t i = 0; i < f->n_ignored_columns; i++)
        strbuf_printf(out, " -%s", f->ignored_columns[i]);
    assert_true(bulk_file_read_part(f, SIZE_MAX));
    assert_true(f->is_at_end);
    for (size_t i = 0; i < f->n_rows; i++) {
        strbuf_printf(out, "|%u%s", f->rows[i]->line, f->rows[i]->error);
        for (size_t k = 0; k < f->rows[i]->n_cells; k++)
            strbuf_printf(out, " %s", f->rows[i]->cells[k]);
    }
    for (size_t i = 0; i < f->n_warnings; i++)
        strbuf_printf(out, "|%u %s", f->warnings[i]->line, f->warnings[i]->message);
}

static void reading(void **state)
{
    const struct file_case *c = *state;
    CLEANUP(bulk_file_done) struct bulk_file f = {0};
    CLEANUP(strbuf_done) struct strbuf read = {0};
    FILE *file = fmemopen(UNCONST(c->text), strlen(c->text), "r");

    assert_true(bulk_file_open(&f, bulk_file_table_of(c->method), file, NULL));
    if (bulk_file_refusal(&f))
        strbuf_add_text(&read, bulk_file_refusal(&f));
    else
        describe(&f, &read);
    assert_string_equal(read.data, c->read);
    (void)fclose(file);
}

static void parts_hold_every_row_once(void **state)
{
    CLEANUP(bulk_file_done) struct bulk_file f = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    uint32_t line = 0;

    (void)state;
    for (int i = 0; i < 1234; i++)
        strbuf_printf(&text, "u%d\n", i);
    FILE *file = fmemopen(text.data, text.size, "r");
    assert_true(bulk_file_open(&f, &bulk_file_removals, file, NULL));
    for (size_t rows_max = 7; !f.is_at_end; rows_max = SIZE_MAX) {
        assert_true(bulk_file_read_part(&f, rows_max));
        assert_true(f.n_rows <= MIN(rows_max, (size_t)500));
        for (size_t i = 0; i < f.n_rows; i++) {
            line++;
            assert_int_equal(f.rows[i]->line, line);
        }
    }
    assert_int_equal(line, 1234);
    assert_int_equal(f.readable_count, 1234);
    (void)fclose(file);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 1];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = reading, .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(parts_hold_every_row_once);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
