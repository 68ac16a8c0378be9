/* SPDX-License-Identifier: Apache-2.0 */
/* The scenarios, each in the file load_<name>.c. Each fills a zeroed world, runs, and returns
 * 0, or an error when it could not run to its end; the caller reports and releases. */
#pragma once

#include "tests/bench/load/load_report.h"

int load_signin_run(struct load_world *w, const struct load_options *o);
int load_idle_run(struct load_world *w, const struct load_options *o);
int load_chat_run(struct load_world *w, const struct load_options *o);
int load_fanout_run(struct load_world *w, const struct load_options *o);
int load_befriend_run(struct load_world *w, const struct load_options *o);
int load_presence_run(struct load_world *w, const struct load_options *o);
int load_queue_run(struct load_world *w, const struct load_options *o);
int load_churn_run(struct load_world *w, const struct load_options *o);
int load_archive_run(struct load_world *w, const struct load_options *o);
int load_refuge_run(struct load_world *w, const struct load_options *o);
int load_office_run(struct load_world *w, const struct load_options *o);
int load_workday_run(struct load_world *w, const struct load_options *o);
int load_bursts_run(struct load_world *w, const struct load_options *o);
int load_room_run(struct load_world *w, const struct load_options *o);
