/* SPDX-License-Identifier: Apache-2.0 */
/* load_gauge.h on processes of our own: a child, living and reaped, counts with its parent. */
#include "tests/support/unit.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "tests/bench/load/load_gauge.h"

enum { SPIN_US = 150000, MEMORY = 32 << 20 };

/* Uses CPU and memory, says so, and stays until it is told to go. */
static void child(int ready, int go)
{
    char *memory =
        mmap(NULL, MEMORY, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    for (int i = 0; i < MEMORY; i += 4096)
        memory[i] = 1;
    while (load_gauge_own_us() < SPIN_US)
        ;
    char byte = 'x';
    (void)!write(ready, &byte, 1);
    (void)!read(go, &byte, 1);
    _exit(0);
}

static void children_count(void **state)
{
    (void)state;
    int ready[2], go[2];
    char byte;
    struct load_gauge before, during, after;
    const int pid = (int)getpid();
    assert_int_equal(pipe(ready) | pipe(go), 0);
    load_gauge_read(&pid, 1, &before);
    const pid_t one = fork();
    assert_true(one >= 0);
    if (one == 0)
        child(ready[1], go[0]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    load_gauge_read(&pid, 1, &during);
    assert_int_equal(write(go[1], "x", 1), 1);
    assert_int_equal(waitpid(one, NULL, 0), one);
    load_gauge_read(&pid, 1, &after);

    const uint64_t least_us = SPIN_US * 3 / 4; /* the kernel counts in ticks */
    const uint64_t begin_us = before.user_us + before.sys_us;
    assert_true(during.user_us + during.sys_us >= begin_us + least_us);
    assert_true(after.user_us + after.sys_us >= begin_us + least_us);
    assert_true(during.cpu_us >= before.cpu_us + SPIN_US);
    assert_true(after.cpu_us >= before.cpu_us + least_us);
    assert_true(before.pss_kb > 0);
    assert_true(during.pss_kb >= before.pss_kb + MEMORY / 1024 / 2);
    assert_true(after.pss_kb < during.pss_kb);
}

static void nobody_is_nothing(void **state)
{
    (void)state;
    struct load_gauge gauge = {1, 1, 1, 1, 1};
    load_gauge_read(NULL, 0, &gauge);
    assert_int_equal(gauge.cpu_us + gauge.user_us + gauge.sys_us + gauge.pss_kb, 0);
    const int pid = INT32_MAX;
    load_gauge_read(&pid, 1, &gauge);
    assert_int_equal(gauge.pss_kb, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(children_count),
        cmocka_unit_test(nobody_is_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
