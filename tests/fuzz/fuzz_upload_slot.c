/* SPDX-License-Identifier: Apache-2.0 */
/* Paths, queries and ranges of requests for files: an id is digits and nothing else, no query
 * that we have not signed lets a file be put, and a part lies within the whole. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/cleanup.h"
#include "proto/auth/upload_slot.h"
#include "proto/http/http_range.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void fuzz_slot(struct span in)
{
    static const uint8_t key[UPLOAD_SLOT_KEY_SIZE] = {1};
    struct upload_slot slot = {.id = SPAN("0123456789abcdef0123456789abcdef"), .size = 5};
    struct span id;
    if (upload_slot_parse(in, &id) == 0) {
        assert(id.size == UPLOAD_SLOT_ID_SIZE);
        assert(span_index(id, '.') == id.size && span_index(id, '/') == id.size);
    }
    assert(!upload_slot_allows(in, &slot, 0, key));
}

static void fuzz_download(struct span in)
{
    static const uint8_t key[UPLOAD_SLOT_KEY_SIZE] = {1};
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span name = upload_slot_name(in, &arena);
    assert(!upload_slot_is_ticket(in, SPAN("id"), SPAN("a@b"), "account", 0, key));
    assert(upload_slot_extension(name, SPAN("exe .tar.gz")).size <= name.size);
}

static void fuzz_range(struct span in)
{
    uint64_t from = 0, part = 0;
    const enum http_range_outcome outcome = http_range_parse(in, 1000, &from, &part);
    assert(from <= 1000 && part <= 1000 - from);
    assert(outcome != HTTP_RANGE_PART || part > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    fuzz_slot(span_of(bytes, size));
    fuzz_download(span_of(bytes, size));
    fuzz_range(span_of(bytes, size));
    return 0;
}
