/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves and contacts the endpoints that the families of a run have collected, 16 at a time.
 * Each address of a name is tried. It starts no attempt after 10 s, and so blocks for at
 * most 16. What was not tried is a warning. Threads: the check thread. */
#pragma once

#include "cluster/services/core/check_report.h"

#define CHECK_REACH_RESERVED_FIX                                                               \
    "set dns.servers, or add the name to the setting check.ignored_hosts"

void check_reach_run(struct check_report *report);

/* Whether the list, separated by spaces, has the host or a domain above it. Pure. */
bool check_reach_is_listed(const char *list, const char *host);

/* Whether its top-level domain is reserved (RFC 6761), so that the system's resolver
 * is not expected to know it. Kubernetes and Active Directory do serve ".local". Pure. */
bool check_reach_is_reserved(const char *host);
