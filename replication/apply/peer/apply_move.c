/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_move.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply_object.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_compare_subscriptions.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_move_in.h"
#include "replication/apply/peer/apply_move_row.h"
#include "replication/apply/peer/apply_move_send.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/peer/apply_peer_accounts.h"
#include "replication/apply/refusal.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_block.h"
#include "replication/apply/user/apply_policy.h"
#include "replication/apply/user/apply_pubsub.h"
#include "replication/apply/user/apply_retention.h"
#include "replication/apply/user/apply_roster.h"
#include "replication/apply/user/apply_users.h"
#include "replication/raft/level.h"
#include "replication/raft/level_past.h"
#include "replication/read/policy_change.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_move.h"
#include "replication/read/read_wall.h"
#include "replication/read/read_wall_leaver.h"

#define MOVE_PART(name)  APPLY_MOVE_ROW_PART(name)
#define MOVE_STATE(name) APPLY_MOVE_ROW_STATE(name)

enum {
    MOVE_STEP_SIZE_MAX = 128 << 10,
    MOVE_LOGOUTS_MAX = 3, /* a client that reconnects at once does not hold up the move */
    MOVE_LOGOUT_MS = 150, /* for the unavailable presence, which only the home may send */
};

static enum refusal move_refusal(struct apply *a, struct span user, uint64_t peer)
{
    const struct read_wall_sides sides = read_wall_sides(a->view, user);
    const Store__UserRow *row = apply_user(a, user);

    if (!row || row->is_im_disabled)
        return REFUSAL_NO_SUCH_USER;
    if (row->guest)
        return REFUSAL_GUEST;
    if (apply_homes_is_duplicate(a, user))
        return REFUSAL_DUPLICATE;
    if (apply_counters(a, user)->is_not_moved)
        return REFUSAL_NOT_MOVED;
    const Store__PeerRow *home = read_wall_has_side(&sides) ? apply_outbox_peer(a, peer) : NULL;
    if (home && !home->walls_digest)
        return REFUSAL_WALLED;
    const struct read_wall_sides former = read_wall_leaver_sides(a->view, user);
    if (read_wall_has_side(&former))
        return REFUSAL_WALL_LEAVER;
    return apply_policy_holds(a, user) ? REFUSAL_HELD : REFUSAL_NONE;
}

/* Why the move would lose data. Large messages are noticed only while they are copied. */
static enum refusal move_loss(struct apply *a, const char *user, const Store__PeerMoveRow *row)
{
    if (row->accepts_loss || !apply_has_level(a, LEVEL_WHOLE_MOVES))
        return REFUSAL_NONE;
    if (row->oversized > 0 || apply_move_send_has_large_item(a, span_text(user)))
        return REFUSAL_TOO_LARGE;
    const Store__PeerRow *peer = apply_outbox_peer(a, row->peer_id);
    if (peer && !(peer->features && peer->features->keeps_retention) &&
        (policy_change_has_period(apply_retention_of(a, span_text(user))) ||
         apply_counters(a, span_text(user))->n_earlier > 0))
        return REFUSAL_RETAINED;
    return apply_pubsub_is_last_owner(a, user) ? REFUSAL_LAST_OWNER : REFUSAL_NONE;
}

/* Makes the peer the user's home, or undoes that. */
static void move_claim(struct apply *a, const char *user, const Store__PeerMoveRow *row,
                       Store__Person *person)
{
    Store__PeerRow *peer = apply_outbox_peer(a, row->peer_id);
    Peering__DirectoryEntry entry = PEERING__DIRECTORY_ENTRY__INIT;
    Peering__Attribute id = PEERING__ATTRIBUTE__INIT, version = id;
    Peering__Attribute *attributes[] = {&id, &version};

    if (!peer)
        return;
    id.name = UNCONST(READ_IDENTITY_ATTRIBUTE);
    id.value = row->account_id;
    version.name = UNCONST("version"); /* without it, the ID is not trusted */
    version.value = UNCONST("0");
    entry.address = UNCONST(user);
    entry.is_removed = row->state != MOVE_STATE(SENT);
    entry.person = person;
    entry.attributes = attributes;
    entry.n_attributes = row->move_id ? 2 : row->account_id[0] != '\0';
    apply_homes_claim(a, peer, &entry);
    apply_outbox_peer_put(a, peer);
}

/* The account that stays here while the move is SENT, or NULL. */
static Store__UserRow *move_kept_account(struct apply *a, const char *user,
                                         const Store__PeerMoveRow *row)
{
    Store__UserRow *account =
        row->state == MOVE_STATE(SENT) && row->account ? apply_user(a, span_text(user)) : NULL;

    return account && account->is_im_disabled &&
                   strcmp(apply_address_account(a, span_text(user)), row->account_id) == 0
               ? account
               : NULL;
}

/* The peers' users may have changed subscriptions while the user was not at home here. */
static void move_compare_all(struct apply *a)
{
    const Store__PeerListRow *peers = apply_peers(a);

    for (size_t i = 0; i < peers->n_ids; i++)
        apply_compare_state_due_after_users(a, peers->ids[i]);
}

/* Ends an outgoing move, after which the user is at home here. */
static void move_take_back(struct apply *a, const char *user, Store__PeerMoveRow *row,
                           const char *reason)
{
    Store__UserRow *account = move_kept_account(a, user, row);

    row->account = NULL;
    row->n_blocked = row->n_blocked_accounts = 0;
    row->privacy = NULL;
    apply_move_row_set(a, user, row, MOVE_STATE(DECLINED), reason);
    if (!account)
        return;
    account->is_im_disabled = false;
    apply_user_put(a, span_text(user), account);
    move_claim(a, user, row, NULL);
    apply_homes_user_changed(a, span_text(user));
    apply_compare_subscriptions_align(a, span_text(user));
    move_compare_all(a);
}

/* The same, and tells the peer. One of an earlier release ends the move only at END. */
static void move_give_up(struct apply *a, const char *user, Store__PeerMoveRow *row,
                         const char *reason)
{
    move_take_back(a, user, row, reason);
    apply_move_row_signal(a, row->peer_id, user, row->move_id,
                          row->move_id ? MOVE_PART(DECLINE) : MOVE_PART(END),
                          row->move_id ? reason : "");
}

/* ---- Steps ------------------------------------------------------------------------------ */

static void move_begin(struct apply *a, const char *user, Store__PeerMoveRow *row)
{
    row->started_us = a->stamp_us;
    row->account_id = apply_address_account(a, span_text(user));
}

static void move_offer(struct apply *a, const Store__PeerRow *peer, char *user,
                       bool accepts_loss)
{
    const Store__PeerMoveRow *former = apply_move_row_get(a, span_text(user));
    const bool is_moving = former && read_move_is_pending(former) &&
                           (former->state != MOVE_STATE(SENT) || former->started_us);
    enum refusal refusal =
        is_moving ? REFUSAL_MOVING : move_refusal(a, span_text(user), peer->id);
    Store__PeerMoveRow row = STORE__PEER_MOVE_ROW__INIT;

    row.accepts_loss = accepts_loss;
    refusal = refusal ? refusal : move_loss(a, user, &row);
    if (refusal) {
        apply_refuse(a, refusal);
        return;
    }
    row.peer_id = peer->id;
    if (apply_has_level(a, LEVEL_PEER_MOVES))
        move_begin(a, user, &row);
    else /* the hand-over would be too late for the unavailable presence */
        apply_users_end_sessions(a, user);
    if (row.started_us && read_peer_is_current(peer))
        row.move_id = MAX(a->stamp_us, former ? former->move_id + 1 : 0);
    apply_homes_introduce(a, peer->id, span_text(user));
    apply_move_row_set(a, user, &row, MOVE_STATE(OFFERED), "");
    apply_move_send_offer(&(struct apply_move_send){.apply = a, .user = user, .row = &row});
    if (row.position)
        apply_move_row_put(a, span_text(user), &row);
}

static void move_hand_over(struct apply_move_send *m, const Store__UserRow *account)
{
    struct apply *a = m->apply;
    Peering__MovePart *sent = apply_move_send_account(m, account);

    apply_move_send_rest(m);
    Store__UserRow *kept = m->row->started_us ? apply_user(a, span_text(m->user)) : NULL;
    if (kept) {
        sent->account->n_verifiers = sent->n_undelivered = sent->n_push_devices = 0;
        sent->device_passwords.len = 0;
        m->row->account = sent;
        apply_users_end_sessions(a, m->user);
        kept->is_im_disabled = true;
        apply_user_put(a, span_text(m->user), kept);
        apply_homes_user_changed(a, span_text(m->user));
    }
    apply_move_row_set(a, m->user, m->row, MOVE_STATE(SENT), "");
    if (!kept)
        apply_users_remove_own(a, m->user);
    move_claim(a, m->user, m->row, account->person);
}

static void move_copy(struct apply_move_send *m)
{
    struct apply *a = m->apply;
    const struct span user = span_text(m->user);
    const bool has_level = m->row->started_us != 0;
    enum refusal refusal =
        has_level && strcmp(apply_address_account(a, user), m->row->account_id) != 0
            ? REFUSAL_NO_SUCH_USER
            : move_refusal(a, user, m->row->peer_id);
    const Store__UserRow *account = apply_user(a, user);

    if (refusal || !account) {
        move_give_up(a, m->user, m->row, refusal_text(refusal));
        return;
    }
    const bool is_copied = !m->row->move_id || apply_move_send_messages(m);
    if (is_copied || m->row->oversized > 0)
        refusal = move_loss(a, m->user, m->row);
    if (refusal) {
        move_give_up(a, m->user, m->row, refusal_text(refusal));
    } else if (!is_copied) {
        apply_move_row_put(a, user, m->row);
    } else if (has_level && m->row->logouts < MOVE_LOGOUTS_MAX &&
               apply_session_exists(a, user)) {
        apply_users_end_sessions(a, m->user);
        m->row->logouts++;
        apply_move_row_put(a, user, m->row);
        a->result->number = MOVE_LOGOUT_MS;
    } else {
        move_hand_over(m, account);
    }
}

static void move_continue(struct apply_move_send *m, const Store__PeerRow *peer)
{
    Store__PeerMoveRow *row = m->row;

    if (!row || row->peer_id != peer->id || !row->started_us || !read_move_is_pending(row)) {
        read_peer_key(&m->apply->key, KEYSPACE_PEER_PENDING_MOVE, peer->id, span_text(m->user));
        apply_delete(m->apply, KEYSPACE_MENTIONS);
    } else if (row->is_incoming && row->move_id && !read_peer_is_current(peer)) {
        apply_move_in_abandon(m->apply, m->user, row, refusal_text(REFUSAL_INTERRUPTED));
    } else if (row->is_incoming) {
        apply_move_in_accept(m->apply, m->user, row);
    } else if (row->move_id && !read_peer_is_current(peer)) {
        move_take_back(m->apply, m->user, row, refusal_text(REFUSAL_INTERRUPTED));
    } else if (row->state == MOVE_STATE(COPYING)) {
        move_copy(m);
    } else if (row->item_key.len > 0 && !move_kept_account(m->apply, m->user, row)) {
        move_give_up(m->apply, m->user, row, refusal_text(REFUSAL_NO_SUCH_USER));
    } else if (row->move_id) {
        if (row->state == MOVE_STATE(OFFERED))
            apply_move_send_offer(m);
        else if (row->item_key.len > 0)
            apply_move_send_rest(m);
        else
            apply_move_send_end(m);
        apply_move_row_put(m->apply, span_text(m->user), row);
    }
}

/* ---- Cancelling ------------------------------------------------------------------------- */

/* Gives a recovered user the other half of the subscriptions that local users have. */
static void move_mirror_roster(struct apply *a, char *user)
{
    keyspace_text(&a->key, a->group, span_text(user));
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span contact = span_from(keyspace_text_at(rows.rows[i].key, 1), 1);
        Store__RosterRow own = STORE__ROSTER_ROW__INIT;
        Store__RosterPut put = STORE__ROSTER_PUT__INIT;
        keyspace_pair(&a->key, a->group, contact, span_text(user));
        const Store__RosterRow *theirs = APPLY_GET(a, KEYSPACE_ROSTER, store__roster_row);
        if (!theirs || (!theirs->is_to && !theirs->is_from))
            continue;
        own.is_listed = true;
        own.is_to = theirs->is_from;
        own.is_from = theirs->is_to;
        put.user = user;
        put.contact = apply_text(a, contact);
        put.row = &own;
        apply_roster_put(a, &put);
    }
}

static void move_restore_blocks(struct apply *a, char *user, const Store__PeerMoveRow *row)
{
    Store__BlockSet block = STORE__BLOCK_SET__INIT;

    block.user = user;
    block.add = arena_zeroed(a->arena, (row->n_blocked + 1) * sizeof(void *));
    for (size_t i = 0; i < row->n_blocked; i++) {
        block.add[block.n_add] = row->blocked[i];
        block.n_add += apply_peer_accounts_find(
            a, i < row->n_blocked_accounts ? row->blocked_accounts[i] : "",
            &block.add[block.n_add]);
    }
    if (block.n_add > 0)
        apply_block_set(a, &block);
    if (row->privacy)
        apply_move_in_privacy(a, user, row->privacy);
}

static void move_recover(struct apply *a, char *user, Store__PeerMoveRow *row)
{
    Peering__MovePart *part = row->account;
    const Store__UserRow *other = apply_user(a, span_text(user));

    if (!apply_serves(a, span_text(user)) || apply_peer_of(a, span_text(user)) ||
        (other && (!other->is_im_disabled ||
                   strcmp(apply_address_account(a, span_text(user)), row->account_id) != 0)) ||
        apply_object_user_clashes(a, user, part->directory_entry)) {
        apply_refuse(a, REFUSAL_NOT_RECOVERABLE);
        return;
    }
    apply_peer_accounts_reserve(a, row->account_id, span_text(user));
    part->user = user;
    a->peer = row->peer_id;
    apply_move_in_account(a, part);
    a->peer = 0;
    move_restore_blocks(a, user, row);
    move_mirror_roster(a, user);
    move_compare_all(a);
    move_take_back(a, user, row, refusal_text(REFUSAL_RECOVERED));
    apply_outcome(a, STORE__RESULT__OUTCOME__DONE);
}

/* A peer of an earlier release hands the user over as soon as it is accepted. */
static void move_cancel(struct apply *a, char *user, Store__PeerMoveRow *row, bool is_forced)
{
    const bool is_incoming = row && row->state == MOVE_STATE(INCOMING);

    if (row && row->account && read_move_is_lost(a->view, span_text(user), row))
        move_recover(a, user, row);
    else if (!row || !read_move_is_pending(row))
        apply_refuse(a, REFUSAL_NOT_MOVING);
    else if (!is_forced && (row->state == MOVE_STATE(SENT) ||
                            (is_incoming && (row->has_account || !row->move_id))))
        apply_refuse(a, REFUSAL_HANDED_OVER);
    else if (is_incoming)
        apply_move_in_abandon(a, user, row, refusal_text(REFUSAL_CANCELLED));
    else
        move_give_up(a, user, row, refusal_text(REFUSAL_CANCELLED));
}

void apply_move_change(struct apply *a, const Store__PeerRow *peer, const Store__PeerChange *c)
{
    struct apply_move_send m = {.apply = a,
                                .user = c->name,
                                .row = apply_move_row_get(a, span_text(c->name)),
                                .size_max = c->bulk_size ? MIN(c->bulk_size, MOVE_STEP_SIZE_MAX)
                                                         : MOVE_STEP_SIZE_MAX};

    if (c->move_action == STORE__PEER_CHANGE__MOVE_ACTION__OFFER)
        move_offer(a, peer, c->name, c->accepts_loss);
    else if (c->move_action == STORE__PEER_CHANGE__MOVE_ACTION__CONTINUE)
        move_continue(&m, peer);
    else if (c->move_action == STORE__PEER_CHANGE__MOVE_ACTION__FORGET && m.row &&
             read_move_is_pending(m.row))
        apply_refuse(a, REFUSAL_MOVING);
    else if (c->move_action == STORE__PEER_CHANGE__MOVE_ACTION__FORGET)
        apply_move_row_delete(a, span_text(c->name));
    else
        move_cancel(a, c->name, m.row,
                    c->move_action == STORE__PEER_CHANGE__MOVE_ACTION__FORCE_CANCEL);
}

/* ---- The peer's answers ----------------------------------------------------------------- */

static void move_accepted(struct apply *a, char *user, Store__PeerMoveRow *row)
{
    if (!apply_has_level(a, LEVEL_PEER_MOVES)) {
        move_copy(&(struct apply_move_send){.apply = a, .user = user, .row = row});
        return;
    }
    if (!row->started_us) /* offered below that level */
        move_begin(a, user, row);
    row->position = 0;
    apply_move_row_set(a, user, row, MOVE_STATE(COPYING), "");
}

/* A team's hold that came after the hand-over keeps the account, without IM. */
static void move_confirmed(struct apply *a, char *user, Store__PeerMoveRow *row)
{
    if (move_kept_account(a, user, row) && !apply_policy_holds(a, span_text(user)))
        apply_users_remove_moved(a, user);
    apply_move_row_set(a, user, row, MOVE_STATE(DONE), "");
}

static void move_answered(struct apply *a, Store__PeerMoveRow *row,
                          const Peering__MovePart *part)
{
    const bool is_pending =
        row->state == MOVE_STATE(OFFERED) || (row->move_id && read_move_is_pending(row));

    if (part->kind == MOVE_PART(ACCEPT) && row->state == MOVE_STATE(OFFERED))
        move_accepted(a, part->user, row);
    else if (part->kind == MOVE_PART(DECLINE) && is_pending)
        move_take_back(a, part->user, row, part->reason);
    else if (part->kind == MOVE_PART(DONE) && row->state == MOVE_STATE(SENT) &&
             row->item_key.len == 0)
        move_confirmed(a, part->user, row);
    else if (part->kind == MOVE_PART(DONE) && row->state == MOVE_STATE(LOST))
        apply_move_row_delete(a, span_text(part->user)); /* the user left there on purpose */
    else if (part->kind == MOVE_PART(ACCEPT) && row->move_id && !is_pending)
        apply_move_row_signal(a, a->peer, part->user, row->move_id, MOVE_PART(DECLINE),
                              refusal_text(REFUSAL_INTERRUPTED));
}

void apply_move_receive(struct apply *a, const Peering__MovePart *part)
{
    Store__PeerMoveRow *row = apply_move_row_get(a, span_text(part->user));
    const bool is_known = row && row->peer_id == a->peer && row->move_id == part->move_id &&
                          row->state != MOVE_STATE(DECLINED);
    const bool is_answer = part->kind == MOVE_PART(ACCEPT) ||
                           part->kind == MOVE_PART(DECLINE) || part->kind == MOVE_PART(DONE);

    if (is_answer && is_known && row->state != MOVE_STATE(INCOMING))
        move_answered(a, row, part);
    else if (!is_answer || !part->move_id)
        apply_move_in_receive(a, row, part);
    else if (is_known && part->kind == MOVE_PART(DECLINE))
        apply_move_in_abandon(a, part->user, row, part->reason);
    else if (part->kind == MOVE_PART(ACCEPT))
        apply_move_row_signal(a, a->peer, part->user, part->move_id, MOVE_PART(DECLINE),
                              refusal_text(REFUSAL_CANCELLED));
}

/* ---- Other changes of a user who moves or has moved -------------------------------------- */

bool apply_move_is_from(struct apply *a, uint64_t peer, struct span user)
{
    const Store__PeerMoveRow *row = apply_move_row_get(a, user);
    return row && row->peer_id == peer;
}

bool apply_move_is_under_way(struct apply *a, struct span user)
{
    const Store__PeerMoveRow *row = apply_move_row_get(a, user);
    return row && (row->state == MOVE_STATE(SENT) || row->state == MOVE_STATE(INCOMING));
}

/* The record follows a rename. Without a reason, the peer is asked whether the user ever
 * arrived. */
static void move_follow_departure(struct apply *a, Store__PeerMoveRow *row,
                                  const struct apply_withdrawn *user)
{
    if (!user->renamed_to && !user->is_deleted) {
        apply_move_row_set(a, user->address, row, MOVE_STATE(LOST), "");
        if (row->move_id)
            apply_move_row_signal(a, row->peer_id, user->address, row->move_id, MOVE_PART(END),
                                  "");
        return;
    }
    const struct span to = span_text(user->renamed_to ? user->renamed_to : "");
    const Store__PeerMoveRow *other = to.size > 0 ? apply_move_row_get(a, to) : NULL;
    if (to.size > 0 && (read_peer_home(a->view, to) != row->peer_id ||
                        (other && (other->account || read_move_is_pending(other)))))
        return; /* it stays at the former address, and names the account by its ID */
    apply_move_row_delete(a, span_text(user->address));
    if (to.size == 0)
        return;
    row->account->directory_entry = NULL;
    row->account->reason = row->account_id;
    apply_move_row_put(a, to, row);
}

void apply_move_follow_withdrawn(struct apply *a)
{
    for (const struct apply_withdrawn *user = STEAL(a->withdrawn); user; user = user->next) {
        Store__PeerMoveRow *row = apply_move_row_get(a, span_text(user->address));
        if (!row || row->peer_id != user->peer || !apply_outbox_peer(a, user->peer))
            continue;
        if (row->state == MOVE_STATE(INCOMING) && row->move_id && !row->has_account)
            apply_move_in_abandon(a, user->address, row, refusal_text(REFUSAL_INTERRUPTED));
        else if (row->account && (!row->move_id || !user->account[0] ||
                                  strcmp(user->account, row->account_id) == 0))
            move_follow_departure(a, row, user);
    }
}

void apply_move_forget_peer(struct apply *a, uint64_t peer)
{
    read_peer_key(&a->key, KEYSPACE_PEER_MOVE, 0, SPAN_NONE);
    const size_t offset = a->key.size;
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const char *user = rows.rows[i].key.ptr + offset;
        Store__PeerMoveRow *row = APPLY_UNPACK(a, rows.rows[i].value, store__peer_move_row);
        if (!row || row->peer_id != peer || (row->account && !read_move_is_pending(row)))
            continue;
        if (row->is_incoming && read_move_is_pending(row))
            apply_move_in_abandon(a, user, row, refusal_text(REFUSAL_CANCELLED));
        else if (row->started_us && read_move_is_pending(row))
            move_take_back(a, user, row, refusal_text(REFUSAL_CANCELLED));
        apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
    }
}
