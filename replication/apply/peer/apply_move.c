/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_move.h"

#include "replication/apply/apply_object.h"
#include "replication/apply/chat/apply_archive.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_inbound.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_block.h"
#include "replication/apply/user/apply_contact_group.h"
#include "replication/apply/user/apply_item.h"
#include "replication/apply/user/apply_member_rows.h"
#include "replication/apply/user/apply_policy.h"
#include "replication/apply/user/apply_purge.h"
#include "replication/apply/user/apply_roster.h"
#include "replication/apply/user/apply_users.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_node.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"

#define MOVE_PART(name)  PEERING__MOVE_PART__KIND__##name
#define MOVE_STATE(name) STORE__PEER_MOVE_ROW__STATE__##name

static Store__PeerMoveRow *move_row(struct apply *a, struct span user)
{
    read_peer_key(&a->key, READ_PEER_MOVE, 0, user);
    return apply_get(a, KEYSPACE_MENTIONS, &store__peer_move_row__descriptor);
}

static void move_set_state(struct apply *a, uint64_t peer, const char *user,
                           Store__PeerMoveRow__State state, const char *reason)
{
    Store__PeerMoveRow row = STORE__PEER_MOVE_ROW__INIT;

    row.state = state;
    row.peer_id = peer;
    row.reason = apply_text(a, span_text(reason));
    read_peer_key(&a->key, READ_PEER_MOVE, 0, span_text(user));
    apply_put(a, KEYSPACE_MENTIONS, &row.base);
}

static Peering__MovePart move_part(char *user, Peering__MovePart__Kind kind)
{
    Peering__MovePart part = PEERING__MOVE_PART__INIT;
    part.kind = kind;
    part.user = user;
    return part;
}

static void move_signal(struct apply *a, uint64_t peer, char *user,
                        Peering__MovePart__Kind kind, const char *reason)
{
    Peering__MovePart part = move_part(user, kind);
    part.reason = apply_text(a, span_text(reason));
    (void)apply_outbox_add(a, peer, &part);
}

bool apply_move_is_from(struct apply *a, uint64_t peer, struct span user)
{
    const Store__PeerMoveRow *row = move_row(a, user);
    return row && row->peer_id == peer;
}

void apply_move_forget_peer(struct apply *a, uint64_t peer)
{
    read_peer_key(&a->key, READ_PEER_MOVE, 0, SPAN_NONE);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const Store__PeerMoveRow *row =
            apply_unpack(a, &store__peer_move_row__descriptor, rows.rows[i].value);
        if (row && row->peer_id == peer)
            apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
    }
}

/* ---- Outgoing moves ---------------------------------------------------------------------- */

static const char *move_refusal(struct apply *a, struct span user)
{
    const Store__UserRow *row = apply_user(a, user);

    if (!row || row->is_im_disabled)
        return "no-such-user";
    if (apply_homes_is_duplicate(a, user))
        return "duplicate";
    return apply_policy_holds(a, user) ? "held" : NULL;
}

static Store__ObjectRow *move_directory_entry(struct apply *a, const char *user)
{
    read_object_key_begin(&a->key, a->group, READ_OBJECT_ROW);
    read_object_key_add(&a->key, READ_OBJECT_USER, span_text(user));
    return apply_get(a, KEYSPACE_MENTIONS, &store__object_row__descriptor);
}

/* The offer has the keys of the directory entry, so that the peer can decline a taken name. */
static void move_send_offer(struct apply *a, uint64_t peer, char *user)
{
    Peering__MovePart part = move_part(user, MOVE_PART(OFFER));
    Store__ObjectRow keys = STORE__OBJECT_ROW__INIT;
    const Store__ObjectRow *entry = move_directory_entry(a, user);

    if (entry && read_node_has_level(a->view, 2)) {
        keys.keys = entry->keys;
        keys.n_keys = entry->n_keys;
        part.directory_entry = &keys;
    }
    (void)apply_outbox_add(a, peer, &part);
}

void apply_move_offer(struct apply *a, uint64_t peer, char *user)
{
    const Store__PeerMoveRow *row = move_row(a, span_text(user));
    const bool is_moving =
        row && (row->state == MOVE_STATE(OFFERED) || row->state == MOVE_STATE(INCOMING));
    const char *refusal = is_moving ? "moving" : move_refusal(a, span_text(user));

    if (refusal) {
        apply_refuse(a, refusal);
        return;
    }
    /* End the sessions now, while unavailable presence can still reach the contacts. */
    apply_users_end_sessions(a, user);
    apply_homes_introduce(a, peer, span_text(user));
    move_set_state(a, peer, user, MOVE_STATE(OFFERED), "");
    move_send_offer(a, peer, user);
}

static void move_send_account(struct apply *a, char *user, const Store__UserRow *row)
{
    Peering__MovePart part = move_part(user, MOVE_PART(ACCOUNT));
    Store__ObjectAccount account = STORE__OBJECT_ACCOUNT__INIT;

    account.verifiers = row->verifiers;
    account.n_verifiers = row->n_verifiers;
    account.sets_disabled = true;
    account.is_disabled = row->is_disabled;
    account.person = row->person;
    part.account = &account;
    part.directory_entry = move_directory_entry(a, user);
    if (!part.directory_entry)
        part.reason = apply_address_account(a, span_text(user));
    (void)apply_outbox_add(a, a->peer, &part);

    part = move_part(user, MOVE_PART(PREFERENCES));
    keyspace_text(&a->key, a->group, span_text(user));
    if (!apply_has(a, KEYSPACE_PREFS))
        return;
    part.preferences =
        (ProtobufCBinaryData){a->value.size, (uint8_t *)apply_text(a, strbuf_span(&a->value))};
    (void)apply_outbox_add(a, a->peer, &part);
}

static struct apply_list move_list(struct apply *a, enum keyspace_cf cf, const char *user)
{
    keyspace_text(&a->key, a->group, span_text(user));
    return apply_list_prefix(a, cf, SIZE_MAX);
}

static void move_send_contacts(struct apply *a, char *user, enum keyspace_cf cf)
{
    const struct apply_list rows = move_list(a, cf, user);

    for (size_t i = 0; i < rows.count; i++) {
        Peering__MovePart part =
            move_part(user, cf == KEYSPACE_ROSTER ? MOVE_PART(CONTACT) : MOVE_PART(BLOCKED));
        part.contact = apply_text(a, keyspace_text_at(rows.rows[i].key, 1));
        if (cf == KEYSPACE_ROSTER)
            part.roster = apply_unpack(a, &store__roster_row__descriptor, rows.rows[i].value);
        (void)apply_outbox_add(a, a->peer, &part);
    }
}

/* The rows of nodes sort before those of their items. */
static void move_send_items(struct apply *a, char *user)
{
    const struct apply_list rows = move_list(a, KEYSPACE_ITEMS, user);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span tagged = keyspace_text_at(rows.rows[i].key, 1);
        Peering__MovePart part = move_part(user, MOVE_PART(ITEM));
        Store__ItemStep step = STORE__ITEM_STEP__INIT;
        const Store__ItemNodeRow *node =
            tagged.ptr[0] == KEYSPACE_ITEM_NODE
                ? apply_unpack(a, &store__item_node_row__descriptor, rows.rows[i].value)
                : NULL;
        const Store__ItemRow *item =
            tagged.ptr[0] == KEYSPACE_ITEM_NUMBER
                ? apply_unpack(a, &store__item_row__descriptor, rows.rows[i].value)
                : NULL;
        step.node = apply_text(a, span_from(tagged, 1));
        step.is_silent = true;
        if (node) {
            step.kind = STORE__ITEM_STEP__KIND__CREATE;
            step.options = node->options;
            if (step.options->fields & APPLY_ITEM_OMITS_PAYLOADS)
                step.options->fields |= APPLY_ITEM_PAYLOADS;
            step.options->fields |= 2 * APPLY_ITEM_TYPE - APPLY_ITEM_ACCESS; /* all others */
        } else if (item) {
            step.item = item->id;
            step.payload = item->payload;
        }
        part.step = &step;
        if (node || item)
            (void)apply_outbox_add(a, a->peer, &part);
    }
}

static bool move_is_for_session(struct apply *a, struct span inbox_row)
{
    const Store__InboxRow *row = apply_unpack(a, &store__inbox_row__descriptor, inbox_row);
    return row && row->kind == STORE__INBOX_ROW__KIND__ADDRESSED;
}

/* Undelivered messages are sent only as waiting ones; the new cluster archives them on
 * arrival. */
static void move_send_messages(struct apply *a, char *user, enum keyspace_cf cf)
{
    const struct span name = span_text(user);
    const uint64_t purged = apply_address_has_history(a, name) ? 0 : apply_purge_index(a, name);
    const struct apply_list rows = cf == KEYSPACE_ARCHIVE
                                       ? apply_address_archive(a, name, SIZE_MAX)
                                       : move_list(a, cf, user);

    for (size_t i = 0; i < rows.count; i++) {
        const uint64_t index = keyspace_tail_u64(rows.rows[i].key, sizeof(index));
        keyspace_user_number(&a->key, a->group, span_text(user), index);
        if (index <= purged ||
            (cf == KEYSPACE_ARCHIVE ? apply_has(a, KEYSPACE_INBOX)
                                    : move_is_for_session(a, rows.rows[i].value)))
            continue;
        keyspace_number(&a->key, a->group, index);
        const Store__MessageRow *row =
            apply_get(a, KEYSPACE_MESSAGES, &store__message_row__descriptor);
        if (!row || row->is_bounced || row->refusal[0])
            continue;
        Peering__MovePart part =
            move_part(user, cf == KEYSPACE_ARCHIVE ? MOVE_PART(ARCHIVED) : MOVE_PART(WAITING));
        Peering__Stanza stanza = apply_outbox_stanza_of_row(row);
        stanza.from = apply_text(a, apply_address_now(a, span_text(row->from), index));
        stanza.to = apply_text(a, apply_address_now(a, span_text(row->to), index));
        part.stanza = &stanza;
        (void)apply_outbox_add(a, a->peer, &part);
    }
}

static void move_hand_over(struct apply *a, char *user)
{
    const char *refusal = move_refusal(a, span_text(user));
    const Store__UserRow *row = apply_user(a, span_text(user));
    Peering__DirectoryEntry entry = PEERING__DIRECTORY_ENTRY__INIT;

    if (refusal || !row) {
        move_set_state(a, a->peer, user, MOVE_STATE(DECLINED), refusal);
        move_signal(a, a->peer, user, MOVE_PART(END), "");
        return;
    }
    move_send_account(a, user, row);
    apply_member_rows_store(a, span_text(user));
    apply_contact_group_forget(a, span_text(user));
    move_send_contacts(a, user, KEYSPACE_ROSTER);
    move_send_contacts(a, user, KEYSPACE_BLOCKS);
    move_send_items(a, user);
    move_send_messages(a, user, KEYSPACE_ARCHIVE);
    move_send_messages(a, user, KEYSPACE_INBOX);
    move_signal(a, a->peer, user, MOVE_PART(END), "");
    move_set_state(a, a->peer, user, MOVE_STATE(SENT), "");
    apply_users_remove_own(a, user);

    Store__PeerRow *peer = apply_outbox_peer(a, a->peer);
    entry.address = user;
    entry.person = row->person;
    if (!peer)
        return;
    apply_homes_claim(a, peer, &entry);
    apply_outbox_peer_put(a, peer);
}

/* ---- Incoming moves ---------------------------------------------------------------------- */

static void move_consider(struct apply *a, char *user, const Store__ObjectRow *entry)
{
    const char *refusal = !apply_serves(a, span_text(user))              ? "wrong-domain"
                          : apply_peer_of(a, span_text(user)) != a->peer ? "duplicate"
                          : apply_object_user_clashes(a, user, entry)    ? "name-taken"
                                                                         : NULL;
    if (!refusal)
        move_set_state(a, a->peer, user, MOVE_STATE(INCOMING), "");
    move_signal(a, a->peer, user, refusal ? MOVE_PART(DECLINE) : MOVE_PART(ACCEPT),
                refusal ? refusal : "");
}

/* Stores the directory entry with those references that exist here. If it is still refused,
 * because a name was taken after the offer, the account is created without it. */
static bool move_take_entry(struct apply *a, const Peering__MovePart *part)
{
    Store__ObjectChange change = STORE__OBJECT_CHANGE__INIT;
    Store__ObjectOp op = STORE__OBJECT_OP__INIT, *ops = &op;
    Store__ObjectRow row = *part->directory_entry;

    row.references = arena_zeroed(a->arena, (row.n_references + 1) * sizeof(void *));
    row.n_references = 0;
    for (size_t i = 0; i < part->directory_entry->n_references; i++) {
        Store__ObjectReference *reference = part->directory_entry->references[i];
        if (read_object_exists(a->view, reference->kind, span_text(reference->key)) == 1)
            row.references[row.n_references++] = reference;
    }
    op.mode = STORE__OBJECT_OP__MODE__PUT;
    op.kind = READ_OBJECT_USER;
    op.key = part->user;
    op.row = &row;
    op.account = part->account;
    change.ops = &ops;
    change.n_ops = 1;
    apply_object_change(a, &change);
    return a->result->rows[0] == STORE__RESULT__OUTCOME__DONE;
}

static void move_take_account(struct apply *a, const Peering__MovePart *part)
{
    Peering__DirectoryEntry entry = PEERING__DIRECTORY_ENTRY__INIT;
    Store__PeerRow *peer = apply_outbox_peer(a, a->peer);

    if (!peer || !apply_users_is_account(part->user, part->account) ||
        apply_peer_of(a, span_text(part->user)) != a->peer) {
        apply_refuse(a, APPLY_INBOUND_NOT_HOME);
        return;
    }
    entry.address = part->user;
    entry.is_removed = true;
    apply_homes_claim(a, peer, &entry);
    apply_outbox_peer_put(a, peer);
    if (part->directory_entry && move_take_entry(a, part))
        return;
    apply_users_account(a, part->user, part->account);
    Store__UserRow *row = apply_user(a, span_text(part->user));
    if (!row || !read_identity_is_valid(part->reason) ||
        !apply_has_level(a, READ_IDENTITY_LEVEL))
        return;
    row->uuid = part->reason;
    apply_user_put(a, span_text(part->user), row);
    apply_homes_user_changed(a, span_text(part->user));
}

static void move_take_contact(struct apply *a, const Peering__MovePart *part)
{
    Store__RosterPut put = STORE__ROSTER_PUT__INIT;
    Store__BlockSet block = STORE__BLOCK_SET__INIT;
    char *contact = part->contact;

    put.user = block.user = part->user;
    put.contact = contact;
    put.row = part->roster;
    block.add = &contact;
    block.n_add = 1;
    if (part->kind == MOVE_PART(CONTACT))
        apply_roster_put(a, &put);
    else
        apply_block_set(a, &block);
}

static void move_take_message(struct apply *a, const Peering__MovePart *part)
{
    Store__MessagePut put = apply_outbox_put(part->stanza);
    const uint64_t now_us = a->stamp_us;

    if (part->stanza->stamp_us && part->stanza->stamp_us < now_us)
        a->stamp_us = part->stanza->stamp_us;
    if (part->kind == MOVE_PART(ARCHIVED)) {
        put.past_of = part->user;
        apply_message_put(a, &put);
    } else if (span_is(apply_bare(span_text(put.to)), part->user)) {
        apply_message_store_received(a, &put);
    }
    a->stamp_us = now_us;
}

static void move_take_data(struct apply *a, const Peering__MovePart *part)
{
    Store__ItemsChange items = STORE__ITEMS_CHANGE__INIT;
    Store__ArchivePrefsSet prefs = STORE__ARCHIVE_PREFS_SET__INIT;
    Store__ItemStep *step = part->step;

    items.user = prefs.user = part->user;
    if (part->kind == MOVE_PART(PREFERENCES)) {
        prefs.prefs =
            store__archive_prefs__unpack(NULL, part->preferences.len, part->preferences.data);
        apply_archive_prefs(a, &prefs);
        store__archive_prefs__free_unpacked(prefs.prefs, NULL);
    } else if (step) {
        items.steps = &step;
        items.n_steps = 1;
        items.nodes_max = items.items_max = UINT32_MAX;
        items.size_max = UINT64_MAX;
        apply_item_change(a, &items);
    } else if (part->stanza) {
        move_take_message(a, part);
    } else {
        move_take_contact(a, part);
    }
}

static void move_take(struct apply *a, const Peering__MovePart *part)
{
    if (part->kind == MOVE_PART(END)) {
        move_set_state(a, a->peer, part->user, MOVE_STATE(DONE), "");
        move_signal(a, a->peer, part->user, MOVE_PART(DONE), "");
    } else if (part->account) {
        move_take_account(a, part);
    } else if (apply_has_user(a, span_text(part->user)) &&
               apply_is_local(a, span_text(part->user))) {
        move_take_data(a, part);
    }
}

void apply_move_receive(struct apply *a, const Peering__MovePart *part)
{
    const Store__PeerMoveRow *row = move_row(a, span_text(part->user));

    if (part->kind == MOVE_PART(OFFER))
        move_consider(a, part->user, part->directory_entry);
    else if (!row || row->peer_id != a->peer)
        apply_refuse(a, APPLY_INBOUND_NOT_HOME);
    else if (row->state == MOVE_STATE(INCOMING))
        move_take(a, part);
    else if (row->state == MOVE_STATE(OFFERED) && part->kind == MOVE_PART(ACCEPT))
        move_hand_over(a, part->user);
    else if (row->state == MOVE_STATE(OFFERED) && part->kind == MOVE_PART(DECLINE))
        move_set_state(a, a->peer, part->user, MOVE_STATE(DECLINED), part->reason);
    else if (row->state == MOVE_STATE(SENT) && part->kind == MOVE_PART(DONE))
        move_set_state(a, a->peer, part->user, MOVE_STATE(DONE), "");
}
