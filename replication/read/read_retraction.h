/* SPDX-License-Identifier: Apache-2.0 */
/* What retractions leave besides their tombstones (apply_retraction.h): unfinished searches,
 * and digests that keep a restore or an import from bringing the message back.
 *
 * Errors as in read.h. Threads: any. */
#pragma once

#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* Replaces the key with that of the next unfinished search, and after the last with that of the
 * first. Returns 1, or 0 if there is none. */
int read_retraction_next(const struct statedb_view *view, struct strbuf *key);

/* These set a name for KEYSPACE_DELETION_RETRACTED: that of a deleted tombstone, and that of a
 * message which its retraction did not find. */
void read_retraction_tombstone_name(struct strbuf *name, const Store__MessageRow *m);
void read_retraction_missing_name(struct strbuf *name, struct span from, struct span to,
                                  struct span id);

/* Whether a message that is not stored was retracted or moderated: 1 or 0. index: the one that
 * it had; 0: unknown. */
int read_retraction_covers(const struct statedb_view *view, const Store__MessageRow *m,
                           uint64_t index);
