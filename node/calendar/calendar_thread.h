/* SPDX-License-Identifier: Apache-2.0 */
/* The thread of calendar presence (calendar_context.h).
 *
 * Lifecycle: open, serve once the workers run, close before they stop, halt, free. halt and
 * free accept NULL. Threads: the main thread, except calendar_thread_ask(). */
#pragma once

struct calendar_admin_query;
struct calendar_thread;
struct im;
struct loop;
struct replica;

/* *ret_thread is set even after an error. */
int calendar_thread_open(struct replica *replica, struct calendar_thread **ret_thread);
void calendar_thread_serve(struct calendar_thread *thread, struct im *im);

/* Takes the query and returns 0, or returns a negative error. Any thread. */
int calendar_thread_ask(struct calendar_thread *thread, struct calendar_admin_query *query);

/* closed() runs on the loop `home` when the thread no longer uses the workers. */
void calendar_thread_close(struct calendar_thread *thread, struct loop *home,
                           void (*closed)(void *arg), void *arg);
void calendar_thread_halt(struct calendar_thread *thread);
void calendar_thread_free(struct calendar_thread *thread);
