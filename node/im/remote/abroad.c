/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/abroad.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/presence/availability.h"
#include "node/im/remote/gates.h"
#include "node/im/stream/output.h"

/* ---- What was seen ---------------------------------------------------------------------- */

void abroad_seen(struct user *u, const struct presence *p)
{
    if (p->kind == PRESENCE_UNAVAILABLE)
        hashmap_remove(&u->seen_abroad, p->from);
    else if (p->kind == PRESENCE_AVAILABLE && hashmap_count(&u->seen_abroad) < ABROAD_SEEN_MAX)
        hashmap_set(&u->seen_abroad, p->from, u);
}

/* Whoever was seen at the domain has left, as far as anybody here can know. */
static void abroad_part(struct user *u, struct span domain)
{
    struct hashmap seen = u->seen_abroad;
    struct span address;
    u->seen_abroad = (struct hashmap){0};
    for (size_t position = 0; hashmap_next(&seen, &position, &address, NULL);) {
        if (!span_equal(realm_domain(address), domain)) {
            hashmap_set(&u->seen_abroad, address, u);
            continue;
        }
        const struct presence gone = {
            .kind = PRESENCE_UNAVAILABLE, .from = address, .to = user_name(u)};
        struct presence *p = presence_new(&gone);
        availability_received(u->worker, user_name(u), p, true);
        presence_unref(p);
    }
    hashmap_done(&seen);
}

/* ---- What can be reached ---------------------------------------------------------------- */

struct abroad_news {
    struct message message; /* first */
    struct im_worker *worker;
    char *domain;
    uint64_t node;
    bool is_reached;
};

struct abroad_meeting {
    const struct abroad_news *news;
    struct user *user;
};

void abroad_ask_again(struct im_worker *w, struct span user, struct span contact)
{
    const struct presence fields = {.kind = PRESENCE_ASK, .from = user, .to = contact};
    struct note *n = note_new(NOTE_PRESENCE);
    note_add_user(n, contact);
    n->presence = presence_new(&fields);
    note_send(w, n);
}

static void abroad_meet(struct span contact, struct user_contact c, void *arg)
{
    const struct abroad_meeting *m = arg;
    struct im_worker *w = m->user->worker;
    if (!span_is(realm_domain(contact), m->news->domain) || user_blocks(m->user, contact))
        return;
    if (c.is_from)
        gates_introduce(w, m->news->node, user_name(m->user), contact);
    if (c.is_to)
        availability_ask(m->user, contact);
    if (c.is_asked)
        abroad_ask_again(w, user_name(m->user), contact);
}

static void abroad_hear(struct abroad_news *news)
{
    struct im_worker *w = news->worker;
    const struct span domain = span_text(news->domain);
    void *value = NULL;
    if (news->is_reached)
        hashmap_set(&w->abroad, domain, w);
    else
        hashmap_remove(&w->abroad, domain);
    for (size_t position = 0; hashmap_next(&w->users, &position, NULL, &value);) {
        struct abroad_meeting meeting = {news, value};
        if (!meeting.user->sessions)
            continue;
        if (!news->is_reached)
            abroad_part(meeting.user, domain);
        else if (news->node)
            user_each_contact(meeting.user, abroad_meet, &meeting);
    }
}

static void abroad_news_free(struct message *m)
{
    struct abroad_news *news = (struct abroad_news *)m;
    free(news->domain);
    free(news);
}

static void abroad_news_came(struct message *m, void *owner)
{
    struct abroad_news *news = (struct abroad_news *)m;
    (void)owner;
    if (news->worker->is_open && !news->worker->is_closing)
        abroad_hear(news);
    abroad_news_free(m);
}

void abroad_tell(struct im *im, struct span domain, uint64_t node, bool is_reached)
{
    for (unsigned i = 0; i < im->config.worker_count; i++) {
        struct abroad_news *news = mem_zeroed(1, sizeof(*news));
        news->message.deliver = abroad_news_came;
        news->message.discard = abroad_news_free;
        news->worker = im->workers[i];
        news->domain = mem_text(domain.ptr, domain.size);
        news->node = node;
        news->is_reached = is_reached;
        loop_reply(news->worker->loop, &news->message);
    }
}

void abroad_done(struct im_worker *w)
{
    hashmap_done(&w->abroad);
}
