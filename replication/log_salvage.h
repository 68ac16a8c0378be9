/* SPDX-License-Identifier: Apache-2.0 */
/* Begins a new Raft log from the state of a stopped node whose log is lost.
 *
 * The new log starts after the state's last entry, and gets the later entries of the old log as
 * far as they can be read. A node with other members has still forgotten votes and entries. So
 * its new log is marked as lost, and serves only for a forced recovery (recovery.h).
 *
 * Blocks on the disk. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct raftdb_config;

/* Whether the log is damaged, has lost writes, or ends before the state. */
bool log_salvage_is_needed(const struct raftdb_config *log, const char *data_dir);

struct log_salvage_report {
    uint64_t last_index;
    uint64_t stamp_us; /* of that entry, or of one shortly before; 0: unknown */
    bool has_members;  /* the caller sets it if it knows of other members */
};

/* Writes the new log to the directory `draft`. Returns 0, or an error and a sentence in why. */
int log_salvage_write(const struct raftdb_config *log, const char *data_dir, const char *draft,
                      struct log_salvage_report *report, struct strbuf *why);
