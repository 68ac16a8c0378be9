/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a log entry: refused, or a command that formats to bytes of the same size
 * which parse to the same command. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/util/strbuf.h"
#include "replication/raft/command.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct command_header h, again_h;
    Store__Command *command = NULL, *again = NULL;
    struct strbuf first = {0}, second = {0};
    struct arena arena = {0};

    if (command_parse(span_of(data, size), &arena, &h, &command) < 0) {
        arena_done(&arena);
        return 0;
    }
    if (command_format(&first, &h, command) < 0 || first.size != size)
        abort();
    if (command_parse(strbuf_span(&first), &arena, &again_h, &again) < 0 ||
        command_format(&second, &again_h, again) < 0 ||
        !span_equal(strbuf_span(&first), strbuf_span(&second)))
        abort();
    strbuf_done(&first);
    strbuf_done(&second);
    arena_done(&arena);
    return 0;
}
