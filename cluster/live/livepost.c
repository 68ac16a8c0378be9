/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/livepost.h"

#include "base/util/mem.h"

struct livepost *livepost_new(struct cluster_post *post, struct livepost_tray *tray)
{
    struct livepost *p = mem_zeroed(1, sizeof(*p));
    p->tray = tray;
    p->post = post;
    p->wants_taken = post->wants_taken;
    p->wants_all = post->wants_all;
    p->is_for_all = post->to == 0;
    p->holder_count = 1;
    return p;
}

static void livepost_free(struct livepost *p)
{
    strbuf_done(&p->kept);
    free(p);
}

struct span livepost_messages(const struct livepost *p)
{
    return strbuf_span(p->post ? &p->post->parcel : &p->kept);
}

void livepost_hold(struct livepost *p)
{
    p->holder_count++;
    p->unsaid_count++;
}

void livepost_unload(struct livepost *p)
{
    if (--p->unsaid_count == 0 && !p->post)
        strbuf_done(&p->kept);
}

static void livepost_due(struct livepost *p, bool is_taken)
{
    if (!p->post || p->is_due)
        return;
    p->is_due = true;
    p->is_taken = is_taken;
    if (p->tray->last)
        p->tray->last->next = p;
    else
        p->tray->first = p;
    p->tray->last = p;
}

void livepost_offered(struct livepost *p, bool is_held_by_all)
{
    if (--p->holder_count == 0 || (p->wants_all && !is_held_by_all))
        livepost_due(p, false);
}

void livepost_leave(struct livepost *p, bool is_done)
{
    p->holder_count--;
    const bool is_last = p->holder_count == 0;
    if (is_last || (is_done ? !p->wants_all : p->wants_taken))
        livepost_due(p, is_done && p->wants_taken);
    if (!p->post && p->holder_count == 0)
        livepost_free(p);
}

struct cluster_post *livepost_next_home(struct livepost_tray *tray, bool *ret_is_taken)
{
    struct livepost *p = tray->first;
    if (!p)
        return NULL;
    struct cluster_post *post = p->post;
    tray->first = p->next;
    if (!tray->first)
        tray->last = NULL;
    *ret_is_taken = p->is_taken;
    if (p->unsaid_count > 0)
        strbuf_add(&p->kept, strbuf_span(&post->parcel));
    p->post = NULL;
    if (p->holder_count == 0)
        livepost_free(p);
    return post;
}
