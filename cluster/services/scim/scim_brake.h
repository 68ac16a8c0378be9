/* SPDX-License-Identifier: Apache-2.0 */
/* Stops a SCIM source that disables too many users, or empties too many teams.
 *
 * The limits are those of an LDAP sync (directory_sync.h). SCIM has no runs, so the losses of
 * an hour are added up, for users, groups and memberships each. After a request is refused, all
 * further losses of that kind are too, until an administrator confirms them.
 *
 * Threads: the admin loop, except for the check. */
#pragma once

#include "cluster/services/core/check_report.h"
#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/scim/scim_request.h"

/* Adds the new count to r->batch, or refuses the request. count_all() returns how many the
 * source has now. It may be slow, and is called only near the limit. */
bool scim_brake_allows(struct scim_request *r, enum directory_sync_subject subject, size_t lost,
                       size_t (*count_all)(struct scim_request *r));

/* Adds the operations that lift the limits for a day, or that forget a removed source. */
void scim_brake_confirm(struct object_batch *batch, const Admin__ScimSource *source);
void scim_brake_forget(struct object_batch *batch, const Admin__ScimSource *source);

/* A finding for each source that is stopped. */
void scim_brake_check(struct check_report *report);
