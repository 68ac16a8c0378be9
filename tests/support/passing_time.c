/* SPDX-License-Identifier: Apache-2.0 */
/* Preloaded into a node for which days are to pass. PASSING_TIME_FILE holds a native 64-bit
 * number of seconds, which is added to CLOCK_BOOTTIME and CLOCK_REALTIME. To the node, its
 * machine seems to have been suspended. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *passed_s;
static int (*next_gettime)(clockid_t, struct timespec *);

__attribute__((constructor)) static void passing_open(void)
{
    const char *path = secure_getenv("PASSING_TIME_FILE");
    const int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return;
    void *mapped = mmap(NULL, sizeof(*passed_s), PROT_READ, MAP_SHARED, fd, 0);
    if (mapped == MAP_FAILED)
        abort();
    (void)close(fd);
    passed_s = mapped;
    *(void **)&next_gettime = dlsym(RTLD_NEXT, "clock_gettime");
}

/* The asm label avoids redeclaring the C library's function. */
__attribute__((visibility("default"))) int
passing_gettime(clockid_t clock, struct timespec *ret_now) __asm__("clock_gettime");
int passing_gettime(clockid_t clock, struct timespec *ret_now)
{
    if (!next_gettime)
        return (int)syscall(SYS_clock_gettime, clock, ret_now);
    const int rc = next_gettime(clock, ret_now);
    if (rc == 0 && (clock == CLOCK_BOOTTIME || clock == CLOCK_REALTIME))
        ret_now->tv_sec += *passed_s;
    return rc;
}
