/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/outbound_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/list.h"
#include "base/util/mem.h"

enum { NEWS_CHAINS_MIN = 64 };

struct outbound_queue_item *outbound_queue_item_new(void)
{
    return mem_zeroed(1, sizeof(struct outbound_queue_item));
}

void outbound_queue_item_free(struct outbound_queue_item *item)
{
    if (!item)
        return;
    packet_unref(item->packet);
    presence_unref(item->presence);
    free(item->contact);
    free(item->change);
    free(item->origin);
    free(item->wire);
    free(item);
}

static void outbound_queue_append(struct outbound_queue_list *list,
                                  struct outbound_queue_item *item)
{
    item->next = NULL;
    item->previous = list->tail;
    if (list->tail)
        list->tail->next = item;
    else
        list->head = item;
    list->tail = item;
    list->count++;
}

static struct outbound_queue_item *outbound_queue_pop(struct outbound_queue_list *list)
{
    struct outbound_queue_item *item = list->head;
    list->head = item->next;
    *(item->next ? &item->next->previous : &list->tail) = NULL;
    list->count--;
    item->next = NULL;
    return item;
}

static void outbound_queue_unlink(struct outbound_queue_list *list,
                                  struct outbound_queue_item *item)
{
    if (!item->previous) {
        (void)outbound_queue_pop(list);
        return;
    }
    item->previous->next = item->next;
    *(item->next ? &item->next->previous : &list->tail) = item->previous;
    list->count--;
}

static void outbound_queue_free_list(struct outbound_queue_list *list)
{
    while (list->head)
        outbound_queue_item_free(outbound_queue_pop(list));
}

void outbound_queue_done(struct outbound_queue *o)
{
    outbound_queue_free_list(&o->sent);
    outbound_queue_free_list(&o->backlog);
    outbound_queue_free_list(&o->former);
    free((void *)o->news);
    memset(o, 0, sizeof(*o));
}

/* The key under which a newer item replaces this one in the backlog, or SPAN_NONE if none
 * can. */
static struct span outbound_queue_subject(const struct outbound_queue_item *item)
{
    /* The key of temporary presence includes the NUL, so that it differs from the sender's
     * directed presence. */
    if (item->presence && item->presence->kind <= PRESENCE_UNAVAILABLE)
        return span_of(item->presence->from.ptr,
                       item->presence->from.size + (item->presence->temporary ? 1 : 0));
    const bool is_news = item->packet && (item->packet->kind == PACKET_EVENT ||
                                          item->packet->kind == PACKET_ROOM);
    return is_news ? item->packet->origin_id : SPAN_NONE;
}

/* Updates the counters when an item other than a message is added or removed. */
static void outbound_queue_count(struct outbound_queue *o,
                                 const struct outbound_queue_item *item, bool comes)
{
    const size_t one = comes ? 1 : SIZE_MAX; /* -1 */
    const size_t weight = comes ? item->weight : 0 - item->weight;
    o->other_count += one;
    o->other_size += weight;
    if (item->is_room) {
        o->room_count += one;
        o->room_size += weight;
    }
}

/* ---- Backlog -------------------------------------------------------------------------- */

static struct outbound_queue_item **news_chain(const struct outbound_queue *o, uint64_t hash)
{
    return &o->news[(hash >> 1) & (o->news_capacity - 1)];
}

static void news_link(struct outbound_queue *o, struct outbound_queue_item *item)
{
    item->next_news = *news_chain(o, item->subject_hash);
    *news_chain(o, item->subject_hash) = item;
}

static void news_add(struct outbound_queue *o, struct outbound_queue_item *item)
{
    if (o->news_count++ == o->news_capacity) {
        o->news_capacity = o->news_capacity ? o->news_capacity * 4 : NEWS_CHAINS_MIN;
        free((void *)o->news);
        o->news = (struct outbound_queue_item **)mem_zeroed(o->news_capacity, sizeof(void *));
        for (struct outbound_queue_item *at = o->backlog.head; at && o->news_count > 1;
             at = at->next)
            if (at->subject_hash)
                news_link(o, at);
    }
    news_link(o, item);
}

static void news_remove(struct outbound_queue *o, struct outbound_queue_item *item)
{
    if (!item->subject_hash)
        return;
    CHAIN_REMOVE(news_chain(o, item->subject_hash), item, next_news);
    item->subject_hash = 0;
    if (--o->news_count > 0)
        return;
    free((void *)o->news);
    o->news = NULL;
    o->news_capacity = 0;
}

/* Drops an older backlog item with the same key. */
static void outbound_queue_merge(struct outbound_queue *o, struct span subject,
                                 struct outbound_queue_item *item)
{
    item->subject_hash = hashmap_hash(subject) | 1;
    news_add(o, item);
    struct outbound_queue_item *former = item->next_news;
    while (former && !(former->subject_hash == item->subject_hash &&
                       span_equal(outbound_queue_subject(former), subject)))
        former = former->next_news;
    if (!former)
        return;
    news_remove(o, former);
    outbound_queue_unlink(&o->backlog, former);
    outbound_queue_count(o, former, false);
    outbound_queue_item_free(former);
}

/* Whether a stored packet may come from a federated room. No inbox quota limits those. */
static bool outbound_queue_is_addressed(const struct outbound_queue_item *item)
{
    const struct packet *p = item->packet;
    return span_is_none(p->room) && !item->bounce &&
           (p->kind == PACKET_GROUPCHAT || p->kind == PACKET_ERROR || packet_is_presence(p));
}

static void outbound_queue_count_groupchat(struct outbound_queue *o,
                                           struct outbound_queue_item *item)
{
    const bool is_addressed = outbound_queue_is_addressed(item);
    item->is_groupchat = is_addressed || !span_is_none(item->packet->room);
    item->weight = is_addressed ? item->packet->body.size : 0;
    o->groupchat_count += item->is_groupchat;
    o->groupchat_size += item->weight;
}

static void outbound_queue_uncount_groupchat(struct outbound_queue *o,
                                             const struct outbound_queue_item *item)
{
    o->groupchat_count -= item->is_groupchat;
    o->groupchat_size -= item->is_groupchat ? item->weight : 0;
}

void outbound_queue_add(struct outbound_queue *o, struct outbound_queue_item *item)
{
    assert(item->seq == 0);
    if (item->message && item->packet)
        outbound_queue_count_groupchat(o, item);
    if (!item->message) {
        item->weight = item->wire_size + item->change_size +
                       (item->packet ? packet_weight(item->packet) : 0) +
                       (item->presence ? item->presence->body.size : 0);
        item->is_room = item->packet && item->packet->kind == PACKET_ROOM;
        outbound_queue_count(o, item, true);
    } else if (item->packet && o->packet_count >= OUTBOUND_QUEUE_PACKETS_MAX && item->stored) {
        packet_unref(item->packet);
        item->packet = NULL;
    }
    if (item->message && item->packet)
        o->packet_count++;
    o->bounce_count += item->message && item->bounce;
    const struct span subject = outbound_queue_subject(item);
    if (!span_is_none(subject))
        outbound_queue_merge(o, subject, item);
    outbound_queue_append(&o->backlog, item);
    item->number = ++o->added_count;
    if (!item->can_wait ||
        (item->is_room && o->room_count > OUTBOUND_QUEUE_OTHERS_NUMBERED_MAX))
        o->released_to = item->number;
}

static bool outbound_queue_may_number(const struct outbound_queue *o)
{
    const struct outbound_queue_item *item = o->backlog.head;
    if (!item || o->is_reserved || (o->is_inactive && item->number > o->released_to))
        return false;
    return item->message ? o->message_count < OUTBOUND_QUEUE_MESSAGES_MAX
                         : o->other_sent_count < OUTBOUND_QUEUE_OTHERS_NUMBERED_MAX;
}

static void outbound_queue_number(struct outbound_queue *o, struct outbound_queue_item *item)
{
    outbound_queue_unlink(&o->backlog, item);
    outbound_queue_uncount_groupchat(o, item);
    news_remove(o, item);
    item->seq = ++o->last_seq;
    if (item->message) {
        o->message_count++;
        o->unasked_count += o->has_marks;
        o->packet_count -= item->packet != NULL;
    } else {
        o->other_sent_count++;
    }
    outbound_queue_append(&o->sent, item);
    if (!o->unwritten)
        o->unwritten = item;
}

/* ---- Numbering and writing ------------------------------------------------------------ */

static bool outbound_queue_needs_mark(const struct outbound_queue *o,
                                      const struct outbound_queue_item *item)
{
    return o->has_marks && item->message && !item->is_marked && !item->is_mark_waived;
}

static struct outbound_queue_item *outbound_queue_unasked(const struct outbound_queue *o)
{
    if (o->unasked_count == 0)
        return NULL;
    struct outbound_queue_item *item = o->unwritten;
    while (item && (item->is_mark_asked || !outbound_queue_needs_mark(o, item)))
        item = item->next;
    return item;
}

static bool list_has_message(const struct outbound_queue_list *list, uint64_t message)
{
    for (const struct outbound_queue_item *item = list->head; item; item = item->next)
        if (item->message == message)
            return true;
    return false;
}

bool outbound_queue_has_message(const struct outbound_queue *o, uint64_t message)
{
    return list_has_message(&o->sent, message) || list_has_message(&o->backlog, message) ||
           list_has_message(&o->former, message);
}

static bool list_has_message_before(const struct outbound_queue_list *list, uint64_t index)
{
    for (const struct outbound_queue_item *item = list->head; item; item = item->next) {
        const uint64_t stored = item->packet ? item->packet->index : item->stored;
        if (item->early || (stored && stored < index))
            return true;
    }
    return false;
}

bool outbound_queue_has_message_before(const struct outbound_queue *o, uint64_t index)
{
    return list_has_message_before(&o->sent, index) ||
           list_has_message_before(&o->backlog, index);
}

static uint64_t list_oldest_message(const struct outbound_queue_list *list, uint64_t oldest)
{
    for (const struct outbound_queue_item *item = list->head; item; item = item->next)
        if (item->message && (oldest == 0 || item->message < oldest))
            oldest = item->message;
    return oldest;
}

uint64_t outbound_queue_oldest_message(const struct outbound_queue *o)
{
    return list_oldest_message(&o->backlog, list_oldest_message(&o->sent, 0));
}

struct outbound_queue_item *outbound_queue_candidate(const struct outbound_queue *o)
{
    return !o->is_frozen && outbound_queue_may_number(o) ? o->backlog.head : NULL;
}

void outbound_queue_discard(struct outbound_queue *o)
{
    assert(o->backlog.head && o->backlog.head->message);
    struct outbound_queue_item *item = outbound_queue_pop(&o->backlog);
    outbound_queue_uncount_groupchat(o, item);
    o->packet_count -= item->packet != NULL;
    o->bounce_count -= item->bounce != NULL;
    outbound_queue_item_free(item);
}

void outbound_queue_load(struct outbound_queue *o, struct packet *packet)
{
    assert(o->backlog.head->message && !o->backlog.head->packet);
    o->backlog.head->packet = packet;
    o->packet_count++;
}

enum outbound_queue_action outbound_queue_step(struct outbound_queue *o,
                                               struct outbound_queue_item **ret_item)
{
    if (o->is_frozen)
        return OUTBOUND_QUEUE_NOTHING;
    struct outbound_queue_item *item = outbound_queue_unasked(o);
    if (!item && !o->unwritten && outbound_queue_may_number(o))
        outbound_queue_number(o, o->backlog.head);
    if (!item)
        item = outbound_queue_unasked(o);
    if (!item && o->unwritten && outbound_queue_needs_mark(o, o->unwritten) &&
        outbound_queue_may_number(o)) {
        /* The head waits for its mark. Number the following items meanwhile, so that their
         * marks go in the same batch. */
        outbound_queue_number(o, o->backlog.head);
        item = outbound_queue_unasked(o);
        if (!item)
            return OUTBOUND_QUEUE_AGAIN;
    }
    if (item) {
        item->is_mark_asked = true;
        o->unasked_count--;
        *ret_item = item;
        return OUTBOUND_QUEUE_MARK;
    }
    item = o->unwritten;
    if (!item || outbound_queue_needs_mark(o, item))
        return OUTBOUND_QUEUE_NOTHING;
    item->is_written = true;
    o->written_seq = item->seq;
    o->unwritten = item->next;
    *ret_item = item;
    return OUTBOUND_QUEUE_WRITE;
}

static struct outbound_queue_item *outbound_queue_find(const struct outbound_queue *o,
                                                       uint64_t seq)
{
    struct outbound_queue_item *item = o->unwritten;
    while (item && item->seq != seq)
        item = item->next;
    return item;
}

void outbound_queue_marked(struct outbound_queue *o, uint64_t seq)
{
    struct outbound_queue_item *item = outbound_queue_find(o, seq);
    if (item && item->is_mark_asked)
        item->is_marked = true;
}

void outbound_queue_unmarked(struct outbound_queue *o, uint64_t seq)
{
    struct outbound_queue_item *item = outbound_queue_find(o, seq);
    if (!item || !item->is_mark_asked || item->is_marked)
        return;
    item->is_mark_asked = item->is_mark_waived = false;
    o->unasked_count++;
}

uint64_t outbound_queue_reserve(struct outbound_queue *o)
{
    if (!o->has_marks || o->is_reserved || o->is_frozen || o->is_inactive || o->unwritten ||
        o->backlog.head || o->message_count >= OUTBOUND_QUEUE_MESSAGES_MAX)
        return 0;
    o->is_reserved = true;
    return o->last_seq + 1;
}

void outbound_queue_unreserve(struct outbound_queue *o, struct outbound_queue_item *item)
{
    o->is_reserved = false;
    if (!item)
        return;
    outbound_queue_number(o, item);
    item->is_mark_asked = item->message != 0;
    o->unasked_count -= item->is_mark_asked;
}

void outbound_queue_ask_again(struct outbound_queue *o)
{
    for (struct outbound_queue_item *item = o->unwritten; item; item = item->next) {
        o->unasked_count += item->is_mark_asked && !item->is_marked;
        item->is_mark_asked = item->is_marked;
        item->is_mark_waived = false;
    }
}

bool outbound_queue_waive_marks(struct outbound_queue *o)
{
    bool is_any = false;
    for (struct outbound_queue_item *item = o->unwritten; item; item = item->next)
        if (item->is_mark_asked && outbound_queue_needs_mark(o, item))
            is_any = item->is_mark_waived = true;
    return is_any;
}

/* ---- Confirming and resuming ---------------------------------------------------------- */

void outbound_queue_enable(struct outbound_queue *o, bool has_marks)
{
    assert(!o->unwritten && !o->has_acks);
    while (o->sent.head)
        outbound_queue_append(&o->former, outbound_queue_pop(&o->sent));
    o->last_seq = o->written_seq = o->acked_seq = 0;
    o->message_count = 0;
    o->other_sent_count = 0;
    o->has_acks = true;
    o->has_marks = has_marks;
}

void outbound_queue_restore(struct outbound_queue *o, uint64_t h)
{
    *o = (struct outbound_queue){.has_acks = true,
                                 .has_marks = true,
                                 .last_seq = h,
                                 .written_seq = h,
                                 .acked_seq = h,
                                 .is_frozen = true};
}

void outbound_queue_skip(struct outbound_queue *o, uint64_t h)
{
    assert(o->written_seq == o->acked_seq && h >= o->acked_seq);
    o->written_seq = o->acked_seq = h;
    (void)outbound_queue_resume(o, h); /* renumbers, and confirms nothing */
}

uint64_t outbound_queue_full_count(const struct outbound_queue *o, uint32_t h)
{
    const uint32_t ahead = h - (uint32_t)o->acked_seq;
    return ahead <= o->written_seq - o->acked_seq ? o->acked_seq + ahead : UINT64_MAX;
}

static void outbound_queue_uncount(struct outbound_queue *o,
                                   const struct outbound_queue_item *item)
{
    if (item->message) {
        o->message_count--;
        o->bounce_count -= item->bounce != NULL;
        return;
    }
    o->other_sent_count--;
    outbound_queue_count(o, item, false);
}

struct outbound_queue_item *outbound_queue_confirm(struct outbound_queue *o, uint64_t seq)
{
    struct outbound_queue_list confirmed = o->former;
    o->former = (struct outbound_queue_list){0};
    for (struct outbound_queue_item *item = confirmed.head; item; item = item->next)
        if (item->message)
            o->bounce_count -= item->bounce != NULL;
        else
            outbound_queue_count(o, item, false);
    while (o->sent.head && o->sent.head->is_written && o->sent.head->seq <= seq) {
        struct outbound_queue_item *item = outbound_queue_pop(&o->sent);
        outbound_queue_uncount(o, item);
        o->acked_seq = item->seq;
        outbound_queue_append(&confirmed, item);
    }
    return confirmed.head;
}

static void outbound_queue_delay(struct outbound_queue_list *list)
{
    for (struct outbound_queue_item *item = list->head; item; item = item->next)
        item->is_delayed = item->packet ? item->packet->stamp_us != 0 : item->stored != 0;
}

struct outbound_queue_item *outbound_queue_resume(struct outbound_queue *o, uint64_t h)
{
    assert(o->is_frozen && h >= o->acked_seq && h <= o->written_seq);
    struct outbound_queue_item *confirmed = outbound_queue_confirm(o, h);
    uint64_t seq = h;
    o->unasked_count = 0;
    for (struct outbound_queue_item *item = o->sent.head; item; item = item->next) {
        item->seq = ++seq;
        item->is_mirrored = false;
        item->is_written = item->is_mark_asked = item->is_marked = item->is_mark_waived = false;
        o->unasked_count += item->message != 0;
    }
    outbound_queue_delay(&o->sent);
    outbound_queue_delay(&o->backlog);
    o->unwritten = o->sent.head;
    o->last_seq = seq;
    o->written_seq = o->acked_seq = h;
    return confirmed;
}

static void outbound_queue_drop_refusals_in(struct outbound_queue *o,
                                            struct outbound_queue_list *list, uint64_t after)
{
    struct outbound_queue_list kept = {0};
    while (list->head) {
        struct outbound_queue_item *item = outbound_queue_pop(list);
        if (item->refused_n <= after) {
            outbound_queue_append(&kept, item);
            continue;
        }
        o->other_sent_count -= list == &o->sent;
        outbound_queue_count(o, item, false);
        outbound_queue_item_free(item);
    }
    *list = kept;
}

void outbound_queue_drop_refusals(struct outbound_queue *o, uint64_t after)
{
    assert(o->written_seq == o->acked_seq && !o->is_reserved);
    outbound_queue_drop_refusals_in(o, &o->sent, after);
    outbound_queue_drop_refusals_in(o, &o->backlog, after);
    (void)outbound_queue_resume(o, o->acked_seq); /* renumbers, and confirms nothing */
}

void outbound_queue_freeze(struct outbound_queue *o)
{
    o->is_frozen = true;
}

void outbound_queue_thaw(struct outbound_queue *o)
{
    o->is_frozen = false;
}

void outbound_queue_set_active(struct outbound_queue *o, bool is_active)
{
    o->is_inactive = !is_active;
}

bool outbound_queue_is_over(const struct outbound_queue *o,
                            const struct outbound_queue_limits *limits)
{
    const size_t count_max = limits->count_max, size_max = limits->size_max;
    return o->bounce_count > OUTBOUND_QUEUE_BOUNCES_MAX ||
           o->groupchat_count > OUTBOUND_QUEUE_GROUPCHAT_FACTOR * count_max ||
           o->groupchat_size > OUTBOUND_QUEUE_ROOMS_BYTES_FACTOR * size_max ||
           o->other_count - o->room_count > count_max ||
           o->other_size - o->room_size > size_max ||
           o->room_count > OUTBOUND_QUEUE_ROOMS_FACTOR * count_max ||
           o->room_size > OUTBOUND_QUEUE_ROOMS_BYTES_FACTOR * size_max;
}

struct outbound_queue_item *outbound_queue_take_all(struct outbound_queue *o)
{
    struct outbound_queue_list all = o->former;
    while (o->sent.head)
        outbound_queue_append(&all, outbound_queue_pop(&o->sent));
    while (o->backlog.head)
        outbound_queue_append(&all, outbound_queue_pop(&o->backlog));
    o->former = (struct outbound_queue_list){0};
    free((void *)o->news);
    const bool has_acks = o->has_acks;
    const bool has_marks = o->has_marks;
    const uint64_t acked_seq = o->acked_seq;
    *o = (struct outbound_queue){.has_acks = has_acks,
                                 .has_marks = has_marks,
                                 .acked_seq = acked_seq,
                                 .is_frozen = true};
    return all.head;
}
