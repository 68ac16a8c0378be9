/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a logo's data URL, and as its file. */
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/http/data_image.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(strbuf_done) struct strbuf decoded = {0}, url = {0}, again = {0};
    const struct span input = span_of(data, size);

    if (data_image_read(input, &decoded) && span_index(input, '"') < size)
        abort();
    if (data_image_write(input, &url) &&
        !(data_image_read(strbuf_span(&url), &again) && span_equal(strbuf_span(&again), input)))
        abort();
    return 0;
}
