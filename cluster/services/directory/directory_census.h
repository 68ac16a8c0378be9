/* SPDX-License-Identifier: Apache-2.0 */
/* Counts, by domain, the accounts for which a SCRAM mechanism would refuse the right password:
 * those that an LDAP bind checks, and those that were imported with only some verifiers.
 * Accounts that cannot log in anyway do not count.
 *
 * Pure; initialize to zero. */
#pragma once

#include "cluster/services/directory/directory_login.h"

struct directory_census_domain;

struct directory_census {
    struct directory_census_domain *domains; /* only those that have had such an account */
};

enum directory_census_step : int8_t { DIRECTORY_CENSUS_REMOVE = -1, DIRECTORY_CENSUS_ADD = 1 };

void directory_census_count(struct directory_census *census, struct span address,
                            struct directory_login_facts facts,
                            enum directory_census_step step);

struct directory_census_result {
    unsigned kinds;  /* SCRAM_VERIFIER_BIT()s that every account with a local password has */
    bool has_synced; /* an account is synced from LDAP */
};

/* An empty domain stands for all. */
struct directory_census_result directory_census_of(const struct directory_census *census,
                                                   struct span domain);

/* Replaces the content of `to`. */
void directory_census_copy(struct directory_census *to, const struct directory_census *from);

void directory_census_done(struct directory_census *census);
