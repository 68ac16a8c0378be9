/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_contact_group.h"

#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/user/roster_side.h"
#include "replication/read/read_contact_group.h"

enum {
    GROUP_TEXT_MAX = 1023,     /* bytes of a name, as in a roster item */
    GROUP_PRESENCE_MAX = 2000, /* members of a group with presence; the sync enforces it */
};

struct group_names {
    char **names;
    size_t count, capacity;
};

/* A group while a command changes it. */
struct group {
    struct apply *a;
    uint64_t id;
    Store__ContactGroupRow *row;         /* NULL: there is none */
    struct group_names members, viewers; /* of the ContactGroupEvent */
    bool had_viewers, affects_presence;
    bool keeps_version; /* each roster that has changed has a new version of its own */
};

static void group_note(struct apply *a, struct group_names *list, struct span user)
{
    if (list->count == list->capacity) {
        list->capacity = 2 * list->capacity + 4;
        char **names = arena_zeroed(a->arena, list->capacity * sizeof(char *));
        if (list->count)
            memcpy(names, list->names, list->count * sizeof(char *));
        list->names = names;
    }
    list->names[list->count++] = apply_text(a, user);
}

static bool group_has_viewers(const Store__ContactGroupRow *row)
{
    return row->options->is_shared || row->watcher_count > 0;
}

static struct group group_load(struct apply *a, uint64_t id)
{
    read_contact_group_key(&a->key, KEYSPACE_CONTACT_GROUP_ROW, id, SPAN_NONE);
    Store__ContactGroupRow *row = APPLY_GET(a, KEYSPACE_MENTIONS, store__contact_group_row);

    return (struct group){
        .a = a, .id = id, .row = row, .had_viewers = row && group_has_viewers(row)};
}

/* Once a group has had an event, each change has one, even without viewers: a worker that is
 * behind learns from the later events who was a member at its position. */
static void group_save(struct group *g)
{
    struct apply *a = g->a;
    Store__ContactGroupEvent event = STORE__CONTACT_GROUP_EVENT__INIT;
    Store__FeedRow feed = STORE__FEED_ROW__INIT;

    if (g->members.count > 0 || (g->affects_presence && !g->keeps_version))
        g->row->roster_index = a->index;
    if (g->members.count + g->viewers.count > 0 &&
        (g->row->event_index || g->had_viewers || group_has_viewers(g->row))) {
        g->row->event_index = a->index;
        event.id = g->id;
        event.members = g->members.names;
        event.n_members = g->members.count;
        event.viewers = g->viewers.names;
        event.n_viewers = g->viewers.count;
        event.affects_presence = g->affects_presence;
        feed.kind = STORE__FEED_ROW__KIND__CONTACT_GROUP;
        feed.contact_group = &event;
        apply_feed(a, &feed);
    }
    read_contact_group_key(&a->key, KEYSPACE_CONTACT_GROUP_ROW, g->id, SPAN_NONE);
    apply_put(a, KEYSPACE_MENTIONS, &g->row->base);
}

static struct apply_list group_list(const struct group *g, enum keyspace_contact_group table,
                                    size_t max)
{
    read_contact_group_key(&g->a->key, table, g->id, SPAN_NONE);
    return apply_list_prefix(g->a, KEYSPACE_MENTIONS, max);
}

/* ---- One user --------------------------------------------------------------------------- */

static Store__UserContactGroupsRow *group_of_user(struct apply *a, struct span user)
{
    keyspace_pair(&a->key, a->group, user, SPAN(""));
    Store__UserContactGroupsRow *row =
        APPLY_GET(a, KEYSPACE_ROSTER, store__user_contact_groups_row);

    if (!row) {
        row = RPC_MESSAGE_NEW(a->arena, store__user_contact_groups_row);
    }
    return row;
}

/* Also gives the user's roster a new version. */
static void group_put_user(struct apply *a, struct span user,
                           const Store__UserContactGroupsRow *groups)
{
    const bool has_groups = groups->n_member_of + groups->n_added > 0;

    keyspace_pair(&a->key, a->group, user, SPAN(""));
    if (has_groups)
        apply_put(a, KEYSPACE_ROSTER, &groups->base);
    else
        apply_delete(a, KEYSPACE_ROSTER);
    Store__UserRow *row = apply_user(a, user);
    if (!row)
        return;
    row->has_contact_groups = has_groups;
    row->roster_index = a->index;
    apply_user_put(a, user, row);
}

/* Adds the user to the members or watchers, or removes the user. The state must differ. */
static void group_set_row(struct group *g, enum keyspace_contact_group table, struct span user,
                          Store__UserContactGroupsRow *groups, bool is_in)
{
    const bool is_member = table == KEYSPACE_CONTACT_GROUP_MEMBERS;
    uint64_t **ids = is_member ? &groups->member_of : &groups->added;
    size_t *count = is_member ? &groups->n_member_of : &groups->n_added;
    uint64_t *kept = arena_zeroed(g->a->arena, (*count + 1) * sizeof(uint64_t));
    size_t kept_count = 0;

    for (size_t i = 0; i < *count; i++)
        if ((*ids)[i] != g->id)
            kept[kept_count++] = (*ids)[i];
    if (is_in)
        kept[kept_count++] = g->id;
    *ids = kept;
    *count = kept_count;
    *(is_member ? &g->row->member_count : &g->row->watcher_count) += is_in ? 1 : UINT32_MAX;
    read_contact_group_key(&g->a->key, table, g->id, user);
    if (is_in)
        apply_put_bytes(g->a, KEYSPACE_MENTIONS, SPAN(""));
    else
        apply_delete(g->a, KEYSPACE_MENTIONS);
}

/* Sets a user's place in the group, and notes for whom items change. */
static void group_place(struct group *g, struct span user, Store__UserContactGroupsRow *groups,
                        bool is_member, bool is_watcher)
{
    const Store__ContactGroupOptions *options = g->row->options;
    const bool was_member = read_contact_group_is_member(groups, g->id);
    const bool was_watcher = read_contact_group_is_watcher(groups, g->id);
    const bool was_viewer = read_contact_group_is_viewer(groups, g->id, options);

    is_watcher = is_watcher && (is_member || options->is_open);
    if (is_member == was_member && is_watcher == was_watcher)
        return;
    if (is_member != was_member)
        group_set_row(g, KEYSPACE_CONTACT_GROUP_MEMBERS, user, groups, is_member);
    if (is_watcher != was_watcher)
        group_set_row(g, KEYSPACE_CONTACT_GROUP_WATCHERS, user, groups, is_watcher);
    group_put_user(g->a, user, groups);
    if (is_member != was_member)
        group_note(g->a, &g->members, user);
    if (was_viewer || read_contact_group_is_viewer(groups, g->id, options))
        group_note(g->a, &g->viewers, user);
    g->affects_presence = g->affects_presence || options->has_presence;
}

static void group_join(struct group *g, const Store__ContactGroupMember *member)
{
    struct apply *a = g->a;
    const struct span user = span_text(member->user);
    Store__UserContactGroupsRow *groups = group_of_user(a, user);

    if (read_contact_group_is_member(groups, g->id))
        group_note(a, &g->members, user);
    else if (groups->n_member_of < READ_CONTACT_GROUP_MEMBER_OF_MAX && apply_has_user(a, user))
        group_place(g, user, groups, true, read_contact_group_is_watcher(groups, g->id));
    else
        return;
    read_contact_group_key(&a->key, KEYSPACE_CONTACT_GROUP_MEMBERS, g->id, user);
    apply_put_bytes(a, KEYSPACE_MENTIONS, span_text(member->name));
}

/* ---- Changes of a group ----------------------------------------------------------------- */

static bool group_is_good(const Store__ContactGroupChange *c)
{
    const Store__ContactGroupOptions *options = c->options;

    if (!c->id || c->n_joining > READ_CONTACT_GROUP_STEP_MAX ||
        c->n_leaving > READ_CONTACT_GROUP_STEP_MAX ||
        (options && (!options->name[0] || strlen(options->name) > GROUP_TEXT_MAX ||
                     strlen(options->directory) > GROUP_TEXT_MAX ||
                     strlen(options->ldap_id) > GROUP_TEXT_MAX)))
        return false;
    for (size_t i = 0; i < c->n_joining; i++)
        if (!apply_is_bare(span_text(c->joining[i]->user)) ||
            strlen(c->joining[i]->name) > GROUP_TEXT_MAX)
            return false;
    return true;
}

/* Only for a group that has or had presence, so there are at most GROUP_PRESENCE_MAX. */
static void group_renew_members(struct group *g, const Store__ContactGroupOptions *former)
{
    const struct apply_list members = group_list(g, KEYSPACE_CONTACT_GROUP_MEMBERS, SIZE_MAX);

    for (size_t i = 0; i < members.count; i++) {
        const struct span user = read_contact_group_key_user(members.rows[i].key);
        Store__UserContactGroupsRow *groups = group_of_user(g->a, user);
        if (read_contact_group_is_viewer(groups, g->id, former) ||
            read_contact_group_is_viewer(groups, g->id, g->row->options))
            group_note(g->a, &g->viewers, user);
        group_put_user(g->a, user, groups);
    }
}

/* The name is in every item that the group supplies. */
static void group_rename(struct group *g, char *name)
{
    struct apply *a = g->a;

    read_contact_group_name_key(&a->key, span_text(g->row->options->name), g->id);
    apply_delete(a, KEYSPACE_MENTIONS);
    read_contact_group_name_key(&a->key, span_text(name), g->id);
    apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    g->row->options->name = name;
    g->row->roster_index = a->index;
    group_note(a, &g->viewers, SPAN(READ_CONTACT_GROUP_ALL_VIEWERS));
}

/* Reads and writes no row of a watcher, because their number has no limit. The group's version
 * is part of theirs. */
static void group_set_options(struct group *g, const Store__ContactGroupOptions *wanted)
{
    const Store__ContactGroupOptions *former = g->row->options;
    Store__ContactGroupOptions *options = arena_zeroed(g->a->arena, sizeof(*options));

    *options = *former; /* without an LDAP ID, the ID stands for the name and the directory */
    options->is_shared = wanted->is_shared;
    options->is_open = wanted->is_open;
    options->has_presence = wanted->has_presence;
    g->row->options = options;
    if (wanted->ldap_id[0])
        options->ldap_id = wanted->ldap_id;
    if (wanted->ldap_id[0] && strcmp(wanted->name, former->name) != 0)
        group_rename(g, wanted->name);
    if (options->is_shared == former->is_shared &&
        options->has_presence == former->has_presence)
        return;
    g->affects_presence = former->has_presence || options->has_presence;
    group_renew_members(g, former);
    if (options->has_presence != former->has_presence && g->row->watcher_count > 0)
        group_note(g->a, &g->viewers, SPAN(READ_CONTACT_GROUP_ALL_VIEWERS));
}

static void group_create(struct group *g, Store__ContactGroupOptions *options)
{
    g->row = RPC_MESSAGE_NEW(g->a->arena, store__contact_group_row);
    g->row->options = options;
    read_contact_group_name_key(&g->a->key, span_text(options->name), g->id);
    apply_put_bytes(g->a, KEYSPACE_MENTIONS, SPAN(""));
}

/* The watchers go first, so that each gets the pushes for all members together. */
static void group_remove_step(struct group *g)
{
    struct apply *a = g->a;
    const bool has_watchers = g->row->watcher_count > 0;
    const struct apply_list users = group_list(
        g, has_watchers ? KEYSPACE_CONTACT_GROUP_WATCHERS : KEYSPACE_CONTACT_GROUP_MEMBERS,
        READ_CONTACT_GROUP_STEP_MAX);

    for (size_t i = 0; i < users.count; i++) {
        const struct span user = read_contact_group_key_user(users.rows[i].key);
        Store__UserContactGroupsRow *groups = group_of_user(a, user);
        group_place(g, user, groups,
                    has_watchers && read_contact_group_is_member(groups, g->id), false);
    }
    group_save(g);
    a->result->has_more = g->row->member_count + g->row->watcher_count > 0;
    if (a->result->has_more)
        return;
    read_contact_group_key(&a->key, KEYSPACE_CONTACT_GROUP_ROW, g->id, SPAN_NONE);
    apply_delete(a, KEYSPACE_MENTIONS);
    read_contact_group_name_key(&a->key, span_text(g->row->options->name), g->id);
    apply_delete(a, KEYSPACE_MENTIONS);
}

void apply_contact_group_change(struct apply *a, const Store__ContactGroupChange *c)
{
    if (!group_is_good(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    struct group g = group_load(a, c->id);
    if (!g.row && (c->is_removed || !c->options)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (c->is_removed) {
        group_remove_step(&g);
        return;
    }
    if (!g.row)
        group_create(&g, c->options);
    else if (c->options)
        group_set_options(&g, c->options);
    for (size_t i = 0; i < c->n_leaving; i++) {
        const struct span user = span_text(c->leaving[i]);
        Store__UserContactGroupsRow *groups = group_of_user(a, user);
        group_place(&g, user, groups, false, read_contact_group_is_watcher(groups, g.id));
    }
    for (size_t i = 0; i < c->n_joining; i++)
        group_join(&g, c->joining[i]);
    group_save(&g);
}

/* ---- A team's group --------------------------------------------------------------------- */

void apply_contact_group_follow(struct apply *a, const char *team, const Store__TeamRow *row,
                                char *const *users, size_t count)
{
    struct group g = row->contact_group ? group_load(a, row->contact_group) : (struct group){0};

    if (!g.row)
        return;
    Store__ContactGroupOptions options = *g.row->options;
    options.is_shared = options.has_presence = row->user_count <= READ_CONTACT_GROUP_STEP_MAX &&
                                               g.row->member_count <= GROUP_PRESENCE_MAX;
    group_set_options(&g, &options);
    if (strcmp(options.name, team) != 0)
        group_rename(&g, apply_text(a, span_text(team)));
    for (size_t i = 0; i < count; i++) {
        const struct span user = span_text(users[i]);
        Store__UserContactGroupsRow *groups = group_of_user(a, user);
        const bool has_room = groups->n_member_of < READ_CONTACT_GROUP_MEMBER_OF_MAX ||
                              read_contact_group_is_member(groups, g.id);
        keyspace_mention(&a->key, a->group, span_text(team), KEYSPACE_MENTION_TEAM, user);
        group_place(&g, user, groups, has_room && apply_has(a, KEYSPACE_MENTIONS),
                    read_contact_group_is_watcher(groups, g.id));
    }
    group_save(&g);
}

void apply_contact_group_discard(struct apply *a, const Store__TeamRow *row)
{
    const bool had_more = a->result->has_more;

    while (row->contact_group && a->rc == 0) {
        struct group g = group_load(a, row->contact_group);
        if (!g.row || g.row->member_count > 0)
            break;
        group_remove_step(&g);
    }
    a->result->has_more = had_more;
}

/* ---- A user's contact list -------------------------------------------------------------- */

/* A watcher's subscriptions show only in the rosters of the members who list the watcher. Gives
 * those a new version, so that the group can keep its own. Call while the user is no watcher.
 */
static void group_renew_listing_members(struct group *g, struct span watcher)
{
    struct apply *a = g->a;

    if (!g->row->options->has_presence || g->row->member_count > GROUP_PRESENCE_MAX)
        return;
    const struct apply_list members =
        group_list(g, KEYSPACE_CONTACT_GROUP_MEMBERS, GROUP_PRESENCE_MAX);
    for (size_t i = 0; i < members.count; i++) {
        const struct span member = read_contact_group_key_user(members.rows[i].key);
        const struct roster_side item = roster_side_load(a, member, watcher);
        if (!(item.row.is_listed || item.supplied.is_listed) || item.row.is_from ||
            item.supplied.is_from)
            continue;
        Store__UserRow *row = apply_user(a, member);
        if (!row)
            continue;
        row->roster_index = a->index;
        apply_user_put(a, member, row);
    }
    g->keeps_version = true;
}

void apply_contact_group_add(struct apply *a, struct span user, uint64_t id, uint32_t items_max)
{
    struct group g = group_load(a, id);
    Store__UserContactGroupsRow *groups = group_of_user(a, user);
    const bool is_member = read_contact_group_is_member(groups, id);

    if (!g.row || !apply_has_user(a, user) || (!is_member && !g.row->options->is_open)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (read_contact_group_is_viewer(groups, id, g.row->options))
        return;
    if (groups->n_added >= READ_CONTACT_GROUP_ADDED_MAX ||
        roster_side_is_full(a, user, items_max)) {
        apply_refuse(a, REFUSAL_OVER_QUOTA);
        return;
    }
    group_renew_listing_members(&g, user);
    group_place(&g, user, groups, is_member, true);
    group_save(&g);
}

void apply_contact_group_remove(struct apply *a, struct span user, uint64_t id)
{
    struct group g = group_load(a, id);
    Store__UserContactGroupsRow *groups = group_of_user(a, user);
    const bool is_member = read_contact_group_is_member(groups, id);

    if (g.row && is_member && g.row->options->is_shared) {
        apply_refuse(a, REFUSAL_NOT_ALLOWED);
    } else if (!g.row || !read_contact_group_is_watcher(groups, id)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
    } else {
        group_place(&g, user, groups, is_member, false);
        group_renew_listing_members(&g, user);
        group_save(&g);
    }
}

/* ---- Changes of a user ------------------------------------------------------------------ */

void apply_contact_group_forget(struct apply *a, struct span user)
{
    Store__UserContactGroupsRow *groups = group_of_user(a, user);

    while (groups->n_member_of + groups->n_added > 0) {
        struct group g =
            group_load(a, groups->n_added ? groups->added[0] : groups->member_of[0]);
        if (!g.row)
            return; /* read error: the batch is abandoned */
        group_place(&g, user, groups, false, false);
        group_save(&g);
    }
}

static void group_rename_in(struct apply *a, enum keyspace_contact_group table, uint64_t id,
                            struct span from, struct span to)
{
    struct group g = group_load(a, id);
    struct group_names *list =
        table == KEYSPACE_CONTACT_GROUP_MEMBERS ? &g.members : &g.viewers;

    read_contact_group_key(&a->key, table, id, from);
    if (!g.row || !apply_has(a, KEYSPACE_MENTIONS))
        return;
    const struct span name =
        a->value.size ? arena_copy(a->arena, strbuf_span(&a->value)) : SPAN("");
    apply_delete(a, KEYSPACE_MENTIONS);
    read_contact_group_key(&a->key, table, id, to);
    apply_put_bytes(a, KEYSPACE_MENTIONS, name);
    group_note(a, list, from);
    group_note(a, list, to);
    g.affects_presence = g.row->options->has_presence;
    group_save(&g);
}

void apply_contact_group_rename(struct apply *a, struct span from, struct span to)
{
    const Store__UserContactGroupsRow *groups = group_of_user(a, from);

    if (groups->n_member_of + groups->n_added == 0)
        return;
    keyspace_pair(&a->key, a->group, from, SPAN(""));
    apply_delete(a, KEYSPACE_ROSTER);
    group_put_user(a, to, groups);
    for (size_t i = 0; i < groups->n_member_of; i++)
        group_rename_in(a, KEYSPACE_CONTACT_GROUP_MEMBERS, groups->member_of[i], from, to);
    for (size_t i = 0; i < groups->n_added; i++)
        group_rename_in(a, KEYSPACE_CONTACT_GROUP_WATCHERS, groups->added[i], from, to);
}

void apply_contact_group_name_changed(struct apply *a, struct span user)
{
    const Store__UserContactGroupsRow *groups = group_of_user(a, user);

    for (size_t i = 0; i < groups->n_member_of; i++) {
        struct group g = group_load(a, groups->member_of[i]);
        if (!g.row || !g.had_viewers)
            continue;
        group_note(a, &g.members, user);
        group_save(&g);
    }
}
