/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the enabled feeds while this node is the leader and the egress gate is open. Each has a
 * thread for its rounds (pgfeed_send.h). After a round, the position and the error go into the
 * feed's replicated state. A failed round is repeated, after a pause of up to 15 s.
 *
 * Threads: the admin loop. */
#pragma once

struct pgfeed_runner;
struct services_context;

struct pgfeed_runner *pgfeed_runner_new(struct services_context *services);

/* Starts the rounds that are due, and cancels those that must not go on. Returns whether any
 * feed runs here or has yet to end. */
bool pgfeed_runner_poll(struct pgfeed_runner *runner);

/* As close and free of services_module.h. */
void pgfeed_runner_close(struct pgfeed_runner *runner);
void pgfeed_runner_free(struct pgfeed_runner *runner);
