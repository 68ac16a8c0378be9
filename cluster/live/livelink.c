/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/livelink.h"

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

static void livelink_returned(struct cluster_post *post, bool is_taken, void *arg)
{
    (void)arg;
    post->message.deliver = is_taken ? post_returned_taken : post_returned_to_owner;
    post->message.discard = post_undeliverable;
    loop_reply(post->home, &post->message);
}

void livelink_refuse(struct message *post)
{
    livelink_returned(CONTAINER_OF(post, struct cluster_post, message), false, NULL);
}

/* ---- The mesh on its loop --------------------------------------------------------------- */

static int livelink_send(uint64_t node, bool is_urgent, struct span frame, void *arg)
{
    const struct livelink *l = arg;
    return *l->links ? links_send(*l->links, node, is_urgent ? LINK_URGENT : LINK_ORDINARY,
                                  LINK_BATCH_STREAM, frame)
                     : ERR_CLOSED;
}

static const struct livemesh_events mesh_events = {.send = livelink_send,
                                                   .returned = livelink_returned};

static void livelink_turn_ended(struct message *self, void *owner)
{
    struct livelink *l = CONTAINER_OF(self, struct livelink, turn_end);
    (void)owner;
    l->is_turn_end_set = false;
    livemesh_flush(&l->mesh);
}

static void livelink_turn_discarded(struct message *self)
{
    (void)self; /* embedded in the cluster: nothing to free */
}

struct livemesh *livelink_mesh(struct livelink *l)
{
    if (!l->is_turn_end_set)
        loop_at_turn_end(l->loop, &l->turn_end);
    l->is_turn_end_set = true;
    return &l->mesh;
}

uint64_t livelink_incarnation(struct livelink *l, uint64_t epoch, uint64_t leader_id,
                              uint64_t last_epoch)
{
    l->lone_looks = leader_id ? 0 : l->lone_looks + 1;
    if (epoch)
        l->life = epoch;
    else if (!l->life && l->lone_looks >= LIVELINK_LONE_LOOKS)
        l->life = last_epoch + 1;
    return l->life;
}

static void livelink_beat_due(struct wheel_timer *timer, void *arg)
{
    struct livelink *l = arg;
    const uint64_t now_ms = loop_now_ms(l->loop);
    livemesh_beat(&l->mesh, now_ms);
    wheel_set(loop_wheel(l->loop), timer, now_ms + LIVEMESH_BEAT_MS);
}

void livelink_open(struct livelink *l, struct loop *loop, struct links **links, uint64_t self)
{
    *l = (struct livelink){
        .loop = loop,
        .links = links,
        .beat = {.expired = livelink_beat_due, .arg = l},
        .turn_end = {.deliver = livelink_turn_ended, .discard = livelink_turn_discarded}};
    livemesh_init(&l->mesh, self, &mesh_events, l);
    /* The clock keeps run numbers increasing across restarts, because incarnations that start
     * without a quorum can share an epoch. */
    l->mesh.run = monoclock_wall_us();
    wheel_set(loop_wheel(loop), &l->beat, loop_now_ms(loop) + LIVEMESH_BEAT_MS);
}

struct livelink_upper {
    struct message message;
    struct livelink *link;
    struct cluster_live live;
};

static void livelink_upper_arrived(struct message *self, void *owner)
{
    const struct livelink_upper *upper = CONTAINER_OF(self, struct livelink_upper, message);
    struct livelink *l = upper->link;
    (void)owner;
    livemesh_set_live(livelink_mesh(l), &upper->live, loop_now_ms(l->loop));
    free(self);
}

static void livelink_upper_discarded(struct message *self)
{
    free(self);
}

void livelink_set_live(struct livelink *l, struct loop *loop, const struct cluster_live *live)
{
    struct livelink_upper *upper = mem_zeroed(1, sizeof(*upper));
    upper->message = (struct message){.deliver = livelink_upper_arrived,
                                      .discard = livelink_upper_discarded};
    upper->link = l;
    upper->live = *live;
    loop_reply(loop, &upper->message);
}

void livelink_close(struct livelink *l)
{
    wheel_cancel(loop_wheel(l->loop), &l->beat);
    livemesh_done(&l->mesh);
}
