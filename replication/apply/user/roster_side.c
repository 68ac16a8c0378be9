/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/roster_side.h"

#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_roster.h"

struct roster_side roster_side_blank(struct span user, struct span contact)
{
    return (struct roster_side){.user = user,
                                .contact = contact,
                                .before = STORE__ROSTER_ROW__INIT,
                                .row = STORE__ROSTER_ROW__INIT,
                                .supplied = STORE__ROSTER_ROW__INIT};
}

struct roster_side roster_side_load(struct apply *a, struct span user, struct span contact)
{
    struct roster_side s = roster_side_blank(user, contact);

    s.is_outside = !apply_is_local(a, user);
    keyspace_pair(&a->key, a->group, user, contact);
    if (s.is_outside)
        return s;
    const Store__RosterRow *row = APPLY_GET(a, KEYSPACE_ROSTER, store__roster_row);
    if (row)
        s.before = s.row = *row;
    s.exists = row != NULL;
    (void)apply_checked(a, read_roster_supplied(a->view, user, contact, a->arena, &s.supplied));
    return s;
}

static bool roster_has_changed(const struct roster_side *s)
{
    const Store__RosterRow *b = &s->before, *r = &s->row;

    return s->is_touched || b->is_listed != r->is_listed || b->is_to != r->is_to ||
           b->is_from != r->is_from || b->is_pending_out != r->is_pending_out ||
           b->is_approved != r->is_approved;
}

bool roster_side_is_only_pending(const Store__RosterRow *row)
{
    return row->is_pending_in && !row->is_listed;
}

void roster_side_mention(struct apply *a, const struct roster_side *s, bool is_kept)
{
    keyspace_mention(&a->key, a->group, s->contact, KEYSPACE_MENTION_ROSTER, s->user);
    if (is_kept)
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

struct apply_list roster_side_holders(struct apply *a, struct span contact, size_t max)
{
    keyspace_text(&a->key, a->group, contact);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROSTER);
    return apply_list_prefix(a, KEYSPACE_MENTIONS, max);
}

void roster_side_count(struct apply *a, const struct roster_side *s)
{
    const int listed = s->row.is_listed - s->before.is_listed;
    const int pending =
        roster_side_is_only_pending(&s->row) - roster_side_is_only_pending(&s->before);
    if (listed == 0 && pending == 0)
        return;

    Store__CountersRow *c = apply_counters(a, s->user);
    c->roster_count += (uint32_t)listed;
    c->pending_count += (uint32_t)pending;
    apply_counters_put(a, s->user, c);
}

/* Privacy lists may depend on the item, so their owner's feed rows have its former state. */
static Store__PrivacyEvent *roster_privacy_event(struct apply *a, const struct roster_side *s)
{
    READ_OWNED Store__RosterRow *item = NULL;

    if (!apply_counters(a, s->user)->has_privacy)
        return NULL;
    Store__PrivacyEvent *event = RPC_MESSAGE_NEW(a->arena, store__privacy_event);
    (void)apply_checked(a, read_roster_item(a->view, s->user, s->contact, &item));
    uint8_t *packed =
        arena_zeroed(a->arena, item ? store__roster_row__get_packed_size(item) : 1);
    event->former_item =
        APPLY_UNPACK(a, span_of(packed, item ? store__roster_row__pack(item, packed) : 0),
                     store__roster_row);
    return event;
}

static void roster_feed(struct apply *a, const struct roster_side *s, Store__FeedRow__Kind kind,
                        Store__PrivacyEvent *privacy)
{
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    row.kind = kind;
    row.privacy = privacy;
    row.user = apply_text(a, s->user);
    row.contact = apply_text(a, s->contact);
    apply_feed(a, &row);
}

bool roster_side_is_kept(struct apply *a, const Store__RosterRow *row)
{
    return row->is_listed || row->is_pending_in ||
           (row->name[0] && apply_has_level(a, LEVEL_ROSTER_NAMES));
}

void roster_side_save(struct apply *a, struct roster_side *s)
{
    const bool is_kept = roster_side_is_kept(a, &s->row);
    const bool is_changed = roster_has_changed(s) &&
                            (s->before.is_listed || s->row.is_listed || s->supplied.is_listed);
    const bool is_shown = is_changed && !s->is_silent;

    if (s->is_outside || (!is_changed && is_kept == s->exists &&
                          s->before.is_pending_in == s->row.is_pending_in))
        return;
    if (is_shown)
        s->row.index = a->index;
    if (!s->row.is_pending_in)
        s->row.pending_body = (ProtobufCBinaryData){0};

    Store__PrivacyEvent *privacy = is_shown ? roster_privacy_event(a, s) : NULL;
    keyspace_pair(&a->key, a->group, s->user, s->contact);
    if (is_kept)
        apply_put(a, KEYSPACE_ROSTER, &s->row.base);
    else
        apply_delete(a, KEYSPACE_ROSTER);
    if (is_kept != s->exists)
        roster_side_mention(a, s, is_kept);
    roster_side_count(a, s);
    if (!is_shown)
        return;

    Store__UserRow *user = apply_user(a, s->user);
    if (user) {
        user->roster_index = a->index;
        apply_user_put(a, s->user, user);
    }
    roster_feed(a, s, STORE__FEED_ROW__KIND__ROSTER, privacy);
    if (s->supplied.is_from)
        return;
    if (s->row.is_from && !s->before.is_from)
        roster_feed(a, s, STORE__FEED_ROW__KIND__PRESENCE_GRANTED, NULL);
    if (!s->row.is_from && s->before.is_from)
        roster_feed(a, s, STORE__FEED_ROW__KIND__PRESENCE_REVOKED, privacy);
}

bool roster_side_is_full(struct apply *a, struct span user, uint32_t items_max)
{
    const int rc = read_roster_is_full(a->view, user, apply_counters(a, user)->roster_count,
                                       items_max ? items_max : (uint32_t)ROSTER_ITEMS_MAX);
    return apply_checked(a, rc) != 0;
}

bool roster_side_has_space(struct apply *a, const struct roster_side *s, uint32_t items_max)
{
    return s->before.is_listed || !s->row.is_listed || s->supplied.is_to ||
           !roster_side_is_full(a, s->user, items_max);
}

bool roster_side_strip(struct apply *a, struct roster_side *s)
{
    Store__RosterRow *row = &s->row;
    const size_t count = row->n_groups;
    char *const *groups = row->groups;

    if (!s->supplied.is_listed)
        return false;
    if (strcmp(row->name, s->supplied.name) == 0)
        row->name = apply_text(a, SPAN(""));
    row->groups = arena_zeroed(a->arena, count * sizeof(char *));
    row->n_groups = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_own = true;
        for (size_t k = 0; k < s->supplied.n_groups; k++)
            is_own = is_own && strcmp(groups[i], s->supplied.groups[k]) != 0;
        if (is_own)
            row->groups[row->n_groups++] = groups[i];
    }
    return row->n_groups < count;
}

void roster_side_set_mutual(struct roster_side *s)
{
    s->row.is_listed = s->row.is_to = s->row.is_from = true;
    s->row.is_pending_in = s->row.is_pending_out = s->row.is_approved = false;
}
