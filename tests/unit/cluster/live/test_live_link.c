/* SPDX-License-Identifier: Apache-2.0 */
/* Transient messages over real links, which are cut and restored while messages are in
 * flight. */
#include "base/util/container_of.h"
#include "cluster/live/live_link.h"

#include "base/event/atomic_cell.h"
#include "base/sys/monoclock.h"
#include "tests/support/clusterworld.h"
#include "tests/support/linkworld.h"

enum {
    NODES = LINKWORLD_NODES,
    MESSAGES = 100000, /* of all nodes together */
    MESSAGE_SIZE = 200,
    BATCH = 20, /* messages in a post */
    OUT_MAX = 16,
    CUTS = 6,
};

/* Each node numbers its broadcasts. When a stream opens, it first sends that node the current
 * number. */
struct talk {
    bool is_first;
    uint64_t number;
    char rest[MESSAGE_SIZE - 16];
};

struct talker {
    struct live_link live;
    struct linkworld_node *node;
    struct talkers *all;
    uint64_t sent_count;
    uint64_t heard[NODES]; /* last number from each node; 0: none in this run */
    size_t out_count, taken_count, lost_count, opened_count, run_count;
};

struct talkers {
    struct linkworld links;
    struct talker nodes[NODES];
    uint64_t heard_count;
    size_t slow_count; /* reconnections that took LIVE_MESH_SEEK_MS or longer */
};

struct talk_post {
    struct cluster_post post;
    struct talker *from;
};

static void post_returned(struct cluster_post *p, bool is_taken, void *owner)
{
    struct talk_post *post = CONTAINER_OF(p, struct talk_post, post);
    (void)owner;
    post->from->out_count--;
    post->from->taken_count += is_taken;
    strbuf_done(&p->batch);
    free(post);
}

static void send_numbers(struct talker *t, uint64_t to, size_t count)
{
    struct talk_post *post = mem_zeroed(1, sizeof(*post));
    struct talk talk = {.is_first = to != 0};
    post->post = (struct cluster_post){.home = t->node->loop,
                                       .to = to,
                                       .wants_taken = t->sent_count % 2 == 0,
                                       .returned = post_returned};
    post->from = t;
    for (size_t i = 0; i < count; i++) {
        talk.number = to ? t->sent_count : ++t->sent_count;
        link_batch_add(&post->post.batch, LINK_BATCH_LIVE, span_of(&talk, sizeof(talk)));
    }
    t->out_count++;
    live_mesh_post(live_link_mesh(&t->live), &post->post, loop_now_ms(t->node->loop));
}

/* Defers a stream's first message, because a callback must not call back into the mesh. */
struct handshake {
    struct message message;
    struct talker *from;
    uint64_t to;
};

static void handshake_due(struct message *self, void *owner)
{
    struct handshake *g = CONTAINER_OF(self, struct handshake, message);
    (void)owner;
    send_numbers(g->from, g->to, 1);
    free(g);
}

static void handshake_discarded(struct message *self)
{
    free(CONTAINER_OF(self, struct handshake, message));
}

static void talker_opened(uint64_t to, uint64_t epoch, void *arg)
{
    struct talker *t = arg;
    struct handshake *g = mem_zeroed(1, sizeof(*g));
    assert_int_equal(epoch, to * 10);
    t->opened_count++;
    g->message = (struct message){.deliver = handshake_due, .discard = handshake_discarded};
    g->from = t;
    g->to = to;
    loop_later(t->node->loop, &g->message);
}

static void talker_began(uint64_t from, uint64_t epoch, void *arg)
{
    struct talker *t = arg;
    assert_int_equal(epoch, from * 10);
    t->run_count++;
    t->heard[from - 1] = 0;
}

static void talker_lost(uint64_t node, bool is_refused, void *arg)
{
    struct talker *t = arg;
    (void)node, (void)is_refused;
    t->lost_count++;
}

static void talker_received(uint64_t from, struct span message, void *arg)
{
    struct talker *t = arg;
    struct talk talk;
    uint64_t *heard = &t->heard[from - 1];
    assert_int_equal(message.size, sizeof(talk));
    memcpy(&talk, message.ptr, sizeof(talk));
    if (*heard == 0 && !talk.is_first)
        return; /* sent before the stream's first message */
    if (talk.is_first ? *heard != 0 : talk.number != *heard + 1)
        fail_msg("node %d receives %d from node %d after %d", (int)t->node->id,
                 (int)talk.number, (int)from, (int)*heard);
    *heard = talk.number;
    t->all->heard_count++;
}

/* ---- The links -------------------------------------------------------------------------- */

static struct talker *talker_of(const struct linkworld_node *n)
{
    struct talkers *all = CONTAINER_OF(n->world, struct talkers, links);
    return &all->nodes[n->id - 1];
}

static void link_received(struct linkworld_node *n, uint64_t from, struct span message)
{
    live_mesh_received(live_link_mesh(&talker_of(n)->live), from, message,
                       loop_now_ms(n->loop));
}

static void report_links(struct talkers *all, const struct linkworld_node *n)
{
    uint64_t reached[NODES];
    size_t count = 0;
    for (uint64_t id = 1; id <= NODES; id++)
        if (links_is_up(n->links, id))
            reached[count++] = id;
    for (size_t i = 0; i < NODES; i++)
        if (all->nodes[i].node != n)
            live_mesh_heard_reached(live_link_mesh(&all->nodes[i].live), n->id, reached, count,
                                    loop_now_ms(all->nodes[i].node->loop));
}

static void link_changes(struct linkworld_node *n, uint64_t peer, bool is_up, int rc)
{
    struct talker *t = talker_of(n);
    live_mesh_link_changed(live_link_mesh(&t->live), peer, is_up, rc == UV_ECONNREFUSED,
                           loop_now_ms(n->loop));
    report_links(t->all, n);
}

static void set_peers(struct talkers *all, size_t at, uint64_t but)
{
    static const char *const addresses[] = {"127.0.0.1"};
    struct links_peer peers[NODES];
    size_t count = 0;
    for (size_t i = 0; i < NODES; i++)
        if (all->links.nodes[i].id != but)
            peers[count++] = (struct links_peer){.id = all->links.nodes[i].id,
                                                 .addresses = addresses,
                                                 .address_count = 1,
                                                 .port = all->links.nodes[i].port};
    links_set_peers(all->links.nodes[at].links, peers, count);
}

/* Cuts the link, by making each node treat the other as removed. */
static void cut(struct talkers *all, size_t a, size_t b)
{
    all->links.nodes[a].removed = b + 1;
    all->links.nodes[b].removed = a + 1;
    set_peers(all, a, 0);
    set_peers(all, b, 0);
}

static void mend(struct talkers *all, size_t a, size_t b)
{
    all->links.nodes[a].removed = all->links.nodes[b].removed = 0;
    set_peers(all, a, b + 1); /* resets the reconnection backoff */
    set_peers(all, b, a + 1);
    set_peers(all, a, 0);
    set_peers(all, b, 0);
}

static void talkers_open(struct talkers *all)
{
    struct live_mesh_node nodes[NODES];
    linkworld_open(&all->links);
    for (size_t i = 0; i < NODES; i++)
        nodes[i] = (struct live_mesh_node){.id = i + 1};
    for (size_t i = 0; i < NODES; i++) {
        struct talker *t = &all->nodes[i];
        const struct cluster_live live = {.opened = talker_opened,
                                          .began = talker_began,
                                          .lost = talker_lost,
                                          .received = talker_received,
                                          .arg = t};
        t->node = &all->links.nodes[i];
        t->all = all;
        t->sent_count = 1000 * (i + 1);
        t->node->received = link_received;
        t->node->changed = link_changes;
        live_link_open(&t->live, t->node->loop, &t->node->links, i + 1);
        live_link_set_live(&t->live, t->node->loop, &live);
        live_mesh_set_nodes(live_link_mesh(&t->live), 10 * (i + 1), nodes, NODES,
                            loop_now_ms(t->node->loop));
    }
    for (size_t i = 0; i < NODES; i++)
        set_peers(all, i, 0);
}

static void talkers_close(struct talkers *all)
{
    for (size_t i = 0; i < NODES; i++)
        live_link_close(&all->nodes[i].live);
    LINKWORLD_UNTIL(
        &all->links,
        all->nodes[0].out_count + all->nodes[1].out_count + all->nodes[2].out_count == 0);
    for (size_t i = 0; i < NODES; i++)
        all->nodes[i].node->changed = NULL;
    linkworld_close(&all->links);
}

/* ---- Tests ------------------------------------------------------------------------------ */

static bool all_received_all(const struct talkers *all)
{
    for (size_t i = 0; i < NODES; i++)
        for (size_t j = 0; j < NODES; j++)
            if (i != j && all->nodes[i].heard[j] != all->nodes[j].sent_count)
                return false;
    return true;
}

static bool is_linked(const struct talkers *all, size_t a, size_t b)
{
    return links_is_up(all->links.nodes[a].links, b + 1) &&
           links_is_up(all->links.nodes[b].links, a + 1);
}

/* The node has no route meanwhile. New traffic would slow every step of its handshakes, on a
 * busy machine beyond LIVE_MESH_SEEK_MS. */
static void reconnect(struct talkers *all, size_t node)
{
    const uint64_t began_us = monoclock_us();
    links_reconnect(all->links.nodes[node].links);
    LINKWORLD_UNTIL(&all->links,
                    is_linked(all, node, (node + 1) % NODES) && all_received_all(all));
    all->slow_count += monoclock_us() - began_us >= UINT64_C(1000) * LIVE_MESH_SEEK_MS;
}

/* The next cut needs this link as the other route. */
static void mend_and_wait(struct talkers *all, size_t a, size_t b)
{
    mend(all, a, b);
    LINKWORLD_UNTIL(&all->links, is_linked(all, a, b));
}

static void links_are_cut_under_traffic(void **state)
{
    (void)state;
    struct talkers *all = mem_zeroed(1, sizeof(*all));
    talkers_open(all);
    LINKWORLD_UNTIL(&all->links, all_received_all(all));
    for (size_t sent_count = 0, changes = 0; sent_count < MESSAGES;) {
        for (size_t i = 0; i < NODES; i++)
            if (all->nodes[i].out_count < OUT_MAX) {
                send_numbers(&all->nodes[i], 0, BATCH);
                sent_count += BATCH;
            }
        linkworld_turn(&all->links);
        const size_t a = changes / 2 % NODES, b = (a + 1) % NODES;
        if (sent_count < (changes + 1) * (MESSAGES / 2 / CUTS))
            continue;
        if (changes++ % 2 == 0)
            cut(all, a, b);
        else
            mend_and_wait(all, a, b);
        if (changes % 5 == 0)
            reconnect(all, b);
    }
    LINKWORLD_UNTIL(&all->links, all_received_all(all));
    for (size_t i = 0; i < NODES; i++) {
        /* There was always another route, unless a reconnection was too slow. */
        assert_in_range(all->nodes[i].lost_count, 0, (NODES - 1) * all->slow_count);
        assert_true(all->nodes[i].run_count >= CUTS);
        assert_true(all->nodes[i].taken_count > 100);
    }
    assert_true(all->heard_count > MESSAGES);
    talkers_close(all);
    free(all);
}

/* When a process ends, each other node detects it without being notified, exactly once. */
static void a_closed_node_is_lost(void **state)
{
    (void)state;
    struct talkers *all = mem_zeroed(1, sizeof(*all));
    talkers_open(all);
    LINKWORLD_UNTIL(&all->links, all_received_all(all));
    live_link_close(&all->nodes[2].live);
    linkworld_stop(&all->links, 2);
    LINKWORLD_UNTIL(&all->links,
                    all->nodes[0].lost_count == 1 && all->nodes[1].lost_count == 1);
    talkers_close(all);
    free(all);
}

/* ---- Whole nodes ------------------------------------------------------------------------ */

/* Counts a node's callbacks to the upper layer, which run on its cluster thread. */
struct listener {
    struct atomic_cell opened, began, lost, messages, sum;
};

static void on_opened(uint64_t to, uint64_t epoch, void *arg)
{
    (void)to;
    if (epoch > 0)
        (void)atomic_cell_raise(&((struct listener *)arg)->opened, 1);
}

static void on_began(uint64_t from, uint64_t epoch, void *arg)
{
    (void)from;
    if (epoch > 0)
        (void)atomic_cell_raise(&((struct listener *)arg)->began, 1);
}

static void on_lost(uint64_t node, bool is_refused, void *arg)
{
    (void)node, (void)is_refused;
    (void)atomic_cell_raise(&((struct listener *)arg)->lost, 1);
}

/* Each message is a number. The sum weights it by its position, and so shows the order. */
static void on_received(uint64_t from, struct span message, void *arg)
{
    struct listener *h = arg;
    (void)from;
    assert_int_equal(message.size, 1);
    const uint64_t count = atomic_cell_raise(&h->messages, 1);
    (void)atomic_cell_raise(&h->sum, count * (uint64_t)message.ptr[0]);
}

struct answers {
    size_t returned, taken;
};
static struct answers answers;

static void live_returned(struct cluster_post *p, bool is_taken, void *owner)
{
    (void)owner;
    answers.returned++;
    answers.taken += is_taken;
    strbuf_done(&p->batch);
}

static struct cluster_post live_post(const struct clusterworld *w, uint64_t to,
                                     bool wants_taken)
{
    struct cluster_post p = {
        .home = w->home, .to = to, .wants_taken = wants_taken, .returned = live_returned};
    link_batch_add(&p.batch, LINK_BATCH_LIVE, SPAN("\1"));
    link_batch_add(&p.batch, LINK_BATCH_LIVE, SPAN("\2"));
    return p;
}

enum { LISTENERS = 4 };
static struct listener listeners[LISTENERS];

static void listeners_open(struct clusterworld *w)
{
    static struct cluster_live live[LISTENERS];
    clusterworld_open(w);
    for (size_t i = 0; i < LISTENERS; i++) {
        live[i] = (struct cluster_live){.opened = on_opened,
                                        .began = on_began,
                                        .lost = on_lost,
                                        .received = on_received,
                                        .arg = &listeners[i]};
        w->nodes[i].live = &live[i];
        clusterworld_start(w, i);
    }
    clusterworld_found(w);
    for (size_t i = 1; i < LISTENERS; i++)
        clusterworld_add(w, i);
    for (size_t i = 0; i < LISTENERS; i++)
        CLUSTERWORLD_UNTIL(w, atomic_cell_get(&listeners[i].opened) >= LISTENERS - 1 &&
                                  atomic_cell_get(&listeners[i].began) >= LISTENERS - 1);
}

/* Two of the four nodes are down, so a starting node cannot commit its new epoch. Its streams
 * open anyway. */
static void start_without_a_majority(struct clusterworld *w)
{
    clusterworld_stop(w, 3);
    const uint64_t opened = atomic_cell_get(&listeners[2].opened),
                   began = atomic_cell_get(&listeners[3].began);
    clusterworld_start(w, 3);
    CLUSTERWORLD_UNTIL(w, atomic_cell_get(&listeners[2].opened) > opened &&
                              atomic_cell_get(&listeners[3].began) > began);
}

static void whole_nodes_exchange_messages(void **state)
{
    (void)state;
    struct clusterworld w;
    listeners_open(&w);
    struct cluster_post to_all = live_post(&w, 0, true),
                        to_one = live_post(&w, w.nodes[1].id, false),
                        to_none = live_post(&w, 7, true);
    cluster_post(w.nodes[0].cluster, &to_all);
    cluster_post(w.nodes[0].cluster, &to_one);
    cluster_post(w.nodes[0].cluster, &to_none);
    CLUSTERWORLD_UNTIL(&w, answers.returned == 3 &&
                               atomic_cell_get(&listeners[1].messages) == 4 &&
                               atomic_cell_get(&listeners[2].messages) == 2);
    assert_int_equal(answers.taken, 1);
    assert_int_equal(atomic_cell_get(&listeners[1].sum), 1 * 1 + 2 * 2 + 3 * 1 + 4 * 2);

    clusterworld_stop(&w, 1);
    CLUSTERWORLD_UNTIL(&w, atomic_cell_get(&listeners[0].lost) > 0);
    struct cluster_post late = live_post(&w, 0, true), later = live_post(&w, 0, true);
    cluster_post(w.nodes[0].cluster, &late);
    cluster_close(w.nodes[0].cluster);
    loop_join(cluster_loop(w.nodes[0].cluster));
    cluster_post(w.nodes[0].cluster, &later);
    CLUSTERWORLD_UNTIL(&w, answers.returned == 5);
    clusterworld_stop(&w, 0);
    start_without_a_majority(&w);
    clusterworld_close(&w);
}

static void an_incarnation_is_chosen_without_a_leader(void **state)
{
    (void)state;
    struct live_link l = {.life = 0};
    for (size_t i = 1; i < LIVE_LINK_LONE_LOOKS; i++)
        assert_int_equal(live_link_incarnation(&l, 0, 0, 4), 0);
    assert_int_equal(live_link_incarnation(&l, 0, 9, 4),
                     0); /* there is a leader: the log will give the epoch */
    for (size_t i = 1; i < LIVE_LINK_LONE_LOOKS; i++)
        assert_int_equal(live_link_incarnation(&l, 0, 0, 4), 0);
    assert_int_equal(live_link_incarnation(&l, 0, 0, 4), 5);
    assert_int_equal(live_link_incarnation(&l, 0, 9, 4), 5);
    assert_int_equal(live_link_incarnation(&l, 5, 9, 5), 5);
    assert_int_equal(live_link_incarnation(&l, 6, 9, 6), 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(links_are_cut_under_traffic),
        cmocka_unit_test(a_closed_node_is_lost),
        cmocka_unit_test(whole_nodes_exchange_messages),
        cmocka_unit_test(an_incarnation_is_chosen_without_a_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
