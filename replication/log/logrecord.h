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
 *                                       (statecheck.h), be32 crc
 *   identity   be32 group, 'i'          u8 format 1, be64 node id, be32 crc, node name
 *
 * Each crc is CRC-32C over the key and the rest of the value, so a value under the wrong key is
 * detected too. Pure. Parsed spans point into the input. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum { LOGRECORD_KEY_SIZE = 12, LOGRECORD_HEADER_SIZE = 13 };

struct logrecord {
    uint64_t term;
    uint8_t type;
    struct span payload;
};

struct logrecord_vote {
    uint64_t term;
    uint64_t voted_for;
};

struct logrecord_snapshot {
    uint64_t index; /* 0: no snapshot */
    uint64_t term;
    uint64_t configuration_index;
    uint64_t first_index;
    uint64_t stamp_us;
    struct span configuration;
};

struct logrecord_identity {
    uint64_t node_id;
    struct span node_name;
};

void logrecord_key(char key[LOGRECORD_KEY_SIZE], uint32_t group, uint64_t index);
/* Returns the index, or 0 if the key is not a log key of this group. */
uint64_t logrecord_parse_key(struct span key, uint32_t group);
/* Clears key and sets it to a metadata key: 'v', 's', 'a', 'c' or 'i'. */
void logrecord_meta_key(struct strbuf *key, uint32_t group, char what);

/* These clear value and fill it. */
void logrecord_format(struct strbuf *value, struct span key, const struct logrecord *r);
void logrecord_format_vote(struct strbuf *value, struct span key,
                           const struct logrecord_vote *v);
void logrecord_format_snapshot(struct strbuf *value, struct span key,
                               const struct logrecord_snapshot *s);
/* For the aside and condemned records: a log index. */
void logrecord_format_place(struct strbuf *value, struct span key, uint64_t index);
void logrecord_format_identity(struct strbuf *value, struct span key,
                               const struct logrecord_identity *i);

/* Return 0, or ERR_CORRUPT. */
int logrecord_parse(struct span value, struct span key, struct logrecord *ret_record);
int logrecord_parse_vote(struct span value, struct span key, struct logrecord_vote *ret_vote);
int logrecord_parse_snapshot(struct span value, struct span key,
                             struct logrecord_snapshot *ret_snapshot);
int logrecord_parse_place(struct span value, struct span key, uint64_t *ret_index);
int logrecord_parse_identity(struct span value, struct span key,
                             struct logrecord_identity *ret_identity);
