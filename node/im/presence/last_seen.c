/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/last_seen.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "replication/read/read.h"

/* One message carries the query to the user's worker and the answer back:
 *     last_seen_ask -> last_seen_look -> last_seen_answer */
struct last_seen {
    struct message message;
    struct im *im;
    struct im_worker *home; /* the requester's worker */
    bool has_session;
    char session_id[SESSION_ID_SIZE];
    char *user;
    struct strbuf ticket;
    uint64_t seconds;
    last_seen_fn answered;
};

static void last_seen_discard(struct message *m)
{
    struct last_seen *l = CONTAINER_OF(m, struct last_seen, message);
    free(l->user);
    strbuf_done(&l->ticket);
    free(l);
}

static void last_seen_answer(struct message *m, void *owner)
{
    (void)owner;
    struct last_seen *l = CONTAINER_OF(m, struct last_seen, message);
    struct im_worker *w = l->home;
    struct session *s =
        w->is_open && l->has_session
            ? hashmap_find(&w->sessions, span_of(l->session_id, SESSION_ID_SIZE))
            : NULL;
    if (w->is_open && (s || !l->has_session))
        l->answered(w, s, strbuf_span(&l->ticket), l->seconds);
    last_seen_discard(m);
}

static bool last_seen_is_online(const struct user *u)
{
    for (const struct live_session *l = u ? u->live_sessions : NULL; l; l = l->next)
        if (live_session_visible(l))
            return true;
    return false;
}

/* Seconds since the user was last seen or, without any login, since the account was created. */
static uint64_t last_seen_away_s(const struct last_seen *l)
{
    READ_OWNED Store__UserRow *row = NULL;
    const uint64_t now_us = wallclock_us();

    if (read_user(im_view(l->im), span_text(l->user), &row) != 1)
        return UINT64_MAX;
    const uint64_t since_us = row->last_seen_us ? row->last_seen_us : row->created_us;
    return now_us > since_us ? (now_us - since_us) / 1000000 : 0;
}

static void last_seen_look(struct message *m, void *owner)
{
    (void)owner;
    struct last_seen *l = CONTAINER_OF(m, struct last_seen, message);
    struct im_worker *w = im_worker_of(l->im, span_text(l->user));
    const bool is_online = w->is_open && last_seen_is_online(user_find(w, span_text(l->user)));
    l->seconds = is_online ? 0 : last_seen_away_s(l);
    l->message.deliver = last_seen_answer;
    loop_reply(l->home->loop, &l->message);
}

void last_seen_ask(struct im_worker *home, const struct session *s, struct span user,
                   struct span ticket, last_seen_fn answered)
{
    struct last_seen *l = mem_zeroed(1, sizeof(*l));
    *l = (struct last_seen){
        .message = {.deliver = last_seen_look, .discard = last_seen_discard},
        .im = home->im,
        .home = home,
        .has_session = s != NULL,
        .user = mem_text(user.ptr, user.size),
        .seconds = UINT64_MAX,
        .answered = answered,
    };
    if (s)
        memcpy(l->session_id, s->live.id, SESSION_ID_SIZE);
    strbuf_add(&l->ticket, ticket);
    if (loop_post(im_loop_of(l->im, user), &l->message) < 0) {
        l->message.deliver = last_seen_answer;
        loop_later(home->loop, &l->message);
    }
}
