/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_member_rows.h"

#include "replication/apply/user/roster_side.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_roster.h"

struct member_listing {
    struct arena *arena;
    struct apply_list list;
    size_t capacity;
};

static bool member_add(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct member_listing *listing = arg;
    struct apply_list *list = &listing->list;
    (void)row;

    if (list->count == listing->capacity) {
        listing->capacity = 2 * listing->capacity + 16;
        struct apply_found *rows =
            arena_zeroed(listing->arena, listing->capacity * sizeof(*rows));
        if (list->count)
            memcpy(rows, list->rows, list->count * sizeof(*rows));
        list->rows = rows;
    }
    list->rows[list->count++].key = arena_copy(listing->arena, contact);
    return true;
}

static bool member_add_subscriber(struct span contact, const Store__RosterRow *row, void *arg)
{
    return !row->is_from || member_add(contact, row, arg);
}

struct apply_list apply_member_rows_subscribers(struct apply *a, struct span user)
{
    struct member_listing listing = {.arena = a->arena};
    const Store__UserRow *row = apply_user(a, user);

    if (row && row->has_contact_groups)
        (void)apply_checked(
            a, read_roster_subscriptions(a->view, user, member_add_subscriber, &listing));
    return listing.list;
}

static bool member_has_personal_group(struct apply *a, struct span user, struct span contact)
{
    struct roster_side s = roster_side_load(a, user, contact);

    (void)roster_side_strip(a, &s);
    return s.row.n_groups > 0;
}

void apply_member_rows_migrate(struct apply *a, struct span user)
{
    struct member_listing stored = {.arena = a->arena};

    (void)apply_checked(a, read_roster_stored(a->view, user, member_add, &stored));
    for (size_t i = 0; i < stored.list.count; i++) {
        struct roster_side s = roster_side_load(a, user, stored.list.rows[i].key);
        if (!s.supplied.is_to || !s.supplied.is_from || !roster_side_strip(a, &s))
            continue;
        if (s.row.n_groups == 0 && !member_has_personal_group(a, s.contact, s.user)) {
            char *name = s.row.name;
            store__roster_row__init(&s.row);
            s.row.name = name;
        }
        s.is_touched = s.is_silent = true;
        roster_side_save(a, &s);
    }
}

static void member_store(struct apply *a, struct span user, struct span contact)
{
    struct roster_side s = roster_side_load(a, user, contact);
    READ_OWNED Store__RosterRow *item = NULL;

    if (!s.supplied.is_to || !s.supplied.is_from ||
        apply_checked(a, read_roster_item(a->view, user, contact, &item)) != 1)
        return;
    s.row = *item;
    s.is_touched = s.is_silent = true;
    roster_side_save(a, &s);
}

void apply_member_rows_store(struct apply *a, struct span user)
{
    const struct apply_list contacts = apply_member_rows_subscribers(a, user);

    for (size_t i = 0; i < contacts.count; i++) {
        member_store(a, user, contacts.rows[i].key);
        member_store(a, contacts.rows[i].key, user);
    }
}
