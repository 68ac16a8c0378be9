/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/sip_framer.h"
#include "proto/sip/sip_msg.h"

#define FIRST  "A sip:a SIP/2.0\r\nContent-Length: 6\r\n\r\n\r\n\r\nab"
#define SECOND "B sip:a SIP/2.0\r\nX-Content-Length: 9\r\nL :\r\n 0\r\n\r\n"

/* The events of a stream that arrives in pieces of this size, as text. */
static void frame_all(struct span stream, size_t step, struct strbuf *out)
{
    CLEANUP(sip_framer_done) struct sip_framer framer = {.message_size = 0};
    for (size_t at = 0; at < stream.size; at += step) {
        struct span piece = span_first(span_from(stream, at), step), frame;
        for (enum sip_framer_event event;
             (event = sip_framer_feed(&framer, &piece, &frame)) != SIP_FRAMER_MORE;) {
            if (event == SIP_FRAMER_BAD_LENGTH || event == SIP_FRAMER_TOO_BIG) {
                strbuf_add_text(out, event == SIP_FRAMER_TOO_BIG ? "too big" : "bad length");
                return;
            }
            strbuf_add(out, event == SIP_FRAMER_PING ? SPAN("ping") : frame);
            strbuf_add_byte(out, '|');
        }
    }
    strbuf_add_text(out, sip_framer_is_inside(&framer) ? "inside" : "");
}

static void any_split(void **state)
{
    static const struct {
        const char *name, *stream, *want;
    } rows[] = {
        {"two messages", FIRST SECOND, FIRST "|" SECOND "|"},
        {"pings", "\r\n\r\n" FIRST "\r\n" SECOND "\r\n\r\n\r\n",
         "ping|" FIRST "|" SECOND "|ping|"},
        {"incomplete", SECOND "A sip:a SIP/2.0\r\nl: 5\r\n\r\nab", SECOND "|inside"},
        {"no length", "A sip:a SIP/2.0\r\n\r\n" FIRST, "bad length"},
        {"negative length", "A sip:a SIP/2.0\r\nl: -1\r\n\r\n", "bad length"},
        {"two lengths", "A sip:a SIP/2.0\r\nl: 1\r\nContent-Length: 1\r\n\r\na", "bad length"},
        {"large body", "A sip:a SIP/2.0\r\nl: 65535\r\n\r\n", "too big"},
        {"overflow", "A sip:a SIP/2.0\r\nl: 18446744073709551618\r\n\r\nab", "too big"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        for (size_t step = 1; step <= strlen(rows[i].stream); step++) {
            CLEANUP(strbuf_done) struct strbuf got = {0};
            frame_all(span_text(rows[i].stream), step, &got);
            if (!span_is(strbuf_span(&got), rows[i].want))
                fail_msg("%s in pieces of %zu: %s", rows[i].name, step, got.data);
        }
    }
}

static void endless_header(void **state)
{
    CLEANUP(strbuf_done) struct strbuf stream = {0};
    (void)state;
    while (stream.size <= SIP_MSG_SIZE_MAX)
        strbuf_add_text(&stream, "X: y\r\n");
    for (size_t step = 1; step < 4 * stream.size; step *= 50) {
        CLEANUP(strbuf_done) struct strbuf got = {0};
        frame_all(strbuf_span(&stream), step, &got);
        assert_string_equal(got.data, "too big");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_split),
        cmocka_unit_test(endless_header),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
