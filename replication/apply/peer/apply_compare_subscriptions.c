/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_compare_subscriptions.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_move.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/user/roster_side.h"
#include "replication/read/read_peer.h"

enum { GRANTS_NONE, GRANTS_REQUESTED, GRANTS_GRANTED }; /* the hash of an item */
enum { GRANTS_USERS = 1000, GRANTS_ITEM_SIZE = 22 };    /* in a range; bytes beside the key */

struct grants_pair {
    struct span grantor, subscriber;
};

static struct grants_pair grants_pair_of(const void *key)
{
    const struct span grantor = span_text(key);
    return (struct grants_pair){grantor, span_text(grantor.ptr + grantor.size + 1)};
}

static uint64_t grants_of_grantor(const Store__RosterRow *row)
{
    if (row && row->is_from)
        return GRANTS_GRANTED;
    return row && row->is_pending_in ? GRANTS_REQUESTED : GRANTS_NONE;
}

static uint64_t grants_of_subscriber(const Store__RosterRow *row)
{
    if (row && row->is_to)
        return GRANTS_GRANTED;
    return row && row->is_pending_out ? GRANTS_REQUESTED : GRANTS_NONE;
}

static bool grants_has_im(struct apply *a, struct span user)
{
    const Store__UserRow *row = apply_user(a, user);
    return row && !row->is_im_disabled;
}

/* The roster of a user who is moving is incomplete. */
static bool grants_is_shared(struct apply *a, uint64_t peer, struct span local,
                             struct span remote)
{
    return read_peer_home(a->view, remote) == peer && grants_has_im(a, local) &&
           !apply_move_is_under_way(a, local);
}

/* ---- The grantor's cluster -------------------------------------------------------------- */

static uint64_t grants_hash_granted(struct apply *a, struct apply_compare_range *range,
                                    struct apply_found row, void *arg)
{
    const struct grants_pair pair = grants_pair_of(row.key.ptr);
    (void)arg;

    return pair.subscriber.size > 0 &&
                   grants_is_shared(a, range->peer, pair.grantor, pair.subscriber)
               ? grants_of_grantor(APPLY_UNPACK(a, row.value, store__roster_row))
               : GRANTS_NONE;
}

/* The holder reads each of our users in the range, so their number is limited too. */
void apply_compare_subscriptions_list_granted(struct apply *a,
                                              struct apply_compare_range *range)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0}, last = {0};

    strbuf_add_u32be(&upper, a->group + 1);
    keyspace_text(&a->key, a->group, span_first(range->after, span_index(range->after, '\0')));
    const struct apply_list users =
        apply_list_range(a, KEYSPACE_USERS, strbuf_span(&upper), GRANTS_USERS);
    if (users.count == GRANTS_USERS) {
        strbuf_add(&last, keyspace_text_at(users.rows[GRANTS_USERS - 1].key, 0));
        strbuf_add(&last, SPAN("\0\xff"));
        range->last = arena_copy(a->arena, strbuf_span(&last));
    }
    strbuf_clear(&a->key);
    strbuf_add_u32be(&a->key, a->group);
    apply_compare_range_scan(a, range, KEYSPACE_ROSTER, grants_hash_granted, NULL);
}

size_t apply_compare_subscriptions_repair(struct apply *a, uint64_t peer,
                                          const Peering__ComparedItem *held,
                                          Peering__Comparison *repair)
{
    const struct grants_pair pair = grants_pair_of(held->key.data);

    if (!grants_is_shared(a, peer, pair.grantor, pair.subscriber))
        return 0;
    Peering__ComparedItem *item = RPC_MESSAGE_NEW(a->arena, peering__compared_item);
    item->key = held->key;
    item->held = held->hash;
    keyspace_pair(&a->key, a->group, pair.grantor, pair.subscriber);
    item->hash = grants_of_grantor(APPLY_GET(a, KEYSPACE_ROSTER, store__roster_row));
    repair->compared[repair->n_compared++] = item;
    return item->key.len + GRANTS_ITEM_SIZE;
}

/* ---- The subscriber's cluster ----------------------------------------------------------- */

/* Adds the local users' subscriptions to one user of the peer, whose key is `user`. Returns
 * false if the range has ended. */
static bool grants_list_subscribers(struct apply *a, struct apply_compare_range *range,
                                    struct span user)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const struct span grantor = span_text(user.ptr);
    const bool is_continued = span_has_prefix(range->after, user);

    if (!is_continued && !apply_compare_range_add(a, range, user, GRANTS_NONE))
        return false;
    keyspace_text(&a->key, a->group, grantor);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    const size_t offset = a->key.size;
    strbuf_add(&text, strbuf_span(&a->key));
    keyspace_after_prefix(&text);
    if (is_continued)
        strbuf_add(&a->key, span_from(range->after, user.size));
    strbuf_add_byte(&a->key, '\0');
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_MENTIONS, strbuf_span(&text), range->visits_max);
    for (size_t i = 0; i < rows.count; i++) {
        const struct span subscriber = span_text(rows.rows[i].key.ptr + offset);
        const Store__RosterRow *row = NULL;
        if (grants_is_shared(a, range->peer, subscriber, grantor)) {
            keyspace_pair(&a->key, a->group, subscriber, grantor);
            row = APPLY_GET(a, KEYSPACE_ROSTER, store__roster_row);
        }
        strbuf_clear(&text);
        strbuf_add(&text, user);
        strbuf_add(&text, span_from(rows.rows[i].key, offset));
        if (!apply_compare_range_add(a, range, arena_copy(a->arena, strbuf_span(&text)),
                                     grants_of_subscriber(row)))
            return false;
    }
    return true;
}

void apply_compare_subscriptions_list_received(struct apply *a,
                                               struct apply_compare_range *range)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    read_peer_entry_key(&upper, range->peer, PEERING__DIRECTORY_ENTRY__KIND__USER, SPAN_NONE);
    const size_t offset = upper.size;
    keyspace_after_prefix(&upper);
    read_peer_entry_key(&a->key, range->peer, PEERING__DIRECTORY_ENTRY__KIND__USER,
                        span_first(range->after, span_index(range->after, '\0')));
    const struct apply_list users =
        apply_list_range(a, KEYSPACE_MENTIONS, strbuf_span(&upper), GRANTS_USERS + 1);
    for (size_t i = 0; i < users.count; i++) {
        if (i == GRANTS_USERS) /* the next user ends the range */
            range->visits = range->visits_max;
        if (!grants_list_subscribers(a, range, span_from(users.rows[i].key, offset)))
            return;
    }
}

static void grants_send(struct apply *a, struct grants_pair pair, Store__SubscribeKind kind)
{
    Peering__Subscription request = PEERING__SUBSCRIPTION__INIT;

    request.from = apply_text(a, pair.subscriber);
    request.to = apply_text(a, pair.grantor);
    request.kind = kind;
    apply_outbox_add_bulk(a, a->peer, &request);
}

/* Returns false if the subscriber has blocked the grantor, or has no space for a new item. */
static bool grants_set(struct apply *a, struct roster_side *side, uint64_t state,
                       uint32_t items_max)
{
    Store__FeedRow shown = STORE__FEED_ROW__INIT;
    const bool is_blocked = apply_is_blocked(a, side->user, READ_PRIVACY_OTHER, side->contact);

    side->row.is_to = state == GRANTS_GRANTED;
    side->row.is_pending_out = state == GRANTS_REQUESTED;
    side->row.is_listed = true;
    if ((is_blocked && !side->before.is_listed) || !roster_side_has_space(a, side, items_max))
        return false;
    shown.kind = STORE__FEED_ROW__KIND__SUBSCRIPTION;
    shown.user = apply_text(a, side->user);
    shown.contact = apply_text(a, side->contact);
    shown.subscription = side->row.is_to ? STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT
                                         : STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY;
    if (state != GRANTS_REQUESTED && !is_blocked)
        apply_feed(a, &shown);
    roster_side_save(a, side);
    return true;
}

void apply_compare_subscriptions_accept(struct apply *a, const Peering__Comparison *repair,
                                        const Store__PeerLimits *limits)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    /* Otherwise it knows whether its user has asked, and the peer has missed that. */
    const bool has_lost = apply_compare_state_get(a, a->peer)->here->lost_until_us;

    for (size_t i = 0; i < repair->n_compared; i++) {
        const Peering__ComparedItem *item = repair->compared[i];
        const struct grants_pair pair = grants_pair_of(item->key.data);
        if (item->hash > GRANTS_GRANTED ||
            !read_peer_entry(a->view, a->peer, PEERING__DIRECTORY_ENTRY__KIND__USER,
                             pair.grantor, a->arena)) {
            apply_compare_state_fault(a, a->peer, "a subscription that is not its user's");
            return;
        }
        struct roster_side side = roster_side_load(a, pair.subscriber, pair.grantor);
        const uint64_t state = grants_of_subscriber(&side.row);
        if (state != item->held || state == item->hash ||
            !grants_is_shared(a, a->peer, pair.subscriber, pair.grantor))
            continue;
        if (state == GRANTS_REQUESTED && item->hash == GRANTS_NONE && !has_lost) {
            grants_send(a, pair, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
            continue; /* not counted, because a block has the same effect */
        }
        if ((state == GRANTS_NONE && !has_lost) ||
            !grants_set(a, &side, item->hash, limits->roster_max))
            grants_send(a, pair, STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL);
        strbuf_clear(&name);
        strbuf_printf(&name, "%s to %s", pair.subscriber.ptr, pair.grantor.ptr);
        apply_compare_state_corrected(a, a->peer, repair->kind, strbuf_span(&name));
    }
}

/* ---- Both in one cluster ---------------------------------------------------------------- */

static void grants_align(struct apply *a, struct grants_pair pair)
{
    struct roster_side grantor = roster_side_load(a, pair.grantor, pair.subscriber);
    struct roster_side subscriber = roster_side_load(a, pair.subscriber, pair.grantor);
    const uint64_t granted = grants_of_grantor(&grantor.row);
    const uint64_t wanted = grants_of_subscriber(&subscriber.row);

    if (granted == wanted || (wanted != GRANTS_NONE && grants_set(a, &subscriber, granted, 0)))
        return;
    grantor.row.is_from = grantor.row.is_pending_in = false;
    roster_side_save(a, &grantor);
}

/* For the contacts that end the keys with the prefix a->key. */
static void grants_align_listed(struct apply *a, enum keyspace_cf cf, struct span user)
{
    const size_t offset = a->key.size;
    const struct apply_list rows = apply_list_prefix(a, cf, ROSTER_ITEMS_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span key = span_from(rows.rows[i].key, offset);
        const struct span contact = span_first(key, span_index(key, '\0'));
        if (contact.size == 0 || span_equal(contact, user) ||
            !grants_is_shared(a, 0, contact, contact))
            continue;
        grants_align(a, (struct grants_pair){user, contact});
        grants_align(a, (struct grants_pair){contact, user});
    }
}

void apply_compare_subscriptions_align(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    grants_align_listed(a, KEYSPACE_ROSTER, user);
    keyspace_text(&a->key, a->group, user);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    grants_align_listed(a, KEYSPACE_MENTIONS, user);
}
