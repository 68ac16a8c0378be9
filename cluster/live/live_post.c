/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/live_post.h"

#include "base/util/mem.h"

struct live_post *live_post_new(struct cluster_post *post,
                                struct live_post_done_queue *done_queue)
{
    struct live_post *p = mem_zeroed(1, sizeof(*p));
    p->done_queue = done_queue;
    p->post = post;
    p->wants_taken = post->wants_taken;
    p->wants_all = post->wants_all;
    p->is_for_all = post->to == 0;
    p->holder_count = 1;
    return p;
}

static void live_post_free(struct live_post *p)
{
    strbuf_done(&p->kept);
    free(p);
}

struct span live_post_messages(const struct live_post *p)
{
    return strbuf_span(p->post ? &p->post->batch : &p->kept);
}

void live_post_hold(struct live_post *p)
{
    p->holder_count++;
    p->unsent_count++;
}

void live_post_unload(struct live_post *p)
{
    if (--p->unsent_count == 0 && !p->post)
        strbuf_done(&p->kept);
}

static void live_post_due(struct live_post *p, bool is_taken)
{
    if (!p->post || p->is_due)
        return;
    p->is_due = true;
    p->is_taken = is_taken;
    if (p->done_queue->last)
        p->done_queue->last->next = p;
    else
        p->done_queue->first = p;
    p->done_queue->last = p;
}

void live_post_offered(struct live_post *p, bool is_held_by_all)
{
    if (--p->holder_count == 0 || (p->wants_all && !is_held_by_all))
        live_post_due(p, false);
}

void live_post_leave(struct live_post *p, bool is_done)
{
    p->holder_count--;
    const bool is_last = p->holder_count == 0;
    if (is_last || (is_done ? !p->wants_all : p->wants_taken))
        live_post_due(p, is_done && p->wants_taken);
    if (!p->post && p->holder_count == 0)
        live_post_free(p);
}

struct cluster_post *live_post_next_home(struct live_post_done_queue *done_queue,
                                         bool *ret_is_taken)
{
    struct live_post *p = done_queue->first;
    if (!p)
        return NULL;
    struct cluster_post *post = p->post;
    done_queue->first = p->next;
    if (!done_queue->first)
        done_queue->last = NULL;
    *ret_is_taken = p->is_taken;
    if (p->unsent_count > 0)
        strbuf_add(&p->kept, strbuf_span(&post->batch));
    p->post = NULL;
    if (p->holder_count == 0)
        live_post_free(p);
    return post;
}
