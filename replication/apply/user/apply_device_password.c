/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_device_password.h"

#include "replication/apply/apply.h"
#include "replication/apply/apply_device_row.h"
#include "replication/apply/chat/apply_server_message.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/read/read_device_password.h"
#include "replication/read/read_move.h"

enum { DEVICE_PASSWORD_SIZE_MAX = 16 * 1024 }; /* packed; the digests of SIP need up to half */

static void device_end_sessions(struct apply *a, struct span user, uint64_t id)
{
    Store__SessionRow **rows = NULL;
    const size_t count = apply_session_list_all(a, user, &rows);

    for (size_t i = 0; i < count; i++) {
        Store__SessionEnd end = STORE__SESSION_END__INIT;
        end.session_id = rows[i]->session_id;
        end.epoch = rows[i]->epoch;
        if (!rows[i]->ended_us && rows[i]->device_password &&
            (!id || rows[i]->device_password == id))
            apply_session_end(a, &end);
    }
    a->result->session = NULL;
}

/* id 0: all. Returns whether there was any. */
static bool device_list_revoke(struct apply *a, char *user, Store__UserRow *account,
                               uint64_t id)
{
    Store__DevicePasswords *list = read_device_password_list(account, a->arena);
    Store__FeedRow feed = STORE__FEED_ROW__INIT;
    size_t kept = 0;

    for (size_t i = 0; i < list->n_items; i++)
        if (id && list->items[i]->id != id)
            list->items[kept++] = list->items[i];
    if (kept == list->n_items)
        return false;
    list->n_items = kept;
    apply_device_row_put(a, user, account, list);
    device_end_sessions(a, span_text(user), id);
    feed.kind = STORE__FEED_ROW__KIND__DEVICE_PASSWORD_ENDED;
    feed.user = user;
    apply_feed(a, &feed);
    return true;
}

/* Those that no longer work make room. */
static enum refusal device_list_add(struct apply *a, const Store__DevicePasswordChange *c,
                                    Store__UserRow *account)
{
    Store__DevicePasswords *list = read_device_password_list(account, a->arena);
    Store__DevicePassword **items =
        arena_zeroed(a->arena, (list->n_items + 1) * sizeof(void *));
    Store__DevicePassword created = *c->created;
    size_t count = 0;

    if (account->guest)
        return REFUSAL_GUEST;
    if (account->is_disabled || account->is_im_disabled)
        return REFUSAL_DISABLED;
    if (account->credentials_index > c->login_index || account->revoked_index > c->login_index)
        return REFUSAL_CREDENTIALS_CHANGED;
    if (read_device_password_find(list, created.id))
        return REFUSAL_DUPLICATE;
    for (size_t i = 0; i < list->n_items; i++)
        if (list->n_items < c->count_max ||
            read_device_password_is_active(list->items[i], a->stamp_us))
            items[count++] = list->items[i];
    if (count >= c->count_max)
        return REFUSAL_TOO_MANY_TOKENS;
    created.created_us = a->stamp_us;
    items[count++] = &created;
    list->items = items;
    list->n_items = count;
    apply_device_row_put(a, c->user, account, list);
    if (c->notice) {
        apply_server_message_put(a, c->notice);
        apply_outcome(a, STORE__RESULT__OUTCOME__DONE);
    }
    return REFUSAL_NONE;
}

static bool device_is_good_change(const Store__DevicePasswordChange *c)
{
    return apply_is_bare(span_text(c->user)) &&
           (c->created != NULL) + (c->revoked != 0) + !!c->revokes_all + (c->used != 0) == 1 &&
           (!c->created || (c->created->id && store__device_password__get_packed_size(
                                                  c->created) <= DEVICE_PASSWORD_SIZE_MAX));
}

void apply_device_password_change(struct apply *a, const Store__DevicePasswordChange *c)
{
    if (!device_is_good_change(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__UserRow *account = apply_user(a, span_text(c->user));
    bool is_found = account != NULL;
    enum refusal refusal = REFUSAL_NONE;

    if (account && account->is_im_disabled && read_move_is_sent(a->view, span_text(c->user)))
        refusal = REFUSAL_HOMED_AT_PEER; /* the peer has a copy */
    else if (account && c->created)
        refusal = device_list_add(a, c, account);
    else if (account && c->used)
        is_found = apply_device_row_use(a, c->user, c->used);
    else if (account)
        is_found = device_list_revoke(a, c->user, account, c->revoked) || c->revokes_all;
    if (refusal)
        apply_refuse(a, refusal);
    else if (!is_found)
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
}

void apply_device_password_revoke(struct apply *a, char *user, const char *resource)
{
    Store__UserRow *account = apply_user(a, span_text(user));
    Store__SessionRow **sessions = NULL;

    if (!account || !account->device_passwords.len)
        return;
    if (!resource[0]) {
        (void)device_list_revoke(a, user, account, 0);
        return;
    }
    const size_t count = apply_session_list_all(a, span_text(user), &sessions);
    for (size_t i = 0; i < count; i++)
        if (sessions[i]->device_password && strcmp(sessions[i]->resource, resource) == 0)
            (void)device_list_revoke(a, user, account, sessions[i]->device_password);
}

void apply_device_password_end_leavers(struct apply *a, const Store__ObjectChange *c)
{
    for (size_t i = 0; i < MIN(c->n_ops, a->result->n_rows); i++)
        if (c->ops[i]->leaver[0] && a->result->rows[i] == STORE__RESULT__OUTCOME__DONE &&
            apply_is_bare(span_text(c->ops[i]->leaver)))
            apply_device_password_revoke(a, c->ops[i]->leaver, "");
}

void apply_device_password_rename(struct apply *a, Store__UserRow *account)
{
    const Store__DevicePasswords *list = read_device_password_list(account, a->arena);

    for (size_t i = 0; i < list->n_items; i++)
        list->items[i]->sip_digests = UNCONST("");
    apply_device_row_pack(a, list, account);
}
