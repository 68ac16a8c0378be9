/* SPDX-License-Identifier: Apache-2.0 */
/* What a live message costs: of 200 bytes, from one node to another, over TLS on loopback, so
 * many in each post. Both nodes run on one thread, turn by turn, so the rate is what one core
 * does for both ends.
 *
 *     ninja -C build/release live_bench && build/release/live_bench */
#include "tests/support/unit.h"

#include <time.h>

#include "cluster/live/live_link.h"
#include "tests/support/linkworld.h"

enum { MESSAGE_SIZE = 200, POSTS_MAX = 100, WARM_UP_MS = 300, MEASURED_MS = 3000 };

struct live_end {
    struct live_link live;
    struct linkworld_node *node;
    bool is_open;
    size_t got_count;
};

struct live_pair {
    struct linkworld links;
    struct live_end ends[2];
    size_t out_count;
};
static struct live_pair pair;

static void bench_opened(uint64_t to, uint64_t epoch, void *arg)
{
    (void)to, (void)epoch;
    ((struct live_end *)arg)->is_open = true;
}

static void bench_began(uint64_t from, uint64_t epoch, void *arg)
{
    (void)from, (void)epoch, (void)arg;
}

static void bench_lost(uint64_t node, bool is_refused, void *arg)
{
    (void)node, (void)is_refused, (void)arg;
    abort(); /* it measures nothing then */
}

static void bench_received(uint64_t from, struct span message, void *arg)
{
    (void)from, (void)message;
    ((struct live_end *)arg)->got_count++;
}

static void bench_brought(struct linkworld_node *n, uint64_t from, struct span message)
{
    live_mesh_received(live_link_mesh(&pair.ends[n->id - 1].live), from, message,
                       loop_now_ms(n->loop));
}

static void bench_changed(struct linkworld_node *n, uint64_t peer, bool is_up, int rc)
{
    live_mesh_link_changed(live_link_mesh(&pair.ends[n->id - 1].live), peer, is_up,
                           rc == UV_ECONNREFUSED, loop_now_ms(n->loop));
}

static void pair_open(void)
{
    static const struct live_mesh_node nodes[] = {{.id = 1}, {.id = 2}};
    memset(&pair, 0, sizeof(pair));
    linkworld_open(&pair.links);
    for (size_t i = 0; i < 2; i++) {
        struct live_end *end = &pair.ends[i];
        const struct cluster_live live = {.opened = bench_opened,
                                          .began = bench_began,
                                          .lost = bench_lost,
                                          .received = bench_received,
                                          .arg = end};
        end->node = &pair.links.nodes[i];
        end->node->received = bench_brought;
        end->node->changed = bench_changed;
        live_link_open(&end->live, end->node->loop, &end->node->links, i + 1);
        live_link_set_live(&end->live, end->node->loop, &live);
        live_mesh_set_nodes(live_link_mesh(&end->live), 1, nodes, 2,
                            loop_now_ms(end->node->loop));
        linkworld_introduce(&pair.links, i, 1 - i);
    }
    LINKWORLD_UNTIL(&pair.links, pair.ends[0].is_open && pair.ends[1].is_open);
    pair.links.nodes[2].is_frozen = true; /* it has no part in this */
}

static void pair_close(void)
{
    for (size_t i = 0; i < 2; i++) {
        live_link_close(&pair.ends[i].live);
        pair.ends[i].node->changed = NULL;
    }
    LINKWORLD_UNTIL(&pair.links, pair.out_count == 0);
    linkworld_close(&pair.links);
}

static void bench_returned(struct cluster_post *p, bool is_taken, void *owner)
{
    (void)is_taken, (void)owner;
    pair.out_count--;
    strbuf_done(&p->batch);
    free(p);
}

static void bench_say(size_t batch)
{
    static const char bytes[MESSAGE_SIZE];
    struct live_end *end = &pair.ends[0];
    struct cluster_post *p = mem_zeroed(1, sizeof(*p));
    *p = (struct cluster_post){
        .home = end->node->loop, .wants_taken = true, .returned = bench_returned};
    for (size_t i = 0; i < batch; i++)
        link_batch_add(&p->batch, LINK_BATCH_LIVE, span_of(bytes, sizeof(bytes)));
    pair.out_count++;
    live_mesh_post(live_link_mesh(&end->live), p, loop_now_ms(end->node->loop));
}

/* Returns how many messages came. */
static size_t bench_for(size_t batch, uint64_t ms)
{
    const uint64_t end_ms = monoclock_ms() + ms;
    const size_t before = pair.ends[1].got_count;
    while (monoclock_ms() < end_ms) {
        while (pair.out_count < POSTS_MAX)
            bench_say(batch);
        linkworld_turn(&pair.links);
    }
    return pair.ends[1].got_count - before;
}

static double cpu_seconds(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

int main(void)
{
    static const size_t batches[] = {1, 10, 100};
    for (size_t i = 0; i < COUNT_OF(batches); i++) {
        pair_open();
        (void)bench_for(batches[i], WARM_UP_MS);
        const double cpu = cpu_seconds();
        const uint64_t began_us = monoclock_us();
        const double messages = (double)bench_for(batches[i], MEASURED_MS);
        (void)printf("%3zu a post: %8.0f messages/s, %6.3f us of CPU a message\n", batches[i],
                     messages * 1e6 / (double)(monoclock_us() - began_us),
                     (cpu_seconds() - cpu) * 1e6 / messages);
        pair_close();
    }
    return 0;
}
