/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_compare.h"

#include "base/util/utc_time.h"
#include "replication/apply/peer/apply_compare_directory.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_compare_subscriptions.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/peer/apply_peer_accounts.h"
#include "replication/apply/peer/apply_room_compare.h"
#include "replication/apply/peer/apply_room_host.h"
#include "replication/read/read_peer.h"

#define COMPARE_STEP(name) PEERING__COMPARISON__STEP__##name
#define COMPARE_KIND(name) PEERING__COMPARISON__KIND__##name

/* A run is about the time at which it began. */
static constexpr uint64_t COMPARE_RUN_AHEAD_US = UTC_TIME_DAY_US * 365 * 100;

/* The owner's limits for one log entry. The holder's are twice as high, so that it never
 * shortens a range that is equal. */
enum {
    COMPARE_DIGEST_ITEMS = 1000,
    COMPARE_LIST_ITEMS = 200,
    COMPARE_VISITS = 2000,
    COMPARE_SIZE = 128 << 10,
    COMPARE_LIST_SIZE_MIN = 1 << 10, /* because each list costs a round trip */
    COMPARE_LIST_SIZE_MAX = 8 << 10,
    COMPARE_WANT_SIZE_MAX = 40 << 10, /* both sides' lists, each with its longest key */
    COMPARE_SHORTENED_MAX = 100000,   /* ranges in one comparison */
    COMPARE_VERIFY_SIZE = 64,
};

/* ---- The kinds -------------------------------------------------------------------------- */

static uint64_t compare_hash_room(struct apply *a, struct apply_compare_range *range,
                                  struct apply_found found, void *is_owned)
{
    const struct apply_room_row room = {span_text(found.key.ptr),
                                        APPLY_UNPACK(a, found.value, store__room_row)};

    if (!room.row || (room.row->host_peer == 0) != *(const bool *)is_owned)
        return 0;
    const uint64_t digest = apply_room_compare_digest(a, range->peer, &room);
    range->visits += digest ? MIN(room.row->occupant_count, COMPARE_VISITS / 2) : 0;
    return digest;
}

static void compare_list_rooms(struct apply *a, struct apply_compare_range *range,
                               bool is_owned)
{
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, SPAN_NONE);
    apply_compare_range_scan(a, range, KEYSPACE_ROOMS, compare_hash_room, &is_owned);
}

static void compare_list_hosted(struct apply *a, struct apply_compare_range *range)
{
    compare_list_rooms(a, range, true);
}

static void compare_list_mirrors(struct apply *a, struct apply_compare_range *range)
{
    compare_list_rooms(a, range, false);
}

static size_t compare_repair_room(struct apply *a, uint64_t peer,
                                  const Peering__ComparedItem *held,
                                  Peering__Comparison *repair)
{
    (void)repair;
    apply_room_host_repair(a, peer, span_text((const char *)held->key.data));
    return held->key.len + COMPARE_VERIFY_SIZE;
}

/* In the order in which they are compared. A room includes its occupants and their
 * affiliations. */
static const struct apply_compare_range_kind compare_kinds[] = {
    [COMPARE_KIND(USERS)] = {1, apply_compare_directory_list_users,
                             apply_compare_directory_list_peer_users,
                             apply_compare_directory_repair, apply_compare_directory_accept},
    [COMPARE_KIND(ROOM_ENTRIES)] = {1, apply_compare_directory_list_rooms,
                                    apply_compare_directory_list_peer_rooms,
                                    apply_compare_directory_repair,
                                    apply_compare_directory_accept},
    [COMPARE_KIND(SUBSCRIPTIONS)] = {2, apply_compare_subscriptions_list_granted,
                                     apply_compare_subscriptions_list_received,
                                     apply_compare_subscriptions_repair,
                                     apply_compare_subscriptions_accept},
    [COMPARE_KIND(ROOMS)] = {1, compare_list_hosted, compare_list_mirrors, compare_repair_room,
                             NULL},
};

/* ---- A run ------------------------------------------------------------------------------ */

static Peering__Comparison compare_message(uint64_t run, Peering__Comparison__Step step)
{
    Peering__Comparison message = PEERING__COMPARISON__INIT;

    message.run = run;
    message.step = step;
    return message;
}

static void compare_begin(Store__PeerComparisonRow *c, uint64_t run)
{
    c->run = run;
    c->is_sending = c->is_receiving = true;
    c->is_due = c->is_waiting = c->has_users = false;
    c->step = COMPARE_STEP(DIGEST);
    c->kind = COMPARE_KIND(USERS);
    c->after.len = c->n_wanted = c->shortened = 0;
    c->fault = c->erasing_after = UNCONST("");
    c->erased = 0;
}

static bool compare_has_findings(const Peering__ComparisonReport *report)
{
    return report && (report->n_corrections > 0 || report->lost_until_us);
}

/* Stores the row, after one direction has ended. */
static void compare_end(struct apply *a, Store__PeerComparisonRow *c)
{
    if (!c->is_sending && !c->is_receiving) {
        c->ended_us = a->stamp_us;
        if (compare_has_findings(c->here) || compare_has_findings(c->there)) {
            c->reported_here = c->here;
            c->reported_there = c->there;
            c->reported_us = a->stamp_us;
        }
        c->here = c->there = NULL;
    }
    apply_compare_state_put(a, a->peer, c);
}

void apply_compare_resume(struct apply *a, uint64_t peer, uint64_t acknowledged)
{
    Store__PeerQueueRow *queue = apply_outbox_queue(a, peer);

    if (!queue || queue->received >= acknowledged)
        return;
    if (queue->received) /* otherwise the peer was removed here, and added again */
        apply_compare_state_lost(a, peer, queue->received, acknowledged);
    apply_compare_state_due(a, peer);
    queue->received = acknowledged;
    apply_outbox_queue_put(a, peer, queue);
}

/* ---- The owner -------------------------------------------------------------------------- */

/* Repairs some of the wanted items. Returns the part of `size` that is left. */
static size_t compare_send_repairs(struct apply *a, uint64_t peer, size_t size)
{
    Store__PeerComparisonRow *c = apply_compare_state_get(a, peer);
    Peering__Comparison repair = compare_message(c->run, COMPARE_STEP(REPAIR));
    Peering__DirectoryPage page = PEERING__DIRECTORY_PAGE__INIT;
    size_t count = 0, used = 0;

    page.entries = arena_zeroed(a->arena, COMPARE_LIST_ITEMS * sizeof(void *));
    repair.compared = arena_zeroed(a->arena, COMPARE_LIST_ITEMS * sizeof(void *));
    repair.directory = &page;
    repair.kind = c->wanted_kind;
    for (; count < MIN(c->n_wanted, COMPARE_LIST_ITEMS) && used < size; count++)
        used += compare_kinds[repair.kind].repair(a, peer, c->wanted[count], &repair);
    if (page.n_entries == 0)
        repair.directory = NULL;
    if (repair.directory || repair.n_compared > 0)
        apply_outbox_add_bulk(a, peer, &repair);
    c = apply_compare_state_get(a, peer);
    c->wanted += count;
    c->n_wanted -= count;
    apply_compare_state_put(a, peer, c);
    return size - MIN(used, size);
}

/* Advances to the range above `last`. */
static void compare_advance(Store__PeerComparisonRow *c, ProtobufCBinaryData last,
                            Peering__Comparison__Step step)
{
    c->wanted_kind = c->kind;
    c->after = last;
    c->step = last.len > 0 ? step : COMPARE_STEP(DIGEST);
    if (last.len == 0 && c->kind + 1U < COUNT_OF(compare_kinds))
        c->kind++;
    else if (last.len == 0)
        c->step = COMPARE_STEP(END);
}

/* The holder has none of the remaining items, so the next ones are wanted without asking. */
static void compare_want_next(struct apply *a, uint64_t peer, Store__PeerComparisonRow *c)
{
    struct apply_compare_range range = {.peer = peer,
                                        .after = apply_compare_range_span(c->after),
                                        .count_max = COMPARE_LIST_ITEMS,
                                        .size_max = COMPARE_LIST_SIZE_MAX,
                                        .visits_max = COMPARE_VISITS};

    compare_kinds[c->kind].list_owned(a, &range);
    for (size_t i = 0; i < range.count; i++)
        range.items[i]->hash = 0;
    c->wanted = range.items;
    c->n_wanted = range.count;
    compare_advance(c, apply_compare_range_bytes(range.last), COMPARE_STEP(REPAIR));
    apply_compare_state_put(a, peer, c);
}

static void compare_send_range(struct apply *a, uint64_t peer, size_t size, bool is_first)
{
    Store__PeerComparisonRow *c = apply_compare_state_get(a, peer);
    Peering__Comparison message = compare_message(c->run, c->step);
    const bool is_list = c->step == COMPARE_STEP(LIST);
    struct apply_compare_range range = {
        .peer = peer,
        .after = apply_compare_range_span(c->after),
        .count_max = is_list ? COMPARE_LIST_ITEMS : COMPARE_DIGEST_ITEMS,
        .size_max = is_list ? MIN(MAX(size, COMPARE_LIST_SIZE_MIN), COMPARE_LIST_SIZE_MAX)
                            : COMPARE_SIZE,
        .visits_max = COMPARE_VISITS};

    if (c->step != COMPARE_STEP(END)) {
        compare_kinds[c->kind].list_owned(a, &range);
        message.is_first = is_first;
        message.kind = c->kind;
        message.after = c->after;
        message.last = c->last = apply_compare_range_bytes(range.last);
        message.digest = apply_compare_range_digest(range.items, range.count);
        message.compared = range.items;
        message.n_compared = is_list ? range.count : 0;
    }
    c->is_waiting = true;
    apply_compare_state_put(a, peer, c);
    apply_outbox_add_bulk(a, peer, &message);
}

void apply_compare_step(struct apply *a, const Store__PeerRow *peer, size_t size)
{
    Store__PeerComparisonRow *c = apply_compare_state_get(a, peer->id);
    const bool is_first = c->is_due;
    const size_t given = size ? MIN(size, COMPARE_SIZE) : COMPARE_SIZE;

    if (!read_peer_can_scan(a->view, peer))
        return;
    if (is_first) {
        compare_begin(c, MAX(a->stamp_us, c->run + 1));
        apply_compare_state_put(a, peer->id, c);
    }
    if (c->step == COMPARE_STEP(REPAIR) && c->n_wanted == 0)
        compare_want_next(a, peer->id, c);
    const size_t left = c->n_wanted > 0 ? compare_send_repairs(a, peer->id, given) : given;
    if (left == 0 || c->n_wanted > COMPARE_LIST_ITEMS || c->step == COMPARE_STEP(REPAIR) ||
        !read_peer_can_scan(a->view, peer))
        return;
    if (c->kind != COMPARE_KIND(SUBSCRIPTIONS) || apply_peer_accounts_sweep(a, peer->id))
        compare_send_range(a, peer->id, left, is_first);
}

/* Whether WANT fits the list that it answers. A shorter range must still advance. */
static bool compare_is_want(const Store__PeerComparisonRow *c, const Peering__Comparison *want)
{
    const struct span listed = apply_compare_range_span(c->last);
    struct apply_compare_range range = {.after = apply_compare_range_span(c->after),
                                        .last = listed};

    if (want->last.len > 0) {
        range.last = apply_compare_range_span(want->last);
        if (span_compare(range.last, range.after) <= 0 ||
            (listed.size > 0 && span_compare(range.last, listed) > 0) ||
            c->shortened >= COMPARE_SHORTENED_MAX)
            return false;
    }
    return c->step == COMPARE_STEP(LIST) &&
           peering__comparison__get_packed_size(want) <= COMPARE_WANT_SIZE_MAX &&
           apply_compare_range_has(&range, compare_kinds[c->kind].addresses, want);
}

static void compare_next_range(Store__PeerComparisonRow *c, const Peering__Comparison *answer)
{
    const bool is_want = answer->step == COMPARE_STEP(WANT);
    const bool is_shortened = is_want && answer->last.len > 0;

    c->wanted = answer->compared;
    c->n_wanted = is_want ? answer->n_compared : 0;
    c->shortened += is_shortened;
    /* After many differences, the next digest would differ too. */
    compare_advance(c, is_shortened ? answer->last : c->last,
                    c->n_wanted >= COMPARE_LIST_ITEMS / 10 ? COMPARE_STEP(LIST)
                                                           : COMPARE_STEP(DIGEST));
}

/* Returns false if the answer does not fit the question. */
static bool compare_take_answer(struct apply *a, Store__PeerComparisonRow *c,
                                const Peering__Comparison *answer)
{
    const bool is_want = answer->step == COMPARE_STEP(WANT);
    const bool is_report = answer->step == COMPARE_STEP(REPORT);
    const Peering__Comparison__Step asked =
        is_report ? COMPARE_STEP(END) : COMPARE_STEP(DIGEST);

    if (!c->is_waiting || (is_want ? !compare_is_want(c, answer) : c->step != asked))
        return false;
    c->is_waiting = false;
    if (is_report) {
        c->is_sending = false;
        c->there = compare_has_findings(answer->report) ? answer->report : c->there;
        compare_end(a, c);
        return true;
    }
    if (answer->step == COMPARE_STEP(DIFFERENT))
        c->step = answer->is_empty ? COMPARE_STEP(REPAIR) : COMPARE_STEP(LIST);
    else
        compare_next_range(c, answer);
    apply_compare_state_put(a, a->peer, c);
    return true;
}

/* ---- The holder ------------------------------------------------------------------------- */

/* Fills in WANT with the held items that differ from the list. */
static void compare_differences(struct apply *a, const Peering__Comparison *list,
                                const struct apply_compare_range *held,
                                Peering__Comparison *want)
{
    size_t theirs = 0, ours = 0, count = list->n_compared;

    while (held->is_shortened && count > 0 &&
           span_compare(apply_compare_range_span(list->compared[count - 1]->key), held->last) >
               0)
        count--;
    want->compared = arena_zeroed(a->arena, (count + held->count + 1) * sizeof(void *));
    while (theirs < count || ours < held->count) {
        int order = theirs == count ? 1 : -1;
        if (theirs < count && ours < held->count)
            order = span_compare(apply_compare_range_span(list->compared[theirs]->key),
                                 apply_compare_range_span(held->items[ours]->key));
        const Peering__ComparedItem *owned = order <= 0 ? list->compared[theirs++] : NULL;
        Peering__ComparedItem *item =
            order >= 0 ? held->items[ours++] : arena_zeroed(a->arena, sizeof(*item));
        if (order < 0) {
            peering__compared_item__init(item);
            item->key = owned->key;
        }
        if (!owned || owned->hash != item->hash)
            want->compared[want->n_compared++] = item;
    }
    if (held->is_shortened)
        want->last = apply_compare_range_bytes(held->last);
}

static bool compare_holds_nothing(struct apply *a, const Peering__Comparison *message)
{
    struct apply_compare_range rest = {.peer = a->peer,
                                       .after = apply_compare_range_span(message->after),
                                       .count_max = 1,
                                       .size_max = COMPARE_SIZE,
                                       .visits_max = COMPARE_VISITS};

    compare_kinds[message->kind].list_held(a, &rest);
    return rest.count == 0 && !rest.is_shortened;
}

static void compare_answer_range(struct apply *a, const Peering__Comparison *message)
{
    const struct apply_compare_range_kind *kind = &compare_kinds[message->kind];
    const bool is_list = message->step == COMPARE_STEP(LIST);
    Peering__Comparison answer = compare_message(message->run, COMPARE_STEP(WANT));
    struct apply_compare_range held = {
        .peer = a->peer,
        .after = apply_compare_range_span(message->after),
        .last = apply_compare_range_span(message->last),
        .count_max = 2 * (size_t)(is_list ? COMPARE_LIST_ITEMS : COMPARE_DIGEST_ITEMS),
        .size_max = 2 * (size_t)(is_list ? COMPARE_LIST_SIZE_MAX : COMPARE_SIZE),
        .visits_max = 2 * (size_t)COMPARE_VISITS};

    if (!is_list) {
        kind->list_held(a, &held);
        answer.step = !held.is_shortened && message->digest == apply_compare_range_digest(
                                                                   held.items, held.count)
                          ? COMPARE_STEP(EQUAL)
                          : COMPARE_STEP(DIFFERENT);
        answer.is_empty = answer.step == COMPARE_STEP(DIFFERENT) && kind->accept &&
                          compare_holds_nothing(a, message);
    } else if (message->n_compared > COMPARE_LIST_ITEMS ||
               !apply_compare_range_has(&held, kind->addresses, message)) {
        apply_compare_state_fault(a, a->peer, "a list that is too long, unsorted or malformed");
    } else if (message->digest !=
               apply_compare_range_digest(message->compared, message->n_compared)) {
        apply_compare_state_fault(a, a->peer, "a digest that does not match its items");
    } else {
        kind->list_held(a, &held);
        compare_differences(a, message, &held, &answer);
    }
    for (size_t i = 0; !kind->accept && i < answer.n_compared; i++)
        apply_compare_state_corrected(a, a->peer, message->kind,
                                      span_text((const char *)answer.compared[i]->key.data));
    (void)apply_outbox_add(a, a->peer, &answer);
}

static void compare_answer_end(struct apply *a, Store__PeerComparisonRow *c)
{
    Peering__Comparison answer = compare_message(c->run, COMPARE_STEP(REPORT));
    Store__PeerRow *peer = apply_outbox_peer(a, a->peer);

    answer.report = c->here;
    c->is_receiving = false;
    compare_end(a, c);
    (void)apply_outbox_add(a, a->peer, &answer);
    if (!peer)
        return;
    peer->synced_us = a->stamp_us;
    apply_outbox_peer_put(a, peer);
}

/* Returns false if the message is out of place. */
static bool compare_take_owned(struct apply *a, Store__PeerComparisonRow *c,
                               const Peering__Comparison *message,
                               const Store__PeerLimits *limits)
{
    const struct apply_compare_range_kind *kind = &compare_kinds[message->kind];
    const struct apply_compare_range all = {.after = SPAN("")};

    if (!c->is_receiving)
        return false;
    if (message->step == COMPARE_STEP(REPAIR)) {
        if (!kind->accept || message->n_compared > COMPARE_LIST_ITEMS ||
            (message->directory && message->directory->n_entries > COMPARE_LIST_ITEMS) ||
            !apply_compare_range_has(&all, kind->addresses, message))
            return false;
        kind->accept(a, message, limits);
        return true;
    }
    c->has_users |= message->kind != COMPARE_KIND(USERS) || message->step == COMPARE_STEP(END);
    if (message->step == COMPARE_STEP(END)) {
        compare_answer_end(a, c);
        return true;
    }
    apply_compare_state_put(a, a->peer, c);
    compare_answer_range(a, message);
    return true;
}

/* Returns whether the message belongs to the present comparison. If both sides begin one, the
 * higher run wins. A side that does not know the other's run, as after a restore, begins a
 * higher one. So does one that is due, because the message may be older than the reason. */
static bool compare_join_run(struct apply *a, Store__PeerComparisonRow *c,
                             const Peering__Comparison *message)
{
    if (message->run > c->run && message->is_first && !c->is_due) {
        compare_begin(c, message->run);
        apply_compare_state_put(a, a->peer, c);
    } else if (message->run > c->run ||
               (message->is_first && (message->run < c->run || !c->is_receiving))) {
        c->run = MAX(c->run, message->run);
        c->is_due = true;
        apply_compare_state_put(a, a->peer, c);
    }
    return message->run == c->run && !c->is_due;
}

void apply_compare_receive(struct apply *a, const Peering__Comparison *message,
                           const Store__PeerLimits *limits)
{
    Store__PeerComparisonRow *c = apply_compare_state_get(a, a->peer);
    const Peering__Comparison__Step step = message->step;
    const bool is_answer = step == COMPARE_STEP(EQUAL) || step == COMPARE_STEP(DIFFERENT) ||
                           step == COMPARE_STEP(WANT) || step == COMPARE_STEP(REPORT);

    if ((size_t)message->kind >= COUNT_OF(compare_kinds) ||
        (unsigned)step > COMPARE_STEP(REPORT) || message->run == 0 ||
        message->run > a->stamp_us + COMPARE_RUN_AHEAD_US ||
        MAX(message->after.len, message->last.len) > 2 * ((size_t)APPLY_BARE_MAX + 1)) {
        apply_compare_state_fault(a, a->peer, "a malformed comparison");
        return;
    }
    if (!compare_join_run(a, c, message))
        return;
    if (!(is_answer ? compare_take_answer(a, c, message)
                    : compare_take_owned(a, c, message, limits)))
        apply_compare_state_fault(a, a->peer, "a step of a comparison that is out of place");
}
