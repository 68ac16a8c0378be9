/* SPDX-License-Identifier: Apache-2.0 */
/* What an S3 server answers: a listing, an error, an upload's ID, and a Content-Range. */
#include <assert.h>
#include <stdint.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/repository/s3_reply.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_page(const struct s3_reply_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct span key = page->entries[i].key;
        assert(span_has_prefix(key, SPAN("p/")) && strlen(key.ptr) == key.size);
    }
}

static void check_next(const struct s3_reply_page *page)
{
    if (page->token.size > 0)
        assert(page->count == 0 && span_is(page->next, "p/a"));
    else if (!span_is_none(page->next))
        assert(span_compare(page->next, SPAN("p/a")) > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span body = span_of(bytes, size);
    struct s3_reply_page page = {0};
    uint64_t total = 0;
    if (s3_reply_objects(body, SPAN("p/"), SPAN("p/a"), &arena, &page) == 0) {
        check_page(&page);
        check_next(&page);
    }
    if (s3_reply_uploads(body, SPAN("p/"), &arena, &page) == 0)
        check_page(&page);
    const struct s3_reply_error e = s3_reply_error(body, &arena);
    assert(utf8_is_valid(span_text(e.message)) && !strpbrk(e.message, "\r\n\x1b"));
    assert(!span_is_none(s3_reply_upload_id(body, &arena)));
    assert(!s3_reply_range(body, 10, 5, &total) || total >= 15);
    return 0;
}
