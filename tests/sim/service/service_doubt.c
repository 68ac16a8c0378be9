/* SPDX-License-Identifier: Apache-2.0 */
/* A doubt: a client resumes on a node that does not know its last presence, although that
 * stanza was acknowledged. At least two nodes hold an acknowledged presence in memory, so a
 * doubt is allowed when two nodes were lost at once. Messages may then bypass the client until
 * it sends presence again. */
#include <inttypes.h>

#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/sync/live_receive.h"
#include "tests/sim/service/service_core.h"

enum { RESYNC_US = 2000 * SIM_CLOCK_MS }; /* time to resynchronize after a partition */

static struct im_worker *doubt_worker(const struct service_node *n,
                                      const struct service_device *d)
{
    const struct span address = span_text(d->address);
    return im_worker_of(n->im, span_first(address, span_index(address, '/')));
}

/* Whether a process knows the last presence of the device. */
static bool doubt_is_known(const struct service_node *n, const struct service_device *d)
{
    const struct span id = span_of(d->id, SESSION_ID_SIZE);
    const struct im_worker *w = doubt_worker(n, d);
    const struct session *s = hashmap_find(&w->sessions, id);
    const struct live_session *l = s ? &s->live : hashmap_find(&w->mirrors, id);
    return l && (l->presence_n & UINT32_MAX) >= d->shown_n;
}

static bool doubt_is_heard(const struct service_node *n, const struct service_node *by,
                           const struct service_device *d)
{
    return im_worker_has_peer(doubt_worker(n, d), d->service->ids[by->number],
                              atomic_cell_get(&sim_node_shared(by->node)->epoch));
}

bool service_doubt_was_partitioned(const struct service *s, uint64_t since_us)
{
    return s->is_partitioned || (s->partitioned_us && since_us < s->partitioned_us + RESYNC_US);
}

/* Whether the doubt is a bug: the node could have learned the presence from another node, or no
 * node has it although fewer than two were lost. */
static bool doubt_is_wrong(const struct service_device *d, const struct service_node *here)
{
    const struct service *s = d->service;
    const bool can_hear = !service_doubt_was_partitioned(s, s->clock.now_us) &&
                          s->clock.now_us >= here->hung_until_us + RESYNC_US;
    size_t lost_count = 0, known_count = 0;
    for (size_t i = 0; i < s->node_count; i++) {
        const struct service_node *n = &s->nodes[i];
        lost_count += !n->im || n->served_us > d->shown_us;
        if (!n->im || n == here || !doubt_is_known(n, d))
            continue;
        known_count++;
        if (can_hear && doubt_is_heard(n, here, d) && doubt_is_heard(here, n, d))
            return true;
    }
    return known_count == 0 && lost_count < 2 && !d->is_shown_alone;
}

bool service_doubt_allows_h(const struct service_device *d, uint64_t h)
{
    const struct service *s = d->service;
    size_t lost_count = 0;
    if (s->node_count == 2)
        return false;
    for (size_t i = 0; i < s->node_count; i++)
        lost_count += !s->nodes[i].im || s->nodes[i].served_us > d->acked_us;
    if (d->local_stream &&
        service_stream_process(d->local_stream) != service_stream_process(d->stream))
        return h < d->acked && h >= d->local_since;
    return h < d->acked && h >= d->acked_stored && lost_count >= 2;
}

void service_doubt(struct service_device *d, uint64_t presence_n)
{
    struct service *s = d->service;
    const struct service_node *here = &s->nodes[service_stream_node(d->stream)];
    SERVICE_TRACE(s, "%s sent its last presence as stanza %" PRIu64 ", n%zu knows %" PRIu64,
                  d->address, d->shown_n, here->number + 1, presence_n);
    s->report->doubts++;
    if (s->config->is_strict || doubt_is_wrong(d, here))
        sim_history_broken(&s->history, "n%zu does not know the last presence of %s",
                           here->number + 1, d->address);
    d->is_doubted = true;
    d->available_since = UINT64_MAX;
    d->available_n = 0;
}
