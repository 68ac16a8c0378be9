/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/commit_watch.h"

#include "base/event/wakeup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "replication/apply/apply.h"

enum { COMMIT_WATCH_STEP = 16 };

void commit_watch_done(struct commit_watch *l)
{
    for (size_t i = 0; i < l->count; i++)
        wakeup_unref(l->listeners[i].wakeup);
    free(l->listeners);
    l->listeners = NULL;
    l->count = l->capacity = 0;
}

void commit_watch_add(struct commit_watch *l, struct wakeup *w,
                      struct commit_watch_filter filter)
{
    if (l->count == l->capacity) {
        l->capacity += COMMIT_WATCH_STEP;
        l->listeners = mem_resized(l->listeners, l->capacity, sizeof(*l->listeners));
    }
    l->listeners[l->count++] = (struct commit_watch_listener){w, filter};
}

void commit_watch_remove(struct commit_watch *l, struct wakeup *w)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->listeners[i].wakeup != w)
            continue;
        l->listeners[i] = l->listeners[--l->count];
        wakeup_unref(w);
        return;
    }
}

void commit_watch_note(struct commit_news *news, const Store__Command *command)
{
    const Store__Command__BodyCase body =
        command ? command->body_case : STORE__COMMAND__BODY__NOT_SET;
    if (body == STORE__COMMAND__BODY_SEND_MARKS || body == STORE__COMMAND__BODY_PROGRESS)
        return; /* these two add nothing to the change feed */
    if (body != STORE__COMMAND__BODY_MESSAGE_PUT ||
        news->user_count + 2 > COMMIT_WATCH_USERS_MAX) {
        news->is_chat_only = false;
        return;
    }
    const Store__MessagePut *m = command->message_put;
    const struct span from = address_bare_of(span_text(m->from)),
                      to = address_bare_of(span_text(m->to));
    news->users[news->user_count++] = hashmap_hash(from);
    news->users[news->user_count++] = hashmap_hash(to);
    /* Rooms and components have no users in the interest table. */
    if (!m->origin || m->room[0] || !span_equal(routing_domain(from), routing_domain(to)))
        news->is_chat_only = false;
}

static bool commit_watch_concerns(const struct commit_watch *l, struct commit_watch_filter f,
                                  const struct commit_news *news)
{
    if (!f.is_set || !news || !news->is_chat_only)
        return true;
    if (f.shard_count == 0)
        return false;
    if (commit_interest_has_all(&l->interest))
        return true;
    const bool has_recipients = commit_interest_has_recipients(&l->interest);
    for (size_t i = 0; i < news->user_count; i++)
        if (news->users[i] % f.shard_count == f.shard &&
            ((has_recipients && i % 2 == 1) ||
             commit_interest_has(&l->interest, news->users[i])))
            return true;
    return false;
}

bool commit_watch_notify(const struct commit_watch *l, uint64_t applied,
                         const struct commit_news *news)
{
    bool has_notified_all = true;
    for (size_t i = 0; i < l->count; i++) {
        if (commit_watch_concerns(l, l->listeners[i].filter, news))
            wakeup_send(l->listeners[i].wakeup, applied);
        else
            has_notified_all = false;
    }
    return has_notified_all;
}
