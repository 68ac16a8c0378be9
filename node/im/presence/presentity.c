/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/presentity.h"

#include "base/event/loop.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/user.h"
#include "node/im/hub/hub_link.h"
#include "node/im/presence/availability.h"
#include "proto/presence/stanza_payload.h"

enum { PRESENTITY_SESSIONS_MAX = COMPOSITION_INPUTS_MAX - PUBLICATION_PER_USER_MAX };

struct presentity_session {
    struct presence_state state;
    struct presence_state_tuple tuple;
};

/* arena: NULL if the payload is not needed. */
static void presentity_read_session(const struct live_session *l, struct arena *arena,
                                    struct presentity_session *ret)
{
    const int priority = l->shown->priority;
    ret->state = (struct presence_state){.tuples = &ret->tuple, .tuple_count = 1};
    ret->tuple = (struct presence_state_tuple){
        .id = l->resource,
        .capabilities = PRESENCE_STATE_TEXT,
        .priority = priority > 0 ? (uint32_t)priority * 1000 / 127 : 0, /* RFC 8048, 6.2 */
        .has_priority = priority >= 0,
        .is_open = true,
        .stamp_us = l->shown->stamp_us};
    if (arena)
        stanza_payload_read_presence(l->shown->body, l->shown->lang, arena, &ret->tuple);
}

/* Oldest presence first, so that all nodes compose the same state. */
static size_t presentity_read_sessions(const struct user *u, struct arena *arena,
                                       struct presentity_session *ret_sessions,
                                       struct composition_input *ret_inputs)
{
    size_t count = 0;
    for (const struct live_session *l = u ? u->live_sessions : NULL; l; l = l->next) {
        if (!l->shown || l->is_hidden || count == PRESENTITY_SESSIONS_MAX)
            continue;
        presentity_read_session(l, arena, &ret_sessions[count]);
        size_t at = count;
        for (; at > 0 && ret_inputs[at - 1].state->tuples->stamp_us > l->shown->stamp_us; at--)
            ret_inputs[at] = ret_inputs[at - 1];
        ret_inputs[at] =
            (struct composition_input){COMPOSITION_SESSION, &ret_sessions[count++].state};
    }
    return count;
}

static void presentity_compose(struct im_worker *w, struct span user)
{
    struct composition_input inputs[COMPOSITION_INPUTS_MAX];
    struct presentity_session sessions[PRESENTITY_SESSIONS_MAX];
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf payload = {0};
    struct user *u = user_find(w, user);
    const bool is_wanted = hub_link_wants(w, user);
    size_t count = publication_inputs(w, user, inputs);
    count += presentity_read_sessions(u, is_wanted ? &arena : NULL, sessions, inputs + count);
    const struct composition c =
        composition_merge(inputs, count, w->settings.shows_offline_phone);
    if (c.published) {
        stanza_payload_write_presence(c.published, &payload);
        availability_publish(u ? u : user_made(w, user), strbuf_span(&payload));
    } else if (u) {
        availability_publish(u, SPAN_NONE);
    }
    if (is_wanted)
        hub_link_composed(w, user, &c);
    presence_state_unref(c.state);
    presence_state_unref(c.published);
}

static void presentity_turn(struct message *m, void *owner)
{
    (void)owner;
    struct im_worker *w =
        (struct im_worker *)((char *)m - offsetof(struct im_worker, presentities.turn));
    CLEANUP(strbuf_done) struct strbuf users = w->presentities.users;
    w->presentities.users = (struct strbuf){0};
    for (struct span rest = strbuf_span(&users); rest.size && !w->is_closing;) {
        const struct span user = span_text(rest.ptr);
        presentity_compose(w, user);
        rest = span_from(rest, user.size + 1);
    }
    w->pending--;
    im_worker_settled(w);
}

static void presentity_turn_discard(struct message *m)
{
    struct presentity_queue *q =
        (struct presentity_queue *)((char *)m - offsetof(struct presentity_queue, turn));
    strbuf_done(&q->users);
}

void presentity_changed(struct im_worker *w, struct span user)
{
    struct presentity_queue *q = &w->presentities;
    if (w->is_closing ||
        (!hashmap_find(&w->publications.users, user) && !hub_link_wants(w, user)))
        return;
    if (q->users.size == 0) {
        q->turn =
            (struct message){.deliver = presentity_turn, .discard = presentity_turn_discard};
        w->pending++;
        loop_at_turn_end(w->loop, &q->turn);
    }
    strbuf_add(&q->users, user);
    strbuf_add_byte(&q->users, '\0');
}

void presentity_all_changed(struct im_worker *w)
{
    struct span user;
    for (size_t position = 0; hashmap_next(&w->users, &position, &user, NULL);)
        presentity_changed(w, user);
    for (size_t position = 0; hashmap_next(&w->publications.users, &position, &user, NULL);)
        if (!user_find(w, user))
            presentity_changed(w, user);
}

void presentity_feed_row(struct im_worker *w, const Store__FeedRow *row)
{
    const struct span user = span_text(row->user), contact = span_text(row->contact);
    const bool is_account = row->kind == STORE__FEED_ROW__KIND__USER_CHANGED ||
                            row->kind == STORE__FEED_ROW__KIND__USER_REMOVED;
    if (is_account)
        publication_check_user(w, user);
    if (is_account || row->kind == STORE__FEED_ROW__KIND__BLOCK) {
        hub_link_reauthorize(w, user, SPAN_NONE);
    } else if (row->kind == STORE__FEED_ROW__KIND__ROSTER ||
               row->kind == STORE__FEED_ROW__KIND__SUBSCRIPTION) {
        /* A request that is denied or withdrawn may have a row for one side only. */
        hub_link_reauthorize(w, user, contact);
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the reverse direction */
        hub_link_reauthorize(w, contact, user);
    }
}
