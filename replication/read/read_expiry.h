/* SPDX-License-Identifier: Apache-2.0 */
/* What has expired by its age, in a cluster that has had a grace period (read_grace.h).
 *
 * A scope is one of the three below, or the address of a user's or a room's archive. Readers
 * hide what is older than the scope's horizon. That follows from today's policy and the time of
 * the last round, so a corrected value shows everything again, and appliers may use it too.
 *
 * Each round marks the horizon with the grace clock, and lowers the earlier marks to it. A mark
 * whose period is over says what may be erased. An archive that has ever had another horizon
 * than the standard one has marks of its own.
 *
 * Functions return 0 or an error. Threads: any. */
#pragma once

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "base/util/utc_time.h"
#include "replication/read/read_grace.h"

#define READ_EXPIRY_ARCHIVES SPAN("/archives") /* those with the standard policy */
#define READ_EXPIRY_RECORD   SPAN("/record")
#define READ_EXPIRY_FILES    SPAN("/files")

/* The horizon for an age in days. Both are 0 if nothing expires. */
static inline uint64_t read_expiry_before_us(uint64_t now_us, uint64_t days)
{
    return days > 0 && now_us > days * UTC_TIME_DAY_US ? now_us - days * UTC_TIME_DAY_US : 0;
}

/* The rule that applies to a user's or a room's archive. */
struct read_expiry_rule {
    Store__ArchivePolicy__Kind kind;
    uint32_t days;      /* of the kind DAYS */
    uint64_t purged_us; /* 0 under a hold */
    bool has_own_expiry;
};
int read_expiry_rule(const struct statedb_view *view, struct span owner,
                     struct read_expiry_rule *ret_rule);

/* How long the rule keeps a message; 0: forever. */
uint32_t read_expiry_days(const struct read_expiry_rule *rule, uint32_t standard_days);

struct read_expiry_horizon {
    uint64_t before_us; /* 0: nothing is hidden */
    uint64_t hint;      /* the log index at which that time probably is; 0: unknown */
    bool is_standard;   /* an archive without marks of its own */
};
int read_expiry_horizon(const struct statedb_view *view, struct span scope,
                        struct read_expiry_horizon *ret_horizon);

/* What is older may be erased; 0 after an error. Without a grace period, that is all that is
 * older than expired_us, the caller's horizon. */
uint64_t read_expiry_erasable_us(const struct statedb_view *view, struct span scope,
                                 uint64_t expired_us);

/* Whether an archive was on hold within the last period, so that its records and files must not
 * be erased yet. Returns 1, 0 or an error. */
int read_expiry_was_held(const struct statedb_view *view, struct span owner);

void read_expiry_key(struct strbuf *key, uint32_t group, struct span scope);
