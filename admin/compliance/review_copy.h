/* SPDX-License-Identifier: Apache-2.0 */
/* Ends a review's copy of a text with the message's retention. The copy outlasts a retraction,
 * a destroyed room and a message that no archive takes, but no erasure, purge or expiry. A hold
 * on a party keeps it.
 *
 * Readers ask each time. The module erases lapsed copies from the leader, and rests for a
 * minute after each pass over the open reviews. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

enum review_copy_state {
    REVIEW_COPY_SHOWN,
    REVIEW_COPY_HIDDEN, /* it has expired, and waits for the grace period; also after an error
                         */
    REVIEW_COPY_LAPSED,
};

/* archive_days: the setting archive.days. */
enum review_copy_state review_copy_state(const struct statedb_view *view, uint32_t archive_days,
                                         uint64_t id, const Store__ReviewRow *row);

extern const struct services_module review_copy_module;
