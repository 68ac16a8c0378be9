/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_object.h"

#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/peer/apply_move_row.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_manager.h"
#include "replication/apply/user/apply_rename.h"
#include "replication/apply/user/apply_roster.h"
#include "replication/apply/user/apply_users.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_move.h"
#include "replication/read/read_node.h"
#include "replication/read/read_object.h"

/* Expired rows that one command deletes, besides one for each of its operations. */
enum { OBJECT_PURGE_MIN = 8 };

/* ---- Rows ------------------------------------------------------------------------------- */

static void object_at(struct apply *a, enum keyspace_object tag, uint32_t kind, struct span key)
{
    read_object_key_begin(&a->key, a->group, tag);
    read_object_key_add(&a->key, kind, key);
}

static void object_at_index(struct apply *a, uint32_t kind, const Store__ObjectKey *entry)
{
    read_object_key_begin(&a->key, a->group,
                          entry->is_unique ? KEYSPACE_OBJECT_UNIQUE : KEYSPACE_OBJECT_INDEX);
    strbuf_add_u32be(&a->key, kind);
    read_object_key_add(&a->key, entry->index, span_text(entry->value));
}

static Store__ObjectRow *object_row_get(struct apply *a, uint32_t kind, struct span key)
{
    object_at(a, KEYSPACE_OBJECT_ROW, kind, key);
    return APPLY_GET(a, KEYSPACE_MENTIONS, store__object_row);
}

/* Writes or deletes the row at a->key. */
static void object_link_row(struct apply *a, bool is_added, struct span value)
{
    if (is_added)
        apply_put_bytes(a, KEYSPACE_MENTIONS, value);
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

static void object_link_index(struct apply *a, uint32_t kind, struct span key,
                              const Store__ObjectKey *entry, bool is_added)
{
    object_at_index(a, kind, entry);
    if (!entry->is_unique) {
        strbuf_add(&a->key, key);
        strbuf_add_byte(&a->key, '\0');
    }
    object_link_row(a, is_added, entry->is_unique ? key : SPAN(""));
}

static Store__ObjectKey object_uuid_key(const Store__ObjectRow *row)
{
    Store__ObjectKey entry = STORE__OBJECT_KEY__INIT;
    entry.index = READ_OBJECT_UUID;
    entry.value = row->uuid;
    entry.is_unique = true;
    return entry;
}

/* Adds or removes an object with all its index, reference and expiry rows. */
static void object_link(struct apply *a, uint32_t kind, struct span key,
                        const Store__ObjectRow *row, bool is_added)
{
    const Store__ObjectKey uuid = object_uuid_key(row);

    if (row->uuid[0])
        object_link_index(a, kind, key, &uuid, is_added);
    for (size_t i = 0; i < row->n_keys; i++)
        object_link_index(a, kind, key, row->keys[i], is_added);
    for (size_t i = 0; i < row->n_references; i++) {
        const Store__ObjectReference *to = row->references[i];
        object_at(a, KEYSPACE_OBJECT_REFERENCE, to->kind, span_text(to->key));
        read_object_key_add(&a->key, kind, key);
        object_link_row(a, is_added, SPAN(""));
    }
    if (kind == READ_OBJECT_USER)
        apply_manager_link(a, key, row, is_added);
    if (row->expires_us) {
        read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_EXPIRY);
        strbuf_add_u64be(&a->key, row->expires_us);
        read_object_key_add(&a->key, kind, key);
        object_link_row(a, is_added, SPAN(""));
    }
    object_at(a, KEYSPACE_OBJECT_ROW, kind, key);
    if (is_added)
        apply_put(a, KEYSPACE_MENTIONS, &row->base);
    else
        apply_delete(a, KEYSPACE_MENTIONS);
    read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_VERSION);
    strbuf_add_u32be(&a->key, kind);
    apply_put_number(a, KEYSPACE_MENTIONS, a->index);
}

/* Reads the "kind key\0" that ends a reference or expiry row's key. */
static struct span object_key_tail(struct span row_key, size_t offset, uint32_t *ret_kind)
{
    const struct span tail = span_from(span_first(row_key, row_key.size - 1), offset);
    struct cursor c = cursor_of(tail.ptr, tail.size);
    *ret_kind = cursor_u32be(&c);
    return span_from(tail, sizeof(uint32_t));
}

/* ---- Checks ----------------------------------------------------------------------------- */

static bool object_is_key(const char *text)
{
    return text[0] && strlen(text) <= APPLY_OBJECT_KEY_MAX;
}

static bool object_is_well_formed(const Store__ObjectOp *op)
{
    const Store__ObjectRow *row = op->row;
    const bool is_user = op->kind == READ_OBJECT_USER;

    if (op->kind == 0 || !object_is_key(op->key) ||
        (unsigned)op->mode > STORE__OBJECT_OP__MODE__DELETE)
        return false;
    if (op->former_key[0] && op->mode != STORE__OBJECT_OP__MODE__REPLACE)
        return false;
    if ((op->rename != NULL) != (is_user && op->former_key[0]) ||
        (op->rename && strcmp(op->former_key, op->key) == 0))
        return false;
    if (op->mode == STORE__OBJECT_OP__MODE__DELETE)
        return !is_user; /* users are deleted by UserRemove */
    if (!row || row->n_keys > APPLY_OBJECT_LINKS_MAX ||
        row->n_references > APPLY_OBJECT_LINKS_MAX || is_user != (op->account != NULL) ||
        strlen(row->uuid) > APPLY_OBJECT_KEY_MAX ||
        (row->expires_us && op->kind <= READ_OBJECT_USER))
        return false;
    for (size_t i = 0; i < row->n_keys; i++)
        if (!object_is_key(row->keys[i]->value) || row->keys[i]->index == READ_OBJECT_UUID)
            return false;
    for (size_t i = 0; i < row->n_references; i++)
        if (!object_is_key(row->references[i]->key))
            return false;
    return !is_user || apply_users_is_account(op->key, op->account);
}

static bool object_is_referenced(struct apply *a, uint32_t kind, struct span key,
                                 Store__ObjectRefusal *refusal)
{
    object_at(a, KEYSPACE_OBJECT_REFERENCE, kind, key);
    const size_t offset = a->key.size;
    const struct apply_list found = apply_list_prefix(a, KEYSPACE_MENTIONS, 1);

    if (found.count == 0)
        return false;
    refusal->reason = STORE__OBJECT_REFUSAL__REASON__REFERENCED;
    refusal->key = apply_text(a, object_key_tail(found.rows[0].key, offset, &refusal->kind));
    return true;
}

static bool object_is_duplicate(struct apply *a, uint32_t kind, struct span key,
                                const Store__ObjectKey *entry, Store__ObjectRefusal *refusal)
{
    CLEANUP(strbuf_done) struct strbuf owner = {0};

    if (!entry->is_unique || !entry->value[0])
        return false;
    int rc = read_object_unique(a->view, kind, entry->index, span_text(entry->value), &owner);
    if (rc < 0)
        a->rc = rc;
    /* An account without a directory entry has its address in no index. */
    if (rc == 0 && kind == READ_OBJECT_USER && entry->index == READ_OBJECT_USER_NAME &&
        apply_has_user(a, span_text(entry->value)) &&
        read_node_has_level(a->view, LEVEL_UNIQUE_NAMES)) {
        strbuf_add_text(&owner, entry->value);
        rc = 1;
    }
    if (rc != 1 || span_equal(strbuf_span(&owner), key))
        return false;
    refusal->reason = STORE__OBJECT_REFUSAL__REASON__DUPLICATE_KEY;
    refusal->kind = kind;
    refusal->index = entry->index;
    refusal->key = apply_text(a, strbuf_span(&owner));
    return true;
}

/* Checks unique keys, references, domain and home cluster. key: the object's current key. */
static bool object_fits(struct apply *a, const Store__ObjectOp *op, struct span key,
                        const Store__ObjectRow *row, Store__ObjectRefusal *refusal)
{
    const Store__ObjectKey uuid = object_uuid_key(row);

    if (object_is_duplicate(a, op->kind, key, &uuid, refusal))
        return false;
    for (size_t i = 0; i < row->n_keys; i++)
        if (object_is_duplicate(a, op->kind, key, row->keys[i], refusal))
            return false;
    for (size_t i = 0; i < row->n_references; i++) {
        object_at(a, KEYSPACE_OBJECT_ROW, row->references[i]->kind,
                  span_text(row->references[i]->key));
        if (apply_has(a, KEYSPACE_MENTIONS))
            continue;
        refusal->reason = STORE__OBJECT_REFUSAL__REASON__MISSING_REFERENCE;
        refusal->kind = row->references[i]->kind;
        refusal->key = row->references[i]->key;
        return false;
    }
    const uint64_t moving_to =
        op->account && read_move_is_sent(a->view, key) ? apply_peer_of(a, key) : 0;
    key = span_text(op->key);
    if (op->account && !apply_serves(a, key)) {
        refusal->reason = STORE__OBJECT_REFUSAL__REASON__WRONG_DOMAIN;
        refusal->key = apply_text(a, routing_domain(key));
        return false;
    }
    const uint64_t home =
        op->account && !op->account->is_im_disabled ? apply_peer_of(a, key) : 0;
    if (home || moving_to) {
        const Store__PeerRow *peer = apply_outbox_peer(a, home ? home : moving_to);
        refusal->reason = STORE__OBJECT_REFUSAL__REASON__HOMED_AT_PEER;
        refusal->key = peer ? peer->name : refusal->key;
        return false;
    }
    return true;
}

/* ---- Operations ------------------------------------------------------------------------- */

static Store__Result__Outcome object_precondition(struct apply *a, const Store__ObjectOp *op,
                                                  struct span key,
                                                  const Store__ObjectRow *former)
{
    /* An account need not have a directory entry. */
    const bool exists = former || (op->account && apply_has_user(a, key));

    if (exists && op->mode == STORE__OBJECT_OP__MODE__CREATE)
        return STORE__RESULT__OUTCOME__EXISTS;
    if (!exists && op->mode != STORE__OBJECT_OP__MODE__CREATE &&
        op->mode != STORE__OBJECT_OP__MODE__PUT)
        return STORE__RESULT__OUTCOME__NOT_FOUND;
    if (op->expected_version && (!former || former->version != op->expected_version) &&
        (former || op->expected_version != (op->kind == READ_OBJECT_USER
                                                ? apply_object_user_version(a, key)
                                                : APPLY_OBJECT_NO_ENTRY)))
        return STORE__RESULT__OUTCOME__STALE;
    if (!span_is(key, op->key) && object_row_get(a, op->kind, span_text(op->key)))
        return STORE__RESULT__OUTCOME__EXISTS;
    if (op->rename && apply_has_user(a, span_text(op->key)))
        return STORE__RESULT__OUTCOME__EXISTS;
    if (op->rename && !apply_address_may_rename(a, key))
        return STORE__RESULT__OUTCOME__REFUSED;
    return STORE__RESULT__OUTCOME__DONE;
}

static void object_rename_account(struct apply *a, const Store__ObjectOp *op)
{
    const struct span from = span_text(op->former_key), to = span_text(op->key);

    apply_object_user_removed(a, from);
    apply_users_take_address(a, to);
    apply_rename_account(a, from, to, op->rename->forward_s);
    apply_move_row_renamed(a, from, to);
    apply_object_user_created(a, to);
    apply_roster_user_created(a, to);
}

static Store__Result__Outcome object_apply_op(struct apply *a, const Store__ObjectOp *op,
                                              Store__ObjectRefusal *refusal)
{
    if (!object_is_well_formed(op))
        return STORE__RESULT__OUTCOME__MALFORMED;
    const struct span key = span_text(op->former_key[0] ? op->former_key : op->key);
    const Store__ObjectRow *former = object_row_get(a, op->kind, key);
    const Store__Result__Outcome outcome = object_precondition(a, op, key, former);
    if (outcome != STORE__RESULT__OUTCOME__DONE)
        return outcome;
    if (op->kind == READ_OBJECT_USER && read_guest_is(a->view, key)) {
        refusal->reason = STORE__OBJECT_REFUSAL__REASON__GUEST;
        refusal->key = apply_text(a, key);
        return STORE__RESULT__OUTCOME__REFUSED;
    }

    const bool is_deleted = op->mode == STORE__OBJECT_OP__MODE__DELETE;
    if ((is_deleted || !span_is(key, op->key)) &&
        object_is_referenced(a, op->kind, key, refusal))
        return STORE__RESULT__OUTCOME__REFUSED;
    if (is_deleted) {
        object_link(a, op->kind, key, former, false);
        return STORE__RESULT__OUTCOME__DONE;
    }
    Store__ObjectRow row = *op->row;
    row.version = a->index;
    if (row.expires_us && !a->peer)
        row.expires_us += apply_time_step_back_us(a);
    /* A user who moves here keeps the ID, also in place of an account without IM. */
    if (former &&
        !(a->peer && read_identity_is_valid(row.uuid) && apply_has_level(a, LEVEL_ACCOUNT_IDS)))
        row.uuid = former->uuid;
    if (!object_fits(a, op, key, &row, refusal))
        return STORE__RESULT__OUTCOME__REFUSED;
    if (op->kind == READ_OBJECT_USER)
        apply_manager_keep_removed(a, former, &row);
    if (former)
        object_link(a, op->kind, key, former, false);
    object_link(a, op->kind, span_text(op->key), &row, true);
    if (op->rename)
        object_rename_account(a, op);
    if (op->account)
        apply_users_account(a, op->key, op->account);
    return STORE__RESULT__OUTCOME__DONE;
}

static void object_purge(struct apply *a, size_t max)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    read_object_key_begin(&upper, a->group, KEYSPACE_OBJECT_EXPIRY);
    strbuf_add_u64be(&upper, apply_time_earliest_us(a));
    read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_EXPIRY);
    const struct apply_list due =
        apply_list_range(a, KEYSPACE_MENTIONS, strbuf_span(&upper), max);
    for (size_t i = 0; i < due.count; i++) {
        uint32_t kind = 0;
        const struct span key = object_key_tail(due.rows[i].key, upper.size, &kind);
        Store__ObjectRow *row = object_row_get(a, kind, key);
        if (!row)
            continue;
        object_link(a, kind, key, row, false);
        if (kind == READ_OBJECT_AUDIT && apply_grace_keeps_audit(a, row))
            object_link(a, kind, key, row, true);
    }
}

/* The user ID that an operation may replace, or nothing. */
static struct span object_former_id(struct apply *a, const Store__ObjectOp *op)
{
    return op->kind == READ_OBJECT_USER && op->mode != STORE__OBJECT_OP__MODE__CREATE
               ? apply_manager_id(a, span_text(op->former_key[0] ? op->former_key : op->key))
               : SPAN("");
}

/* This comes after all operations, which may replace the entries of the reports too. */
static void object_update_managers(struct apply *a, const Store__ObjectChange *c,
                                   const struct span *former_ids)
{
    for (size_t i = 0; i < c->n_ops; i++)
        if (a->result->rows[i] == STORE__RESULT__OUTCOME__DONE && former_ids[i].size > 0)
            apply_manager_renamed(a, former_ids[i], span_text(c->ops[i]->row->name));
}

void apply_object_change(struct apply *a, const Store__ObjectChange *c)
{
    Store__Result *result = a->result;
    Store__Result__Outcome outcome = STORE__RESULT__OUTCOME__DONE;
    bool is_done = false; /* the last independent operation */

    if (c->n_ops > APPLY_OBJECT_OPS_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    result->rows = arena_zeroed(a->arena, (c->n_ops + 1) * sizeof(result->rows[0]));
    result->refusals = arena_zeroed(a->arena, (c->n_ops + 1) * sizeof(void *));
    result->n_rows = c->n_ops;
    struct span *former_ids = arena_zeroed(a->arena, (c->n_ops + 1) * sizeof(*former_ids));
    for (size_t i = 0; i < c->n_ops; i++) {
        Store__ObjectRefusal refusal = STORE__OBJECT_REFUSAL__INIT;
        if (outcome != STORE__RESULT__OUTCOME__DONE || (c->ops[i]->is_dependent && !is_done)) {
            result->rows[i] = STORE__RESULT__OUTCOME__REFUSED;
            continue;
        }
        former_ids[i] = object_former_id(a, c->ops[i]);
        result->rows[i] = object_apply_op(a, c->ops[i], &refusal);
        if (!c->ops[i]->is_dependent)
            is_done = result->rows[i] == STORE__RESULT__OUTCOME__DONE;
        if (c->ops[i]->is_required)
            outcome = result->rows[i];
        if (refusal.reason == STORE__OBJECT_REFUSAL__REASON__NONE)
            continue;
        refusal.op = (uint32_t)i;
        result->refusals[result->n_refusals] = arena_zeroed(a->arena, sizeof(refusal));
        *result->refusals[result->n_refusals++] = refusal;
    }
    object_update_managers(a, c, former_ids);
    object_purge(a, c->n_ops + OBJECT_PURGE_MIN);
    apply_outcome(a, outcome);
}

void apply_object_replace(struct apply *a, uint32_t kind, struct span key,
                          const Store__ObjectRow *row)
{
    const Store__ObjectRow *former = object_row_get(a, kind, key);

    if (former)
        object_link(a, kind, key, former, false);
    if (row)
        object_link(a, kind, key, row, true);
}

/* ---- Accounts --------------------------------------------------------------------------- */

/* Returns false for a user of the default domain, which needs no object. */
static bool object_at_domain_reference(struct apply *a, struct span user)
{
    if (span_equal(routing_domain(user), apply_default_domain(a)))
        return false;
    object_at(a, KEYSPACE_OBJECT_REFERENCE, READ_OBJECT_DOMAIN, routing_domain(user));
    read_object_key_add(&a->key, READ_OBJECT_USER, user);
    return true;
}

static Store__ObjectKey object_address_key(char *user)
{
    Store__ObjectKey address = STORE__OBJECT_KEY__INIT;

    address.index = READ_OBJECT_USER_NAME;
    address.value = user;
    address.is_unique = true;
    return address;
}

bool apply_object_user_clashes(struct apply *a, char *user, const Store__ObjectRow *row)
{
    Store__ObjectRefusal refusal = STORE__OBJECT_REFUSAL__INIT;
    const Store__ObjectKey address = object_address_key(user);

    bool clashes =
        object_is_duplicate(a, READ_OBJECT_USER, span_text(user), &address, &refusal);
    for (size_t i = 0; row && !clashes && i < row->n_keys; i++)
        clashes =
            object_is_duplicate(a, READ_OBJECT_USER, span_text(user), row->keys[i], &refusal);
    return clashes && read_node_has_level(a->view, LEVEL_UNIQUE_NAMES);
}

void apply_object_user_created(struct apply *a, struct span user)
{
    if (object_at_domain_reference(a, user))
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
}

static void object_remove_devices(struct apply *a, struct span user)
{
    read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_ROW);
    const size_t offset = a->key.size;
    strbuf_add_u32be(&a->key, READ_OBJECT_PUSH_DEVICE);
    strbuf_add(&a->key, user);
    strbuf_add_byte(&a->key, '/');
    const struct apply_list found =
        apply_list_prefix(a, KEYSPACE_MENTIONS, APPLY_OBJECT_OPS_MAX);

    for (size_t i = 0; i < found.count; i++) {
        uint32_t kind = 0;
        const struct span key = object_key_tail(found.rows[i].key, offset, &kind);
        const Store__ObjectRow *row = object_row_get(a, kind, key);
        if (row)
            object_link(a, kind, key, row, false);
    }
}

uint64_t apply_object_user_version(struct apply *a, struct span user)
{
    const Store__ObjectRow *row = object_row_get(a, READ_OBJECT_USER, user);
    const Store__UserRow *account = row ? NULL : apply_user(a, user);

    return row ? row->version
               : MAX(account ? account->switched_index : 0, APPLY_OBJECT_NO_ENTRY);
}

void apply_object_renew_user(struct apply *a, struct span user)
{
    Store__ObjectRow *row = object_row_get(a, READ_OBJECT_USER, user);

    if (!row)
        return;
    row->version = a->index;
    object_link(a, READ_OBJECT_USER, user, row, true);
}

void apply_object_replace_user(struct apply *a, struct span user,
                               const Store__ObjectRow *former, const Store__ObjectRow *entry)
{
    object_link(a, READ_OBJECT_USER, user, former, false);
    object_link(a, READ_OBJECT_USER, user, entry, true);
}

void apply_object_user_removed(struct apply *a, struct span user)
{
    const Store__ObjectRow *row = object_row_get(a, READ_OBJECT_USER, user);

    if (row)
        object_link(a, READ_OBJECT_USER, user, row, false);
    object_remove_devices(a, user);
    if (object_at_domain_reference(a, user))
        apply_delete(a, KEYSPACE_MENTIONS);
}

bool apply_object_restore_user(struct apply *a, char *user, const Store__ObjectRow *entry)
{
    static const Store__ObjectRow none = STORE__OBJECT_ROW__INIT;
    Store__ObjectRefusal *refusal = RPC_MESSAGE_NEW(a->arena, store__object_refusal);
    Store__ObjectAccount account = STORE__OBJECT_ACCOUNT__INIT;
    const Store__ObjectKey address = object_address_key(user);
    Store__ObjectOp op = STORE__OBJECT_OP__INIT;

    op.kind = READ_OBJECT_USER;
    op.key = user;
    op.account = &account;
    if (object_is_duplicate(a, op.kind, span_text(user), &address, refusal) ||
        !object_fits(a, &op, span_text(user), entry ? entry : &none, refusal)) {
        a->result->refusals = arena_zeroed(a->arena, sizeof(void *));
        a->result->refusals[a->result->n_refusals++] = refusal;
        apply_refuse(a, REFUSAL_CONFLICT);
        return false;
    }
    if (entry)
        object_link(a, op.kind, span_text(user), entry, true);
    return true;
}
