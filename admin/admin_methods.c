/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/admin_methods.h"

#include "admin/access/access_credential.h"
#include "admin/access/access_leaver.h"
#include "admin/access/access_login.h"
#include "admin/access/audit_syslog.h"
#include "admin/access/audit_trail.h"
#include "admin/access/credential_copy.h"
#include "admin/access/factor_api.h"
#include "admin/access/factor_check.h"
#include "admin/bulk/bulk_module.h"
#include "admin/bulk/bulk_read.h"
#include "admin/compliance/admin_crossing.h"
#include "admin/compliance/admin_file.h"
#include "admin/compliance/admin_hold.h"
#include "admin/compliance/admin_retention.h"
#include "admin/compliance/admin_review.h"
#include "admin/compliance/admin_rule.h"
#include "admin/compliance/admin_wall.h"
#include "admin/compliance/compliance_search.h"
#include "admin/compliance/compliance_work.h"
#include "admin/compliance/export_api.h"
#include "admin/compliance/file_check.h"
#include "admin/compliance/review_copy.h"
#include "admin/console/event_stream.h"
#include "admin/events/event_api.h"
#include "admin/events/presence_api.h"
#include "admin/features/calendar_admin.h"
#include "admin/features/federation_module.h"
#include "admin/features/pws_admin.h"
#include "admin/features/sip_admin.h"
#include "admin/http/grpc_reflection.h"
#include "admin/system/admin_backup.h"
#include "admin/system/admin_check.h"
#include "admin/system/admin_cluster.h"
#include "admin/system/admin_compare.h"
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
#include "admin/system/check_deployment.h"
#include "admin/system/check_monitor.h"
#include "admin/system/check_values.h"
#include "admin/system/diag_module.h"
#include "admin/system/disk_monitor.h"
#include "admin/system/restore_module.h"
#include "admin/system/scrub_module.h"
#include "admin/system/time_module.h"
#include "admin/users/admin_announcement.h"
#include "admin/users/admin_archive.h"
#include "admin/users/admin_capture.h"
#include "admin/users/admin_deletion.h"
#include "admin/users/admin_device_password.h"
#include "admin/users/admin_guest.h"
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
#include "admin/users/admin_webhook.h"
#include "admin/users/admin_xep0227.h"
#include "admin/users/partial_restore.h"
#include "admin/users/retraction_steps.h"
#include "admin/users/room_check.h"
#include "cluster/services/backup/backup_module.h"
#include "cluster/services/backup/upload_download.h"
#include "cluster/services/backup/upload_repair.h"
#include "cluster/services/backup/upload_restore.h"
#include "cluster/services/core/services_watch.h"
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
#include "cluster/services/scim/scim_source.h"
#include "cluster/services/search/search_module.h"
#include "cluster/services/sso/saml_refresh.h"
#include "cluster/services/sso/sso_module.h"
#include "cluster/services/telephony/phone/phone_module.h"
#include "cluster/services/telephony/telephony_module.h"
#include "cluster/services/telephony/telephony_token.h"

/* The order decides that of methods and checks, and of starting and stopping. */
static const struct services_module *const modules[] = {
    &services_watch_module,
    &admin_health_module,
    &admin_cluster_module,
    &admin_status_module,
    &admin_backup_module,
    &admin_restore_module,
    &admin_node_module,
    &admin_failover_module,
    &admin_dns_module,
    &admin_group_module,
    &directory_user_rpc_module,
    &admin_import_module,
    &admin_trace_module,
    &admin_xep0227_module,
    &admin_user_count_module,
    &admin_roster_module,
    &directory_group_rpc_module,
    &admin_deletion_module,
    &directory_team_rpc_module,
    &admin_announcement_module,
    &admin_archive_module,
    &admin_retention_module,
    &admin_hold_module,
    &admin_room_module,
    &room_check_module,
    &admin_file_module,
    &file_check_module,
    &admin_wall_module,
    &admin_crossing_module,
    &admin_guest_module,
    &admin_capture_module,
    &admin_sessions_module,
    &admin_device_password_module,
    &admin_setting_module,
    &admin_compare_module,
    &admin_check_module,
    &admin_probe_module,
    &audit_trail_module,
    &check_values_module,
    &check_deployment_module,
    &access_credential_module,
    &access_leaver_module,
    &credential_copy_module,
    &access_login_module,
    &factor_api_module,
    &factor_check_module,
    &directory_module,
    &search_module,
    &job_module,
    &bulk_module,
    &bulk_read_module,
    &ldap_sync_module,
    &scim_source_module,
    &oauth_module,
    &telephony_module,
    &telephony_token_module,
    &peer_module,
    &sip_admin_module,
    &phone_module,
    &grpc_reflection_module,
    &event_stream_module,
    &presence_api_module,
    &event_api_module,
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
    &retraction_steps_module,
    &partial_restore_module,
    &restore_module,
    &time_module,
    &authority_module,
    &disk_monitor_module,
    &backup_module,
    &upload_download_module,
    &upload_restore_module,
    &upload_repair_module,
    &audit_syslog_module,
    &admin_logins_module,
    &admin_person_module,
    &admin_message_module,
    &admin_webhook_module,
    &admin_rule_module,
    &admin_review_module,
    &review_copy_module,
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
    size_t max = 0, count = 0;

    for (size_t i = 0; i < MODULE_COUNT; i++)
        max += modules[i]->method_count;
    for (size_t n = 0; object_kind_at(n); n++)
        max += OBJECT_RPC_METHODS_MAX;
    struct rpc_method *all = arena_zeroed(arena, max * sizeof(*all));
    for (size_t i = 0; i < MODULE_COUNT; i++)
        for (size_t k = 0; k < modules[i]->method_count; k++)
            all[count++] = modules[i]->methods[k];
    for (size_t n = 0; object_kind_at(n); n++)
        if (object_kind_at(n)->noun)
            count += object_rpc_methods(object_kind_at(n), arena, all + count);
    return (struct rpc_table){.methods = all, .count = count};
}
