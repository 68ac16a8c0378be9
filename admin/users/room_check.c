/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/room_check.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "proto/rpc/check_family.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"
#include "replication/state/statedb_summary.h"

enum { ROOM_CHECK_NAMES_MAX = 5 };

/* The bits of a room's summary. A room without any has none. */
enum { ROOM_CHECK_UNARCHIVED = 1 << 0, ROOM_CHECK_OPEN = 1 << 1 };

static void room_check_prefix(struct strbuf *key)
{
    keyspace_room(key, KEYSPACE_GROUP, KEYSPACE_ROOM, SPAN_NONE);
}

static int room_check_summarize(struct span key, struct span value, struct strbuf *out)
{
    READ_OWNED Store__RoomRow *row =
        read_cursor_unpack_in(NULL, value, &store__room_row__descriptor);
    (void)key;

    if (!row)
        return ERR_CORRUPT;
    if (row->tombstone)
        return 0;
    const Store__RoomConfig *config = row->config;
    const int bits = (config->is_persistent && config->is_passing ? ROOM_CHECK_UNARCHIVED : 0) |
                     (row->n_teams > 0 && !config->is_members_only ? ROOM_CHECK_OPEN : 0);
    strbuf_add_byte(out, (char)bits);
    return bits != 0;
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
    static const struct statedb_summary_kind kind = {
        .cf = KEYSPACE_ROOMS, .prefix = room_check_prefix, .summarize = room_check_summarize};
    CLEANUP(strbuf_done) struct strbuf open = {0};
    size_t unarchived_count = 0, open_count = 0;
    int rc = 0;

    if (report->services->node->kind == NODE_CONFIG_TELEPHONY)
        return;
    strbuf_add_text(&open, "everybody can enter these rooms of teams, and read their history:");
    STATEDB_SUMMARY_EACH (it, replica_view(report->services->replica), &kind, SPAN(""), &rc) {
        unarchived_count += (it.value.ptr[0] & ROOM_CHECK_UNARCHIVED) != 0;
        if (it.value.ptr[0] & ROOM_CHECK_OPEN && ++open_count <= ROOM_CHECK_NAMES_MAX)
            strbuf_printf(&open, " %.*s",
                          SPAN_ARG(span_first(it.key, span_index(it.key, '\0'))));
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
