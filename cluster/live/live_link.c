/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/live_link.h"

#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"

/* ---- Returning posts to their loops ------------------------------------------------------ */

static void post_returned_taken(struct message *self, void *owner)
{
    struct cluster_post *post = CONTAINER_OF(self, struct cluster_post, message);
    post->returned(post, true, owner);
}

static void post_returned_to_owner(struct message *self, void *owner)
{
    struct cluster_post *post = CONTAINER_OF(self, struct cluster_post, message);
    post->returned(post, false, owner);
}

static void post_undeliverable(struct message *self)
{
    (void)self; /* embedded in its sender, whose loop has stopped */
}

static void live_link_returned(struct cluster_post *post, bool is_taken, void *arg)
{
    (void)arg;
    post->message.deliver = is_taken ? post_returned_taken : post_returned_to_owner;
    post->message.discard = post_undeliverable;
    loop_reply(post->home, &post->message);
}

void live_link_refuse(struct message *post)
{
    live_link_returned(CONTAINER_OF(post, struct cluster_post, message), false, NULL);
}

/* ---- The mesh on its loop --------------------------------------------------------------- */

static int live_link_send(uint64_t node, bool is_urgent, struct span frame, void *arg)
{
    const struct live_link *l = arg;
    return *l->links ? links_send(*l->links, node, is_urgent ? LINK_URGENT : LINK_ORDINARY,
                                  LINK_BATCH_STREAM, frame)
                     : ERR_CLOSED;
}

static const struct live_mesh_events mesh_events = {.send = live_link_send,
                                                    .returned = live_link_returned};

static void live_link_turn_ended(struct message *self, void *owner)
{
    struct live_link *l = CONTAINER_OF(self, struct live_link, turn_end);
    (void)owner;
    l->is_turn_end_set = false;
    live_mesh_flush(&l->mesh);
}

static void live_link_turn_discarded(struct message *self)
{
    (void)self; /* embedded in the cluster: nothing to free */
}

struct live_mesh *live_link_mesh(struct live_link *l)
{
    if (!l->is_turn_end_set)
        loop_at_turn_end(l->loop, &l->turn_end);
    l->is_turn_end_set = true;
    return &l->mesh;
}

uint64_t live_link_incarnation(struct live_link *l, uint64_t epoch, uint64_t leader_id,
                               uint64_t last_epoch)
{
    l->lone_looks = leader_id ? 0 : l->lone_looks + 1;
    if (epoch)
        l->life = epoch;
    else if (!l->life && l->lone_looks >= LIVE_LINK_LONE_LOOKS)
        l->life = last_epoch + 1;
    return l->life;
}

static void live_link_beat_due(struct wheel_timer *timer, void *arg)
{
    struct live_link *l = arg;
    live_mesh_beat(&l->mesh, loop_now_ms(l->loop));
    loop_timer_next(l->loop, timer, LIVE_MESH_BEAT_MS);
}

void live_link_open(struct live_link *l, struct loop *loop, struct links **links, uint64_t self)
{
    *l = (struct live_link){
        .loop = loop,
        .links = links,
        .beat = {.expired = live_link_beat_due, .arg = l},
        .turn_end = {.deliver = live_link_turn_ended, .discard = live_link_turn_discarded}};
    live_mesh_init(&l->mesh, self, &mesh_events, l);
    /* The clock keeps run numbers increasing across restarts, because incarnations that start
     * without a quorum can share an epoch. */
    l->mesh.run = monoclock_wall_us();
    loop_timer_after(loop, &l->beat, LIVE_MESH_BEAT_MS);
}

struct live_link_upper {
    struct message message;
    struct live_link *link;
    struct cluster_live live;
};

static void live_link_upper_arrived(struct message *self, void *owner)
{
    struct live_link_upper *upper = CONTAINER_OF(self, struct live_link_upper, message);
    struct live_link *l = upper->link;
    (void)owner;
    live_mesh_set_live(live_link_mesh(l), &upper->live, loop_now_ms(l->loop));
    free(upper);
}

static void live_link_upper_discarded(struct message *self)
{
    free(CONTAINER_OF(self, struct live_link_upper, message));
}

void live_link_set_live(struct live_link *l, struct loop *loop, const struct cluster_live *live)
{
    struct live_link_upper *upper = mem_zeroed(1, sizeof(*upper));
    upper->message = (struct message){.deliver = live_link_upper_arrived,
                                      .discard = live_link_upper_discarded};
    upper->link = l;
    upper->live = *live;
    loop_reply(loop, &upper->message);
}

void live_link_close(struct live_link *l)
{
    wheel_cancel(loop_wheel(l->loop), &l->beat);
    live_mesh_done(&l->mesh);
}
