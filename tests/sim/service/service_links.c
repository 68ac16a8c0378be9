/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/service/service_links.h"

#include <stdlib.h>
#include <string.h>

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"

enum {
    LOOK_US = 50 * SIM_CLOCK_MS,          /* interval of link checks */
    SILENCE_MAX_US = 4000 * SIM_CLOCK_MS, /* until a cut link times out */
    RETRY_US = 20 * SIM_CLOCK_MS,
};

/* A frame in flight, and then in the receiver's mailbox. */
struct frame {
    struct message message;
    struct frame *next;
    struct service_cluster *to;
    uint64_t from;
    enum link_batch_channel channel;
    size_t size;
    char bytes[];
};

/* One direction: `from` has dialed. */
struct service_link {
    struct service_links *all;
    size_t from, to;
    bool is_up;
    uint64_t silent_us; /* since when it is silent; 0: healthy */
    uint64_t timeout_us;
    struct frame *first, **last;
    struct sim_clock_event arrival; /* of the first frame */
};

struct links {
    struct service_links *all;
    size_t node;
};

struct service_links {
    struct sim_net *net;
    const uint64_t *ids;
    struct prng prng;
    service_links_of cluster_of;
    void *arg;
    struct sim_clock_event look;
    struct links ends[SIM_NET_NODES_MAX];
    struct links *borrowed[SIM_NET_NODES_MAX];
    struct service_link links[SIM_NET_NODES_MAX][SIM_NET_NODES_MAX];
};

static struct service_cluster *process_of(const struct service_links *all, size_t node)
{
    return all->cluster_of(node, all->arg);
}

static bool wire_is_intact(const struct service_link *l)
{
    const struct sim_net *net = l->all->net;
    return !net->links[l->from][l->to].is_cut && !net->links[l->to][l->from].is_cut;
}

/* ---- Frames ----------------------------------------------------------------------------- */

static void frame_discard(struct message *m)
{
    free(CONTAINER_OF(m, struct frame, message));
}

static void frame_came(struct message *m, void *owner)
{
    struct frame *f = CONTAINER_OF(m, struct frame, message);
    (void)owner;
    service_cluster_received(f->to, f->from, f->channel, span_of(f->bytes, f->size));
    free(f);
}

static void wire_drop(struct service_link *l)
{
    sim_clock_cancel(l->all->net->clock, &l->arrival);
    while (l->first) {
        struct frame *f = l->first;
        l->first = f->next;
        free(f);
    }
    l->last = &l->first;
}

static void wire_wait(struct service_link *l, uint64_t least_us)
{
    const struct sim_net *net = l->all->net;
    const uint64_t spread_us =
        net->links[l->from][l->to].delay_max_us - net->weather.delay_min_us;
    sim_clock_set(net->clock, &l->arrival,
                  net->clock->now_us + least_us + prng_below(&l->all->prng, spread_us + 1));
}

/* Delivers all queued frames at once. */
static void frame_arrives(struct sim_clock_event *event, void *arg)
{
    struct service_link *l = arg;
    struct service_cluster *to = process_of(l->all, l->to);
    (void)event;
    if (!wire_is_intact(l) || !to) {
        wire_wait(l, RETRY_US);
        return;
    }
    while (l->first) {
        struct frame *f = l->first;
        l->first = f->next;
        f->to = to;
        loop_reply(to->loop, &f->message);
    }
    l->last = &l->first;
}

static int wire_send(struct service_link *l, enum link_batch_channel channel, struct span bytes)
{
    if (!l->is_up)
        return ERR_CLOSED;
    struct frame *f = mem_zeroed(1, sizeof(*f) + bytes.size + 1);
    f->message = (struct message){.deliver = frame_came, .discard = frame_discard};
    f->from = l->all->ids[l->from];
    f->channel = channel;
    f->size = bytes.size;
    if (bytes.size)
        memcpy(f->bytes, bytes.ptr, bytes.size);
    *l->last = f;
    l->last = &f->next;
    if (!l->arrival.place)
        wire_wait(l, l->all->net->weather.delay_min_us);
    return 0;
}

/* The index of the node with this ID, or that of l's own node, to which no link is ever up. */
static size_t links_node_of(const struct links *l, uint64_t id)
{
    for (size_t i = 0; i < l->all->net->node_count; i++)
        if (l->all->ids[i] == id)
            return i;
    return l->node;
}

int links_send(struct links *l, uint64_t to, enum link_class class,
               enum link_batch_channel channel, struct span message)
{
    (void)class;
    return wire_send(&l->all->links[l->node][links_node_of(l, to)], channel, message);
}

bool links_is_up(const struct links *l, uint64_t peer)
{
    return l->all->links[l->node][links_node_of(l, peer)].is_up;
}

bool links_is_called_by(const struct links *l, uint64_t peer)
{
    return l->all->links[links_node_of(l, peer)][l->node].is_up;
}

/* ---- Up and down ------------------------------------------------------------------------ */

/* A link state change, posted to the dialing node's loop. */
struct news {
    struct message message;
    struct service_cluster *to;
    uint64_t node;
    bool is_up, is_refused;
};

static void news_came(struct message *m, void *owner)
{
    struct news *n = CONTAINER_OF(m, struct news, message);
    (void)owner;
    service_cluster_link_changed(n->to, n->node, n->is_up, n->is_refused);
    free(n);
}

static void news_discard(struct message *m)
{
    free(CONTAINER_OF(m, struct news, message));
}

static void wire_change(struct service_link *l, bool is_up, bool is_refused)
{
    struct service_cluster *dialer = process_of(l->all, l->from);
    wire_drop(l);
    l->is_up = is_up;
    l->silent_us = 0;
    if (!dialer)
        return;
    struct news *n = mem_zeroed(1, sizeof(*n));
    *n = (struct news){.message = {.deliver = news_came, .discard = news_discard},
                       .to = dialer,
                       .node = l->all->ids[l->to],
                       .is_up = is_up,
                       .is_refused = is_refused};
    loop_reply(dialer->loop, &n->message);
}

static void wire_look(struct service_link *l)
{
    const uint64_t now_us = l->all->net->clock->now_us;
    const bool exists = process_of(l->all, l->from) && process_of(l->all, l->to);
    if (!l->is_up) {
        if (exists && wire_is_intact(l) && prng_below(&l->all->prng, 4) == 0)
            wire_change(l, true, false);
    } else if (!exists) {
        if (wire_is_intact(l)) /* the machine refuses the connection */
            wire_change(l, false, true);
    } else if (wire_is_intact(l)) {
        l->silent_us = 0;
        return;
    }
    if (!l->is_up)
        return;
    if (l->silent_us == 0) {
        l->silent_us = now_us;
        l->timeout_us = 300ULL * SIM_CLOCK_MS + prng_below(&l->all->prng, SILENCE_MAX_US);
    } else if (now_us - l->silent_us > l->timeout_us) {
        wire_change(l, false, false);
    }
}

static void look_happens(struct sim_clock_event *event, void *arg)
{
    struct service_links *all = arg;
    const size_t count = all->net->node_count;
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < count; k++)
            if (i != k)
                wire_look(&all->links[i][k]);
    sim_clock_set(all->net->clock, event, all->net->clock->now_us + LOOK_US);
}

void service_links_break(struct service_links *all, size_t node)
{
    for (size_t i = 0; i < all->net->node_count; i++)
        if (all->links[i][node].is_up)
            wire_change(&all->links[i][node], false, true);
}

void service_links_forget(struct service_links *all, size_t node)
{
    for (size_t i = 0; i < all->net->node_count; i++) {
        wire_drop(&all->links[node][i]);
        all->links[node][i].is_up = false;
        wire_drop(&all->links[i][node]); /* the dialing node notices later */
    }
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct links **service_links_end(struct service_links *all, size_t node)
{
    return &all->borrowed[node];
}

struct service_links *service_links_new(struct sim_net *net, const uint64_t *ids, uint64_t seed,
                                        service_links_of cluster_of, void *arg)
{
    struct service_links *all = mem_zeroed(1, sizeof(*all));
    all->net = net;
    all->ids = ids;
    all->cluster_of = cluster_of;
    all->arg = arg;
    prng_seed(&all->prng, seed);
    for (size_t i = 0; i < net->node_count; i++) {
        all->ends[i] = (struct links){all, i};
        all->borrowed[i] = &all->ends[i];
        for (size_t k = 0; k < net->node_count; k++) {
            struct service_link *l = &all->links[i][k];
            *l = (struct service_link){.all = all,
                                       .from = i,
                                       .to = k,
                                       .arrival = {.happens = frame_arrives, .arg = l}};
            l->last = &l->first;
        }
    }
    all->look = (struct sim_clock_event){.happens = look_happens, .arg = all};
    sim_clock_set(net->clock, &all->look, 0);
    return all;
}

void service_links_free(struct service_links *all)
{
    if (!all)
        return;
    sim_clock_cancel(all->net->clock, &all->look);
    for (size_t i = 0; i < all->net->node_count; i++)
        for (size_t k = 0; k < all->net->node_count; k++)
            wire_drop(&all->links[i][k]);
    free(all);
}
