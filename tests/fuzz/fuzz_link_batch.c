/* SPDX-License-Identifier: Apache-2.0 */
/* link_batch_next() on any bytes: what it yields lies inside of them, and protobuf reads the
 * same messages. */
#include <assert.h>
#include <presenced/link/v1/link.pb-c.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/link/link_batch.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* Whether protobuf finds so many messages in each channel, if it reads the bytes at all. */
static bool fuzz_agrees(struct span bytes, const size_t *counts)
{
    Link__Batch *read = link__batch__unpack(NULL, bytes.size, (const uint8_t *)bytes.ptr);
    const bool is_same = !read || (read->n_store == counts[LINK_BATCH_STORE] &&
                                   read->n_live == counts[LINK_BATCH_LIVE] &&
                                   read->n_stream == counts[LINK_BATCH_STREAM]);
    if (read)
        link__batch__free_unpacked(read, NULL);
    return is_same;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct cursor in = cursor_of(bytes, size);
    enum link_batch_channel channel;
    struct span message;
    struct strbuf again = {0};
    size_t counts[LINK_BATCH_STREAM + 1] = {0};
    int rc;
    while ((rc = link_batch_next(&in, &channel, &message)) == 1) {
        assert((const uint8_t *)message.ptr + message.size <= bytes + size);
        link_batch_add(&again, channel, message);
        counts[channel]++;
    }
    assert(fuzz_agrees(strbuf_span(&again), counts));
    assert(rc < 0 || fuzz_agrees(span_of(bytes, size), counts));
    strbuf_done(&again);
    return 0;
}
