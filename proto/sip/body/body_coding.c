/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/body_coding.h"

#define ZLIB_CONST
#include <zlib.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/sip/sip_text.h"

enum { CODING_ZLIB_OR_GZIP = MAX_WBITS + 32, CODING_RAW = -MAX_WBITS }; /* inflateInit2() */

static bool coding_is_compressed(struct span encoding)
{
    return sip_text_is(encoding, "deflate") || sip_text_is(encoding, "gzip");
}

bool body_coding_is_known(struct span encoding)
{
    return encoding.size == 0 || sip_text_is(encoding, "identity") ||
           coding_is_compressed(encoding);
}

static int coding_inflate(struct span body, int format, struct arena *arena,
                          struct span *ret_body)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    z_stream stream = {.next_in = (const Bytef *)body.ptr,
                       .avail_in = (uInt)body.size,
                       .next_out = (Bytef *)strbuf_reserve(&out, BODY_CODING_SIZE_MAX + 1),
                       .avail_out = BODY_CODING_SIZE_MAX + 1};
    if (inflateInit2(&stream, format) != Z_OK)
        return ERR_PROTOCOL;
    const int status = inflate(&stream, Z_FINISH);
    const size_t size = stream.total_out;
    (void)inflateEnd(&stream);
    if (size > BODY_CODING_SIZE_MAX)
        return ERR_TOO_BIG;
    if (status != Z_STREAM_END)
        return ERR_PROTOCOL;
    *ret_body = arena_copy(arena, span_of(out.data, size));
    return 0;
}

int body_coding_decode(struct span encoding, struct span body, struct arena *arena,
                       struct span *ret_body)
{
    *ret_body = body;
    if (!coding_is_compressed(encoding))
        return 0;
    const int rc = coding_inflate(body, CODING_ZLIB_OR_GZIP, arena, ret_body);
    if (rc == ERR_PROTOCOL && sip_text_is(encoding, "deflate"))
        return coding_inflate(body, CODING_RAW, arena, ret_body);
    return rc;
}
