/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/live_mesh.h"

#include "base/sys/prng.h"
#include "tests/support/liveworld.h"

static struct liveworld *world_make(size_t count)
{
    struct liveworld *w = mem_zeroed(1, sizeof(*w));
    liveworld_open(w, count);
    liveworld_settle(w);
    return w;
}

static void world_free(struct liveworld *w)
{
    liveworld_close(w);
    free(w);
}

static void clear_events(struct liveworld *w)
{
    for (size_t i = 0; i < w->count; i++)
        w->nodes[i].events[0] = '\0';
}

static void streams_open_and_carry_in_order(void **state)
{
    (void)state;
    struct liveworld *w = world_make(3);
    liveworld_expect(w, 0, "began 2/1;began 3/1;open 2/1;open 3/1;");
    clear_events(w);
    liveworld_post(&w->nodes[0], 0, false, SPAN("a"));
    liveworld_post(&w->nodes[0], 2, false, SPAN("b"));
    liveworld_post(&w->nodes[0], 0, true, SPAN("c"));
    liveworld_settle(w);
    liveworld_expect(w, 1, "1:a;1:b;1:c;");
    liveworld_expect(w, 2, "1:a;1:c;");
    assert_int_equal(w->nodes[0].returned_count, 3);
    assert_int_equal(w->nodes[0].taken_count, 1);
    liveworld_wait(w, 60000); /* an idle mesh has no events */
    liveworld_expect(w, 0, "");
    liveworld_expect(w, 1, "");
    world_free(w);
}

static void a_third_node_relays(void **state)
{
    (void)state;
    struct liveworld *w = world_make(3);
    clear_events(w);
    liveworld_cut(w, 0, 1);
    liveworld_settle(w);
    liveworld_expect(w, 0, "began 2/1;open 2/1;"); /* no node is lost */
    liveworld_expect(w, 1, "began 1/1;open 1/1;");
    liveworld_post(&w->nodes[0], 0, true, SPAN("a"));
    liveworld_post(&w->nodes[1], 1, true, SPAN("b"));
    liveworld_settle(w);
    liveworld_expect(w, 1, "1:a;");
    liveworld_expect(w, 0, "2:b;");
    liveworld_expect(w, 2, "1:a;");
    assert_int_equal(w->nodes[1].taken_count, 1);

    liveworld_mend(w, 0, 1);
    liveworld_settle(w);
    liveworld_expect(w, 0, ""); /* the link must first prove stable */
    liveworld_wait(w, LIVE_ROUTE_STEADY_MS);
    liveworld_expect(w, 0, "began 2/1;open 2/1;");
    liveworld_cut(w, 0, 2); /* the relay is no longer used */
    liveworld_post(&w->nodes[0], 2, true, SPAN("c"));
    liveworld_settle(w);
    assert_int_equal(w->nodes[0].taken_count, 2);
    world_free(w);
}

/* The relay goes silent before the direct link has proved stable. The direct link is used
 * anyway. */
static void a_relay_that_goes_silent(void **state)
{
    (void)state;
    struct liveworld *w = world_make(3);
    liveworld_cut(w, 0, 1);
    liveworld_settle(w);
    liveworld_mend(w, 0, 1);
    w->links[0][2].is_stuck = w->links[2][0].is_stuck = true;
    clear_events(w);
    liveworld_post(&w->nodes[0], 2, true, SPAN("a"));
    liveworld_wait(w, (LIVE_MESH_HANDSHAKE_BEATS + 1ULL) * LIVE_MESH_BEAT_MS);
    assert_int_equal(w->nodes[0].returned_count, 1); /* returned to its sender, to be resent */
    liveworld_post(&w->nodes[0], 2, true, SPAN("b"));
    liveworld_settle(w);
    assert_int_equal(w->nodes[0].taken_count, 1);
    world_free(w);
}

/* Only one direction of a link is cut. The stream in the other direction continues. */
static void a_one_way_cut(void **state)
{
    (void)state;
    struct liveworld *w = world_make(3);
    clear_events(w);
    liveworld_link(w, 0, 1, false, false);
    liveworld_settle(w);
    liveworld_expect(w, 0, "open 2/1;");
    liveworld_expect(w, 1, "began 1/1;");
    liveworld_post(&w->nodes[0], 2, true, SPAN("a"));
    liveworld_post(&w->nodes[1], 1, true, SPAN("b"));
    liveworld_settle(w);
    assert_int_equal(w->nodes[0].taken_count, 1);
    assert_int_equal(w->nodes[1].taken_count, 1);
    world_free(w);
}

/* Only one end has noticed the cut. The other end replies over the route on which it
 * receives. */
static void a_cut_that_one_end_has_noticed(void **state)
{
    (void)state;
    struct liveworld *w = world_make(3);
    clear_events(w);
    w->links[1][0].is_stuck = true;
    liveworld_link(w, 0, 1, false, false);
    liveworld_post(&w->nodes[0], 2, true, SPAN("between two ways"));
    liveworld_settle(w);
    liveworld_expect(w, 0, "open 2/1;");
    liveworld_post(&w->nodes[0], 2, true, SPAN("a"));
    liveworld_settle(w);
    assert_int_equal(w->nodes[0].returned_count, 2);
    assert_int_equal(w->nodes[0].taken_count, 1);
    world_free(w);
}

/* A node relays only frames that come directly from their origin, so no frame can loop. */
static void nothing_is_relayed_twice(void **state)
{
    (void)state;
    struct liveworld *w = world_make(4);
    struct strbuf bytes = {0};
    const struct live_frame frame = {.origin = 1, .target = 4, .epoch = 1, .run = 1};
    live_frame_format(&frame, &bytes);
    live_mesh_received(&w->nodes[2].mesh, 2, strbuf_span(&bytes), w->now_ms);
    assert_null(w->links[2][3].first);
    live_mesh_received(&w->nodes[2].mesh, 1, strbuf_span(&bytes), w->now_ms);
    assert_non_null(w->links[2][3].first);
    strbuf_done(&bytes);
    world_free(w);
}

/* The link's queue is temporarily full of other traffic. */
static void frames_wait_while_the_link_is_full(void **state)
{
    (void)state;
    struct liveworld *w = world_make(2);
    clear_events(w);
    w->links[0][1].is_full = true;
    liveworld_post(&w->nodes[0], 2, true, SPAN("a"));
    liveworld_settle(w);
    liveworld_post(&w->nodes[0], 2, true, SPAN("b"));
    liveworld_wait(w, 2ULL * LIVE_MESH_BEAT_MS);
    w->links[0][1].is_full = false;
    liveworld_wait(w, LIVE_MESH_BEAT_MS);
    liveworld_expect(w, 1, "1:a;1:b;");
    assert_int_equal(w->nodes[0].taken_count, 2);
    world_free(w);
}

/* The first relay accepts frames but delivers none, so the next one is tried. */
static void a_relay_that_delivers_nothing_is_replaced(void **state)
{
    (void)state;
    struct liveworld *w = world_make(4);
    clear_events(w);
    w->links[2][1].is_stuck = true;
    liveworld_cut(w, 0, 1);
    liveworld_settle(w);
    liveworld_wait(w, (LIVE_MESH_HANDSHAKE_BEATS + 1ULL) * LIVE_MESH_BEAT_MS);
    liveworld_post(&w->nodes[0], 2, true, SPAN("a"));
    liveworld_settle(w);
    assert_int_equal(w->nodes[0].taken_count, 1);
    world_free(w);
}

static void a_killed_node_is_gone_at_once(void **state)
{
    (void)state;
    struct liveworld *w = world_make(3);
    clear_events(w);
    liveworld_post(&w->nodes[0], 2, true, SPAN("never taken"));
    liveworld_kill(w, 1);
    liveworld_settle(w);
    assert_int_equal(w->nodes[0].returned_count, 1);
    assert_int_equal(w->nodes[0].taken_count, 0);
    liveworld_expect(w, 0, ""); /* there may be another route */
    liveworld_link(w, 0, 1, false, true);
    liveworld_expect(w, 0, "gone 2;");
    liveworld_wait(w, 10000);
    liveworld_expect(w, 0, ""); /* reported only once */
    liveworld_expect(w, 2, "lost 2;");

    liveworld_start(w, 1);
    liveworld_mend(w, 0, 1);
    liveworld_mend(w, 2, 1);
    liveworld_settle(w);
    liveworld_expect(w, 0, "began 2/2;open 2/2;");
    world_free(w);
}

/* The restart is too fast for the node to be reported as lost. Its new epoch reveals it. */
static void a_restarted_node_gets_new_streams(void **state)
{
    (void)state;
    struct liveworld *w = world_make(2);
    clear_events(w);
    liveworld_kill(w, 1);
    liveworld_start(w, 1);
    liveworld_mend(w, 0, 1);
    liveworld_settle(w);
    liveworld_expect(w, 0, "began 2/2;open 2/2;");
    world_free(w);
}

/* The same through a relay, where none of our links closes. */
static void a_restarted_node_behind_a_relay_gets_new_streams(void **state)
{
    (void)state;
    struct liveworld *w = world_make(3);
    liveworld_cut(w, 0, 1);
    liveworld_settle(w);
    clear_events(w);
    live_mesh_done(&w->nodes[1].mesh);
    liveworld_start(w, 1);
    live_mesh_heard_reached(&w->nodes[1].mesh, 3, (const uint64_t[]){1, 2}, 2, w->now_ms);
    live_mesh_link_changed(&w->nodes[1].mesh, 1, false, false, w->now_ms);
    liveworld_settle(w);
    liveworld_expect(w, 0, "began 2/2;open 2/2;");
    world_free(w);
}

static void a_cut_without_another_route_loses_the_node(void **state)
{
    (void)state;
    struct liveworld *w = world_make(2);
    clear_events(w);
    liveworld_cut(w, 0, 1);
    liveworld_settle(w);
    liveworld_expect(w, 0, "");
    liveworld_wait(w, LIVE_MESH_SEEK_MS);
    liveworld_expect(w, 0, "lost 2;");
    liveworld_expect(w, 1, "lost 1;");
    liveworld_mend(w, 0, 1);
    liveworld_settle(w);
    liveworld_expect(w, 0, "began 2/1;open 2/1;");
    liveworld_expect(w, 1, "began 1/1;open 1/1;");
    world_free(w);
}

/* One end has declared the other lost, and the other has noticed nothing. */
static void lost_on_one_side_only(void **state)
{
    (void)state;
    struct liveworld *w = world_make(2);
    clear_events(w);
    liveworld_link(w, 0, 1, false, false);
    liveworld_wait(w, 2ULL * LIVE_MESH_SEEK_MS);
    liveworld_expect(w, 0, "lost 2;");
    liveworld_post(&w->nodes[1], 1, false, SPAN("to one who has forgotten us"));
    liveworld_settle(w);
    liveworld_link(w, 0, 1, true, false);
    liveworld_settle(w);
    liveworld_wait(w, LIVE_MESH_BEAT_MS);
    liveworld_expect(w, 0, "began 2/1;open 2/1;");
    liveworld_post(&w->nodes[1], 1, true, SPAN("a"));
    liveworld_settle(w);
    liveworld_expect(w, 0, "2:a;");
    world_free(w);
}

static size_t received_count;

static void count_received(struct liveworld_node *n, uint64_t from, struct span message)
{
    (void)n, (void)from, (void)message;
    received_count++;
}

/* The node is connected, but acknowledges nothing. */
static void a_node_that_does_not_keep_up(void **state)
{
    enum { SIZE = 512 * 1024 };
    (void)state;
    char *large = mem_zeroed(1, SIZE);
    struct liveworld *w = world_make(3);
    clear_events(w);
    w->links[0][1].is_stuck = true;
    const size_t fits = LIVE_STREAM_QUEUE_MAX / SIZE;
    for (size_t i = 0; i < fits; i++) {
        liveworld_post(&w->nodes[0], 0, false, span_of(large, SIZE));
        live_mesh_flush(&w->nodes[0].mesh);
        w->nodes[2].events[0] = '\0';
        while (liveworld_deliver(w, 0, 2) || liveworld_deliver(w, 2, 0))
            continue;
    }
    assert_int_equal(w->nodes[0].returned_count, fits); /* the other one keeps up */
    struct live_mesh_peer *slow = &w->nodes[0].mesh.peers[0];
    assert_true(slow->is_open && slow->out.sent <= LIVE_STREAM_WINDOW + SIZE + 64);
    for (size_t i = 0; i < 3; i++)
        liveworld_post(&w->nodes[0], 0, false, span_of(large, SIZE));
    assert_false(slow->is_open);
    assert_int_equal(slow->out.queued, 0);
    liveworld_settle(w);
    liveworld_expect(w, 0, "");

    w->links[0][1].is_stuck = false;
    clear_events(w);
    liveworld_settle(w);
    assert_false(slow->is_open); /* backing off */
    liveworld_wait(w, LIVE_MESH_FULL_PAUSE_MS);
    liveworld_expect(w, 0, "open 2/1;");
    free(large);
    world_free(w);
}

/* A large initial transfer in one post is limited by the window, while other posts continue. */
static void a_large_initial_transfer_is_paced(void **state)
{
    enum { ENTRIES = 300000, SIZE = 350 };
    static const char entry[SIZE] = "entry";
    (void)state;
    struct liveworld *w = world_make(2);
    struct cluster_post *post = mem_zeroed(1, sizeof(*post));
    clear_events(w);
    post->to = 2;
    for (size_t i = 0; i < ENTRIES; i++)
        link_batch_add(&post->batch, LINK_BATCH_LIVE, span_of(entry, SIZE));
    live_mesh_post(&w->nodes[0].mesh, post, w->now_ms);
    w->nodes[1].received = count_received;
    received_count = 0;
    size_t most = 0;
    for (live_mesh_flush(&w->nodes[0].mesh); w->links[0][1].first;) {
        size_t size = 0;
        for (const struct liveworld_frame *f = w->links[0][1].first; f; f = f->next)
            size += f->size;
        most = MAX(size, most);
        if (received_count % 1000 == 0)
            liveworld_post(&w->nodes[0], 0, false, SPAN("news"));
        (void)liveworld_deliver(w, 0, 1);
        (void)liveworld_deliver(w, 1, 0);
    }
    assert_true(received_count >= ENTRIES);
    assert_true(most <= LIVE_STREAM_WINDOW + 2 * LIVE_STREAM_FRAME_SIZE);
    liveworld_expect(w, 0, ""); /* the stream never restarted */
    world_free(w);
}

/* The link seems up, but nothing is acknowledged. The route eventually times out. */
static void a_silent_route_times_out(void **state)
{
    (void)state;
    struct liveworld *w = world_make(2);
    clear_events(w);
    w->links[0][1].is_stuck = true;
    liveworld_post(&w->nodes[0], 0, true, SPAN("a"));
    liveworld_wait(w, (LIVE_MESH_SILENT_BEATS - 1ULL) * LIVE_MESH_BEAT_MS);
    assert_int_equal(w->nodes[0].returned_count, 0);
    liveworld_wait(w, 4ULL * LIVE_MESH_BEAT_MS + LIVE_MESH_SEEK_MS);
    assert_int_equal(w->nodes[0].returned_count, 1);
    assert_int_equal(w->nodes[0].taken_count, 0);
    liveworld_expect(w, 0, "began 2/1;lost 2;"); /* the other node restarted its stream too */
    world_free(w);
}

static void frames_dropped_by_a_relay_are_detected(void **state)
{
    (void)state;
    struct liveworld *w = world_make(3);
    liveworld_cut(w, 0, 1);
    liveworld_settle(w);
    clear_events(w);
    w->links[2][1].is_full = true;
    liveworld_post(&w->nodes[0], 2, true, SPAN("dropped"));
    liveworld_settle(w);
    w->links[2][1].is_full = false;
    liveworld_wait(w, LIVE_MESH_BEAT_MS); /* the beat checks for a gap */
    liveworld_expect(w, 0, "open 2/1;");
    liveworld_expect(w, 1, "began 1/1;");
    assert_int_equal(w->nodes[0].returned_count, 1);
    assert_int_equal(w->nodes[0].taken_count, 0);
    world_free(w);
}

/* A duplicated frame, and a late one from an earlier run of the stream, are ignored. */
static void late_and_duplicate_frames_are_ignored(void **state)
{
    (void)state;
    struct liveworld *w = world_make(2);
    char late[256];
    liveworld_post(&w->nodes[0], 2, false, SPAN("a"));
    live_mesh_flush(&w->nodes[0].mesh);
    const struct liveworld_frame *f = w->links[0][1].first;
    const size_t size = f->size;
    assert_true(size <= sizeof(late));
    memcpy(late, f->bytes, size);
    clear_events(w);
    liveworld_settle(w);
    live_mesh_received(&w->nodes[1].mesh, 1, span_of(late, size), w->now_ms);
    liveworld_expect(w, 1, "1:a;");
    liveworld_cut(w, 0, 1);
    liveworld_mend(w, 0, 1);
    liveworld_settle(w);
    clear_events(w);
    live_mesh_received(&w->nodes[1].mesh, 1, span_of(late, size), w->now_ms);
    liveworld_post(&w->nodes[0], 2, true, SPAN("b"));
    liveworld_settle(w);
    liveworld_expect(w, 1, "1:b;");
    assert_int_equal(w->nodes[0].taken_count, 1);
    world_free(w);
}

static void witnesses_and_old_versions_have_no_stream(void **state)
{
    (void)state;
    struct liveworld *w = mem_zeroed(1, sizeof(*w));
    w->nodes[1].is_witness = true;
    w->nodes[2].is_old = true;
    liveworld_open(w, 4);
    liveworld_wait(w, 5000);
    liveworld_expect(w, 0, "began 4/1;open 4/1;");
    liveworld_expect(w, 1, "");
    liveworld_post(&w->nodes[0], 2, true, SPAN("a"));
    liveworld_post(&w->nodes[1], 0, true, SPAN("a"));
    liveworld_settle(w);
    assert_int_equal(w->nodes[0].returned_count, 1);
    assert_int_equal(w->nodes[1].returned_count, 1);
    clear_events(w);
    liveworld_cut(w, 0, 3); /* but a witness relays */
    liveworld_settle(w);
    liveworld_expect(w, 0, "began 4/1;open 4/1;");
    w->count = 3; /* the last node was removed */
    liveworld_look(w, 0);
    liveworld_expect(w, 0, "lost 4;");
    w->count = 4;
    world_free(w);
}

/* ---- Random runs ------------------------------------------------------------------------- */

/* Each node numbers its broadcasts. When a stream opens, it first sends that node the current
 * number. */
enum { ROUNDS = 8, STEPS = 20000 };

struct traffic {
    uint64_t sent[LIVEWORLD_NODES];
    uint64_t heard[LIVEWORLD_NODES][LIVEWORLD_NODES]; /* [receiver][sender]; 0: nothing yet */
    uint64_t count;
};
static struct traffic traffic;

static void traffic_send(struct liveworld_node *n, uint64_t to, bool is_first)
{
    char text[32];
    (void)snprintf(text, sizeof(text), "%c%llu", is_first ? '=' : '+',
                   (unsigned long long)traffic.sent[n->id - 1]);
    liveworld_post(n, to, false, span_text(text));
}

static void traffic_opened(struct liveworld_node *n, uint64_t to)
{
    traffic_send(n, to, true);
}

static void traffic_began(struct liveworld_node *n, uint64_t from)
{
    traffic.heard[n->id - 1][from - 1] = 0;
    n->events[0] = '\0';
}

static void traffic_received(struct liveworld_node *n, uint64_t from, struct span message)
{
    char text[32];
    uint64_t *heard = &traffic.heard[n->id - 1][from - 1];
    (void)snprintf(text, sizeof(text), "%.*s", SPAN_ARG(message));
    const uint64_t count = strtoull(text + 1, NULL, 10);
    assert_true(text[0] == (*heard ? '+' : '='));
    assert_true(!*heard || count == *heard + 1);
    *heard = count;
    traffic.count++;
}

static void traffic_step(struct liveworld *w, struct prng *prng)
{
    const size_t a = prng_below(prng, w->count), b = prng_below(prng, w->count);
    struct liveworld_node *n = &w->nodes[a];
    switch (prng_below(prng, 40)) {
    case 0:
        if (a != b && !n->is_dead && !w->nodes[b].is_dead)
            liveworld_cut(w, a, b);
        break;
    case 1:
    case 2:
        if (a != b && !n->is_dead && !w->nodes[b].is_dead)
            liveworld_mend(w, a, b);
        break;
    case 3:
        w->links[a][b].is_full = !w->links[a][b].is_full;
        break;
    case 4:
        if (n->is_dead)
            liveworld_start(w, a);
        else if (prng_below(prng, 4) == 0)
            liveworld_kill(w, a);
        break;
    case 5:
        liveworld_wait(w, LIVE_MESH_BEAT_MS);
        break;
    default:
        if (!n->is_dead) {
            traffic.sent[a]++;
            traffic_send(n, 0, false);
            live_mesh_flush(&n->mesh);
        }
        (void)liveworld_deliver(w, a, b);
    }
}

static void traffic_open(struct liveworld *w)
{
    *w = (struct liveworld){.now_ms = 0};
    traffic = (struct traffic){.sent = {100, 200, 300, 400}};
    for (size_t i = 0; i < LIVEWORLD_NODES; i++) {
        w->nodes[i].opened = traffic_opened;
        w->nodes[i].began = traffic_began;
        w->nodes[i].received = traffic_received;
    }
    liveworld_open(w, LIVEWORLD_NODES);
}

/* Restores all nodes and links. */
static void traffic_heal(struct liveworld *w)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->nodes[i].is_dead)
            liveworld_start(w, i);
    for (size_t i = 0; i < (size_t)LIVEWORLD_NODES * LIVEWORLD_NODES; i++) {
        const size_t from = i / LIVEWORLD_NODES, to = i % LIVEWORLD_NODES;
        w->links[from][to].is_full = false;
        if (from != to && !w->links[from][to].is_up)
            liveworld_link(w, from, to, true, false);
    }
    liveworld_wait(w, 2ULL * LIVE_MESH_PAUSE_MAX_MS);
}

static void random_faults_lose_and_duplicate_nothing(void **state)
{
    (void)state;
    struct liveworld *w = mem_zeroed(1, sizeof(*w));
    struct prng prng;
    for (uint64_t seed = 1; seed <= ROUNDS; seed++) {
        prng_seed(&prng, seed);
        traffic_open(w);
        for (int i = 0; i < STEPS; i++)
            traffic_step(w, &prng);
        traffic_heal(w);
        for (size_t i = 0; i < (size_t)LIVEWORLD_NODES * LIVEWORLD_NODES; i++) {
            const size_t by = i / LIVEWORLD_NODES, of = i % LIVEWORLD_NODES;
            if (by != of && traffic.heard[by][of] != traffic.sent[of])
                fail_msg("seed %d: node %zu has %d from node %zu, which sent %d", (int)seed,
                         by + 1, (int)traffic.heard[by][of], of + 1, (int)traffic.sent[of]);
        }
        assert_true(traffic.count > 1000);
        liveworld_close(w);
    }
    free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_open_and_carry_in_order),
        cmocka_unit_test(a_third_node_relays),
        cmocka_unit_test(a_relay_that_goes_silent),
        cmocka_unit_test(a_one_way_cut),
        cmocka_unit_test(a_cut_that_one_end_has_noticed),
        cmocka_unit_test(nothing_is_relayed_twice),
        cmocka_unit_test(frames_wait_while_the_link_is_full),
        cmocka_unit_test(a_relay_that_delivers_nothing_is_replaced),
        cmocka_unit_test(a_killed_node_is_gone_at_once),
        cmocka_unit_test(a_restarted_node_gets_new_streams),
        cmocka_unit_test(a_restarted_node_behind_a_relay_gets_new_streams),
        cmocka_unit_test(a_cut_without_another_route_loses_the_node),
        cmocka_unit_test(lost_on_one_side_only),
        cmocka_unit_test(a_node_that_does_not_keep_up),
        cmocka_unit_test(a_large_initial_transfer_is_paced),
        cmocka_unit_test(a_silent_route_times_out),
        cmocka_unit_test(frames_dropped_by_a_relay_are_detected),
        cmocka_unit_test(late_and_duplicate_frames_are_ignored),
        cmocka_unit_test(witnesses_and_old_versions_have_no_stream),
        cmocka_unit_test(random_faults_lose_and_duplicate_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
