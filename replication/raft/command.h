/* SPDX-License-Identifier: Apache-2.0 */
/* Log entry format: a fixed-size header, then one packed Store__Command (store.proto). Entries
 * must stay readable permanently, so a new layout needs a new format number.
 *
 *   offset  0 u8  format, 1          16 u64 proposer node
 *           1 u8  level              24 u64 proposer epoch
 *           2 u8  zero × 2           32 u64 sequence
 *           4 u32 group              40 u64 oldest unanswered sequence
 *           8 u64 leader's stamp, µs
 *
 * The level identifies the first version that supports the command as written; an older one
 * would compute a different state. A command is therefore malformed while any node lacks its
 * level (NodeUp.level, applier.h).
 *
 * Numbers are big-endian. A command is accepted only at the length our encoder gives it, which
 * excludes NUL bytes in text and repeated fields. All text is UTF-8 (RFC 3629). Pure; threads:
 * any. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.cases.h"
#include "presenced/store/v1/store.pb-c.h"

enum {
    COMMAND_HEADER_SIZE = 48,
    COMMAND_FORMAT = 1,
    /* The highest level that this version supports. Raise it in each release that adds a
     * command or a field, or changes a command's effect (command_level.h). */
    COMMAND_LEVEL = 6,
    COMMAND_SIZE_MAX = 1 << 20, /* bytes of a packed command, without the header */
    /* Memory limit of an unpacked command. An import of 1,000 users takes about 1 MB; only
     * crafted input needs more than the limit. */
    COMMAND_MEMORY_MAX = 16 << 20,
};

/* A pointer to a command with this body: STORE_COMMAND(USER_PUT, user_put, &body). The command
 * lives until the end of the enclosing block, and borrows the body. A tag and a field that do
 * not belong together do not compile. */
#define STORE_COMMAND(what, field, value)                                                      \
    (&(const Store__Command){.base = {.descriptor = &store__command__descriptor},              \
                             .body_case = STORE_COMMAND_##what##_##field,                      \
                             {.field = (value)}})

struct command_header {
    uint8_t level;
    uint32_t group;
    uint64_t stamp_us; /* set by the leader; decreases only at a TimeSet */
    uint64_t proposer_node;
    uint64_t proposer_epoch;
    uint64_t sequence;          /* per proposer, from 1 */
    uint64_t oldest_unanswered; /* results of lower sequences may be forgotten */
};

/* Adds header and command to out. ERR_TOO_BIG when the command exceeds COMMAND_SIZE_MAX;
 * then nothing is added. */
int command_format(struct strbuf *out, const struct command_header *header,
                   const Store__Command *command);

/* Sets one field of the header of a formatted entry (at least COMMAND_HEADER_SIZE bytes). */
void command_stamp(void *entry, uint64_t stamp_us);
void command_propose(void *entry, uint64_t node, uint64_t epoch, uint64_t sequence,
                     uint64_t oldest_unanswered);

/* Reads the header alone: 0, or ERR_PROTOCOL. */
int command_parse_header(struct span entry, struct command_header *ret_header);

/* Returns 0 and the command, allocated in the arena; ERR_TOO_BIG if it exceeds a limit;
 * ERR_PROTOCOL if it is malformed. */
int command_parse(struct span entry, struct arena *arena, struct command_header *ret_header,
                  Store__Command **ret_command);
