/* SPDX-License-Identifier: Apache-2.0 */
/* presenced --salvage and --verify-table: offline work on a damaged state. Both print their
 * result and return the process's exit status. */
#pragma once

struct node_config;

/* Replaces the state with its readable rows (replication/state/salvage.h), or with an empty one
 * if the log still has every entry. If the log is lost, replaces that instead (log_salvage.h).
 * The original is kept beside it. */
int node_salvage_run(const struct node_config *config);

/* With "-", prints a line "0", then reads paths from standard input and prints each one's
 * status. */
int node_salvage_verify_table(const char *path);
