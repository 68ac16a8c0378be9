/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what an empty node does, from the answers of its seeds (ADR 14).
 *
 * What must hold: of nodes with the same seeds, at most one founds a cluster, and none does
 * while a seed is silent or belongs to a cluster.
 *
 * Pure. */
#pragma once

#include <stddef.h>

#include "base/util/strbuf.h"
#include "presenced/link/v1/formation.pb-c.h"

struct formation_plan_seed {
    const char *label;            /* HOST:PORT */
    bool is_own_address;          /* the node file lists that host in `addresses` too */
    const Link__SeedState *state; /* NULL: no answer */
    const char *failure;          /* then why */
};

enum formation_plan_step { FORMATION_PLAN_WAIT, FORMATION_PLAN_FOUND, FORMATION_PLAN_JOIN };

struct formation_plan {
    enum formation_plan_step step;
    bool has_member;  /* a seed belongs to a cluster of this domain */
    size_t seed;      /* JOIN: through which */
    const char *hint; /* WAIT: what an administrator can do; static */
};

/* attempt rotates among the seeds that could enroll this node. For WAIT, appends why. */
struct formation_plan formation_plan_make(const Link__SeedState *self,
                                          const struct formation_plan_seed *seeds, size_t count,
                                          size_t attempt, struct strbuf *why);
