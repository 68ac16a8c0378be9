/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/receipt_filter.h"

#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"

struct receipt_filter_entry {
    TAILQ_ENTRY(receipt_filter_entry) entry;
    uint64_t sender, content; /* hashes */
    uint64_t row;             /* the inbox row that it holds, or 0 */
    uint64_t added_ms;
    bool is_stored;  /* the stored copy came first */
    bool is_queued;  /* an item points here */
    bool is_matched; /* it stands for no further copy */
};

static struct receipt_filter_entry filter_describe(const struct session *s,
                                                   const struct packet *p, bool is_stored)
{
    return (struct receipt_filter_entry){.sender = hashmap_hash(p->from),
                                         .content =
                                             hashmap_hash(p->id) * 31 + hashmap_hash(p->body),
                                         .added_ms = im_worker_now_ms(s->worker),
                                         .is_stored = is_stored,
                                         .is_queued = !is_stored};
}

/* Takes the other copy of a receipt; NULL if there is none. */
static struct receipt_filter_entry *filter_match(const struct receipt_filter *f,
                                                 const struct receipt_filter_entry *copy)
{
    TAILQ_EACH (e, &f->entries, entry)
        if (e->content == copy->content && e->sender == copy->sender &&
            e->is_stored != copy->is_stored && !e->is_matched) {
            e->is_matched = true;
            return e;
        }
    return NULL;
}

static void filter_prune(struct receipt_filter *f, uint64_t now_ms)
{
    TAILQ_EACH_SAFE (e, &f->entries, entry) {
        if (!e->is_matched && f->count < RECEIPT_FILTER_COUNT_MAX &&
            now_ms - e->added_ms < RECEIPT_FILTER_KEEP_MS)
            break;
        if (e->is_queued) /* the outbound queue's limits bound these */
            continue;
        TAILQ_REMOVE(&f->entries, e, entry);
        f->count--;
        free(e);
    }
}

static struct receipt_filter_entry *filter_add(struct receipt_filter *f,
                                               const struct receipt_filter_entry *fields)
{
    filter_prune(f, fields->added_ms);
    struct receipt_filter_entry *added = mem_zeroed(1, sizeof(*added));
    *added = *fields;
    TAILQ_APPEND(&f->entries, added, entry);
    f->count++;
    return added;
}

static void filter_settle(struct session *s, struct receipt_filter_entry *e)
{
    if (e->is_queued || !e->row)
        return;
    user_row_confirm(s->user, e->row);
    progress_confirm(s, e->row, false);
    e->row = 0;
}

bool receipt_filter_relayed(struct session *s, const struct packet *p,
                            struct outbound_queue_item *item)
{
    const struct receipt_filter_entry copy = filter_describe(s, p, false);
    if (filter_match(&s->receipts, &copy))
        return false;
    item->receipt = filter_add(&s->receipts, &copy);
    return true;
}

bool receipt_filter_stored(struct session *s, const struct packet *p)
{
    if (!p->has_no_content || p->class != PACKET_QUEUE || p->room.size || s->is_ending)
        return false;
    const struct receipt_filter_entry copy = filter_describe(s, p, true);
    struct receipt_filter_entry *relayed = filter_match(&s->receipts, &copy);
    if (relayed) {
        user_row_hold(s->user, p->index);
        relayed->row = p->index;
        filter_settle(s, relayed);
        return true;
    }
    /* A later marker of this sender may have overtaken it, and must be the last to arrive. */
    TAILQ_EACH (e, &s->receipts.entries, entry)
        e->is_matched |= e->sender == copy.sender && !e->is_stored;
    (void)filter_add(&s->receipts, &copy);
    return false;
}

void receipt_filter_confirmed(struct session *s, const struct outbound_queue_item *item)
{
    if (s->receipts.count > 0)
        filter_prune(&s->receipts, im_worker_now_ms(s->worker));
    if (!item->receipt)
        return;
    item->receipt->is_queued = false;
    filter_settle(s, item->receipt);
}

bool receipt_filter_done(struct session *s)
{
    bool is_any_free = false;
    TAILQ_EACH_SAFE (e, &s->receipts.entries, entry) {
        if (e->row)
            is_any_free = user_row_drop(s->user, e->row) || is_any_free;
        free(e);
    }
    s->receipts = (struct receipt_filter){0};
    return is_any_free;
}
