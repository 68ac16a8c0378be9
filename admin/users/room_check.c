/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/room_check.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/macros.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/address_subset.h"
#include "cluster/services/directory/directory_index.h"
#include "proto/rpc/check_family.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"

enum { ROOM_CHECK_NAMES_MAX = 5 };

static bool room_check_is_unarchived(const Store__RoomRow *row)
{
    return row->config->is_persistent && row->config->is_passing;
}

static bool room_check_is_open(const Store__RoomRow *row)
{
    return row->n_teams > 0 && !row->config->is_members_only;
}

static size_t room_check_watch(struct address_subset_watch *watches)
{
    watches[0].cf = KEYSPACE_ROOMS;
    keyspace_room(&watches[0].prefix, KEYSPACE_GROUP, KEYSPACE_ROOM, SPAN_NONE);
    return 1;
}

static int room_check_list(const struct statedb_view *view, struct address_subset *subset)
{
    int rc = 0;

    READ_EACH (read_room_page, it, view, SPAN_NONE, SIZE_MAX, &rc)
        address_subset_set(subset, it.room,
                           room_check_is_unarchived(it.row) || room_check_is_open(it.row));
    return rc;
}

static int room_check_follow(const struct statedb_view *view, struct span room,
                             struct address_subset *subset)
{
    READ_OWNED Store__RoomRow *row = NULL;
    const int rc = read_room(view, room, &row);

    address_subset_set(subset, room,
                       rc == 1 && (room_check_is_unarchived(row) || room_check_is_open(row)));
    return MIN(rc, 0);
}

static void room_check_archives(struct check_report *report, size_t count)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    if (count == 0) {
        check_report_add(report, "rooms.archives", CHECK_REPORT_PASS, NULL,
                         "no persistent room has its archive turned off");
        return;
    }
    strbuf_printf(&text, "%zu persistent %s no archive, so absent members miss messages", count,
                  count == 1 ? "room has" : "rooms have");
    check_report_note(
        report, "rooms.archives",
        "presencectl room enable-archives --yes; with --dry-run, it lists the rooms",
        text.data);
}

static void room_check_run(struct check_report *report)
{
    static const struct address_subset_rule rule = {
        .watch = room_check_watch, .list = room_check_list, .follow = room_check_follow};
    CLEANUP(strbuf_done) struct strbuf open = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(report->services->replica);
    struct directory_index_result found;
    size_t unarchived_count = 0, open_count = 0;

    if (report->services->node->kind == NODE_CONFIG_TELEPHONY)
        return;
    strbuf_add_text(&open, "everybody can enter these rooms of teams, and read their history:");
    int rc = directory_index_subset(view, &rule, SPAN_NONE, &arena, &found);
    for (size_t i = 0; rc >= 0 && i < found.count; i++) {
        READ_OWNED Store__RoomRow *row = NULL;
        rc = read_room(view, found.addresses[i], &row);
        unarchived_count += rc == 1 && room_check_is_unarchived(row);
        if (rc == 1 && room_check_is_open(row) && ++open_count <= ROOM_CHECK_NAMES_MAX)
            strbuf_printf(&open, " %.*s", SPAN_ARG(found.addresses[i]));
    }
    if (rc < 0) {
        check_report_add(report, "rooms.archives", CHECK_REPORT_WARN, "presencectl check disk",
                         "the rooms cannot be read: %s", err_name(rc));
        return;
    }
    room_check_archives(report, unarchived_count);
    if (open_count > ROOM_CHECK_NAMES_MAX)
        strbuf_printf(&open, " and %zu more", open_count - ROOM_CHECK_NAMES_MAX);
    if (open_count > 0)
        check_report_note(report, "rooms.open_team_rooms",
                          "presencectl room update ROOM --members-only", open.data);
}

static const struct check_report_family room_check_families[] = {
    {CHECK_FAMILY_ROOMS, room_check_run, false}};

const struct services_module room_check_module = {SERVICES_CHECKS(room_check_families)};
