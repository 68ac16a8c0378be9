/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the compliance record (docs/internals/adr/0022-the-compliance-record.md).
 *
 * A row's position is the log index of its entry, so a message that is also in an archive has
 * the same number there. Rows appear in the order of their positions and of their stamp_us.
 *
 * Ownership, threads and errors as in read.h. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

#define READ_COMPLIANCE_SETTING "compliance.record_all"

enum {
    /* In MessagePut.kind, whose lowest byte is the type. The front end sets it for a chat state
     * or a receipt, so a message that nobody has examined is recorded. */
    READ_COMPLIANCE_NO_CONTENT = 0x800,
    READ_COMPLIANCE_TYPE_MASK = 0xff,
};

/* Whether a MessagePut.kind is that of a message with content. */
static inline bool read_compliance_is_content(uint32_t kind)
{
    return (kind & READ_COMPLIANCE_TYPE_MASK) <= STORE__COMPLIANCE_ROW__TYPE__ERROR &&
           !(kind & READ_COMPLIANCE_NO_CONTENT);
}

void read_compliance_state_key(struct strbuf *key, uint32_t group);
void read_compliance_file_key(struct strbuf *key, uint32_t group, struct span id);
/* In the family origin_ids: this client's download of the file has been recorded. So a client
 * counts once in each KEYSPACE_BUCKET_US. */
void read_compliance_download_key(struct strbuf *key, uint32_t group, struct span id,
                                  const char *client_address, const char *user,
                                  uint64_t now_us);

/* The stored state, or an empty one. Returns 1 if anybody is recorded now, or 0. */
int read_compliance_state(const struct statedb_view *view, Store__ComplianceState *ret_state);
/* The same as a flag; true after an error. */
bool read_compliance_is_on(const struct statedb_view *view);

/* Whether a message of this MessagePut.kind between two JIDs is recorded; true after an
 * error. */
bool read_compliance_covers(const struct statedb_view *view, uint32_t kind, struct span from,
                            struct span to);
/* Whether a download by this client would be recorded; true after an error. */
bool read_compliance_covers_download(const struct statedb_view *view, struct span id,
                                     const char *client_address, const char *user,
                                     uint64_t now_us);

/* The rows with after < position <= last, in order, at most max. */
typedef bool (*read_compliance_fn)(uint64_t position, const Store__ComplianceRow *row,
                                   void *arg);
struct read_compliance_range {
    uint64_t after, last;
    size_t max;
};
int read_compliance_rows(const struct statedb_view *view, struct read_compliance_range range,
                         read_compliance_fn each, void *arg);
int read_compliance_row(const struct statedb_view *view, uint64_t position,
                        Store__ComplianceRow **ret_row);

/* The position of the newest row; 0: there is none. Returns 0 or an error. */
int read_compliance_last(const struct statedb_view *view, uint64_t *ret_position);
/* The position after which the rows with stamp_us >= since_us begin. Returns 0 or an error. */
int read_compliance_find(const struct statedb_view *view, uint64_t since_us,
                         uint64_t *ret_after);

/* The time from which a row's age is counted. */
static inline uint64_t read_compliance_date_us(const Store__ComplianceRow *row)
{
    return row->is_imported && row->sent_us ? row->sent_us : row->stamp_us;
}

/* Returns 1 if a hold keeps the row, or if it is a download of a file that is kept; or 0.
 * is_for_erasure: so does the grace period of a removal, or after a hold. */
int read_compliance_is_kept(const struct statedb_view *view,
                            const Store__ComplianceState *state,
                            const Store__ComplianceRow *row, uint64_t position,
                            bool is_for_erasure);
/* Returns 1 if the row is older than before_us and not kept, or 0. */
int read_compliance_is_expired(const struct statedb_view *view, const Store__ComplianceRow *row,
                               uint64_t position, uint64_t before_us);
/* The same for the record's horizon (read_expiry.h). */
int read_compliance_is_hidden(const struct statedb_view *view, const Store__ComplianceRow *row,
                              uint64_t position);

bool read_compliance_is_file_id(struct span id);
/* Returns the ID of the next upload whose URL is in the text, and advances the text; SPAN_NONE
 * at its end. The scheme and the host are ignored, because a cluster has many names. */
struct span read_compliance_next_file(struct span *text);

/* Finds an uploaded file that the record keeps. ret_row may be NULL. */
int read_compliance_file(const struct statedb_view *view, struct span id,
                         Store__ComplianceFileRow **ret_row);
