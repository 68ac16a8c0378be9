/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_gauge.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/util/macros.h"
#include "base/util/mem.h"

enum { FILE_MAX = 4096, PROCESSES_MAX = 65536 };

struct gauge_process {
    int pid, parent;
    uint64_t user, sys; /* clock ticks */
    uint64_t children;  /* the part of both that is from children that have ended */
    bool is_watched;
};

/* Reads a file of /proc/PID; false: the process is gone. */
static bool gauge_file(int pid, const char *name, char *text)
{
    char path[64];
    (void)snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const ssize_t size = read(fd, text, FILE_MAX - 1);
    (void)close(fd);
    text[MAX(size, 0)] = '\0';
    return size > 0;
}

/* proc(5), stat: pid (comm) state ppid … utime 14, stime 15, cutime 16, cstime 17. */
static bool gauge_process_read(int pid, struct gauge_process *ret)
{
    char text[FILE_MAX];
    if (!gauge_file(pid, "stat", text))
        return false;
    char *word = strrchr(text, ')'); /* a name may have anything in it */
    uint64_t fields[18] = {0};
    for (int i = 3; word && i < 18; i++) {
        word = strchr(word, ' ');
        if (word)
            fields[i] = strtoull(++word, NULL, 10);
    }
    *ret = (struct gauge_process){.pid = pid,
                                  .parent = (int)fields[4],
                                  .user = fields[14] + fields[16],
                                  .sys = fields[15] + fields[17],
                                  .children = fields[16] + fields[17]};
    return word != NULL;
}

/* Clock ticks are too coarse for a short run. */
static uint64_t gauge_cpu_us(int pid)
{
    clockid_t clock = 0;
    struct timespec used;
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0)
        return 0;
    return (uint64_t)used.tv_sec * 1000000 + (uint64_t)used.tv_nsec / 1000;
}

static uint64_t gauge_pss_kb(int pid)
{
    char text[FILE_MAX];
    if (!gauge_file(pid, "smaps_rollup", text))
        return 0;
    const char *line = strstr(text, "\nPss:");
    return line ? strtoull(line + strlen("\nPss:"), NULL, 10) : 0;
}

static size_t gauge_processes(struct gauge_process *all)
{
    DIR *folder = opendir("/proc");
    size_t count = 0;
    const struct dirent *entry;
    while (folder && count < PROCESSES_MAX && (entry = readdir(folder)) != NULL) {
        const long pid = strtol(entry->d_name, NULL, 10);
        if (pid > 0 && gauge_process_read((int)pid, &all[count]))
            count++;
    }
    if (folder)
        (void)closedir(folder);
    return count;
}

/* Marks what descends from what is marked; false: there was nothing left to mark. */
static bool gauge_spread(struct gauge_process *all, size_t count)
{
    bool has_spread = false;
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < count && !all[i].is_watched; k++)
            if (all[k].is_watched && all[k].pid == all[i].parent)
                all[i].is_watched = has_spread = true;
    return has_spread;
}

static uint64_t gauge_loopback_bytes(void)
{
    char text[32] = "";
    const int fd = open("/sys/class/net/lo/statistics/tx_bytes", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    const ssize_t size = read(fd, text, sizeof(text) - 1);
    (void)close(fd);
    return size > 0 ? strtoull(text, NULL, 10) : 0;
}

void load_gauge_read(const int *pids, unsigned pid_count, struct load_gauge *ret_gauge)
{
    struct load_gauge gauge = {.loopback_bytes = gauge_loopback_bytes()};
    const uint64_t tick_us = 1000000 / (uint64_t)sysconf(_SC_CLK_TCK);
    struct gauge_process *all = mem_zeroed(PROCESSES_MAX, sizeof(*all));
    const size_t count = pid_count ? gauge_processes(all) : 0;
    for (size_t i = 0; i < count; i++)
        for (unsigned k = 0; k < pid_count; k++)
            all[i].is_watched |= all[i].pid == pids[k];
    while (gauge_spread(all, count))
        ;
    for (size_t i = 0; i < count; i++)
        if (all[i].is_watched) {
            gauge.cpu_us += gauge_cpu_us(all[i].pid) + all[i].children * tick_us;
            gauge.user_us += all[i].user * tick_us;
            gauge.sys_us += all[i].sys * tick_us;
            gauge.pss_kb += gauge_pss_kb(all[i].pid);
        }
    free(all);
    *ret_gauge = gauge;
}

uint64_t load_gauge_own_us(void)
{
    struct rusage usage;
    (void)getrusage(RUSAGE_SELF, &usage);
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}
