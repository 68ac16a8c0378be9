/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/sys/log_ring.h"

struct seen {
    size_t count, size;
    uint64_t last_us;
    char last[LOG_RING_LINE_MAX + 1];
};

static void see(const struct log_ring_line *line, void *arg)
{
    struct seen *seen = arg;
    seen->count++;
    seen->size += strlen(line->text);
    seen->last_us = line->wall_us;
    (void)snprintf(seen->last, sizeof(seen->last), "%s", line->text);
}

static void see_numbered(const struct log_ring_line *line, void *arg)
{
    const struct seen *seen = arg;
    assert_int_equal(strtoull(line->text, NULL, 10), line->wall_us);
    assert_int_equal(line->level, line->wall_us % 4);
    assert_true(seen->count == 0 || line->wall_us == seen->last_us + 1);
    see(line, arg);
}

static void the_newest_lines_remain_whole_and_in_order(void **state)
{
    struct seen seen = {0};
    char text[256];
    (void)state;

    for (unsigned n = 1; n <= 20000; n++) {
        (void)snprintf(text, sizeof(text), "%u%*s", n, (int)(n % 199), "");
        log_ring_add(n, (enum log_level)(n % 4), span_text(text));
    }
    log_ring_walk(see_numbered, &seen);
    assert_int_equal(seen.last_us, 20000);
    assert_in_range(seen.size + 17 * seen.count, LOG_RING_SIZE - 256, LOG_RING_SIZE);
}

static void a_long_line_is_cut_between_characters(void **state)
{
    struct strbuf text = {0};
    struct seen seen = {0};
    (void)state;

    while (text.size < 2 * (size_t)LOG_RING_LINE_MAX)
        strbuf_add_text(&text, "\xe2\x82\xac");
    log_ring_add(1, LOG_LEVEL_INFO, strbuf_span(&text));
    log_ring_walk(see, &seen);
    assert_int_equal(strlen(seen.last), LOG_RING_LINE_MAX / 3 * 3);
    strbuf_done(&text);
}

static void the_request_of_an_admin_call_is_left_out(void **state)
{
    struct seen seen = {0};
    (void)state;

    log_info("admin: call ended", LOG_STR("method", "Send"), LOG_STR("request", "text"));
    log_ring_walk(see, &seen);
    assert_string_equal(seen.last, "admin: call ended method=\"Send\"");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_newest_lines_remain_whole_and_in_order),
        cmocka_unit_test(a_long_line_is_cut_between_characters),
        cmocka_unit_test(the_request_of_an_admin_call_is_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
