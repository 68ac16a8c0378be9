/* SPDX-License-Identifier: Apache-2.0 */
/* Counts what a change of retention would hide, or what is hidden now (read_expiry.h).
 * Threads: any that runs no loop. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/retention.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct cluster_settings;
struct statedb_view;

enum {
    RETENTION_SIZE_PART_MS = 1000, /* for the archives, the record and the files each */
    RETENTION_SIZE_PURGED_MAX = 100,
};

struct retention_size_query {
    const struct statedb_view *view;
    const char *data_dir;
    const struct cluster_settings *settings; /* after the change; NULL: count what is hidden */
    const Store__ArchivePolicySet *policy;   /* may be NULL; its users include rooms */
};

/* Returns 0 or a read error. The texts are in the arena. */
int retention_size_count(const struct retention_size_query *query, struct arena *arena,
                         Admin__RetentionSize *ret_size);
