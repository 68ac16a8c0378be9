/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_net.h"

#include <assert.h>

#include "base/util/list.h"
#include "base/util/mem.h"

struct sim_net_message {
    struct sim_clock_event event;
    struct sim_net *net;
    LIST_ENTRY(sim_net_message) entry;
    size_t from, to;
    uint64_t from_life, to_life;
    enum sim_net_connection connection;
    size_t size;
    char bytes[];
};

static bool net_happens(struct sim_net *net, uint32_t rate)
{
    return rate > 0 && prng_below(&net->prng, SIM_NET_ALWAYS) < rate;
}

/* Uniform over 0 .. max. */
static uint64_t net_draw(struct sim_net *net, uint64_t max)
{
    return prng_below(&net->prng, max + 1);
}

/* ---- Network conditions ------------------------------------------------------------------ */

static void net_draw_links(struct sim_net *net)
{
    const struct sim_net_weather *w = &net->weather;
    for (size_t from = 0; from < net->node_count; from++)
        for (size_t to = 0; to < net->node_count; to++) {
            struct sim_net_link *link = &net->links[from][to];
            link->delay_max_us =
                w->delay_min_us + net_draw(net, w->delay_max_us - w->delay_min_us);
            link->loss = (uint32_t)net_draw(net, w->loss_max);
            link->doubling = (uint32_t)net_draw(net, w->doubling_max);
            link->is_cut = net_happens(net, w->cut_chance);
        }
    if (net_happens(net, w->split_chance))
        sim_net_split(net, (uint32_t)prng_below(&net->prng, UINT64_C(1) << net->node_count));
}

static void net_epoch_begins(struct sim_clock_event *event, void *arg)
{
    struct sim_net *net = arg;
    const struct sim_net_weather *w = &net->weather;
    net_draw_links(net);
    if (w->epoch_max_us > 0)
        sim_clock_set(net->clock, event,
                      net->clock->now_us + w->epoch_min_us +
                          net_draw(net, w->epoch_max_us - w->epoch_min_us));
}

void sim_net_cut(struct sim_net *net, size_t from, size_t to, bool is_cut)
{
    assert(from < net->node_count && to < net->node_count);
    net->links[from][to].is_cut = is_cut;
}

void sim_net_split(struct sim_net *net, uint32_t side)
{
    for (size_t from = 0; from < net->node_count; from++)
        for (size_t to = 0; to < net->node_count; to++)
            if ((side >> from & 1) != (side >> to & 1))
                net->links[from][to].is_cut = true;
}

void sim_net_heal(struct sim_net *net, bool is_lasting)
{
    for (size_t from = 0; from < net->node_count; from++)
        for (size_t to = 0; to < net->node_count; to++) {
            struct sim_net_link *link = &net->links[from][to];
            link->is_cut = false;
            link->loss = link->doubling = 0;
        }
    if (is_lasting)
        sim_clock_cancel(net->clock, &net->epoch);
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

void sim_net_init(struct sim_net *net, struct sim_clock *clock, uint64_t seed,
                  size_t node_count, const struct sim_net_weather *weather,
                  void (*arrived)(size_t from, size_t to, enum sim_net_connection connection,
                                  struct span message, void *arg),
                  void *arg)
{
    assert(node_count > 0 && node_count <= SIM_NET_NODES_MAX);
    assert(weather->delay_min_us <= weather->delay_max_us);
    assert(weather->epoch_max_us == 0 ||
           (weather->epoch_min_us > 0 && weather->epoch_min_us <= weather->epoch_max_us));
    *net = (struct sim_net){.clock = clock,
                            .weather = *weather,
                            .epoch = {.happens = net_epoch_begins, .arg = net},
                            .node_count = node_count,
                            .arrived = arrived,
                            .arg = arg};
    prng_seed(&net->prng, seed);
    net_epoch_begins(&net->epoch, net);
}

void sim_net_done(struct sim_net *net)
{
    LIST_EACH_SAFE (m, &net->on_way, entry) {
        sim_clock_cancel(net->clock, &m->event);
        free(m);
    }
    LIST_INIT(&net->on_way);
    sim_clock_cancel(net->clock, &net->epoch);
}

void sim_net_forget_node(struct sim_net *net, size_t node)
{
    assert(node < net->node_count);
    net->lives[node]++;
}

/* ---- Messages ------------------------------------------------------------------------- */

static void message_arrives(struct sim_clock_event *event, void *arg)
{
    (void)event;
    struct sim_net_message *m = arg;
    struct sim_net *net = m->net;
    if (!net->links[m->from][m->to].is_cut && m->from_life == net->lives[m->from] &&
        m->to_life == net->lives[m->to])
        net->arrived(m->from, m->to, m->connection, span_of(m->bytes, m->size), net->arg);
    LIST_REMOVE(m, entry);
    free(m);
}

/* Schedules a message, never before the previous one on its connection. */
static void message_start(struct sim_net *net, size_t from, size_t to,
                          enum sim_net_connection connection, struct span bytes)
{
    struct sim_net_link *link = &net->links[from][to];
    struct sim_net_message *m = mem_resized(NULL, sizeof(*m) + bytes.size, 1);
    *m = (struct sim_net_message){.event = {.happens = message_arrives, .arg = m},
                                  .net = net,
                                  .from = from,
                                  .to = to,
                                  .from_life = net->lives[from],
                                  .to_life = net->lives[to],
                                  .connection = connection,
                                  .size = bytes.size};
    if (bytes.size)
        memcpy(m->bytes, bytes.ptr, bytes.size);
    LIST_INSERT_HEAD(&net->on_way, m, entry);

    const uint64_t delay_min_us = net->weather.delay_min_us;
    uint64_t *last_due_us = &link->last_due_us[connection];
    const uint64_t due_us =
        net->clock->now_us + delay_min_us + net_draw(net, link->delay_max_us - delay_min_us);
    if (*last_due_us < due_us)
        *last_due_us = due_us;
    sim_clock_set(net->clock, &m->event, *last_due_us);
}

void sim_net_send(struct sim_net *net, size_t from, size_t to,
                  enum sim_net_connection connection, struct span message)
{
    assert(from < net->node_count && to < net->node_count);
    const struct sim_net_link *link = &net->links[from][to];
    if (link->is_cut || net_happens(net, link->loss))
        return;
    message_start(net, from, to, connection, message);
    if (net_happens(net, link->doubling))
        message_start(net, from, to, connection, message);
}
