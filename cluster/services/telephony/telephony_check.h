/* SPDX-License-Identifier: Apache-2.0 */
/* The findings of `presencectl check` that need no other cluster. */
#pragma once

#include "cluster/services/core/check_report.h"

struct directory_index_query;
struct statedb_view;

enum { TELEPHONY_CHECK_NAMES_SIZE = 160 };

/* Users who share a problem: their number and the first few names. Initialize to zero. */
struct telephony_check_tally {
    size_t count, named_count;
    char names[TELEPHONY_CHECK_NAMES_SIZE];
};

void telephony_check_count(struct telephony_check_tally *tally, const char *name);

/* Tallies the enabled local users whom the query's filters leave. Returns 0 or a storage error.
 */
int telephony_check_select(const struct statedb_view *view,
                           const struct directory_index_query *filters,
                           struct telephony_check_tally *ret_tally);

/* Adds a warning "PLACE: N users PROBLEM: names", unless the tally is empty. Returns its count.
 */
size_t telephony_check_report(struct check_report *c, const char *id,
                              const struct telephony_check_tally *tally, const char *place,
                              const char *problem, const char *fix);

/* Reports default listeners that could not be opened at startup. Admin loop. */
void telephony_check_listeners(struct check_report *c);

/* On a telephony cluster: users enabled for IM, and users without an IM server. Any thread. */
void telephony_check_users(struct check_report *c);
