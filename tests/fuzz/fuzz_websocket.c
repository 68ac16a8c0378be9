/* SPDX-License-Identifier: Apache-2.0 */
/* Frames of any bytes: cut anywhere, the same events come out, no message is longer than the
 * limit or other than UTF-8, and nothing follows an end. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/utf8.h"
#include "proto/http/websocket.h"
#include "tests/support/cuts.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

enum { FUZZ_MESSAGE_MAX = 200 };

static void fuzz_check(const struct websocket_event *e, struct strbuf *log)
{
    assert(e->payload.size <= FUZZ_MESSAGE_MAX);
    assert(e->kind != WEBSOCKET_TEXT || utf8_is_valid(e->payload));
    strbuf_printf(log, "%d %d ", (int)e->kind, (int)e->code);
    strbuf_add(log, e->payload);
}

static void fuzz_run(struct span in, size_t step, struct strbuf *log)
{
    struct websocket w = {.message_max = FUZZ_MESSAGE_MAX};
    struct websocket_event e = {0};
    bool is_over = false;
    for (size_t at = 0; at < in.size; at += step) {
        websocket_feed(&w, span_first(span_from(in, at), step));
        while (websocket_next(&w, &e) == 1) {
            assert(!is_over);
            is_over = e.kind == WEBSOCKET_CLOSE || e.kind == WEBSOCKET_FAILED;
            fuzz_check(&e, log);
        }
    }
    websocket_done(&w);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    cuts_check(span_of(bytes, size), fuzz_run);
    return 0;
}
