/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/export_tables.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/object/object_rules.h"

enum { TABLES_HOSTS = 3, TABLES_TEXT_SIZE = 1400 };

/* A column without a field is read by the table's function. */
struct tables_column {
    const char *header, *field;
    bool is_required;
};

/* The cell of the current row; empty for NULL. */
static const char *tables_cell(const struct export_tables_row *row, const char *header)
{
    const struct table_layout *layout = row->reader->layout;
    for (size_t i = 0; i < layout->column_count; i++)
        if (strcmp(layout->columns[i].name, header) == 0 &&
            (layout->columns[i].is_required || !span_is(row->reader->cells[i], "NULL")))
            return arena_text(row->arena, row->reader->cells[i]);
    return "";
}

static bool tables_set(struct export_tables_row *row, const char *field, const char *text)
{
    size_t i = 0;
    if (!text[0])
        return true;
    while (i < row->field_count && strcmp(row->fields[i], field) != 0)
        i++;
    if (i == row->field_count && strcmp(field, "name") != 0)
        row->fields[row->field_count++] = arena_text(row->arena, span_text(field));
    return object_value_parse(row->object, field, span_text(text), row->arena, &row->error);
}

__attribute__((format(printf, 2, 3))) static void tables_warn(struct export_tables_row *row,
                                                              const char *format, ...)
{
    char text[TABLES_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (row->warning_count < EXPORT_TABLES_WARNINGS_MAX)
        row->warnings[row->warning_count++] = arena_text(row->arena, span_text(text));
}

/* ---- UC services, profiles and templates ------------------------------------------------ */

static const struct tables_column tables_service_columns[] = {
    {"NAME", "name", true},
    {"SERVICE TYPE", "service_type", true},
    {"PRODUCT TYPE", "product_type", false},
    {"DESCRIPTION", "description", false},
    {"HOST NAME/IP ADDRESS", "host", false},
    {"PORT", "port", false},
    {"PROTOCOL", "protocol", false},
};

static bool tables_finish_service(struct export_tables_row *row)
{
    const Admin__UcService *service = row->object;
    if (strcasestr(service->service_type, "Jabber Client Configuration"))
        row->skip_reason = "a Jabber client configuration is a file here: presencectl "
                           "jabberconfig add";
    else if (strcasecmp(service->service_type, "IM and Presence") == 0)
        tables_warn(row, "it still sends clients to Cisco's server; to switch them: "
                         "presencectl ucservice update NAME --host NODE");
    return true;
}

/* clang-format off */
#define TABLES_SECTION(title, first, second, third)                                            \
    {title "_PRIMARY SERVER", first, false},                                                   \
    {title "_SECONDARY SERVER", second, false},                                                \
    {title "_TERTIARY SERVER", third, false}
#define TABLES_LIST(title, field) TABLES_SECTION(title, field, field, field)
#define TABLES_HOST(n, port)                                                                   \
    {"HOST NAME " #n, NULL, false}, {"PRIORITY " #n, NULL, false},                             \
    {"SSL ENABLED " #n, NULL, false}, {port " " #n, NULL, false}
/* clang-format on */
#define TABLES_JABBER_CONFIG "JABBER CLIENT CONFIGURATION (JABBER-CONFIG.XML)_PRIMARY SERVER"

static const struct tables_column tables_profile_columns[] = {
    {"NAME", "name", true},
    {"DESCRIPTION", "description", false},
    {"MAKE THIS THE DEFAULT SERVICE PROFILE FOR THE SYSTEM", "is_default", true},
    TABLES_SECTION("IM AND PRESENCE", "im_primary", "im_secondary", "im_tertiary"),
    TABLES_LIST("VOICEMAIL", "voicemail"),
    TABLES_LIST("MAILSTORE", "mail_store"),
    TABLES_LIST("CONFERENCING", "conferencing"),
    TABLES_LIST("DIRECTORY", "directory"),
    TABLES_LIST("CTI", "cti"),
    TABLES_LIST("VIDEO CONFERENCE SCHEDULING PORTAL", "video_scheduling"),
    {"DIRECTORY_XML", NULL, false},
    {TABLES_JABBER_CONFIG, NULL, false},
};

static bool tables_finish_profile(struct export_tables_row *row)
{
    if (tables_cell(row, "DIRECTORY_XML")[0])
        tables_warn(row, "a profile keeps its servers, but not the options in its XML columns");
    if (tables_cell(row, TABLES_JABBER_CONFIG)[0])
        tables_warn(row, "its Jabber client configuration is left out");
    return true;
}

#define TABLES_IM_ENABLED "ENABLE USER FOR UNIFIED CM IM AND PRESENCE"

static const struct tables_column tables_template_columns[] = {
    {"NAME", "name", true},
    {"DESCRIPTION", "description", false},
    {"HOME CLUSTER", "home_cluster", true},
    {TABLES_IM_ENABLED, "im_enabled", false},
    {"INCLUDE MEETING INFORMATION IN PRESENCE", "calendar_presence", false},
    {"SERVICE PROFILE", "service_profile", false},
};

/* Unified CM's default differs from a central cluster's. */
static bool tables_finish_template(struct export_tables_row *row)
{
    return tables_cell(row, TABLES_IM_ENABLED)[0] || tables_set(row, "im_enabled", "false");
}

/* ---- LDAP ------------------------------------------------------------------------------- */

static const struct tables_column tables_system_columns[] = {
    {"SYNC ENABLED", "sync_enabled", true},
    {"USERID ATTRIBUTE NAME", "user_id_attribute", false},
    {"TYPE LDAP SERVER", NULL, false},
};

static bool tables_finish_system(struct export_tables_row *row)
{
    const char *type = tables_cell(row, "TYPE LDAP SERVER");
    if (strcasecmp(type, "Microsoft Active Directory") == 0)
        return tables_set(row, "server_type", "active-directory");
    return tables_set(row, "server_type", strcasestr(type, "OpenLDAP") ? "openldap" : "auto");
}

static const struct tables_column tables_filter_columns[] = {
    {"FILTER NAME", "name", true},
    {"FILTER", "filter", true},
};

static const char *tables_numbered(const struct export_tables_row *row, const char *header,
                                   size_t n)
{
    char name[64];
    (void)snprintf(name, sizeof(name), "%s %zu", header, n + 1);
    return tables_cell(row, name);
}

static bool tables_add_server(struct export_tables_row *row, const char *port_header, size_t n)
{
    CLEANUP(strbuf_done) struct strbuf uri = {0};
    const char *host = tables_numbered(row, "HOST NAME", n);
    const char *port = tables_numbered(row, port_header, n);
    const int has_tls = object_value_boolean(span_text(tables_numbered(row, "SSL ENABLED", n)));
    const bool is_ipv6 = strchr(host, ':') && host[0] != '[';
    if (!host[0])
        return true;
    if (has_tls < 0)
        return object_value_fail(&row->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "SSL ENABLED %zu must be t or f", n + 1);
    strbuf_printf(&uri, "%s://%s%s%s%s%s", has_tls ? "ldaps" : "ldap", is_ipv6 ? "[" : "", host,
                  is_ipv6 ? "]" : "", port[0] ? ":" : "", port);
    return tables_set(row, "servers", uri.data) &&
           (has_tls || tables_set(row, "plaintext", "true"));
}

/* Adds the servers in the order of their priorities. */
static bool tables_add_servers(struct export_tables_row *row, const char *port_header)
{
    bool is_added[TABLES_HOSTS] = {false};
    for (size_t round = 0; round < TABLES_HOSTS; round++) {
        size_t best = TABLES_HOSTS;
        long lowest = 0;
        for (size_t n = 0; n < TABLES_HOSTS; n++) {
            const long priority = strtol(tables_numbered(row, "PRIORITY", n), NULL, 10);
            if (!is_added[n] && (best == TABLES_HOSTS || priority < lowest)) {
                best = n;
                lowest = priority;
            }
        }
        if (best < TABLES_HOSTS && !tables_add_server(row, port_header, best))
            return false;
        if (best < TABLES_HOSTS)
            is_added[best] = true;
    }
    if (!object_value_is_empty(row->object, "plaintext"))
        tables_warn(row, "as in the export, passwords travel unencrypted to ldap:// servers");
    return true;
}

static const struct tables_column tables_directory_columns[] = {
    {"NAME", "name", true},
    {"LDAP SYNCHRONIZATION BASE", "search_base", true},
    {"LDAP CUSTOM FILTER FOR USERS", "filter", false},
    {"LDAP CUSTOM FILTER FOR GROUPS", "group_filter", false},
    {"FEATURE GROUP TEMPLATE", "feature_group_template", false},
    {"LDAP DN", NULL, false},
    {"SYNCHRONIZE", NULL, false},
    {"REPEATABLE 1", NULL, false},
    {"INTERVAL VALUE 1", NULL, false},
    {"TYPE SCHEDULE UNIT 1", NULL, false},
    {"LDAP ATTRIBUTE 1", NULL, false},
    TABLES_HOST(1, "LDAP PORT NUMBER"),
    TABLES_HOST(2, "LDAP PORT NUMBER"),
    TABLES_HOST(3, "LDAP PORT NUMBER"),
};

/* Without a repeating schedule in the export, the default of a new directory stays. */
static bool tables_set_schedule(struct export_tables_row *row)
{
    static const char *const units[] = {"hour", "day", "week", "month"};
    const char *interval = tables_cell(row, "INTERVAL VALUE 1");
    const char *unit = tables_cell(row, "TYPE SCHEDULE UNIT 1");
    uint32_t count = 0;

    if (object_value_boolean(span_text(tables_cell(row, "REPEATABLE 1"))) != 1)
        return true;
    const bool has_interval = decimal_u32(span_text(interval), &count) >= 0 && count > 0;
    for (size_t i = 0; has_interval && i < COUNT_OF(units); i++)
        if (strcasecmp(unit, units[i]) == 0)
            return tables_set(row, "sync_interval", interval) &&
                   tables_set(row, "sync_unit", units[i]);
    tables_warn(
        row,
        "its schedule \"%.10s %.10s\" is not understood, so it is synced every hour; to "
        "change that: presencectl ldap update NAME --sync-interval N --sync-unit UNIT",
        interval, unit);
    return true;
}

static bool tables_finish_directory(struct export_tables_row *row)
{
    const char *scope = tables_cell(row, "SYNCHRONIZE");
    if (!tables_add_servers(row, "LDAP PORT NUMBER"))
        return false;
    tables_warn(row,
                "the export's password is encrypted; complete the directory with presencectl "
                "ldap update NAME --bind-dn \"%.1024s\" --bind-password-stdin",
                tables_cell(row, "LDAP DN"));
    if (tables_cell(row, "LDAP ATTRIBUTE 1")[0])
        tables_warn(row, "it uses the preset attributes; compare them with Unified CM's");
    const bool has_groups = strcasestr(scope, "group") || strcmp(scope, "1") == 0;
    return tables_set_schedule(row) && tables_set(row, "sync_groups", has_groups ? "true" : "");
}

static const struct tables_column tables_authentication_columns[] = {
    {"AUTHENTICATE WITH CORPORATE DIR", NULL, true},
    {"USER BASE", "search_base", false},
    {"LDAP DN", NULL, false},
    TABLES_HOST(1, "PORT NUMBER"),
    TABLES_HOST(2, "PORT NUMBER"),
    TABLES_HOST(3, "PORT NUMBER"),
};

static bool tables_finish_authentication(struct export_tables_row *row)
{
    const int is_on =
        object_value_boolean(span_text(tables_cell(row, "AUTHENTICATE WITH CORPORATE DIR")));
    if (is_on < 0)
        return object_value_fail(&row->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "AUTHENTICATE WITH CORPORATE DIR must be t or f");
    if (!is_on)
        row->skip_reason = "LDAP authentication is off in the export";
    tables_warn(row,
                "the export's password is encrypted; switch it on with presencectl ldapauth "
                "update --enabled --bind-dn \"%.1024s\" --bind-password-stdin",
                tables_cell(row, "LDAP DN"));
    return tables_add_servers(row, "PORT NUMBER");
}

/* ---- All tables ------------------------------------------------------------------------- */

#define TABLES_COLUMNS(array) (array), COUNT_OF(array)

static const struct {
    const char *title;
    const struct object_kind *kind;
    const struct tables_column *columns;
    size_t column_count;
    bool (*finish)(struct export_tables_row *row); /* may be NULL */
} tables_all[EXPORT_FILES_USERS] = {
    {"UC services", &kinds_telephony_service, TABLES_COLUMNS(tables_service_columns),
     tables_finish_service},
    {"service profiles", &kinds_telephony_profile, TABLES_COLUMNS(tables_profile_columns),
     tables_finish_profile},
    {"templates", &kinds_directory_template, TABLES_COLUMNS(tables_template_columns),
     tables_finish_template},
    {"LDAP settings", &kinds_ldap_system, TABLES_COLUMNS(tables_system_columns),
     tables_finish_system},
    {"LDAP filters", &kinds_ldap_filter, TABLES_COLUMNS(tables_filter_columns), NULL},
    {"LDAP directories", &kinds_ldap_directory, TABLES_COLUMNS(tables_directory_columns),
     tables_finish_directory},
    {"LDAP settings", &kinds_ldap_authentication, TABLES_COLUMNS(tables_authentication_columns),
     tables_finish_authentication},
};

const struct object_kind *export_tables_kind(enum export_files_table table)
{
    return tables_all[table].kind;
}

const char *export_tables_title(enum export_files_table table)
{
    return tables_all[table].title;
}

struct table_layout export_tables_layout(enum export_files_table table, struct arena *arena)
{
    const size_t count = tables_all[table].column_count;
    struct table_column *columns = arena_zeroed(arena, count * sizeof(*columns));
    for (size_t i = 0; i < count; i++) {
        columns[i].name = tables_all[table].columns[i].header;
        columns[i].is_required = tables_all[table].columns[i].is_required;
    }
    return (struct table_layout){.columns = columns, .column_count = count};
}

bool export_tables_convert(enum export_files_table table, const struct table_reader *reader,
                           struct arena *arena, struct export_tables_row *ret_row)
{
    const struct object_kind *kind = tables_all[table].kind;
    *ret_row = (struct export_tables_row){
        .object = object_rules_new(kind, arena),
        .fields = arena_zeroed(arena, kind->field_count * sizeof(char *)),
        .reader = reader,
        .arena = arena};
    for (size_t i = 0; i < tables_all[table].column_count; i++) {
        const struct tables_column *column = &tables_all[table].columns[i];
        if (column->field &&
            !tables_set(ret_row, column->field, tables_cell(ret_row, column->header)))
            return false;
    }
    if (tables_all[table].finish && !tables_all[table].finish(ret_row))
        return false;
    return ret_row->skip_reason ||
           object_rules_check(kind, ret_row->object, arena, &ret_row->error);
}
