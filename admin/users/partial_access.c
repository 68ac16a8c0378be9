/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/partial_access.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_factor.h"
#include "replication/read/read.h"
#include "replication/read/read_removal.h"
#include "replication/read/read_room.h"

enum { ACCESS_NAMED_MAX = 20 }; /* in one sentence */

struct access_names {
    struct strbuf text;
    size_t count;
};

static void access_add(struct partial_access *access, struct strbuf *text, struct arena *arena)
{
    access->sentences[access->count++] = arena_text(arena, strbuf_span(text));
    strbuf_clear(text);
}

static void access_name(struct access_names *names, struct span name)
{
    if (++names->count <= ACCESS_NAMED_MAX)
        strbuf_printf(&names->text, "%s%.*s", names->count > 1 ? ", " : "", SPAN_ARG(name));
}

/* Releases the names. */
static void access_add_names(struct partial_access *access, const char *title,
                             struct access_names *names, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    if (names->count == 0)
        return;
    strbuf_printf(&text, "%s: %s", title, names->text.data);
    if (names->count > ACCESS_NAMED_MAX)
        strbuf_printf(&text, " and %zu more", names->count - ACCESS_NAMED_MAX);
    strbuf_done(&names->text);
    access_add(access, &text, arena);
}

static void access_of_user(struct partial_access *access, const struct statedb_view *view,
                           const char *address, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    READ_OWNED Store__UserRow *account = NULL;
    strbuf_printf(
        &text,
        "the account is disabled; after `user enable %s`, the passwords of the backup "
        "work again",
        address);
    access_add(access, &text, arena);
    if (read_user(view, span_text(address), &account) != 1 || !account->role[0])
        return;
    strbuf_printf(&text, "it has the role %s%s", account->role,
                  account->is_team_role ? ", through a team" : "");
    access_add(access, &text, arena);
    strbuf_printf(&text, "%s; `presencectl totp reset %s` makes a new one",
                  directory_factor_of(account)
                      ? "it has the second factor of the backup, and recovery codes that were "
                        "used since then work again"
                      : "it has no second factor",
                  address);
    access_add(access, &text, arena);
}

static void access_of_room(struct partial_access *access, const struct statedb_view *view,
                           const char *address, const Store__RoomConfig *config,
                           struct arena *arena)
{
    static const char *const titles[] = {"", "banned", "members", "admins", "owners"};
    struct access_names names[COUNT_OF(titles)] = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_printf(&text, "%s may enter%s; later bans and removals of members are undone",
                  config->is_members_only ? "only members" : "everybody who is not banned",
                  config->password[0] ? ", with the password of the backup" : "");
    access_add(access, &text, arena);
    READ_EACH (read_room_members, it, view, span_text(address), NULL)
        if (it.row->affiliation > 0 && (size_t)it.row->affiliation < COUNT_OF(titles))
            access_name(&names[it.row->affiliation], it.address);
    for (size_t i = COUNT_OF(titles) - 1; i > 0; i--)
        access_add_names(access, titles[i], &names[i], arena);
}

struct partial_access partial_access_list(const struct statedb_view *view, const char *address,
                                          const struct removal *saved, struct arena *arena)
{
    struct partial_access access = {0};
    struct access_names teams = {0};
    const bool is_room = saved->row->room != NULL;
    if (is_room)
        access_of_room(&access, view, address, saved->row->room->config, arena);
    else
        access_of_user(&access, view, address, arena);
    for (size_t i = 0; i < saved->count; i++)
        if (saved->parts[i]->kind ==
            (is_room ? READ_REMOVAL_PART(TEAM_ROOM) : READ_REMOVAL_PART(TEAM_MEMBER)))
            access_name(&teams, span_text(saved->parts[i]->first->name));
    access_add_names(&access, "its teams, if they still exist", &teams, arena);
    return access;
}
