/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's work in a restored cluster, one step at a time:
 *
 *   - asks whether the original runs (restore_probe.h), and records the verdict;
 *   - opens the link to each peer that has answered, with a full sync;
 *   - creates each of the original's redundancy groups once its nodes have joined.
 *
 * The record holds all progress, and every step can be repeated, so a new leader continues.
 * These are open() and close() of a services_module; free() the state. Threads: the admin loop.
 */
#pragma once

struct services_context;

void *restore_watch_open(struct services_context *services);
void restore_watch_close(void *state);
