/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the stored state of spooled messages (Spooled in store.proto). Threads and errors as in
 * read.h. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;
struct strbuf;

enum {
    READ_SPOOL_NEAR = 256, /* rows searched on each side of Spooled.applied_index */
    READ_SPOOL_FAR = 4096, /* the same, if the session has changed nodes */
};

/* The sequence number of the last committed message of a node's spool; 0 if there is none. */
int read_spool_committed(const struct statedb_view *view, uint64_t node_id,
                         uint64_t *ret_sequence);

/* When the store last learned of a refused resumption of the user; 0: never, or unknown. */
uint64_t read_spool_refused_us(const struct statedb_view *view, struct span user);

/* ArchiveRow.origin_hash for a message; never 0. It lets a search skip a row without reading
 * its message. */
uint32_t read_spool_origin_hash(const Store__MessagePut *put);

/* A hash of a payload without its <delay/>, which a client may add when it resends (XEP-0198).
 */
uint32_t read_spool_body_hash(struct span body);

/* Searches the sender's stored messages for one with the ID and content of `put`: under the
 * same number in the same session or, with may_be_resent, from another session. Looks at up to
 * before_max rows before Spooled.applied_index and after_max rows after it. Returns 1 and the
 * log index, 0, or an error. */
int read_spool_original(const struct statedb_view *view, const Store__MessagePut *put,
                        size_t before_max, size_t after_max, uint64_t *ret_index);

/* A spooled message has the time at which it was accepted, but archives are ordered by the time
 * of the commit. For each minute in which such messages were committed, a row of the cluster
 * has the earliest of their times. This sets the key of that row. */
void read_spool_minute_key(struct strbuf *key, uint32_t group, uint64_t committed_us);
/* Sets *ret_us to a time before which all messages older than `us` were committed. That is
 * `us`, unless some were spooled. Returns 0 or an error. */
int read_spool_committed_by(const struct statedb_view *view, uint64_t us, uint64_t *ret_us);
