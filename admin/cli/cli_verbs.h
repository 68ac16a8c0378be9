/* SPDX-License-Identifier: Apache-2.0 */
/* Implementations of the verbs. All return an exit code. */
#pragma once

#include "admin/cli/core/cli_command.h"

/* Areas with their own verb table. Such a verb replaces a generated one (cli_object.h). */
extern const struct cli_verb_table cli_bulk_verbs;
extern const struct cli_verb_table cli_federation_verbs;
extern const struct cli_verb_table cli_ldap_verbs;
extern const struct cli_verb_table cli_message_verbs;
extern const struct cli_verb_table cli_oauth_verbs;
extern const struct cli_verb_table cli_peer_verbs;
extern const struct cli_verb_table cli_push_verbs;
extern const struct cli_verb_table cli_room_verbs;
extern const struct cli_verb_table cli_sip_verbs;
extern const struct cli_verb_table cli_telephony_verbs;

int cli_cluster_init(struct cli_command *command);
int cli_cluster_status(struct cli_command *command);
int cli_backup_make(struct cli_command *command);
int cli_backup_verify(struct cli_command *command);
int cli_restore_run(struct cli_command *command);
int cli_node_token(struct cli_command *command);
int cli_node_join(struct cli_command *command);
/* Polls until a node that has joined is ready, printing its progress. */
int cli_node_wait_until_joined(struct cli_command *command);
int cli_node_list(struct cli_command *command);
int cli_node_remove(struct cli_command *command);
int cli_node_failover(struct cli_command *command);
int cli_node_fallback(struct cli_command *command);
int cli_node_recover(struct cli_command *command);
int cli_node_drain(struct cli_command *command);
int cli_node_events(struct cli_command *command);
int cli_group_add(struct cli_command *command);
int cli_group_set(struct cli_command *command);
int cli_group_list(struct cli_command *command);
int cli_group_remove(struct cli_command *command);
int cli_user_add(struct cli_command *command);
const struct cli_flag *cli_user_add_flags(struct arena *arena);
const struct cli_flag *cli_user_update_flags(struct arena *arena);
extern const struct cli_flag cli_user_view_flags[], cli_user_list_flags[];
int cli_user_import(struct cli_command *command);
extern const struct cli_flag cli_import_flags[];
int cli_user_passwd(struct cli_command *command);
int cli_user_list(struct cli_command *command);
int cli_person_show(struct cli_command *command);
int cli_user_rename(struct cli_command *command);
int cli_user_remove(struct cli_command *command);
extern const struct cli_flag cli_user_rename_flags[], cli_user_remove_flags[];
int cli_user_link(struct cli_command *command);
int cli_user_disable(struct cli_command *command);
int cli_user_enable(struct cli_command *command);
int cli_user_role(struct cli_command *command);
int cli_user_roster(struct cli_command *command);
int cli_user_count(struct cli_command *command);
int cli_team_join(struct cli_command *command);
int cli_team_leave(struct cli_command *command);
extern const struct cli_flag cli_team_flags[];
int cli_team_list(struct cli_command *command);
int cli_team_show(struct cli_command *command);
int cli_team_remove(struct cli_command *command);
int cli_team_link(struct cli_command *command);
int cli_team_unlink(struct cli_command *command);
int cli_team_role(struct cli_command *command);
extern const struct cli_flag cli_contact_group_flags[], cli_contact_group_list_flags[];
int cli_contact_group_list(struct cli_command *command);
int cli_contact_group_assign(struct cli_command *command);
int cli_contact_group_unassign(struct cli_command *command);
int cli_contact_group_remove(struct cli_command *command);
int cli_announce_send(struct cli_command *command);
int cli_announce_list(struct cli_command *command);
int cli_xep0227_export(struct cli_command *command);
int cli_xep0227_archive(struct cli_command *command);
int cli_trace_print(struct cli_command *command);
int cli_archive_keep(struct cli_command *command);
int cli_archive_purge(struct cli_command *command);
int cli_session_list(struct cli_command *command);
int cli_session_end(struct cli_command *command);
int cli_setting_list(struct cli_command *command);
int cli_setting_get(struct cli_command *command);
int cli_setting_set(struct cli_command *command);
int cli_setting_log(struct cli_command *command);
extern const struct cli_flag cli_dns_flags[];
int cli_dns_run(struct cli_command *command);
int cli_check_run(struct cli_command *command);
