/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_parameter.h"

#include <inttypes.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/soap/axl/axl_record.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/object/object_value.h"

#define AXL_ENTERPRISE_NODE    "EnterpriseWideData"
#define AXL_ENTERPRISE_SERVICE "Enterprise Wide"

enum { AXL_MINUTE_MS = 60 * 1000, AXL_DAY_MS = 24 * 60 * AXL_MINUTE_MS };

/* Settings that have the name of an enterprise parameter. All others keep their own names. */
static const struct axl_parameter {
    const char *name, *setting;
    uint64_t unit_ms; /* of a duration that AXL gives as a plain number */
} axl_aliases[] = {
    {"ClusterID", "cluster.id", 0},
    {"OAuthWithRefreshLoginFlow", "oauth.enabled", 0},
    {"OAuthAccessTokenExpiryTimer", "oauth.access_token_lifetime", AXL_MINUTE_MS},
    {"OAuthRefreshTokenExpiryTimer", "oauth.refresh_token_lifetime", AXL_DAY_MS},
};
enum { AXL_ALIAS_COUNT = sizeof(axl_aliases) / sizeof(axl_aliases[0]) };

static struct axl_parameter axl_parameter_of(const char *setting)
{
    for (size_t i = 0; i < AXL_ALIAS_COUNT; i++)
        if (strcmp(axl_aliases[i].setting, setting) == 0)
            return axl_aliases[i];
    return (struct axl_parameter){setting, setting, 0};
}

static const char *axl_parameter_uuid(struct arena *arena, const char *setting)
{
    return axl_call_derive_uuid(arena, "parameter", setting);
}

/* A duration as a number of the parameter's units, rounded up. */
static const char *axl_duration_text(const Presenced__Admin__V1__Setting *setting,
                                     const struct settings_key *key, uint64_t unit_ms,
                                     struct arena *arena)
{
    struct cluster_settings values;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    uint64_t ms = 0;
    if (settings_set(&cluster_settings_table, &values, span_text(setting->name),
                     span_text(setting->value), &why) < 0)
        return setting->value;
    memcpy(&ms, (const char *)&values + key->offset, sizeof(ms));
    return decimal_text(arena, (ms + unit_ms - 1) / unit_ms).ptr;
}

/* NULL for a row that is no parameter: the setting service also lists the components. */
static struct xml_node *axl_parameter_record(const Presenced__Admin__V1__Setting *setting,
                                             struct arena *arena)
{
    const struct settings_key *key =
        settings_find(&cluster_settings_table, span_text(setting->name));
    if (!key)
        return NULL;
    const struct axl_parameter parameter = axl_parameter_of(setting->name);
    const char *value = setting->value, *type = "string";
    if (key->type == SETTINGS_TYPE_BOOL) {
        value = strcmp(value, "true") == 0 ? "T" : "F";
        type = "boolean";
    } else if (key->type == SETTINGS_TYPE_U32) {
        type = "long";
    } else if (parameter.unit_ms) {
        value = axl_duration_text(setting, key, parameter.unit_ms, arena);
        type = "long";
    }
    struct xml_node *record =
        axl_record_new(arena, "serviceParameter", axl_parameter_uuid(arena, setting->name));
    axl_record_add_reference(arena, record, "processNodeName", AXL_ENTERPRISE_NODE,
                             axl_call_derive_uuid(arena, "node", AXL_ENTERPRISE_NODE));
    (void)axl_record_add(arena, record, "name", parameter.name);
    (void)axl_record_add(arena, record, "service", AXL_ENTERPRISE_SERVICE);
    (void)axl_record_add(arena, record, "value", value);
    (void)axl_record_add(arena, record, "valueType", type);
    return record;
}

/* The setting that the request refers to; NULL after failing the call. */
static const struct settings_key *axl_find_setting(struct axl_call *call)
{
    const char *target = axl_call_target(call, "name");
    const char *service = axl_call_child_text(call->arguments, "service");
    const char *node = axl_call_child_text(call->arguments, "processNodeName");
    if (!target)
        return NULL;
    const bool is_enterprise =
        (!service[0] || strcasecmp(service, AXL_ENTERPRISE_SERVICE) == 0) &&
        (!node[0] || strcasecmp(node, AXL_ENTERPRISE_NODE) == 0);
    for (size_t i = 0; is_enterprise && i < cluster_settings_table.key_count; i++) {
        const struct settings_key *key = &cluster_settings_table.keys[i];
        if (strcasecmp(target, axl_parameter_of(key->name).name) == 0 ||
            axl_call_is_target(target, key->name, axl_parameter_uuid(call->arena, key->name)))
            return key;
    }
    (void)axl_call_fail(call, AXL_NOT_FOUND,
                        "Item not valid: the service parameter %.100s was not found; all "
                        "parameters belong to node " AXL_ENTERPRISE_NODE
                        " and service " AXL_ENTERPRISE_SERVICE,
                        target);
    return NULL;
}

static void axl_got_parameter(struct axl_call *call, const void *setting)
{
    axl_record_finish(call, axl_parameter_record(setting, call->arena));
}

static void axl_get_parameter(struct axl_call *call)
{
    Presenced__Admin__V1__GetSettingRequest request =
        PRESENCED__ADMIN__V1__GET_SETTING_REQUEST__INIT;
    const struct settings_key *key = axl_find_setting(call);
    if (!key)
        return;
    request.name = arena_text(call->arena, span_text(key->name));
    axl_call_ask(call, "SettingService", "Get", &request,
                 &presenced__admin__v1__setting__descriptor, axl_got_parameter);
}

static void axl_listed_parameters(struct axl_call *call, const void *reply)
{
    const Presenced__Admin__V1__ListSettingsResponse *all = reply;
    struct axl_list *list = axl_record_list_begin(call);
    if (!list)
        return;
    for (size_t i = 0; i < all->n_settings; i++) {
        struct xml_node *record = axl_parameter_record(all->settings[i], call->arena);
        if (record)
            (void)axl_record_list_add(list, record);
    }
    axl_record_list_finish(list);
}

static void axl_list_parameters(struct axl_call *call)
{
    const Presenced__Admin__V1__ListSettingsRequest request =
        PRESENCED__ADMIN__V1__LIST_SETTINGS_REQUEST__INIT;
    axl_call_ask(call, "SettingService", "List", &request,
                 &presenced__admin__v1__list_settings_response__descriptor,
                 axl_listed_parameters);
}

/* An empty value restores the default. */
static void axl_set_parameter(struct axl_call *call, const char *setting, const char *value,
                              axl_call_then_fn then)
{
    Presenced__Admin__V1__SetSettingRequest request =
        PRESENCED__ADMIN__V1__SET_SETTING_REQUEST__INIT;
    request.name = arena_text(call->arena, span_text(setting));
    request.value = arena_text(call->arena, span_text(value));
    axl_call_ask(call, "SettingService", "Set", &request,
                 &presenced__admin__v1__setting__descriptor, then);
}

static void axl_updated_parameter(struct axl_call *call, const void *reply)
{
    const Presenced__Admin__V1__Setting *setting = reply;
    axl_call_finish_text(
        call, axl_call_uuid(call->arena, axl_parameter_uuid(call->arena, setting->name)));
}

static void axl_update_parameter(struct axl_call *call)
{
    CLEANUP(strbuf_done) struct strbuf duration = {0};
    const struct settings_key *key = axl_find_setting(call);
    uint32_t number = 0;
    if (!key)
        return;
    if (!xml_node_child(call->arguments, "value", NULL)) {
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "value is required");
        return;
    }
    const char *value = axl_call_child_text(call->arguments, "value");
    const uint64_t unit_ms = axl_parameter_of(key->name).unit_ms;
    if (key->type == SETTINGS_TYPE_BOOL) {
        const int flag = object_value_boolean(span_text(value));
        if (flag == 1 || strcasecmp(value, "Enabled") == 0)
            value = "true";
        else if (flag == 0 || strcasecmp(value, "Disabled") == 0)
            value = "false";
    } else if (unit_ms && decimal_u32(span_text(value), &number) == 0) {
        strbuf_printf(&duration, "%" PRIu64 "s", number * unit_ms / 1000);
        value = duration.data;
    }
    axl_set_parameter(call, key->name, value, axl_updated_parameter);
}

/* Settings take effect when they are stored, so there is nothing to apply or restart. */
static void axl_apply_parameters(struct axl_call *call)
{
    axl_call_finish_text(call, "true");
}

static void axl_reset_next(struct axl_call *call, const void *reply)
{
    size_t *next = call->state;
    (void)reply;
    if (*next == AXL_ALIAS_COUNT)
        axl_call_finish_text(call, "true");
    else
        axl_set_parameter(call, axl_aliases[(*next)++].setting, "", axl_reset_next);
}

static void axl_reset_parameters(struct axl_call *call)
{
    call->state = arena_zeroed(call->arena, sizeof(size_t));
    axl_reset_next(call, NULL);
}

const struct axl_operation axl_parameter_operations[] = {
    {"getServiceParameter", axl_get_parameter},
    {"listServiceParameter", axl_list_parameters},
    {"updateServiceParameter", axl_update_parameter},
    {"applyConfigEnterpriseParameters", axl_apply_parameters},
    {"resetEnterpriseParameters", axl_apply_parameters},
    {"restartEnterpriseParameters", axl_apply_parameters},
    {"doEnterpriseParametersReset", axl_reset_parameters},
    {0},
};
