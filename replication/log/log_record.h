/* SPDX-License-Identifier: Apache-2.0 */
/* Record formats of the log database: entries and metadata.
 *
 *   log        be32 group, be64 index   be64 term, u8 type, be32 crc, payload
 *   vote       be32 group, 'v'          be64 term, be64 voted for, be32 crc
 *   snapshot   be32 group, 's'          be64 index, term, configuration index, first index
 *                                       of the log, highest stamp (us); be32 crc,
 *                                       configuration (membership.h)
 *   aside      be32 group, 'a'          be64 index of the staged state (statedb_dir.h),
 *                                       be32 crc
 *   condemned  be32 group, 'c'          be64 index at which the state diverged
 *                                       (state_check.h), be32 crc
 *   offered    be32 group, 'o'          be64 last index when this node offered its vote
 *   positions  be32 group, 'p'          the members' positions (positions.h)
 *   identity   be32 group, 'i'          u8 format 1, be64 node id, be32 crc, node name
 *
 * Each crc is CRC-32C over the key and the rest of the value, so a value under the wrong key is
 * detected too. Pure. Parsed spans point into the input. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum { LOG_RECORD_KEY_SIZE = 12, LOG_RECORD_HEADER_SIZE = 13 };

struct log_record {
    uint64_t term;
    uint8_t type;
    struct span payload;
};

struct log_record_vote {
    uint64_t term;
    uint64_t voted_for;
};

struct log_record_snapshot {
    uint64_t index; /* 0: no snapshot */
    uint64_t term;
    uint64_t configuration_index;
    uint64_t first_index;
    uint64_t stamp_us;
    struct span configuration;
};

struct log_record_identity {
    uint64_t node_id;
    struct span node_name;
};

void log_record_key(char key[LOG_RECORD_KEY_SIZE], uint32_t group, uint64_t index);
/* Returns the index, or 0 if the key is not a log key of this group. */
uint64_t log_record_parse_key(struct span key, uint32_t group);
/* Clears key and sets it to a metadata key: 'v', 's', 'a', 'c', 'o', 'p' or 'i'. */
void log_record_meta_key(struct strbuf *key, uint32_t group, char what);

/* These clear value and fill it. */
void log_record_format(struct strbuf *value, struct span key, const struct log_record *r);
void log_record_format_vote(struct strbuf *value, struct span key,
                            const struct log_record_vote *v);
void log_record_format_snapshot(struct strbuf *value, struct span key,
                                const struct log_record_snapshot *s);
/* For the aside and condemned records: a log index. */
void log_record_format_place(struct strbuf *value, struct span key, uint64_t index);
void log_record_format_identity(struct strbuf *value, struct span key,
                                const struct log_record_identity *i);

/* Return 0, or ERR_CORRUPT. */
int log_record_parse(struct span value, struct span key, struct log_record *ret_record);
int log_record_parse_vote(struct span value, struct span key, struct log_record_vote *ret_vote);
int log_record_parse_snapshot(struct span value, struct span key,
                              struct log_record_snapshot *ret_snapshot);
int log_record_parse_place(struct span value, struct span key, uint64_t *ret_index);
int log_record_parse_identity(struct span value, struct span key,
                              struct log_record_identity *ret_identity);
