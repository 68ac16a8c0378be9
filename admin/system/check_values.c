/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_values.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/setting_level.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "proto/rpc/setup_values.h"
#include "replication/replica.h"

static bool values_are_met(const struct setup_value *row,
                           const struct cluster_settings *settings)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};

    settings_get_text(settings_find(&cluster_settings_table, span_text(row->setting)), settings,
                      &value);
    return setup_values_is_met(row, value.size ? value.data : "");
}

/* Notes the weak settings whose finding begins with the prefix. */
static void security_note_settings(struct check_report *report, struct span prefix,
                                   const struct cluster_settings *settings)
{
    const struct setup_value *row = NULL;

    for (size_t n = 0; (row = setup_values_secure(n)); n++) {
        CLEANUP(strbuf_done) struct strbuf fix = {0};
        if (!span_has_prefix(span_text(row->check), prefix) || values_are_met(row, settings))
            continue;
        strbuf_printf(&fix, "presencectl setting set %s %s", row->setting, row->value);
        check_report_note(report, row->check, fix.data, row->risk);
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
    security_note_settings(report, SPAN("passwords."), &settings);
}

static void security_check_rest(struct check_report *report)
{
    const size_t count = report->count;
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(report->services->replica));
    settings.uds_requires_authentication |=
        settings.search_allowed != CLUSTER_SETTINGS_SEARCH_ALL;
    security_note_settings(report, SPAN("security."), &settings);
    if (report->services->node->listeners.sip.is_enabled)
        check_report_note(report, "security.sip",
                          "set listeners.sip.enabled to false in the node file, and restart",
                          "SIP is accepted without TLS");
    if (report->count == count)
        check_report_add(report, "security.values", CHECK_REPORT_PASS, NULL,
                         "no value is weaker than those of setup --secure");
}

static void values_check_inactive(struct check_report *report)
{
    const struct setting_level *row = NULL;

    for (size_t n = 0; (row = setting_level_at(n)); n++) {
        const char *why = setting_level_explain_stored(replica_view(report->services->replica),
                                                       row->name, &report->arena);
        if (why)
            check_report_add(report, "recommended.inactive", CHECK_REPORT_WARN,
                             "upgrade those nodes, or restart them without defer_upgrade", "%s",
                             why);
    }
}

static void values_check_recommended(struct check_report *report)
{
    const bool has_im = report->services->node->kind != NODE_CONFIG_TELEPHONY;
    const size_t count = report->count;
    const struct setup_value *row = NULL;
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(report->services->replica));
    for (size_t n = 0; (row = setup_values_recommended(n)); n++) {
        CLEANUP(strbuf_done) struct strbuf fix = {0};
        if (values_are_met(row, &settings) || (row->is_for_im && !has_im))
            continue;
        /* The console's checklist takes the name and the value from this text. */
        strbuf_printf(&fix, "presencectl setting set %s %s; setting recommend applies all",
                      row->setting, row->value);
        check_report_note(report, row->check, fix.data, row->risk);
    }
    values_check_inactive(report);
    if (report->count == count)
        check_report_add(report, "recommended.values", CHECK_REPORT_PASS, NULL,
                         "the cluster has the recommended values");
}

static const struct check_report_family values_checks[] = {
    {"passwords", security_check_passwords, false},
    {"security", security_check_rest, false},
    {SETUP_VALUES_RECOMMENDED_FAMILY, values_check_recommended, false}};

const struct services_module check_values_module = {SERVICES_CHECKS(values_checks)};
