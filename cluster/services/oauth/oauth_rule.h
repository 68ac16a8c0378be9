/* SPDX-License-Identifier: Apache-2.0 */
/* The settings that say what a token must show about its login (login_rule.h).
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "proto/auth/sso/login_rule.h"

struct check_report;
struct statedb_view;

/* The rule is empty until every node can issue such tokens. Its texts are in the arena. */
struct login_rule oauth_rule_read(const struct statedb_view *view, struct arena *arena);

/* Names the issuers whose tokens cannot meet the rule. */
void oauth_rule_check(struct check_report *c);
