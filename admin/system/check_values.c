/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_values.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "proto/config/setting_history.h"
#include "proto/rpc/check_family.h"
#include "replication/replica.h"

static void values_note_weaker(struct check_report *report, const char *family,
                               const struct cluster_settings *settings)
{
    const bool has_im = report->services->node->kind != NODE_CONFIG_TELEPHONY;

    for (size_t n = 0; setting_history_at(n); n++) {
        const struct setting_history *row = setting_history_at(n);
        CLEANUP(strbuf_done) struct strbuf value = {0}, fix = {0};
        if (!setting_history_is_of(row, family) || (row->is_for_im && !has_im))
            continue;
        settings_get_text(settings_find(&cluster_settings_table, span_text(row->name)),
                          settings, &value);
        /* The console's checklist takes the name and the value from this text. */
        strbuf_printf(&fix, "presencectl setting set %s %s", row->name, row->present);
        if (strcmp(family, CHECK_FAMILY_RECOMMENDED) == 0)
            strbuf_add_text(&fix, "; setting recommend applies all");
        if (setting_history_is_weaker(row, value.data))
            check_report_note(report, row->finding, fix.data, row->risk);
    }
}

static void security_check_passwords(struct check_report *report)
{
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(report->services->replica));
    settings.password_admin_length_min =
        MAX(settings.password_admin_length_min, settings.password_length_min);
    if (settings.password_length_min > 0)
        check_report_add(report, "passwords.length", CHECK_REPORT_PASS, NULL,
                         "new passwords need %u characters, those of administrators %u",
                         settings.password_length_min, settings.password_admin_length_min);
    values_note_weaker(report, "passwords", &settings);
}

static void security_check_rest(struct check_report *report)
{
    const size_t count = report->count;
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(report->services->replica));
    settings.uds_requires_authentication |=
        settings.search_allowed != CLUSTER_SETTINGS_SEARCH_ALL;
    values_note_weaker(report, "security", &settings);
    if (report->services->node->listeners.sip.is_enabled)
        check_report_note(report, "security.sip",
                          "set listeners.sip.enabled to false in the node file, and restart",
                          "SIP is accepted without TLS");
    if (report->count == count)
        check_report_add(report, "security.values", CHECK_REPORT_PASS, NULL,
                         "no value is weaker than its default");
}

static void values_check_recommended(struct check_report *report)
{
    const size_t count = report->count;
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(report->services->replica));
    values_note_weaker(report, CHECK_FAMILY_RECOMMENDED, &settings);
    if (report->count == count)
        check_report_add(report, "recommended.values", CHECK_REPORT_PASS, NULL,
                         "the cluster has the recommended values");
}

static const struct check_report_family values_checks[] = {
    {"passwords", security_check_passwords, false},
    {"security", security_check_rest, false},
    {CHECK_FAMILY_RECOMMENDED, values_check_recommended, false}};

const struct services_module check_values_module = {SERVICES_CHECKS(values_checks)};
