/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl, the admin command-line tool. It uses only the admin API. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/access/cli_access.h"
#include "admin/cli/access/cli_totp.h"
#include "admin/cli/auth/cli_ldap.h"
#include "admin/cli/auth/cli_oauth.h"
#include "admin/cli/auth/cli_sso.h"
#include "admin/cli/chat/cli_announce.h"
#include "admin/cli/chat/cli_archive.h"
#include "admin/cli/chat/cli_compliance.h"
#include "admin/cli/chat/cli_crossing.h"
#include "admin/cli/chat/cli_file.h"
#include "admin/cli/chat/cli_hold.h"
#include "admin/cli/chat/cli_message.h"
#include "admin/cli/chat/cli_push.h"
#include "admin/cli/chat/cli_review.h"
#include "admin/cli/chat/cli_room.h"
#include "admin/cli/chat/cli_wall.h"
#include "admin/cli/cluster/cli_authority.h"
#include "admin/cli/cluster/cli_backup.h"
#include "admin/cli/cluster/cli_clock.h"
#include "admin/cli/cluster/cli_cluster.h"
#include "admin/cli/cluster/cli_group.h"
#include "admin/cli/cluster/cli_node.h"
#include "admin/cli/cluster/cli_restore.h"
#include "admin/cli/cluster/cli_restored.h"
#include "admin/cli/cluster/cli_schedule.h"
#include "admin/cli/cluster/cli_setup.h"
#include "admin/cli/cluster/cli_wait.h"
#include "admin/cli/config/cli_completion.h"
#include "admin/cli/config/cli_config.h"
#include "admin/cli/config/cli_recommend.h"
#include "admin/cli/config/cli_setting.h"
#include "admin/cli/core/cli_command.h"
#include "admin/cli/core/cli_lookup.h"
#include "admin/cli/core/cli_object.h"
#include "admin/cli/diagnosis/cli_capture.h"
#include "admin/cli/diagnosis/cli_check.h"
#include "admin/cli/diagnosis/cli_diag.h"
#include "admin/cli/diagnosis/cli_dns.h"
#include "admin/cli/diagnosis/cli_trace.h"
#include "admin/cli/external/cli_calendar.h"
#include "admin/cli/external/cli_federation.h"
#include "admin/cli/external/cli_peer.h"
#include "admin/cli/external/cli_pws.h"
#include "admin/cli/migrate/cli_migrate.h"
#include "admin/cli/telephony/cli_ils.h"
#include "admin/cli/telephony/cli_sip.h"
#include "admin/cli/telephony/cli_telephony.h"
#include "admin/cli/users/cli_bulk.h"
#include "admin/cli/users/cli_contact.h"
#include "admin/cli/users/cli_contact_group.h"
#include "admin/cli/users/cli_deleted.h"
#include "admin/cli/users/cli_device.h"
#include "admin/cli/users/cli_guest.h"
#include "admin/cli/users/cli_presence.h"
#include "admin/cli/users/cli_session.h"
#include "admin/cli/users/cli_team.h"
#include "admin/cli/users/cli_user.h"
#include "base/util/cleanup.h"

/* Inserts a verb after the others of its noun, unless one with the same noun and word
 * exists. */
static void verbs_insert(struct cli_verb *all, size_t *count, const struct cli_verb *verb,
                         struct arena *arena)
{
    size_t at = *count;

    for (size_t i = 0; i < *count; i++) {
        if (strcmp(all[i].noun, verb->noun) != 0)
            continue;
        if (strcmp(all[i].word, verb->word) == 0)
            return;
        at = i + 1;
    }
    memmove(all + at + 1, all + at, ((*count)++ - at) * sizeof(*all));
    all[at] = *verb;
    if (verb->make_flags)
        all[at].flags = verb->make_flags(arena);
}

/* The order of the tables is that of the help. A table's verb replaces a generated one. */
static struct cli_verb_table verbs_collect(struct arena *arena)
{
    const struct cli_verb_table tables[] = {
        cli_cluster_verbs,    cli_wait_verbs,          cli_backup_verbs,
        cli_restore_verbs,    cli_node_verbs,          cli_group_verbs,
        cli_user_verbs,       cli_migrate_verbs,       cli_team_verbs,
        cli_contact_verbs,    cli_contact_group_verbs, cli_deleted_verbs,
        cli_announce_verbs,   cli_archive_verbs,       cli_session_verbs,
        cli_presence_verbs,   cli_setting_verbs,       cli_trace_verbs,
        cli_dns_verbs,        cli_check_verbs,         cli_room_verbs,
        cli_message_verbs,    cli_bulk_verbs,          cli_ldap_verbs,
        cli_oauth_verbs,      cli_peer_verbs,          cli_sip_verbs,
        cli_telephony_verbs,  cli_access_verbs,        cli_totp_verbs,
        cli_config_verbs,     cli_completion_verbs,    cli_sso_verbs,
        cli_federation_verbs, cli_push_verbs,          cli_calendar_verbs,
        cli_ils_verbs,        cli_pws_verbs,           cli_restored_verbs,
        cli_schedule_verbs,   cli_diag_verbs,          cli_setup_verbs,
        cli_compliance_verbs, cli_clock_verbs,         cli_authority_verbs,
        cli_recommend_verbs,  cli_device_verbs,        cli_file_verbs,
        cli_wall_verbs,       cli_crossing_verbs,      cli_capture_verbs,
        cli_review_verbs,     cli_hold_verbs,          cli_guest_verbs};
    const size_t table_count = COUNT_OF(tables);
    size_t max = 0, count = 0;

    for (size_t i = 0; i < table_count; i++)
        max += tables[i].count;
    for (size_t n = 0; object_kind_at(n); n++)
        max += CLI_OBJECT_VERBS_MAX;
    struct cli_verb *all = arena_zeroed(arena, max * sizeof(*all));
    for (size_t i = 0; i < table_count; i++)
        for (size_t k = 0; k < tables[i].count; k++)
            verbs_insert(all, &count, &tables[i].verbs[k], arena);
    for (size_t n = 0; object_kind_at(n); n++) {
        struct cli_verb generated[CLI_OBJECT_VERBS_MAX];
        const struct object_kind *kind = object_kind_at(n);
        const size_t made = kind->noun ? cli_object_verbs(kind, arena, generated) : 0;
        for (size_t k = 0; k < made; k++)
            verbs_insert(all, &count, &generated[k], arena);
    }
    return (struct cli_verb_table){.verbs = all, .count = count};
}

int main(int argc, char **argv)
{
    (void)signal(SIGPIPE, SIG_IGN);
    cli_output_setup();
    CLEANUP(cli_command_done) struct cli_command command = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    const struct cli_verb_table all = verbs_collect(&arena);
    int exit_code = cli_command_parse(&command, all.verbs, all.count, argc, argv);
    if (exit_code >= 0)
        return exit_code;
    if ((command.verb->options & CLI_OPTION_OFFLINE) ||
        ((command.verb->options & CLI_OPTION_OFFLINE_WITH_ARGS) && command.arg_count > 0))
        return command.verb->run(&command);
    exit_code = cli_command_find_node(&command);
    if (exit_code >= 0)
        return exit_code;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(strbuf_done) struct strbuf hint = {0};
    command.client = cli_client_open(&command.where, &why, &hint);
    if (!command.client) {
        cli_output_error(hint.data, "%s", why.data ? why.data : "cannot reach the node");
        return CLI_EXIT_UNREACHABLE;
    }
    exit_code = command.verb->run(&command);
    if (exit_code == CLI_EXIT_OK)
        cli_lookup_explain_filter(&command);
    cli_client_free(command.client);
    if ((fflush(stdout) != 0 || ferror(stdout)) && exit_code == CLI_EXIT_OK) {
        cli_output_error(NULL, "cannot write the output: %s", strerror(errno));
        return CLI_EXIT_REFUSED;
    }
    return exit_code;
}
