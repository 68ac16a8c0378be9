/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/applying.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys/faults.h"
#include "base/util/macros.h"

static const int applying_signals[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};
static struct sigaction applying_former[COUNT_OF(applying_signals)];

static _Thread_local volatile uint64_t applying_index; /* 0: none */
static _Thread_local volatile unsigned applying_case;

static const char *applying_name(unsigned body_case)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(&store__command__descriptor, body_case);
    return field ? field->name : "unknown";
}

const char *applying_kind(const Store__Command *command)
{
    return applying_name(command ? command->body_case : 0);
}

void applying_begin(uint64_t index, const Store__Command *command)
{
    applying_index = index;
    applying_case = command ? command->body_case : 0;
    if (applying_case == STORE__COMMAND__BODY_SETTING_SET && FAULT("apply.setting_crash"))
        abort();
}

void applying_end(void)
{
    applying_index = 0;
}

/* Bypasses the log, whose locks the crashed thread may hold. */
static void applying_crashed(int number, siginfo_t *info, void *context)
{
    char line[256];
    (void)context;
    const int size = snprintf(
        line, sizeof(line),
        "presenced: crashed while applying log entry %" PRIu64 " (%s); if every node does, "
        "see presenced --recover-lost-majority FILE --before %" PRIu64 "\n",
        applying_index, applying_name(applying_case), applying_index);
    if (applying_index > 0 && size > 0) {
        const ssize_t written = write(STDERR_FILENO, line, MIN((size_t)size, sizeof(line) - 1));
        (void)written;
    }
    for (size_t i = 0; i < COUNT_OF(applying_signals); i++)
        if (applying_signals[i] == number)
            (void)sigaction(number, &applying_former[i], NULL);
    if (info->si_code <= 0) /* it was sent; a faulting instruction repeats by itself */
        (void)raise(number);
}

void applying_report_crashes(void)
{
    const struct sigaction action = {.sa_sigaction = applying_crashed,
                                     .sa_flags = SA_SIGINFO | SA_ONSTACK};
    for (size_t i = 0; i < COUNT_OF(applying_signals); i++)
        (void)sigaction(applying_signals[i], &action, &applying_former[i]);
}
