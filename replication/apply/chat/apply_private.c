/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_private.h"

#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_archive.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_room.h"

static bool private_is_archived(struct apply *a, const Store__MessagePut *c, struct span user)
{
    return c->class_ == STORE__MESSAGE_CLASS__KEEP && apply_is_local(a, user) &&
           apply_has_user(a, user) &&
           apply_archive_wants(a, user, apply_bare(span_text(c->to)), c->is_unarchived);
}

void apply_private_keep(struct apply *a, const Store__MessagePut *c, struct span recipient)
{
    const struct span room = apply_bare(span_text(c->to));
    const struct span sender = apply_bare(span_text(c->from));
    Store__InboxRow inbox = STORE__INBOX_ROW__INIT;

    if (!apply_has_level(a, READ_ROOM_LEVEL))
        return;
    const bool has_sender = !a->peer && private_is_archived(a, c, sender);
    if (has_sender)
        apply_archive_add(a, sender, room, true, false);
    if (span_equal(sender, recipient) || !apply_is_local(a, recipient) ||
        !apply_has_user(a, recipient))
        return;
    inbox.is_archived = private_is_archived(a, c, recipient);
    if (inbox.is_archived)
        apply_archive_add(a, room, recipient, false, true);
    if (!(c->kind & READ_COMPLIANCE_NO_CONTENT))
        apply_message_wait(a, recipient, &inbox);
}

void apply_private_keep_sent(struct apply *a, const Store__MessagePut *c)
{
    const struct span sender = apply_bare(span_text(c->from)), to = span_text(c->to);
    Store__RoomMessage about = STORE__ROOM_MESSAGE__INIT;
    Store__MessageRow row = STORE__MESSAGE_ROW__INIT;

    if (!span_is(apply_bare(to), c->room) || span_is(to, c->room) ||
        !apply_has_level(a, READ_ROOM_LEVEL) || !private_is_archived(a, c, sender))
        return;
    about.only_user = apply_text(a, sender); /* the host finds the recipient */
    row.from = c->from;
    row.to = c->to;
    row.class_ = c->class_;
    row.kind = c->kind;
    row.body = c->body;
    row.origin_id = c->origin_id;
    row.id = c->id;
    row.lang = c->lang;
    row.stamp_us = a->stamp_us;
    row.room = &about;
    row.is_past = true;
    keyspace_number(&a->key, a->group, a->index);
    apply_put_new(a, KEYSPACE_MESSAGES, &row.base);
    apply_archive_add(a, sender, apply_bare(to), true, false);
}

bool apply_private_users(struct apply *a, const Store__MessageRow *m, struct span ret_users[2])
{
    if (!read_room_is_private(m) || !apply_has_level(a, READ_ROOM_LEVEL))
        return false;
    ret_users[0] = apply_bare(span_text(m->from));
    ret_users[1] = span_text(m->room->only_user);
    return true;
}

void apply_private_leave_room(struct apply *a, uint64_t index)
{
    struct span users[2];

    keyspace_number(&a->key, a->group, index);
    const Store__MessageRow *m =
        apply_get(a, KEYSPACE_MESSAGES, &store__message_row__descriptor);
    if (!m || !apply_private_users(a, m, users)) {
        apply_message_erase(a, index);
        return;
    }
    keyspace_user_number(&a->key, a->group, apply_bare(span_text(m->to)), index);
    apply_delete(a, KEYSPACE_FEED_OF);
    (void)apply_message_release(a, index);
}
