/* SPDX-License-Identifier: Apache-2.0 */
/* Which defaults a cluster has (setting_history.h): the former ones until every node has
 * LEVEL_SAFE_DEFAULTS, and the present ones from then on.
 *
 * A row among the settings marks the switch. The level itself would not do, because it is 0
 * between a restore and the first NodeUp. Threads: any. */
#pragma once

#include "base/util/strbuf.h"

struct statedb_view;

#define READ_DEFAULTS_MARK "store.present_defaults"

/* Returns 1 after the switch, 0 before it, or an error as in read.h. */
int read_defaults_are_present(const struct statedb_view *view);

/* Appends the value of a setting: the stored one, or else this cluster's default if
 * setting_history.h has it, or else nothing. Returns 0 or an error. */
int read_defaults_value(const struct statedb_view *view, const char *name, struct strbuf *out);
