/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/applying.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sys/crash_note.h"
#include "base/sys/faults.h"

const char *applying_kind(const Store__Command *command)
{
    const ProtobufCFieldDescriptor *field =
        command ? protobuf_c_message_descriptor_get_field(&store__command__descriptor,
                                                          command->body_case)
                : NULL;
    return field ? field->name : "unknown";
}

void applying_begin(uint64_t index, const Store__Command *command)
{
    crash_note_set(index, applying_kind(command));
    if (command && command->body_case == STORE__COMMAND__BODY_SETTING_SET &&
        FAULT("apply.setting_crash"))
        abort();
}

void applying_end(void)
{
    crash_note_set(0, NULL);
}

static int applying_describe(char *line, size_t size, uint64_t index, const char *kind)
{
    return snprintf(line, size,
                    "presenced: crashed while applying log entry %" PRIu64
                    " (%s); if every node does, "
                    "see presenced --recover-lost-majority FILE --before %" PRIu64 "\n",
                    index, kind, index);
}

void applying_report_crashes(void)
{
    crash_note_install(applying_describe);
}
