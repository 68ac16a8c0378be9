/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <zlib.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/sip/body/body_coding.h"

static void formats_and_limit(void **state)
{
    static const struct {
        const char *name, *encoding;
        size_t size, cut;
        int format, rc;
    } rows[] = {
        {"zlib", "deflate", 100, 0, MAX_WBITS, 0},
        {"raw", "Deflate", 100, 0, -MAX_WBITS, 0},
        {"gzip", "gzip", 100, 0, MAX_WBITS + 16, 0},
        {"raw as gzip", "gzip", 100, 0, -MAX_WBITS, ERR_PROTOCOL},
        {"incomplete", "deflate", 100, 1, MAX_WBITS, ERR_PROTOCOL},
        {"at the limit", "deflate", BODY_CODING_SIZE_MAX, 0, MAX_WBITS, 0},
        {"above it", "deflate", BODY_CODING_SIZE_MAX + 1, 0, MAX_WBITS, ERR_TOO_BIG},
    };
    static Bytef plain[BODY_CODING_SIZE_MAX + 1], packed[1024];
    (void)state;
    memset(plain, 'x', sizeof(plain));
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct span body;
        z_stream z = {.next_in = plain,
                      .avail_in = (uInt)rows[i].size,
                      .next_out = packed,
                      .avail_out = sizeof(packed)};
        assert_int_equal(deflateInit2(&z, 6, Z_DEFLATED, rows[i].format, 8, 0), Z_OK);
        assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
        const struct span input = span_of(packed, z.total_out - rows[i].cut);
        assert_int_equal(deflateEnd(&z), Z_OK);
        const int rc = body_coding_decode(span_text(rows[i].encoding), input, &arena, &body);
        if (rc != rows[i].rc || (rc == 0 && !span_equal(body, span_of(plain, rows[i].size))))
            fail_msg("%s: %d", rows[i].name, rc);
    }
    assert_false(body_coding_is_known(SPAN("br")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(formats_and_limit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
