/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/hub/hub_read.h"

#include <stdlib.h>

#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/hub/im_hub_core.h"
#include "node/im/presence/presentity.h"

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

static void hub_read_run(struct hub_link_call *call)
{
    struct hub_read_call *c = CONTAINER_OF(call, struct hub_read_call, call);
    const char *user = c->users.data;
    for (size_t i = 0; i < c->count; i++, user += strlen(user) + 1)
        c->rows[i].state = presentity_public_state(call->link->worker, span_text(user), NULL);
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
