/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/position_batch.h"

#include "base/event/loop.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/user/apply_item.h"
#include "replication/raft/command.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_item.h"

enum { POSITIONS_ARENA_MAX = 512 << 10 }; /* bytes; replaced payloads count too */

static void positions_answered(int rc, const Store__Result *result, void *arg)
{
    (void)rc;
    (void)result;
    (void)arg;
}

/* Whether a client has made the node with options that XEP-0490 does not allow. */
static bool positions_need_options(struct im_worker *w, const char *user,
                                   const Store__ItemOptions *wanted)
{
    READ_OWNED Store__ItemNodeRow *node = NULL;

    if (read_item_node(im_view(w->im), span_text(user), SPAN(READ_CONVERSATION_POSITIONS),
                       &node) != 1)
        return false;
    return node->options->access != wanted->access ||
           node->options->items_max != wanted->items_max ||
           node->options->last != wanted->last || node->options->is_volatile;
}

static Store__ItemStep *positions_add_step(struct arena *arena, Store__ItemsChange *change,
                                           char *user, Store__ItemOptions *options)
{
    Store__UserItemStep *entry = RPC_MESSAGE_NEW(arena, store__user_item_step);

    entry->user = user;
    entry->step = RPC_MESSAGE_NEW(arena, store__item_step);
    entry->step->node = UNCONST(READ_CONVERSATION_POSITIONS);
    entry->step->options = options;
    change->batch[change->n_batch++] = entry;
    return entry->step;
}

void position_batch_flush(struct im_worker *w)
{
    struct position_batch *b = &w->positions;
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;

    if (b->count == 0)
        return;
    options.fields =
        APPLY_ITEM_ACCESS | APPLY_ITEM_ITEMS_MAX | APPLY_ITEM_VOLATILE | APPLY_ITEM_LAST;
    options.access = STORE__ITEM_ACCESS__ACCESS_WHITELIST;
    options.items_max = UINT32_MAX;
    options.last = STORE__ITEM_LAST__LAST_NEVER;
    change.items_max = READ_CONVERSATION_ITEMS_MAX;
    change.size_max = w->settings.pep_size_max + READ_CONVERSATION_SIZE_MAX;
    change.batch = arena_zeroed(&b->arena, 2 * b->count * sizeof(void *));
    for (size_t i = 0; i < b->count; i++) {
        const struct position_batch_item *item = &b->items[i];
        if (positions_need_options(w, item->user, &options))
            positions_add_step(&b->arena, &change, item->user, &options)->kind =
                STORE__ITEM_STEP__KIND__CONFIGURE;
        Store__ItemStep *step = positions_add_step(&b->arena, &change, item->user, &options);
        step->item = item->with;
        step->payload = (ProtobufCBinaryData){item->payload.size, UNCONST(item->payload.ptr)};
    }
    im_commit(w, STORE_COMMAND(ITEMS_CHANGE, items_change, &change), positions_answered, NULL);
    wheel_cancel(loop_wheel(w->loop), &b->timer);
    arena_done(&b->arena);
    *b = (struct position_batch){0};
}

static void positions_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    position_batch_flush(arg);
}

void position_batch_add(struct session *s, struct span with, struct span payload,
                        uint64_t number)
{
    struct im_worker *w = s->worker;
    struct position_batch *b = &w->positions;
    const bool is_shared = s->user->live_sessions != &s->live || s->live.next;
    const uint64_t due_ms =
        im_worker_now_ms(w) + (is_shared ? POSITION_BATCH_SHARED_MS : POSITION_BATCH_ALONE_MS);

    if (b->count == 0) {
        b->items = arena_zeroed(&b->arena, POSITION_BATCH_MAX * sizeof(*b->items));
        b->timer = (struct wheel_timer){.expired = positions_expired, .arg = w};
    }
    struct position_batch_item *item = b->items;
    while (item->user && !(span_is(s->live.bare, item->user) && span_is(with, item->with)))
        item++;
    if (number < item->number)
        return;
    if (b->count == 0 || due_ms < b->due_ms)
        wheel_set(loop_wheel(w->loop), &b->timer, b->due_ms = due_ms);
    b->count += !item->user;
    *item = (struct position_batch_item){arena_text(&b->arena, s->live.bare),
                                         arena_text(&b->arena, with),
                                         arena_copy(&b->arena, payload), number};
    if (b->count == POSITION_BATCH_MAX || arena_size(&b->arena) > POSITIONS_ARENA_MAX ||
        w->is_closing)
        position_batch_flush(w);
}
