/* SPDX-License-Identifier: Apache-2.0 */
/* The spool file on any bytes: records lie within the input, and a record appended to any
 * prefix is found. */
#include <assert.h>
#include <stdint.h>

#include "node/im/spool/spool_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_record(const struct spool_file_record *record, void *arg)
{
    const struct span *all = arg;
    assert(record->payload.ptr == all->ptr + record->offset);
    assert(record->offset + record->payload.size <= all->size);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct spool_file file = {.fd = -1};

    strbuf_add(&file.pending, span_of(bytes, size));
    (void)spool_file_add(&file, SPOOL_FILE_MESSAGE, SPAN("last"));
    struct span all = strbuf_span(&file.pending);
    const struct spool_file_scan scan = spool_file_parse(all, check_record, &all);
    assert(scan.end > size && scan.damaged_size <= size);
    spool_file_close(&file);
    return 0;
}
