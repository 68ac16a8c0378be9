/* SPDX-License-Identifier: Apache-2.0 */
/* log_output: a reader that stalls loses counted lines and blocks nobody. */
#include "tests/support/unit.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/sys/log_output.h"
#include "base/sys/metric.h"

enum { LINE_SIZE = 1024, LINE_COUNT = 3 * LOG_OUTPUT_QUEUE_MAX / LINE_SIZE };

static void every_line_is_written_or_counted(void **state)
{
    static char line[LINE_SIZE], buffer[LINE_SIZE];
    int ends[2];
    (void)state;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    const int former = dup(STDERR_FILENO);
    (void)dup2(ends[1], STDERR_FILENO);
    log_output_start();
    for (int i = 0; i < LINE_COUNT; i++)
        log_output_write(span_of(line, sizeof(line)));
    const size_t lost = (size_t)metric_sum("presenced_log_lines_lost_total");
    for (size_t left = (LINE_COUNT - lost) * LINE_SIZE; left > 0;)
        left -= (size_t)read(ends[0], buffer, sizeof(buffer));
    uint64_t reported = 0;
    while (lost > 0 && reported == 0)
        reported = log_output_take_lost();
    log_output_stop();
    (void)dup2(former, STDERR_FILENO);
    assert_in_range(lost, 1, LINE_COUNT - LOG_OUTPUT_QUEUE_MAX / LINE_SIZE);
    assert_int_equal(reported, lost);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_line_is_written_or_counted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
