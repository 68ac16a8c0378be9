/* SPDX-License-Identifier: Apache-2.0 */
/* Derives a user's directory entry from a SCIM User resource, and finds the account that has
 * its names. Errors and threads as in scim_request.h. */
#pragma once

#include "cluster/services/core/check_report.h"
#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/scim/scim_request.h"

/* Whether the user is a resource of the request's source; whether the source has deleted it. */
bool scim_entry_is_owned(const struct scim_request *r, const Admin__EndUser *user);
bool scim_entry_has_left(struct scim_request *r, const Admin__EndUser *user);

/* Makes the user one whom the source has deleted. */
void scim_entry_leave(struct scim_request *r, Admin__EndUser *user);

/* Warns of deleted users who are enabled, as their source can no longer disable them. */
void scim_entry_check_leavers(struct check_report *report);

/* The source's user with this id. NULL without an error: there is none. */
Admin__EndUser *scim_entry_find(struct scim_request *r, const char *id, struct arena *arena);

/* Sets the user ID, the IM address, the mail address, the directory URI and the UPN. */
void scim_entry_fill_names(struct scim_request *r, const json_t *resource,
                           Admin__EndUser *user);

/* Sets the fields that are no names to log in with. */
void scim_entry_fill_profile(struct scim_request *r, const json_t *resource,
                             Admin__EndUser *user);

/* Leaves out a mail address that is another user's name. `former` may be NULL. */
void scim_entry_yield_mail(struct scim_request *r, const Admin__EndUser *former,
                           Admin__EndUser *user);

/* For a POST: the existing account that the new user takes over. NULL without an error: the
 * user gets a new account. */
Admin__EndUser *scim_entry_match(struct scim_request *r, const Admin__EndUser *wanted);

/* Stages the removal of the user's names from the source's take_over. A name that stayed there
 * would give the account to the next person of that name. */
bool scim_entry_use_up_names(struct scim_request *r, const Admin__EndUser *user);

/* An account that the source has deleted, changed so that it gives up the names that the user
 * wants. NULL without an error: none has them. `former` may be NULL. */
Admin__EndUser *scim_entry_set_aside(struct scim_request *r, const Admin__EndUser *former,
                                     const Admin__EndUser *wanted, Admin__EndUser **ret_leaver);

/* False if the user's new address still forwards to a renamed user of somebody else, whose
 * messages the user would then get. */
bool scim_entry_may_have_address(struct scim_request *r, const Admin__EndUser *former,
                                 const Admin__EndUser *user);

/* Whether the account has a role, also while it is disabled. True if it cannot be read. */
bool scim_entry_has_role(const struct scim_request *r, const Admin__EndUser *user);
