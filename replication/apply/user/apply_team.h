/* SPDX-License-Identifier: Apache-2.0 */
/* Teams: sets of users who share a policy. A user's teams are listed in the counters row, which
 * every message reads anyway; the team's attributes are in its own row. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_team_change(struct apply *a, const Store__TeamChange *c);

/* The team's row, in the arena; NULL if there is no such team. */
Store__TeamRow *apply_team(struct apply *a, const char *name);
void apply_team_put(struct apply *a, const char *name, const Store__TeamRow *row);

/* Removes a deleted user from all teams. */
void apply_team_forget(struct apply *a, struct span user);
