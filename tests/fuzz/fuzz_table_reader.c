/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a table: line numbers grow and cells are UTF-8. Any bytes as a cell: it is
 * exported in a form that reads back unchanged and does not begin a formula. Any text as a
 * vCard: its nickname is short UTF-8. */
#include <assert.h>
#include <stdint.h>

#include "admin/bulk/bulk_vcard.h"
#include "base/table/table_reader.h"
#include "base/util/utf8.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void fuzz_check_row(const struct table_reader *t, int rc)
{
    assert(rc > 0 ? t->cells[0].size > 0 : t->error.size > 0);
    for (size_t i = 0; rc > 0 && i < t->layout->column_count; i++)
        assert(utf8_is_valid(t->cells[i]) && t->cells[i].size <= TABLE_READER_CELL_MAX);
}

static void fuzz_table(struct span in, size_t positional_count)
{
    static const struct table_column columns[] = {
        {"USER ID", "user", .is_required = true},
        {"PASSWORD", NULL, .is_verbatim = true},
        {.name = "TITLE"},
    };
    const struct table_layout layout = {columns, 3, positional_count, in.size % 3 == 0,
                                        in.size % 5 == 0};
    struct table_reader t;
    size_t line = 0;
    const bool is_open = table_reader_open(&t, &layout, in, NULL) == 0;
    assert(is_open || t.error.size > 0);
    for (int rc; is_open && (rc = table_reader_next(&t)) != 0; line = t.line) {
        assert(t.line > line);
        fuzz_check_row(&t, rc);
    }
    table_reader_done(&t);
}

static void fuzz_round_trip(struct span cell)
{
    struct strbuf out = {0};
    struct csv_reader r;
    csv_write_record(&out, (const struct span[]){SPAN("a"), cell}, 2);
    csv_reader_init(&r, strbuf_span(&out));
    const int rc = csv_reader_next(&r);
    assert(rc == 1 && r.field_count == 2 && span_equal(csv_unguard(r.fields[1]), cell));
    assert(r.fields[1].size == 0 || !memchr("=+-@", r.fields[1].ptr[0], 4));
    csv_reader_done(&r);
    strbuf_done(&out);
}

static void fuzz_vcard(struct span vcard)
{
    struct strbuf nickname = {0};
    bulk_vcard_nickname(vcard, &nickname);
    assert(nickname.size <= 2 * BULK_VCARD_VALUE_MAX + 4 &&
           utf8_is_valid(strbuf_span(&nickname)));
    strbuf_done(&nickname);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (utf8_is_valid(span_of(bytes, size)))
        fuzz_vcard(span_of(bytes, size));
    fuzz_table(span_of(bytes, size), size % 2 ? 2 : 0);
    fuzz_round_trip(span_of(bytes, size));
    return 0;
}
