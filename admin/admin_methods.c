/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/admin_methods.h"

#include <grpc/health/v1/health.pb-c.h>

#include "admin/access/access_credential.h"
#include "admin/access/access_login.h"
#include "admin/access/audit_syslog.h"
#include "admin/access/audit_trail.h"
#include "admin/bulk/bulk_module.h"
#include "admin/compliance/compliance_search.h"
#include "admin/compliance/compliance_work.h"
#include "admin/compliance/export_api.h"
#include "admin/console/event_stream.h"
#include "admin/features/calendar_admin.h"
#include "admin/features/federation_module.h"
#include "admin/features/pws_admin.h"
#include "admin/features/sip_admin.h"
#include "admin/http/grpc_reflection.h"
#include "admin/system/admin_backup.h"
#include "admin/system/admin_check.h"
#include "admin/system/admin_cluster.h"
#include "admin/system/admin_dns.h"
#include "admin/system/admin_failover.h"
#include "admin/system/admin_group.h"
#include "admin/system/admin_health.h"
#include "admin/system/admin_node.h"
#include "admin/system/admin_probe.h"
#include "admin/system/admin_restore.h"
#include "admin/system/admin_setting.h"
#include "admin/system/admin_status.h"
#include "admin/system/authority_module.h"
#include "admin/system/capacity_alarm.h"
#include "admin/system/check_monitor.h"
#include "admin/system/check_security.h"
#include "admin/system/diag_module.h"
#include "admin/system/disk_monitor.h"
#include "admin/system/restore_module.h"
#include "admin/system/scrub_module.h"
#include "admin/system/time_module.h"
#include "admin/users/admin_announcement.h"
#include "admin/users/admin_archive.h"
#include "admin/users/admin_import.h"
#include "admin/users/admin_logins.h"
#include "admin/users/admin_message.h"
#include "admin/users/admin_migration.h"
#include "admin/users/admin_person.h"
#include "admin/users/admin_room.h"
#include "admin/users/admin_roster.h"
#include "admin/users/admin_sessions.h"
#include "admin/users/admin_trace.h"
#include "admin/users/admin_user_count.h"
#include "admin/users/admin_xep0227.h"
#include "cluster/services/backup/backup_module.h"
#include "cluster/services/backup/upload_repair.h"
#include "cluster/services/backup/upload_restore.h"
#include "cluster/services/directory/directory_group_rpc.h"
#include "cluster/services/directory/directory_module.h"
#include "cluster/services/directory/directory_team_rpc.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "cluster/services/directory/user_purge.h"
#include "cluster/services/edge/edge_module.h"
#include "cluster/services/ils/ils_module.h"
#include "cluster/services/jobs/job_module.h"
#include "cluster/services/ldap/ldap_sync_module.h"
#include "cluster/services/oauth/oauth_module.h"
#include "cluster/services/object/object_rpc.h"
#include "cluster/services/peering/peer_module.h"
#include "cluster/services/pgfeed/pgfeed_module.h"
#include "cluster/services/push/push_module.h"
#include "cluster/services/search/search_module.h"
#include "cluster/services/sso/saml_refresh.h"
#include "cluster/services/sso/sso_module.h"
#include "cluster/services/telephony/phone/phone_module.h"
#include "cluster/services/telephony/telephony_module.h"
#include "cluster/services/telephony/telephony_token.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "presenced/admin/v1/backup.pb-c.h"
#include "presenced/admin/v1/contact_group.pb-c.h"
#include "presenced/admin/v1/probe.pb-c.h"
#include "presenced/admin/v1/team.pb-c.h"

#define METHOD_OF(service, method, in_, out_, role_, handle_, is_piece_)                       \
    {                                                                                          \
        .path = "/presenced.admin.v1." service "/" method, .in = &admin__##in_##__descriptor,  \
        .out = &admin__##out_##__descriptor, .kind = RPC_KIND_UNARY, .role = RPC_ROLE_##role_, \
        .handle = (handle_), .is_piece = (is_piece_)                                           \
    }
#define METHOD(...)       METHOD_OF(__VA_ARGS__, false)
#define METHOD_PIECE(...) METHOD_OF(__VA_ARGS__, true)

/* Probe methods need no role, because benchmark tools present no client certificate. */
#define PROBE(method, handle_, is_read)                                                        \
    {                                                                                          \
        .path = "/presenced.admin.v1.ProbeService/" method,                                    \
        .in = &admin__probe_request__descriptor, .out = &admin__probe_state__descriptor,       \
        .kind = RPC_KIND_UNARY, .role = RPC_ROLE_ANYONE, .is_consistent = (is_read),           \
        .handle = (handle_)                                                                    \
    }

static const struct rpc_method methods[] = {
    {.path = "/grpc.health.v1.Health/Check",
     .in = &grpc__health__v1__health_check_request__descriptor,
     .out = &grpc__health__v1__health_check_response__descriptor,
     .kind = RPC_KIND_UNARY,
     .role = RPC_ROLE_ANYONE,
     .handle = admin_health_check},
    {.path = "/grpc.health.v1.Health/Watch",
     .in = &grpc__health__v1__health_check_request__descriptor,
     .out = &grpc__health__v1__health_check_response__descriptor,
     .kind = RPC_KIND_SERVER_STREAM,
     .role = RPC_ROLE_ANYONE,
     .handle = admin_health_watch},
    METHOD("ClusterService", "Initialize", cluster_init_request, cluster_init_response, ADMIN,
           admin_cluster_initialize),
    METHOD("ClusterService", "GetStatus", get_cluster_status_request, cluster_status, VIEWER,
           admin_status_get),
    METHOD("BackupService", "Open", open_backup_request, backup, ADMIN, admin_backup_open),
    METHOD_PIECE("BackupService", "Read", read_backup_request, backup_piece, ADMIN,
                 admin_backup_read),
    METHOD("BackupService", "BeginRestore", backup, restore_state, ADMIN, admin_restore_begin),
    METHOD_PIECE("BackupService", "ContinueRestore", restore_piece, restore_state, ADMIN,
                 admin_restore_continue),
    METHOD("NodeService", "CreateToken", create_node_token_request, node_token, ADMIN,
           admin_node_create_token),
    METHOD("NodeService", "Join", join_node_request, join_node_response, ADMIN,
           admin_node_join),
    METHOD("NodeService", "List", list_nodes_request, list_nodes_response, VIEWER,
           admin_node_list),
    METHOD("NodeService", "Remove", remove_node_request, remove_node_response, OPERATOR,
           admin_node_remove),
    METHOD("NodeService", "Order", order_node_request, order_node_response, OPERATOR,
           admin_failover_node),
    METHOD("NodeService", "ListEvents", list_node_events_request, list_node_events_response,
           VIEWER, admin_failover_list_events),
    METHOD("NodeService", "ListDns", list_dns_request, list_dns_response, VIEWER,
           admin_dns_list),
    METHOD("GroupService", "Create", group_request, group, OPERATOR, admin_group_create),
    METHOD("GroupService", "Change", group_request, group, OPERATOR, admin_group_change),
    METHOD("GroupService", "List", list_groups_request, list_groups_response, VIEWER,
           admin_group_list),
    METHOD("GroupService", "Remove", remove_group_request, remove_group_response, OPERATOR,
           admin_group_remove),
    METHOD("UserService", "Create", create_user_request, user, HELPDESK,
           directory_user_rpc_create),
    METHOD("UserService", "Import", import_users_request, import_users_response, OPERATOR,
           admin_import_users),
    METHOD("UserService", "SetPassword", set_password_request, user, HELPDESK,
           directory_user_rpc_set_password),
    METHOD("UserService", "List", list_users_request, list_users_response, VIEWER,
           directory_user_rpc_list),
    METHOD("UserService", "Get", get_user_request, user, VIEWER, directory_user_rpc_get),
    METHOD("UserService", "Remove", remove_user_request, remove_user_response, OPERATOR,
           directory_user_rpc_remove),
    METHOD("UserService", "SetDisabled", set_user_disabled_request, user, HELPDESK,
           directory_user_rpc_switch),
    METHOD("UserService", "SetRole", set_user_role_request, user, ADMIN,
           directory_user_rpc_set_role),
    METHOD("UserService", "Trace", trace_request, trace_response, HELPDESK, admin_trace_find),
    METHOD("UserService", "Export", export_user_request, export_user_response, ADMIN,
           admin_xep0227_export),
    METHOD("UserService", "Restore", restore_user_request, restore_user_response, ADMIN,
           admin_xep0227_restore),
    METHOD("UserService", "Count", count_users_request, user_counts, VIEWER,
           admin_user_count_count),
    METHOD("RosterService", "Link", link_roster_request, link_roster_response, OPERATOR,
           admin_roster_link),
    METHOD("RosterService", "List", list_roster_request, list_roster_response, HELPDESK,
           admin_roster_list),
    METHOD("ContactGroupService", "List", list_contact_groups_request,
           list_contact_groups_response, VIEWER, directory_group_rpc_list),
    METHOD("ContactGroupService", "Assign", assign_contact_group_request, contact_group,
           OPERATOR, directory_group_rpc_assign),
    METHOD("ContactGroupService", "Remove", remove_contact_group_request, contact_group, ADMIN,
           directory_group_rpc_remove),
    METHOD("TeamService", "Change", change_team_request, team, ADMIN,
           directory_team_rpc_change),
    METHOD("TeamService", "List", list_teams_request, list_teams_response, VIEWER,
           directory_team_rpc_list),
    METHOD("TeamService", "ListUsers", list_team_users_request, list_team_users_response,
           VIEWER, directory_team_rpc_list_users),
    METHOD("TeamService", "Remove", remove_team_request, remove_team_response, ADMIN,
           directory_team_rpc_remove),
    METHOD("TeamService", "Link", link_team_request, team, ADMIN, directory_team_rpc_link),
    METHOD("TeamService", "Unlink", unlink_team_request, team, ADMIN,
           directory_team_rpc_unlink),
    METHOD("TeamService", "SetRole", set_team_role_request, team, ADMIN,
           directory_team_rpc_set_role),
    METHOD("AnnouncementService", "Send", announce_request, announce_response, OPERATOR,
           admin_announcement_send),
    METHOD("AnnouncementService", "List", list_announcements_request,
           list_announcements_response, VIEWER, admin_announcement_list),
    METHOD("ArchiveService", "Keep", keep_archive_request, keep_archive_response, ADMIN,
           admin_archive_keep),
    METHOD("ArchiveService", "Purge", purge_archive_request, purge_archive_response, ADMIN,
           admin_archive_purge),
    METHOD("RoomService", "Create", create_room_request, room, OPERATOR, admin_room_create),
    METHOD("RoomService", "List", list_rooms_request, list_rooms_response, VIEWER,
           admin_room_list),
    METHOD("RoomService", "Get", get_room_request, room, VIEWER, admin_room_get),
    {.path = "/presenced.admin.v1.RoomService/Update",
     .in = &admin__update_room_request__descriptor,
     .out = &admin__room__descriptor,
     .role = RPC_ROLE_OPERATOR,
     .is_consistent = true, /* it writes back the options that it does not change */
     .handle = admin_room_update},
    METHOD("RoomService", "Affiliate", affiliate_request, room, OPERATOR, admin_room_affiliate),
    METHOD("RoomService", "Destroy", destroy_room_request, destroy_room_response, OPERATOR,
           admin_room_destroy),
    METHOD("SessionService", "List", list_sessions_request, list_sessions_response, VIEWER,
           admin_sessions_list),
    METHOD("SessionService", "End", end_sessions_request, end_sessions_response, HELPDESK,
           admin_sessions_end),
    METHOD("SettingService", "List", list_settings_request, list_settings_response, VIEWER,
           admin_setting_list),
    METHOD("SettingService", "Get", get_setting_request, setting, VIEWER, admin_setting_get),
    METHOD("SettingService", "Set", set_setting_request, setting, ADMIN, admin_setting_set),
    METHOD("LogService", "SetLevel", set_log_level_request, set_log_level_response, OPERATOR,
           admin_setting_log_level),
    METHOD("CheckService", "Run", run_checks_request, run_checks_response, VIEWER,
           admin_check_run),
    METHOD("CheckService", "ListProblems", list_check_problems_request, check_problems, VIEWER,
           admin_check_problems),
    PROBE("Put", admin_probe_put, false),
    PROBE("Swap", admin_probe_swap, false),
    PROBE("Get", admin_probe_get, true),
    PROBE("Append", admin_probe_append, false),
    PROBE("List", admin_probe_list, true),
    PROBE("Add", admin_probe_add, false),
    PROBE("Count", admin_probe_count, true),
    PROBE("Remove", admin_probe_remove, false),
};
enum { METHOD_COUNT = COUNT_OF(methods) };

/* The order decides that of methods and checks, and of starting and stopping. */
static const struct services_module *const modules[] = {
    &audit_trail_module,
    &check_security_module,
    &access_credential_module,
    &access_login_module,
    &directory_module,
    &search_module,
    &job_module,
    &bulk_module,
    &ldap_sync_module,
    &oauth_module,
    &telephony_module,
    &telephony_token_module,
    &peer_module,
    &sip_admin_module,
    &phone_module,
    &grpc_reflection_module,
    &event_stream_module,
    &sso_module,
    &saml_refresh_module,
    &federation_module,
    &push_module,
    &ils_module,
    &pws_admin_module,
    &edge_module,
    &calendar_admin_module,
    &user_purge_module,
    &capacity_alarm_module,
    &restore_module,
    &time_module,
    &authority_module,
    &disk_monitor_module,
    &backup_module,
    &upload_restore_module,
    &upload_repair_module,
    &audit_syslog_module,
    &admin_logins_module,
    &admin_person_module,
    &admin_message_module,
    &admin_migration_module,
    &diag_module,
    &scrub_module,
    &pgfeed_module,
    &check_monitor_module,
    &compliance_work_module,
    &compliance_search_module,
    &export_api_module,
};
enum { MODULE_COUNT = COUNT_OF(modules) };

void admin_methods_register_modules(void)
{
    services_module_register(modules, MODULE_COUNT);
}

struct rpc_table admin_methods_table(struct arena *arena)
{
    size_t max = METHOD_COUNT, count = 0;

    for (size_t i = 0; i < MODULE_COUNT; i++)
        max += modules[i]->method_count;
    for (size_t n = 0; object_kind_at(n); n++)
        max += OBJECT_RPC_METHODS_MAX;
    struct rpc_method *all = arena_zeroed(arena, max * sizeof(*all));
    for (size_t k = 0; k < METHOD_COUNT; k++)
        all[count++] = methods[k];
    for (size_t i = 0; i < MODULE_COUNT; i++)
        for (size_t k = 0; k < modules[i]->method_count; k++)
            all[count++] = modules[i]->methods[k];
    for (size_t n = 0; object_kind_at(n); n++)
        if (object_kind_at(n)->noun)
            count += object_rpc_methods(object_kind_at(n), arena, all + count);
    return (struct rpc_table){.methods = all, .count = count};
}
