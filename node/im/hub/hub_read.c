/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/hub/hub_read.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/hub/im_hub_core.h"
#include "node/im/presence/presentity.h"

enum { HUB_READ_REPORT_MS = 100 };

/* One worker's part. It has its own copy of the names, because it may outlive the hub. */
struct hub_read_call {
    struct hub_link_call call;
    struct hub_read *read;
    struct strbuf users; /* NUL-terminated */
    size_t count;
    struct {
        size_t place; /* in read->users */
        struct presence_state *state;
    } rows[];
};

/* Composing parses the XML of each session's presence, so the result is kept. */
static struct presence_state *hub_read_state(struct hub_link *link, struct span user)
{
    struct presence_state *state = hashmap_find(&link->states, user);

    if (state)
        return presence_state_ref(state);
    state = presentity_public_state(link->worker, user);
    if (state)
        (void)hashmap_set(&link->states, user, presence_state_ref(state));
    return state;
}

static void hub_read_run(struct hub_link_call *call)
{
    struct hub_read_call *c = CONTAINER_OF(call, struct hub_read_call, call);
    const char *user = c->users.data;
    for (size_t i = 0; i < c->count; i++, user += strlen(user) + 1)
        c->rows[i].state = hub_read_state(call->link, span_text(user));
    hub_link_return(call);
}

static void hub_read_done(struct hub_link_call *call, bool is_closed)
{
    const struct hub_read_call *c = CONTAINER_OF(call, struct hub_read_call, call);
    for (size_t i = 0; !is_closed && i < c->count; i++)
        c->read->states[c->rows[i].place] =
            presence_state_ref(c->rows[i].state ? c->rows[i].state : call->hub->offline);
    if (--c->read->pending == 0)
        c->read->done(c->read);
}

static void hub_read_release(struct hub_link_call *call)
{
    struct hub_read_call *c = CONTAINER_OF(call, struct hub_read_call, call);
    for (size_t i = 0; i < c->count; i++)
        presence_state_unref(c->rows[i].state);
    strbuf_done(&c->users);
    free(c);
}

void hub_read_start(struct im_hub *hub, struct hub_read *read)
{
    const unsigned worker_count = hub->im->config.worker_count;
    struct hub_read_call **calls =
        (struct hub_read_call **)mem_zeroed(worker_count, sizeof(void *));

    for (size_t i = 0; i < read->count; i++) {
        const struct span user = span_text(read->users[i]);
        struct hub_read_call **c = &calls[im_worker_of(hub->im, user)->index];
        if (!*c)
            *c = mem_zeroed(1, sizeof(**c) + read->count * sizeof((*c)->rows[0]));
        strbuf_add(&(*c)->users, span_of(user.ptr, user.size + 1));
        (*c)->rows[(*c)->count++].place = i;
    }
    for (unsigned i = 0; i < worker_count; i++) {
        if (!calls[i])
            continue;
        calls[i]->call = (struct hub_link_call){
            .run = hub_read_run, .done = hub_read_done, .release = hub_read_release};
        calls[i]->read = read;
        read->pending++;
        im_hub_call(hub, hub->links[i], &calls[i]->call);
    }
    free((void *)calls);
}

static void hub_read_reported(struct hub_link_call *call, bool is_closed)
{
    const struct hub_read_call *c = CONTAINER_OF(call, struct hub_read_call, call);
    const struct im_hub_observer *observer = &call->hub->observer;
    const char *user = c->users.data;
    (void)is_closed;

    for (size_t i = 0; observer->state_changed && i < c->count; i++, user += strlen(user) + 1)
        observer->state_changed(observer->arg, span_text(user),
                                c->rows[i].state ? c->rows[i].state : call->hub->offline);
}

static void hub_read_report(struct wheel_timer *timer, void *arg)
{
    struct hub_link *link = arg;
    struct span user;
    (void)timer;

    if (link->worker->is_closing)
        return;
    struct hub_read_call *c =
        mem_zeroed(1, sizeof(*c) + hashmap_count(&link->changed) * sizeof(c->rows[0]));
    c->call = (struct hub_link_call){.done = hub_read_reported, .release = hub_read_release};
    for (size_t at = 0; hashmap_next(&link->changed, &at, &user, NULL);) {
        strbuf_add(&c->users, user);
        strbuf_add_byte(&c->users, '\0');
        c->rows[c->count++].state = presentity_public_state(link->worker, user);
    }
    hashmap_done(&link->changed);
    link->changed = (struct hashmap){0};
    hub_link_emit(link, &c->call);
}

void hub_read_changed(struct im_worker *w, struct span user)
{
    SLIST_EACH (link, &w->hubs, entry) {
        presence_state_unref(hashmap_remove(&link->states, user));
        if (!link->wants_states || w->is_closing || w != im_worker_of(w->im, user))
            continue;
        (void)hashmap_set(&link->changed, user, link);
        if (wheel_is_set(&link->report))
            continue;
        link->report = (struct wheel_timer){.expired = hub_read_report, .arg = link};
        loop_timer_after(w->loop, &link->report, HUB_READ_REPORT_MS);
    }
}
