/* SPDX-License-Identifier: Apache-2.0 */
/* Takes back an import of contacts, in two passes over its journal. Removing a roster item ends
 * the subscriptions in both directions (RFC 6121, 2.5.2). So the first pass only takes back
 * nicknames, groups and subscriptions, and the second removes the new items that are then
 * empty.
 *
 * index: the log index of the entry, whose users may have been renamed since. Admin loop only.
 */
#pragma once

#include "base/util/hashmap.h"
#include "cluster/services/jobs/job_run.h"

void undo_contact_revert(struct job_run *run, const Admin__JobChange *change, uint64_t index);

/* pruned: the items that this step removes. */
void undo_contact_prune(struct job_run *run, const Admin__JobChange *change, uint64_t index,
                        struct hashmap *pruned);
