/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl: the command line of the administration. It knows the API only. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/cli_command.h"
#include "admin/cli/cli_object.h"
#include "admin/cli/cli_verbs.h"
#include "base/cleanup.h"

static const struct cli_verb verbs[] = {
    {"cluster", "init", "--domain DOMAIN", "Make this node a cluster.", CLI_OPTION_DOMAIN, 0, 0,
     .run = cli_cluster_init},
    {"cluster", "status", "", "Health of every node; exit 4 when degraded.", 0, 0, 0,
     .run = cli_cluster_status},
    {"cluster", "backup", "FILE --passphrase-file FILE",
     "Write everything that the cluster knows into a locked file.", CLI_OPTION_PASSPHRASE, 1, 1,
     .run = cli_backup_make},
    {"cluster", "verify", "FILE --passphrase-file FILE",
     "Read a backup to its end, and say what is in it.",
     CLI_OPTION_PASSPHRASE | CLI_OPTION_OFFLINE, 1, 1, .run = cli_backup_verify},
    {"cluster", "restore", "FILE --passphrase-file FILE",
     "Make this new node a cluster with all that a backup holds.", CLI_OPTION_PASSPHRASE, 1, 1,
     .run = cli_backup_restore},
    {"node", "token", "[--valid 1h]", "Make a token that lets one new node in.",
     CLI_OPTION_VALID, 0, 0, .run = cli_node_token},
    {"node", "join", "ADDRESS[:PORT] --token TOKEN|-", "Make this new node one of a cluster.",
     CLI_OPTION_TOKEN, 1, 1, .run = cli_node_join},
    {"node", "list", "", "Who belongs to the cluster.", 0, 0, 0, .run = cli_node_list},
    {"node", "remove", "NAME [--yes]", "Remove a node for good.", CLI_OPTION_YES, 1, 1,
     .run = cli_node_remove},
    {"node", "failover", "NAME", "Send its users to the other node of its group.", 0, 1, 1,
     .run = cli_node_failover},
    {"node", "fallback", "NAME", "Let its users return.", 0, 1, 1, .run = cli_node_fallback},
    {"node", "recover", "NAME", "Let a failed group try again at once.", 0, 1, 1,
     .run = cli_node_recover},
    {"node", "drain", "NAME", "Hand its clients over to the other nodes, before work on it.", 0,
     1, 1, .run = cli_node_drain},
    {"node", "events", "[NAME]", "What happened to the nodes lately.", 0, 0, 1,
     .run = cli_node_events},
    {"group", "add", "NAME NODE [NODE] [--mode balanced] [--ha on] [--fallback 5m]",
     "Make nodes stand in for each other.", CLI_OPTION_GROUP, 2, 3, .run = cli_group_add},
    {"group", "set", "NAME [NODE [NODE]] [--mode MODE] [--ha on|off] [--fallback TIME|never]",
     "Change a group.", CLI_OPTION_GROUP, 1, 3, .run = cli_group_set},
    {"group", "list", "", "Groups, and the states of their nodes.", 0, 0, 0,
     .run = cli_group_list},
    {"group", "remove", "NAME [--yes]", "Remove a group; its nodes stay.", CLI_OPTION_YES, 1, 1,
     .run = cli_group_remove},
    {"user", "add", "USER [--password-stdin]", "Add a user.", CLI_OPTION_PASSWORD_STDIN, 1, 1,
     .run = cli_user_add},
    {"user", "import", "FILE [--format csv|xep0227]",
     "Add the users of USER,PASSWORD lines, or of another XMPP server.", CLI_OPTION_FORMAT, 1,
     1, .run = cli_user_import, .flags = cli_import_flags},
    {"user", "export", "FILE [USER...] [--format xep0227]",
     "Write users with all that is theirs, for any XMPP server.", CLI_OPTION_FORMAT, 1,
     CLI_ARGS_MAX, .run = cli_portable_export},
    {"user", "passwd", "USER [--password-stdin]", "Change a password.",
     CLI_OPTION_PASSWORD_STDIN, 1, 1, .run = cli_user_passwd},
    {"user", "list", "", "All users.", 0, 0, 0, .run = cli_user_list},
    {"user", "show", "USER", "One user.", 0, 1, 1, .run = cli_user_show},
    {"user", "remove", "USER [--yes]", "Remove a user and every trace of it.", CLI_OPTION_YES,
     1, 1, .run = cli_user_remove},
    {"user", "link", "USER CONTACT", "Make two users contacts of each other.", 0, 2, 2,
     .run = cli_user_link},
    {"user", "disable", "USER", "Let a user sign in no more; all that is there stays.", 0, 1, 1,
     .run = cli_user_disable},
    {"user", "enable", "USER", "Let a disabled user in again.", 0, 1, 1,
     .run = cli_user_enable},
    {"user", "role", "USER viewer|auditor|helpdesk|operator|admin|none",
     "Let a user administer by the commands of an XMPP client.", 0, 2, 2, .run = cli_user_role},
    {"user", "roster", "USER", "Contacts of a user.", 0, 1, 1, .run = cli_user_roster},
    {"user", "count", "", "How many users there are, and are online.", 0, 0, 0,
     .run = cli_user_count},
    {"team", "join", "TEAM [USER...]", "Let users join a team; the first time it is made.", 0,
     1, CLI_ARGS_MAX, .run = cli_team_join},
    {"team", "leave", "TEAM USER...", "Take users out of a team.", 0, 2, CLI_ARGS_MAX,
     .run = cli_team_leave},
    {"team", "list", "", "All teams, and how long their messages stay.", 0, 0, 0,
     .run = cli_team_list},
    {"team", "show", "TEAM", "Who is in a team.", 0, 1, 1, .run = cli_team_show},
    {"team", "remove", "TEAM [--yes]", "Remove a team; its users stay.", CLI_OPTION_YES, 1, 1,
     .run = cli_team_remove},
    {"announce", "send", "TEXT [--subject TEXT] [--daily [--quiet] | --welcome]",
     "Tell everybody who is online; daily: who comes later, too.", CLI_OPTION_ANNOUNCE, 1, 1,
     .run = cli_announce_send},
    {"announce", "list", "", "What users are told when they sign in.", 0, 0, 0,
     .run = cli_announce_list},
    {"archive", "keep", "standard|off|DAYS|forever|hold USER|@TEAM...",
     "How long the messages of these users and teams stay.", 0, 2, CLI_ARGS_MAX,
     .run = cli_archive_keep},
    {"archive", "export", "FILE USER...", "Write the archives of users (XEP-0227).", 0, 2,
     CLI_ARGS_MAX, .run = cli_portable_archive},
    {"archive", "purge", "USER [--before DAYS] [--yes]",
     "Remove messages from a user's archive.", CLI_OPTION_BEFORE | CLI_OPTION_YES, 1, 1,
     .run = cli_archive_purge},
    {"room", "add", "ROOM OWNER", "Make a room that stays.", 0, 2, 2, .run = cli_room_add},
    {"room", "list", "", "All rooms.", 0, 0, 0, .run = cli_room_list},
    {"room", "show", "ROOM", "One room: who belongs to it, who is inside.", 0, 1, 1,
     .run = cli_room_show},
    {"room", "affiliate", "ROOM USER owner|admin|member|none|outcast",
     "Say what a user is in a room.", 0, 3, 3, .run = cli_room_affiliate},
    {"room", "destroy", "ROOM [--yes]", "Remove a room with all that was said in it.",
     CLI_OPTION_YES, 1, 1, .run = cli_room_destroy},
    {"session", "list", "[USER]", "Who is signed in.", 0, 0, 1, .run = cli_session_list},
    {"session", "end", "USER[/RESOURCE] [--revoke] [--yes]", "End sessions of a user.",
     CLI_OPTION_YES | CLI_OPTION_REVOKE, 1, 1, .run = cli_session_end},
    {"setting", "list", "", "Settings of the cluster; ranges with -o wide.", 0, 0, 0,
     .run = cli_setting_list},
    {"setting", "get", "NAME", "One setting.", 0, 1, 1, .run = cli_setting_get},
    {"setting", "set", "NAME VALUE | NAME --default | component.DOMAIN",
     "Change a setting, live; asks for the secret of a component.",
     CLI_OPTION_STANDARD | CLI_OPTION_PASSWORD_STDIN, 1, 2, .run = cli_setting_set},
    {"log", "set", "LEVEL | MODULE=LEVEL", "What this node logs, until it restarts.", 0, 1, 1,
     .run = cli_setting_log},
    {"trace", "", "USER | STANZA-ID", "Where messages are, and who decided what about them.", 0,
     1, 1, .run = cli_trace_print},
    {"dns", "", "[check DOMAIN]",
     "Print the DNS records for clients, or check them from this machine.",
     CLI_OPTION_OFFLINE_WITH_ARGS, 0, 2, cli_dns_run, .flags = cli_dns_flags},
    {"check", "", "[FAMILY...]", "Look for trouble; exit 4 when some is found.", 0, 0,
     CLI_ARGS_MAX, .run = cli_check_run},
};

/* Adds a verb after the others of its noun, unless there is one of the same words. */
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

static struct cli_verb_table verbs_collect(struct arena *arena)
{
    const struct cli_verb_table tables[] = {CLI_VERBS(verbs), cli_bulk_verbs, cli_ldap_verbs,
                                            cli_oauth_verbs, cli_telephony_verbs};
    const size_t table_count = sizeof(tables) / sizeof(tables[0]);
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
    struct cli_command command;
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
    cli_client_free(command.client);
    if ((fflush(stdout) != 0 || ferror(stdout)) && exit_code == CLI_EXIT_OK) {
        cli_output_error(NULL, "what was asked for cannot be written: %s", strerror(errno));
        return CLI_EXIT_REFUSED;
    }
    return exit_code;
}
