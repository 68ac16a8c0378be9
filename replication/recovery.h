/* SPDX-License-Identifier: Apache-2.0 */
/* Forced recovery: one node continues alone after a majority of voters is permanently lost.
 * Runs offline, on the data directory of a stopped node.
 *
 * No entry is removed, because an acknowledged write may exist only on this disk, unless the
 * operator names one that stops every node: it is dropped with all later ones. Two entries
 * are appended in a new, higher term: the other nodes are lost (ClusterRecover), and this node
 * is the only voter. At the next start it becomes leader and commits them with all earlier
 * entries.
 *
 * Data that only the others had is lost. A lost node that restarts and reaches this one stops
 * permanently (replica_exclude()). Until then two of them could form their own majority, so the
 * operator must keep them off.
 *
 * Blocks on the disk. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "presenced/store/v1/row.pb-c.h"

struct recovery; /* opaque */
struct replica_config;

struct recovery_report {
    const char *domain; /* strings are valid until recovery_close() */
    const char *const *lost;
    size_t lost_count;
    uint64_t last_index, last_term; /* of the log */
    uint64_t stamp_us;              /* highest timestamp in the log */
    uint64_t dropped_count;         /* entries after last_index */
    const char *dropped;            /* one line for each kind of them: "3 message_put" */
    bool has_handed_over; /* its vote, so its partner may have committed alone (pair.h) */
};

/* Opens the store in config's data_dir, with its node id and name. On failure a sentence is
 * added to why. Errors as replica_open(), and ERR_INVALID if there is nothing to recover.
 * before: the first entry to drop; 0: none. */
int recovery_open(const struct replica_config *config, uint64_t before,
                  struct recovery **ret_recovery, struct strbuf *why);
void recovery_close(struct recovery *r); /* NULL is fine */

void recovery_describe(const struct recovery *r, struct recovery_report *ret_report);

/* Writes the two entries, synced: all or nothing. They get the log's time, because this node's
 * clock is judged only when it starts. */
int recovery_commit(struct recovery *r, struct strbuf *why);

/* The payloads of the two entries. takeover: NULL, except in a takeover (pair.h). Pure. */
void recovery_format(uint64_t node_id, uint64_t stamp_us, Store__PairTakeover *takeover,
                     struct strbuf *command, struct strbuf *members);
