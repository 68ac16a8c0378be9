/* SPDX-License-Identifier: Apache-2.0 */
/* Archive policies: per-user and per-team exceptions to the default retention
 * (policy_precedence.h). A user's own policy is in the counters row, which every message reads
 * anyway. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_policy_set(struct apply *a, const Store__ArchivePolicySet *c);

/* Gives the user these holds as their own. team: whose they were, or NULL. */
void apply_policy_hold(struct apply *a, struct span user, const Store__ArchivePolicy *holds,
                       const char *team);

/* Marks the user as a possible exception, so that retention checks the user's policy. */
void apply_policy_mark(struct apply *a, struct span user);

/* Writes the index row of a user or room again. From LEVEL_KEPT_MESSAGES on, that row is
 * written whenever read_account_is_exception() may become true, so that an observer need watch
 * no other. */
void apply_policy_announce(struct apply *a, struct span owner);

/* The user's effective policy; STANDARD if none is set. */
Store__ArchivePolicy__Kind apply_policy_of(struct apply *a, struct span user);

/* Whether the user's archive is on hold. */
bool apply_policy_holds(struct apply *a, struct span user);

/* Called when the user is removed. */
void apply_policy_forget(struct apply *a, struct span user);
