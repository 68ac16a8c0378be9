/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_logout.h"

#include "base/event/loop.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/services/grant/grant_revocation.h"
#include "node/im/core/im_worker.h"
#include "node/xmpp/core/xmpp_session_state.h"

enum { LOGOUT_POLL_MS = 1000 };

struct xmpp_logout {
    struct im_worker *worker;
    void (*end)(struct xmpp_session *f);
    /* A stream is checked once in the store, because its logout may have been polled between
     * its authentication and its arrival here. */
    LIST_HEAD(, xmpp_session) arrived, checked;
    struct wheel_timer timer;
    uint64_t seen_index;
    bool is_polling;
};

static void logout_free_if_unused(struct xmpp_logout *watch)
{
    if (watch->is_polling || !LIST_EMPTY(&watch->arrived) || !LIST_EMPTY(&watch->checked))
        return;
    wheel_cancel(loop_wheel(watch->worker->loop), &watch->timer);
    watch->worker->logouts = NULL;
    free(watch);
}

static void logout_note(struct span login_id, void *arg)
{
    (void)hashmap_set(arg, login_id, arg);
}

/* Returns the streams that a new logout may concern to `arrived`. */
static void logout_select(struct xmpp_logout *watch, const struct statedb_view *view)
{
    struct hashmap ended = {0};
    grant_revocation_poll_logouts(view, &watch->seen_index, logout_note, &ended);
    if (hashmap_count(&ended) > 0)
        LIST_EACH_SAFE (f, &watch->checked, token_link) {
            if (!hashmap_find(&ended, span_text(f->login.token.session)) &&
                !hashmap_find(&ended, span_text(f->login.token.subject)) &&
                !hashmap_find(&ended, span_text(f->user)))
                continue;
            LIST_REMOVE(f, token_link);
            LIST_INSERT_HEAD(&watch->arrived, f, token_link);
        }
    hashmap_done(&ended);
}

static void logout_poll(struct wheel_timer *timer, void *arg)
{
    struct xmpp_logout *watch = arg;
    struct im_worker *w = watch->worker;
    watch->is_polling = true;
    logout_select(watch, im_view(w->im));
    for (struct xmpp_session *f; (f = LIST_FIRST(&watch->arrived)) != NULL;) {
        const int rc =
            grant_revocation_is_logged_out(im_view(w->im), span_text(f->user), &f->login.token);
        if (rc < 0)
            break; /* the next poll tries again */
        LIST_REMOVE(f, token_link);
        LIST_INSERT_HEAD(&watch->checked, f, token_link);
        if (rc == 1)
            watch->end(f);
    }
    watch->is_polling = false;
    loop_timer_after(w->loop, timer, LOGOUT_POLL_MS);
    logout_free_if_unused(watch);
}

void xmpp_logout_watch(struct xmpp_session *f, void (*end)(struct xmpp_session *f))
{
    struct im_worker *w = f->worker;
    if (f->login.token.login_ms == 0)
        return;
    if (!w->logouts) {
        w->logouts = mem_zeroed(1, sizeof(*w->logouts));
        *w->logouts = (struct xmpp_logout){
            .worker = w, .end = end, .timer = {.expired = logout_poll, .arg = w->logouts}};
        loop_timer_after(w->loop, &w->logouts->timer, LOGOUT_POLL_MS);
    }
    LIST_INSERT_HEAD(&w->logouts->arrived, f, token_link);
}

void xmpp_logout_forget(struct xmpp_session *f)
{
    if (!LIST_IS_LINKED(f, token_link))
        return;
    LIST_UNLINK(f, token_link);
    logout_free_if_unused(f->worker->logouts);
}
