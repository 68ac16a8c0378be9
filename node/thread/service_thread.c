/* SPDX-License-Identifier: Apache-2.0 */
#include "node/thread/service_thread.h"

#include "base/event/loop.h"
#include "base/net/tls_context.h"
#include "node/thread/loop_call.h"

int service_thread_init(struct service_thread *t, struct service_thread_set *set,
                        const char *name, size_t mailbox_capacity)
{
    const int rc = loop_new(name, mailbox_capacity, &t->loop);
    if (rc < 0)
        return rc;
    loop_set_owner(t->loop, t->arg);
    t->set = set;
    t->next = set->first;
    set->first = t;
    set->open_count++;
    return 0;
}

int service_thread_start(struct service_thread *t)
{
    const int rc = loop_start(t->loop);
    t->is_started = rc == 0;
    return rc;
}

static void service_thread_count_closed(void *arg)
{
    struct service_thread_set *set = arg;
    if (--set->open_count == 0)
        set->closed(set->arg);
}

void service_thread_closed(struct service_thread *t)
{
    loop_stop(t->loop);
    if (t->set->home)
        loop_call_send(t->set->home, service_thread_count_closed, t->set);
}

int service_thread_reload_all(struct service_thread_set *set, struct strbuf *why)
{
    int rc = 0;
    /* All read the same files, so the first refusal stands for the rest. */
    for (struct service_thread *t = set->first; t && rc >= 0; t = t->next) {
        if (t->server_tls)
            rc = tls_context_reload(t->server_tls, why);
        if (t->client_tls && rc >= 0)
            rc = tls_context_reload(t->client_tls, why);
    }
    return rc;
}

void service_thread_close_all(struct service_thread_set *set, struct loop *home,
                              void (*closed)(void *arg), void *arg)
{
    set->is_closing = true;
    set->home = home;
    set->closed = closed;
    set->arg = arg;
    for (struct service_thread *t = set->first; t; t = t->next)
        loop_call_send(t->loop, t->close, t->arg);
    if (!set->first && closed)
        closed(arg);
}

void service_thread_halt_all(struct service_thread_set *set)
{
    if (!set->is_closing)
        service_thread_close_all(set, NULL, NULL, NULL);
    for (struct service_thread *t = set->first; t; t = t->next) {
        if (t->is_started)
            loop_join(t->loop);
        else
            loop_run(t->loop); /* only its loop can close what the service has opened */
    }
}

void service_thread_free_all(struct service_thread_set *set)
{
    for (; set->first; set->first = set->first->next)
        loop_free(set->first->loop);
}
