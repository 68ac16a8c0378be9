/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_version.h"

#include <openssl/sha.h>

#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_group.h"
#include "replication/read/read_room.h"
#include "replication/read/read_team.h"

static int read_version_room(const struct statedb_view *view, struct span name,
                             struct strbuf *out)
{
    READ_OWNED Store__RoomRow *row = NULL;
    Store__RoomRow part = STORE__ROOM_ROW__INIT;
    int rc = read_room(view, name, &row);

    if (rc != 1)
        return rc;
    part.created_index = row->created_index;
    part.config_index = row->config_index;
    part.subject = row->subject;
    part.archive = row->archive;
    part.teams = row->teams;
    part.n_teams = row->n_teams;
    rpc_message_pack(&part.base, out);
    READ_EACH (read_room_members, it, view, name, &rc)
        strbuf_printf(out, "%.*s %d\n", SPAN_ARG(it.address), (int)it.row->affiliation);
    return rc;
}

static int read_version_team(const struct statedb_view *view, const char *name,
                             struct strbuf *out)
{
    READ_OWNED Store__TeamRow *row = NULL;
    int rc = read_team(view, name, &row);

    if (rc != 1)
        return rc;
    rpc_message_pack(&row->base, out);
    strbuf_add_byte(out, '\n'); /* an empty team has an empty row */
    READ_EACH (read_team_users, it, view, name, SPAN_NONE, &rc)
        strbuf_printf(out, "%.*s\n", SPAN_ARG(it.user));
    return rc;
}

int read_version(const struct statedb_view *view, Store__Precondition__Kind kind,
                 const char *name, uint64_t *ret_version)
{
    CLEANUP(strbuf_done) struct strbuf state = {0};
    READ_OWNED Store__GroupRow *group = NULL;
    READ_OWNED Store__SettingRow *setting = NULL;
    unsigned char hash[SHA256_DIGEST_LENGTH];
    int rc;

    if (kind == STORE__PRECONDITION__KIND__ROOM)
        rc = read_version_room(view, span_text(name), &state);
    else if (kind == STORE__PRECONDITION__KIND__TEAM)
        rc = read_version_team(view, name, &state);
    else if (kind == STORE__PRECONDITION__KIND__GROUP)
        rc = read_group(view, name, &group);
    else
        rc = read_setting(view, name, &setting);
    if (group)
        rpc_message_pack(&group->base, &state);
    if (setting)
        strbuf_add_u64be(&state, setting->index);
    (void)SHA256((const unsigned char *)strbuf_span(&state).ptr, state.size, hash);
    struct cursor c = cursor_of(hash, sizeof(hash));
    *ret_version = cursor_u64be(&c) >> 11 | 1; /* exact as a JSON number */
    return MIN(rc, 0);
}
