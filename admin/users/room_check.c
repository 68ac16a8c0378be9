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

enum { ROOM_CHECK_NAMES_MAX = 5 };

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
    CLEANUP(strbuf_done) struct strbuf open = {0};
    size_t unarchived_count = 0, open_count = 0;
    int rc = 0;

    if (report->services->node->kind == NODE_CONFIG_TELEPHONY)
        return;
    strbuf_add_text(&open, "everybody can enter these rooms of teams, and read their history:");
    READ_EACH (read_room_page, it, replica_view(report->services->replica), SPAN_NONE, SIZE_MAX,
               &rc) {
        unarchived_count += it.row->config->is_persistent && it.row->config->is_passing;
        if (it.row->n_teams == 0 || it.row->config->is_members_only)
            continue;
        open_count++;
        if (open_count <= ROOM_CHECK_NAMES_MAX)
            strbuf_printf(&open, " %.*s", SPAN_ARG(it.room));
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
