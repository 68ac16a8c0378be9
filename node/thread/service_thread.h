/* SPDX-License-Identifier: Apache-2.0 */
/* The life cycle of a thread that runs one service, such as SIP or calendar polling.
 *
 * The service embeds the struct, and calls service_thread_init() and service_thread_start().
 * The node closes, halts and frees a set of threads together, also after a failed start.
 *
 * Threads: the main thread, unless stated. */
#pragma once

#include <stddef.h>

struct loop;
struct strbuf;
struct tls_context;

struct service_thread {
    /* Set by the service. close() runs on its thread, and leads to service_thread_closed(). */
    void (*close)(void *arg);
    void *arg;
    struct tls_context *server_tls, *client_tls; /* borrowed, to reload them; or NULL */

    struct loop *loop; /* its owner is arg */
    struct service_thread_set *set;
    struct service_thread *next;
    bool is_started;
};

/* Zeroed is empty. */
struct service_thread_set {
    struct service_thread *first;
    bool is_closing;
    size_t open_count;
    struct loop *home;
    void (*closed)(void *arg);
    void *arg;
};

/* Creates the loop as loop_new() does, and adds the thread to the set. */
int service_thread_init(struct service_thread *t, struct service_thread_set *set,
                        const char *name, size_t mailbox_capacity);
int service_thread_start(struct service_thread *t);

/* On the service's thread: the service has closed, so its loop stops. */
void service_thread_closed(struct service_thread *t);

/* Reloads the certificates. On failure the old ones stay in use. */
int service_thread_reload_all(struct service_thread_set *set, struct strbuf *why);

/* Closes the services, and then calls closed() on the loop `home`; at once if there are none.
 */
void service_thread_close_all(struct service_thread_set *set, struct loop *home,
                              void (*closed)(void *arg), void *arg);

/* Waits for the threads, closing first if necessary. */
void service_thread_halt_all(struct service_thread_set *set);

/* Frees the loops: after the halt, once nothing posts to them, and before the services are
 * freed. */
void service_thread_free_all(struct service_thread_set *set);
