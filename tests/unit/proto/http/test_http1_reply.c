/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/http/http1_reply.h"

static const struct reply_case {
    const char *name, *bytes, *location, *body;
    int result;
} reply_cases[] = {
    {"length", "HTTP/1.1 302 Found\r\nA:\r\nLOCATION: /x\r\nContent-Length: 2\r\n\r\nok", "/x",
     "ok", 1},
    {"chunks",
     "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\n\r\n", "",
     "ab", 1},
    {"truncated", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\no", "", "o", 0},
    {"another protocol", "SSH-2.0\r\n", "", "", ERR_PROTOCOL},
};

static void replies_are_read_byte_by_byte(void **state)
{
    (void)state;
    for (const struct reply_case *c = reply_cases; c < reply_cases + COUNT_OF(reply_cases);
         c++) {
        CLEANUP(http1_reply_done) struct http1_reply r = {0};
        int rc = 0;
        for (const char *at = c->bytes; *at && rc == 0; at++)
            rc = http1_reply_feed(&r, span_of(at, 1));
        if (rc != c->result || !span_is(strbuf_span(&r.location), c->location) ||
            !span_is(strbuf_span(&r.body), c->body))
            fail_msg("%s: %d", c->name, rc);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(replies_are_read_byte_by_byte)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
