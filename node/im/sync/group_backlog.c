/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/group_backlog.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "replication/read/read.h"
#include "replication/read/read_contact_group.h"
#include "replication/read/read_feed.h"

/* With more changed contacts, a user's cache is dropped instead of updated. */
enum { BACKLOG_REFRESH_MAX = 16 };

/* ---- Queues ----------------------------------------------------------------------------- */

static void backlog_release(struct group_backlog_names *names)
{
    if (!names || --names->references > 0)
        return;
    strbuf_done(&names->text);
    free(names);
}

static void backlog_add(struct im_worker *w, struct hashmap *queues, struct span key,
                        struct group_backlog_task fields)
{
    if (fields.names->text.size == 0 || w->is_closing)
        return;
    struct group_backlog_queue *queue = hashmap_find(queues, key);
    struct group_backlog_task *task = mem_zeroed(1, sizeof(*task));

    *task = fields;
    task->names->references++;
    if (!queue) {
        queue = mem_zeroed(1, sizeof(*queue));
        (void)hashmap_set(queues, key, queue);
    }
    *(queue->first ? &queue->last->next : &queue->first) = task;
    queue->last = task;
    queue->count++;
    wheel_set(loop_wheel(w->loop), &w->groups.timer, im_worker_now_ms(w));
}

static void backlog_free_first(struct group_backlog_queue *queue)
{
    struct group_backlog_task *task = queue->first;

    queue->first = task->next;
    queue->count--;
    backlog_release(task->names);
    free(task);
}

void group_backlog_pop(struct hashmap *queues, struct span key)
{
    struct group_backlog_queue *queue = hashmap_find(queues, key);

    backlog_free_first(queue);
    if (!queue->first)
        free(hashmap_remove(queues, key));
}

uint64_t group_backlog_version(const struct session *s, uint64_t index)
{
    return hashmap_find(&s->worker->groups.viewers, session_info_id(s)) ? 0 : index;
}

static void backlog_free_queues(struct hashmap *queues)
{
    void *value = NULL;

    for (size_t at = 0; hashmap_next(queues, &at, NULL, &value);) {
        struct group_backlog_queue *queue = value;
        while (queue->first)
            backlog_free_first(queue);
        free(queue);
    }
    hashmap_done(queues);
    *queues = (struct hashmap){0};
}

void group_backlog_close(struct im_worker *w)
{
    wheel_cancel(loop_wheel(w->loop), &w->groups.timer);
    backlog_free_queues(&w->groups.viewers);
    backlog_free_queues(&w->groups.members);
}

/* ---- Who is concerned ------------------------------------------------------------------- */

/* Bits of a user's roles. The store may be ahead of the event, so the first two also include
 * the users whom it or a later event names: they had the role in between. */
enum {
    ROLE_MEMBER = 1,
    ROLE_VIEWER = 2,
    ROLE_CHANGED_MEMBER = 4,
    ROLE_CHANGED_VIEWER = 8,
    ROLE_SETS = 16,
};

struct backlog_change {
    struct im_worker *worker;
    const Store__ContactGroupEvent *event;
    group_backlog_user_fn reauthorize;
    uint64_t index, last_index; /* of this event, and of the group's last */
    struct hashmap roles;       /* user to an element of `sets` */
    char sets[ROLE_SETS];       /* an element's position is a set of roles */
    unsigned next_roles;        /* for the users that are being read */
    /* By the role that the users have, and by whether members are left out. */
    struct group_backlog_names *names[ROLE_SETS][2];
};

static unsigned backlog_roles(const struct backlog_change *c, const char *set)
{
    return set ? (unsigned)(set - c->sets) : 0;
}

static bool backlog_note(struct span user, struct span name, void *arg)
{
    struct backlog_change *c = arg;
    const unsigned roles = backlog_roles(c, hashmap_find(&c->roles, user)) | c->next_roles;
    (void)name;

    (void)hashmap_set(&c->roles, user, &c->sets[roles]);
    return true;
}

static void backlog_note_event(struct backlog_change *c, const Store__ContactGroupEvent *event)
{
    c->next_roles = ROLE_MEMBER | (event == c->event ? ROLE_CHANGED_MEMBER : 0);
    for (size_t i = 0; i < event->n_members; i++)
        (void)backlog_note(span_text(event->members[i]), SPAN_NONE, c);
    c->next_roles = ROLE_VIEWER | (event == c->event ? ROLE_CHANGED_VIEWER : 0);
    for (size_t i = 0; i < event->n_viewers; i++)
        (void)backlog_note(span_text(event->viewers[i]), SPAN_NONE, c);
}

static bool backlog_note_later(uint64_t index, const Store__FeedRow *row,
                               const Store__MessageRow *message, void *arg)
{
    struct backlog_change *c = arg;
    (void)message;

    if (row->contact_group && row->contact_group->id == c->event->id)
        backlog_note_event(c, row->contact_group);
    return index <= c->last_index;
}

/* Reads the group's row again after its users, because it may change meanwhile. */
static void backlog_read_roles(struct backlog_change *c)
{
    const struct statedb_view *view = im_view(c->worker->im);
    const uint64_t id = c->event->id;
    Store__ContactGroupRow *before = NULL, *after = NULL;

    backlog_note_event(c, c->event);
    int rc = read_contact_group(view, id, &before);
    c->next_roles = ROLE_MEMBER | (before && before->options->is_shared ? ROLE_VIEWER : 0);
    if (rc >= 0 && ((c->next_roles & ROLE_VIEWER) || c->event->n_viewers > 0))
        rc = read_contact_group_users(view, READ_CONTACT_GROUP_MEMBERS, id, backlog_note, c);
    c->next_roles = ROLE_VIEWER;
    if (rc >= 0)
        rc = read_contact_group_users(view, READ_CONTACT_GROUP_WATCHERS, id, backlog_note, c);
    if (rc >= 0)
        rc = read_contact_group(view, id, &after);
    c->last_index = after && after->event_index >= c->index ? after->event_index : UINT64_MAX;
    if (rc >= 0 && c->last_index > c->index)
        rc = read_feed(view, c->index, backlog_note_later, c);
    if (rc < 0)
        log_error("im: directory group cannot be read", LOG_RC(rc));
    store__contact_group_row__free_unpacked(before, NULL);
    store__contact_group_row__free_unpacked(after, NULL);
}

/* The users with a role, borrowed from the change. role 0: none. */
static struct group_backlog_names *backlog_names(struct backlog_change *c, unsigned role,
                                                 bool omits_members)
{
    struct group_backlog_names **names = &c->names[role][omits_members];
    struct span user;
    void *set = NULL;

    if (*names)
        return *names;
    *names = mem_zeroed(1, sizeof(**names));
    (*names)->references = 1;
    for (size_t at = 0; role && hashmap_next(&c->roles, &at, &user, &set);) {
        const unsigned roles = backlog_roles(c, set);
        if (!(roles & role) || (omits_members && (roles & ROLE_MEMBER)))
            continue;
        strbuf_add(&(*names)->text, user);
        strbuf_add_byte(&(*names)->text, '\0');
    }
    return *names;
}

static void backlog_change_done(struct backlog_change *c)
{
    for (size_t role = 0; role < ROLE_SETS; role++) {
        backlog_release(c->names[role][0]);
        backlog_release(c->names[role][1]);
    }
    hashmap_done(&c->roles);
}

/* The role of the members whose items have changed for a user with these roles; 0: none. */
static unsigned backlog_changed_members(unsigned roles)
{
    if (roles & ROLE_CHANGED_VIEWER)
        return ROLE_MEMBER;
    return roles & ROLE_VIEWER ? ROLE_CHANGED_MEMBER : 0;
}

/* The same for the viewers whose subscription to the user may have begun or ended. */
static unsigned backlog_changed_viewers(const struct backlog_change *c, unsigned roles)
{
    if (!c->event->affects_presence)
        return 0;
    if (roles & ROLE_CHANGED_MEMBER)
        return ROLE_VIEWER;
    return roles & ROLE_MEMBER ? ROLE_CHANGED_VIEWER : 0;
}

/* ---- Following a change ----------------------------------------------------------------- */

static void backlog_add_session(struct backlog_change *c, struct session *s, unsigned roles)
{
    struct im_worker *w = c->worker;
    struct group_backlog_task task = {.index = c->index, .skips_unlisted = true};

    task.names = backlog_names(c, backlog_changed_viewers(c, roles), roles & ROLE_VIEWER);
    backlog_add(w, &w->groups.viewers, session_info_id(s), task);
    task.names = backlog_names(c, backlog_changed_members(roles), false);
    task.skips_unlisted = false;
    task.affects_presence = c->event->affects_presence;
    backlog_add(w, &w->groups.viewers, session_info_id(s), task);
}

static bool backlog_is_removed(const struct user *u)
{
    Store__UserRow *row = NULL;
    const int rc = read_user(im_view(u->worker->im), user_name(u), &row);

    store__user_row__free_unpacked(row, NULL);
    return rc == 0;
}

/* A removed or renamed user keeps the cache, for the unavailable presence of the sessions. */
static void backlog_refresh(const struct backlog_change *c, struct user *u, unsigned roles)
{
    const Store__ContactGroupEvent *event = c->event;

    if (!(roles & (ROLE_CHANGED_MEMBER | ROLE_CHANGED_VIEWER)) &&
        event->n_members + event->n_viewers <= BACKLOG_REFRESH_MAX) {
        for (size_t i = 0; i < event->n_members; i++)
            (void)user_refresh_contact(u, span_text(event->members[i]));
        for (size_t i = 0; i < event->n_viewers; i++)
            (void)user_refresh_contact(u, span_text(event->viewers[i]));
    } else if (!backlog_is_removed(u)) {
        user_forget_roster(u);
    }
}

static void backlog_follow_user(struct backlog_change *c, struct span name, unsigned roles)
{
    struct im_worker *w = c->worker;
    const unsigned viewers = backlog_changed_viewers(c, roles);
    const bool has_changed = viewers || backlog_changed_members(roles);
    struct user *u = user_find(w, name);

    if (has_changed || (roles & ROLE_MEMBER))
        c->reauthorize(w, name, has_changed);
    if (!u || !has_changed)
        return;
    u->changed_index = c->index;
    if (c->event->affects_presence)
        backlog_refresh(c, u, roles);
    for (struct session *s = u->sessions; s; s = s->next)
        backlog_add_session(c, s, roles);
    backlog_add(w, &w->groups.members, name,
                (struct group_backlog_task){.names = backlog_names(c, viewers, false),
                                            .index = c->index});
}

void group_backlog_follow(struct im_worker *w, uint64_t index,
                          const Store__ContactGroupEvent *event,
                          group_backlog_user_fn reauthorize)
{
    struct backlog_change c = {
        .worker = w, .event = event, .index = index, .reauthorize = reauthorize};
    struct span user;
    void *set = NULL;

    backlog_read_roles(&c);
    for (size_t at = 0; hashmap_next(&c.roles, &at, &user, &set);)
        backlog_follow_user(&c, user, backlog_roles(&c, set));
    if (event->affects_presence && hashmap_count(&w->peers) > 0)
        w->has_lost_remote_contact = true;
    backlog_change_done(&c);
}

void group_backlog_replay(struct session *s, uint64_t index,
                          const Store__ContactGroupEvent *event)
{
    struct backlog_change c = {.worker = s->worker, .event = event, .index = index};

    backlog_read_roles(&c);
    backlog_add_session(&c, s, backlog_roles(&c, hashmap_find(&c.roles, s->live.bare)));
    backlog_change_done(&c);
}
