/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a dump: records cover the file, and no record's fields exceed it. */
#include <assert.h>

#include "base/table/pgcopy.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void fuzz_record(struct pgcopy_format format, struct span line)
{
    struct pgcopy_record record = {0};
    const int rc = pgcopy_split(format, line, &record);
    size_t total = 0;

    for (size_t i = 0; rc == 0 && i < record.count; i++) {
        uint64_t us = 0;
        assert(record.fields[i].ptr[record.fields[i].size] == '\0');
        total += record.fields[i].size;
        if (pgcopy_time(record.fields[i], &us) == 0)
            assert(us < UINT64_C(253500000000000000)); /* just after the year 9999 */
    }
    assert(total <= line.size);
    strbuf_done(&record.text);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct span rest = span_of(bytes, size);
    const struct pgcopy_format format = pgcopy_detect(rest);

    for (size_t next; (next = pgcopy_record_size(format, rest)) > 0;
         rest = span_from(rest, next)) {
        assert(next <= rest.size && rest.ptr[next - 1] == '\n');
        fuzz_record(format, span_first(rest, next));
    }
    fuzz_record(format, rest);
    return 0;
}
