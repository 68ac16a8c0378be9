/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/stop_watchdog.h"

enum { STATUS = 7, HOUR_MS = 3600 * 1000 };

static void blocked_process_exits_and_logs_why(void **state)
{
    char text[1024] = "";
    int ends[2], status = 0;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        (void)dup2(ends[1], STDERR_FILENO);
        (void)stop_watchdog_start(1, STATUS);
        for (;;)
            (void)pause();
    }
    (void)close(ends[1]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), STATUS);
    assert_true(read(ends[0], text, sizeof(text) - 1) > 0);
    assert_non_null(strstr(text, "shutdown timed out"));
    (void)close(ends[0]);
}

static void finished_shutdown_does_not_wait_for_the_limit(void **state)
{
    (void)state;
    struct stop_watchdog *w = stop_watchdog_start(HOUR_MS, STATUS);
    assert_non_null(w);
    stop_watchdog_step(w, "store");
    stop_watchdog_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blocked_process_exits_and_logs_why),
        cmocka_unit_test(finished_shutdown_does_not_wait_for_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
