/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/remote_snapshot.h"

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/presence.h"
#include "node/im/core/user.h"
#include "node/im/presence/availability.h"
#include "node/im/remote/remote_peer.h"

struct remote_snapshot {
    struct message message;
    struct scheduler_task task;
    struct im_worker *home, *worker;
    uint64_t peer, number;
    struct strbuf users; /* of this worker, NUL-terminated */
    size_t offset;
    struct user *user;
    bool is_listed, is_complete;
};

static void remote_snapshot_free(struct message *m)
{
    struct remote_snapshot *snapshot = CONTAINER_OF(m, struct remote_snapshot, message);
    strbuf_done(&snapshot->users);
    free(snapshot);
}

static void remote_snapshot_contact(struct span contact, struct user_contact c, void *arg)
{
    const struct remote_snapshot *s = arg;
    if (im_peer_of(s->worker->im, contact) != s->peer)
        return;
    if (c.is_from)
        availability_granted(s->user, contact, 0);
    /* Another server sends no snapshot of its own. */
    if (s->peer != ROUTING_FEDERATION || !c.is_to || !s->user->live_sessions ||
        user_blocks(s->user, READ_PRIVACY_PRESENCE_IN, contact))
        return;
    struct actor_msg *probe = actor_msg_new(ACTOR_MSG_PROBE);
    actor_msg_add_user(probe, contact);
    probe->presence = presence_new(
        &(struct presence){.kind = PRESENCE_AVAILABLE, .from = user_name(s->user)});
    actor_msg_send(s->worker, probe);
}

/* Returns true when this worker has sent all its presence. */
static bool remote_snapshot_step(struct remote_snapshot *s)
{
    struct span name;

    for (size_t at = 0; !s->is_listed && hashmap_next(&s->worker->users, &at, &name, NULL);) {
        strbuf_add(&s->users, name);
        strbuf_add_byte(&s->users, '\0');
    }
    s->is_listed = true;
    if (!actor_msg_flush(s->worker))
        return false;
    if (s->offset == s->users.size)
        return true;
    while (s->offset < s->users.size) {
        name = span_text(s->users.data + s->offset);
        s->user = user_find(s->worker, name);
        const size_t count = s->user ? user_contact_count(s->user) : 0;
        if (!scheduler_admits(s->worker, &s->task, SCHEDULER_SERVER,
                              (count + 1) * SCHEDULER_COST_RECIPIENT))
            break;
        s->offset += name.size + 1;
        if (s->user)
            user_each_contact(s->user, remote_snapshot_contact, s);
    }
    return false;
}

static void remote_snapshot_arrived(struct message *m, void *owner)
{
    struct remote_snapshot *s = CONTAINER_OF(m, struct remote_snapshot, message);
    const struct im *im = s->worker->im;
    const bool is_open = s->worker->is_open && !s->worker->is_closing;
    (void)owner;

    if (is_open && s->is_complete)
        remote_peer_set_snapshot(s->worker, s->peer, s->number);
    if (!is_open || s->is_complete) {
        remote_snapshot_free(m);
        return;
    }
    if (remote_snapshot_step(s)) {
        s->is_complete = s->worker->index + 1 == im->config.worker_count;
        s->worker = s->is_complete ? s->home : im->workers[s->worker->index + 1];
        s->is_listed = false;
        s->offset = 0;
        strbuf_clear(&s->users);
    }
    if (!s->task.is_waiting)
        loop_reply(s->worker->loop, m);
}

static void remote_snapshot_scheduled(struct scheduler_task *task)
{
    remote_snapshot_arrived(&CONTAINER_OF(task, struct remote_snapshot, task)->message, NULL);
}

void remote_snapshot_start(struct im_worker *w, uint64_t peer, uint64_t number)
{
    struct remote_snapshot *s = mem_zeroed(1, sizeof(*s));

    *s = (struct remote_snapshot){
        .message = {.deliver = remote_snapshot_arrived, .discard = remote_snapshot_free},
        .task.run = remote_snapshot_scheduled,
        .home = w,
        .worker = w->im->workers[0],
        .peer = peer,
        .number = number};
    loop_reply(s->worker->loop, &s->message);
}
