/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the file of `presencectl config`. What is accepted can be written. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/config/config_writer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct config_file_cluster *clusters = NULL;

    if (config_file_parse(span_of(data, size), &arena, &clusters, &text) == 0)
        config_writer_cluster(clusters, &text);
    if (text.size == 0)
        abort();
    return 0;
}
