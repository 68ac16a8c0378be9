/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/crash_note.h"

#include <signal.h>
#include <unistd.h>

#include "base/util/macros.h"

static const int crash_note_signals[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};
static struct sigaction crash_note_former[COUNT_OF(crash_note_signals)];
static crash_note_format_fn crash_note_format;

static _Thread_local volatile uint64_t crash_note_number;
static _Thread_local const char *volatile crash_note_name;

void crash_note_set(uint64_t number, const char *name)
{
    crash_note_number = number;
    crash_note_name = name;
}

/* Bypasses the log, whose locks the crashed thread may hold. */
static void crash_note_signalled(int number, siginfo_t *info, void *context)
{
    char line[256];
    (void)context;
    const int size = crash_note_name ? crash_note_format(line, sizeof(line), crash_note_number,
                                                         crash_note_name)
                                     : 0;
    if (size > 0) {
        const ssize_t written = write(STDERR_FILENO, line, MIN((size_t)size, sizeof(line) - 1));
        (void)written;
    }
    for (size_t i = 0; i < COUNT_OF(crash_note_signals); i++)
        if (crash_note_signals[i] == number)
            (void)sigaction(number, &crash_note_former[i], NULL);
    if (info->si_code <= 0) /* it was sent; a faulting instruction repeats by itself */
        (void)raise(number);
}

void crash_note_install(crash_note_format_fn format)
{
    const struct sigaction action = {.sa_sigaction = crash_note_signalled,
                                     .sa_flags = SA_SIGINFO | SA_ONSTACK};
    crash_note_format = format;
    for (size_t i = 0; i < COUNT_OF(crash_note_signals); i++)
        (void)sigaction(crash_note_signals[i], &action, &crash_note_former[i]);
}
