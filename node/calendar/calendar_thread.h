/* SPDX-License-Identifier: Apache-2.0 */
/* The thread of calendar presence (calendar_context.h).
 *
 * It serves once the workers run, and must close before they stop.
 *
 * Threads: the main thread, except calendar_thread_ask(). */
#pragma once

struct calendar_admin_query;
struct calendar_thread;
struct im;
struct replica;
struct service_thread_set;

/* *ret_thread is set even after an error. */
int calendar_thread_open(struct replica *replica, struct service_thread_set *threads,
                         struct calendar_thread **ret_thread);
void calendar_thread_serve(struct calendar_thread *thread, struct im *im);

/* Takes the query and returns 0, or returns a negative error. Any thread. */
int calendar_thread_ask(struct calendar_thread *thread, struct calendar_admin_query *query);

/* After service_thread_free_all(). NULL is allowed. */
void calendar_thread_free(struct calendar_thread *thread);
