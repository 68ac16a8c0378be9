/* SPDX-License-Identifier: Apache-2.0 */
/* The IM domains of the cluster: the default one, given to `cluster init`, and those with a
 * Domain object. Domains are passed in prepared form (address.h). Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"

/* In the arena; NULL before `cluster init`. */
const char *directory_domain_default(const struct statedb_view *view, struct arena *arena);

bool directory_domain_is_served(const struct statedb_view *view, struct span domain);

/* Whether its users log in by LDAP bind, so that SCRAM is not offered. */
bool directory_domain_uses_ldap(const struct statedb_view *view, struct span domain);

/* All of them, the default one first, in the arena. Empty before `cluster init`. */
struct directory_domain_list {
    const char **names;
    size_t count;
};
struct directory_domain_list directory_domain_all(const struct statedb_view *view,
                                                  struct arena *arena);

/* The stage hook of the kind. */
bool directory_domain_stage(struct object_edit *edit);
