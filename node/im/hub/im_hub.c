/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/hub/im_hub.h"

#include <assert.h>
#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/hub/im_hub_core.h"
#include "node/im/record/record_table_core.h"

struct im_hub *im_hub_open(struct im *im, struct loop *loop)
{
    struct im_hub *hub = mem_zeroed(1, sizeof(*hub));
    hub->im = im;
    hub->loop = loop;
    hub->peers.self =
        (struct record_peers_node){im->config.node_id, im->config.node_epoch, true};
    hub->offline = presence_state_new(&(struct presence_state){0});
    hub->links = (struct hub_link **)mem_zeroed(im->config.worker_count, sizeof(void *));
    for (unsigned i = 0; i < im->config.worker_count; i++)
        hub->links[i] = hub_link_attach(hub, loop, im->workers[i]);
    return hub;
}

/* ---- Calls ------------------------------------------------------------------------------ */

struct hub_link *im_hub_link(const struct im_hub *hub, struct span actor)
{
    assert(!hub->closed);
    return hub->links[im_worker_of(hub->im, actor)->index];
}

void im_hub_call(struct im_hub *hub, struct hub_link *link, struct hub_link_call *call)
{
    call->hub = hub;
    LIST_INSERT_HEAD(&hub->calls, call, entry);
    hub->call_count++;
    hub_link_post(link, call);
}

static void im_hub_unlist(struct im_hub *hub, struct hub_link_call *call)
{
    LIST_REMOVE(call, entry);
    hub->call_count--;
}

void im_hub_receive(struct hub_link_call *call)
{
    if (!call->hub->closed) {
        if (call->run)
            im_hub_unlist(call->hub, call);
        call->done(call, false);
    }
    call->release(call);
}

/* ---- Tables and nodes ------------------------------------------------------------------- */

struct record_table *im_hub_open_table(struct im_hub *hub,
                                       const struct record_table_config *config)
{
    assert((int)config->kind < RECORD_TABLE_KINDS && !hub->tables[config->kind]);
    struct record_table *t = record_table_new(hub->im, hub->loop, config, false);
    hub->tables[config->kind] = t;
    for (size_t i = 0; i < hub->peers.count; i++)
        record_table_set_peer(t, hub->peers.nodes[i]);
    return t;
}

void im_hub_set_peer(struct im_hub *hub, struct record_peers_node node)
{
    record_peers_update(&hub->peers, node);
    for (size_t i = 0; i < RECORD_TABLE_KINDS; i++)
        if (hub->tables[i])
            record_table_set_peer(hub->tables[i], node);
    if (hub->observer.nodes_changed)
        hub->observer.nodes_changed(hub->observer.arg);
}

void im_hub_receive_record(struct im_hub *hub, uint64_t from, const Live__Record *m)
{
    if (m->kind < RECORD_TABLE_KINDS && hub->tables[m->kind])
        record_table_receive(hub->tables[m->kind], from, m);
}

bool im_hub_is_responsible(const struct im_hub *hub, struct span key)
{
    return record_peers_is_first(&hub->peers, key);
}

void im_hub_observe(struct im_hub *hub, const struct im_hub_observer *observer)
{
    hub->observer = observer ? *observer : (struct im_hub_observer){0};
    for (unsigned i = 0; i < hub->im->config.worker_count; i++)
        hub_link_observe(hub->links[i], hub->observer.user_changed != NULL,
                         hub->observer.state_changed != NULL);
}

/* ---- Closing ---------------------------------------------------------------------------- */

struct im_hub_detached {
    struct message message;
    struct im_hub *hub;
};

static void im_hub_part_closed(void *arg)
{
    struct im_hub *hub = arg;
    if (--hub->closing_count > 0)
        return;
    void (*closed)(void *arg) = hub->closed;
    void *closed_arg = hub->closed_arg;
    for (size_t i = 0; i < RECORD_TABLE_KINDS; i++)
        if (hub->tables[i])
            record_table_free(hub->tables[i]);
    wheel_cancel(loop_wheel(hub->loop), &hub->sweep);
    hashmap_done(&hub->groups);
    hashmap_done(&hub->changed_users);
    hashmap_done(&hub->grant_users);
    hashmap_done(&hub->receivers);
    presence_state_unref(hub->offline);
    free((void *)hub->links);
    free(hub);
    closed(closed_arg);
}

static void im_hub_detached_discard(struct message *m)
{
    free(CONTAINER_OF(m, struct im_hub_detached, message));
}

static void im_hub_detached_deliver(struct message *m, void *owner)
{
    struct im_hub_detached *detached = CONTAINER_OF(m, struct im_hub_detached, message);
    (void)owner;
    im_hub_part_closed(detached->hub);
    free(detached);
}

void im_hub_close(struct im_hub *hub, void (*closed)(void *arg), void *arg)
{
    while (!LIST_EMPTY(&hub->calls)) { /* each is freed when it returns, or by its worker */
        struct hub_link_call *call = LIST_FIRST(&hub->calls);
        im_hub_unlist(hub, call);
        call->done(call, true);
    }
    hub->closed = closed;
    hub->closed_arg = arg;
    wheel_cancel(loop_wheel(hub->loop), &hub->sweep);
    for (size_t i = 0; i < RECORD_TABLE_KINDS; i++) {
        hub->closing_count += hub->tables[i] != NULL;
        if (hub->tables[i])
            record_table_close(hub->tables[i], im_hub_part_closed, hub);
    }
    for (unsigned i = 0; i < hub->im->config.worker_count; i++) {
        struct im_hub_detached *detached = mem_zeroed(1, sizeof(*detached));
        detached->message = (struct message){.deliver = im_hub_detached_deliver,
                                             .discard = im_hub_detached_discard};
        detached->hub = hub;
        hub->closing_count++;
        hub_link_detach(hub->links[i], &detached->message);
    }
}
