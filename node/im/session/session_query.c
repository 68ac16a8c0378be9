/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/session_query.h"

#include <string.h>

#include "admin/core/admin_hooks.h"
#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_command.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/session/session_teardown.h"
#include "proto/presence/stanza_payload.h"

/* A query in progress. It has its own message instead of using the request's, because deliver()
 * needs the struct im. */
struct session_query {
    struct message message;
    struct im *im;
    struct admin_hooks_ask *ask;
    unsigned index;
};

static void session_query_add(struct admin_hooks_ask *ask, const struct live_session *l)
{
    const struct session *s = l->session;
    const struct presence *visible = l->is_available ? live_session_visible(l) : NULL;
    struct frontend_description about = {"", "", "", "", NULL};
    if (s && s->frontend && s->frontend->describe)
        s->frontend->describe(s->arg, &about);
    about.show = visible ? stanza_payload_show(visible->body) : "";
    struct admin_hooks_session row = {
        .user = im_command_text(l->bare),
        .resource = im_command_text(l->resource),
        .protocol = im_command_text(span_text(about.protocol)),
        .address = im_command_text(span_text(about.address)),
        .tls = im_command_text(span_text(about.tls)),
        .show = im_command_text(span_text(about.show)),
        .transport = about.transport,
        .priority = l->is_available && l->shown ? l->shown->priority : 0,
        .node_id = l->node_id,
        .since_us = l->bound_us,
        .unacked_count = s ? session_unacked(s) : 0,
        .is_online = l->has_client,
    };
    memcpy(row.id, l->id, sizeof(row.id));
    admin_hooks_add(ask, &row);
    free(row.user);
    free(row.resource);
    free(row.protocol);
    free(row.address);
    free(row.tls);
    free(row.show);
}

/* Lists or ends one session. Sessions on other nodes are only listed; the log ends them. */
static void session_query_live(struct admin_hooks_ask *ask, const struct user *u,
                               const struct live_session *l)
{
    char *resource = im_command_text(l->resource);
    const bool is_meant = admin_hooks_matches(ask, u->name, resource);
    free(resource);
    if (!is_meant || l->is_replaced)
        return;
    if (ask->verb == ADMIN_HOOKS_LIST) {
        session_query_add(ask, l);
    } else if (l->session) {
        ask->ended_count++;
        session_teardown_end(l->session, ask->verb == ADMIN_HOOKS_END ? SESSION_END_CLOSED
                                                                      : SESSION_END_REVOKED);
    }
}

static void session_query_count(struct admin_hooks_ask *ask, const struct user *u)
{
    bool is_online = false, is_active = false;
    for (const struct live_session *l = u->live_sessions; l; l = l->next) {
        is_online = is_online || !l->is_replaced;
        is_active = is_active || (!l->is_replaced && l->is_available && l->has_client);
    }
    ask->online_count += is_online;
    ask->active_count += is_active;
}

static void session_query_user(struct admin_hooks_ask *ask, const struct user *u)
{
    if (ask->verb == ADMIN_HOOKS_COUNT) {
        session_query_count(ask, u);
        return;
    }
    if (ask->verb == ADMIN_HOOKS_LIST && !admin_hooks_wants(ask, span_text(u->name)))
        return;
    for (const struct live_session *next = u->live_sessions; next;) {
        const struct live_session *l = next;
        next = l->next;
        session_query_live(ask, u, l);
    }
}

static void session_query_worker(struct admin_hooks_ask *ask, struct im_worker *w)
{
    void *value = NULL;

    if (!w->is_open)
        return;
    if (ask->user) {
        value = hashmap_find(&w->users, span_text(ask->user));
        if (value)
            session_query_user(ask, value);
        return;
    }
    for (size_t position = 0; hashmap_next(&w->users, &position, NULL, &value);)
        session_query_user(ask, value);
}

static void session_query_finish(struct session_query *r, int rc)
{
    struct admin_hooks_ask *ask = r->ask;
    ask->rc = rc;
    free(r);
    admin_hooks_answer(ask);
}

static void session_query_deliver(struct message *m, void *owner)
{
    (void)owner;
    struct session_query *r = CONTAINER_OF(m, struct session_query, message);
    session_query_worker(r->ask, r->im->workers[r->index]);
    if (++r->index == r->im->config.worker_count)
        session_query_finish(r, 0);
    else
        loop_reply(r->im->workers[r->index]->loop, m);
}

static void session_query_discard(struct message *m)
{
    session_query_finish(CONTAINER_OF(m, struct session_query, message), ERR_CLOSED);
}

int session_query_ask(struct im *im, struct admin_hooks_ask *ask)
{
    struct session_query *r = mem_zeroed(1, sizeof(*r));
    r->message.deliver = session_query_deliver;
    r->message.discard = session_query_discard;
    r->im = im;
    r->ask = ask;
    const int rc = loop_post(im->workers[0]->loop, &r->message);
    if (rc < 0)
        free(r);
    return rc;
}
