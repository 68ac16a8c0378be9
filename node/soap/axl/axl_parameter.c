/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_parameter.h"

#include <inttypes.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/object/object_store.h"
#include "node/soap/axl/axl_object.h"
#include "node/soap/axl/axl_record.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

#define AXL_ENTERPRISE_NODE    "EnterpriseWideData"
#define AXL_ENTERPRISE_SERVICE "Enterprise Wide"
#define AXL_CALL_SERVICE       "Cisco CallManager"
#define AXL_PUBLISH_TRUNK      "SIPPublishTrunk"

enum { AXL_MINUTE_MS = 60 * 1000, AXL_DAY_MS = 24 * 60 * AXL_MINUTE_MS };

/* Settings that have the name of an enterprise parameter. All others keep their own names.
 * Lists use the first name of a setting, which is Cisco's. */
static const struct axl_parameter {
    const char *name, *setting;
    uint64_t unit_ms; /* of a duration that AXL gives as a plain number */
    bool is_digit;    /* a flag that is 0 or 1, not F or T */
} axl_aliases[] = {
    {"ClusterID", "cluster.id", 0, false},
    {"oAuthWithRefreshLoginFlow", "oauth.enabled", 0, true},
    {"oauthTokenExpiryTimer", "oauth.access_token_lifetime", AXL_MINUTE_MS, false},
    {"refreshTokenExpiryTimer", "oauth.refresh_token_lifetime", AXL_DAY_MS, false},
    {"OAuthWithRefreshLoginFlow", "oauth.enabled", 0, false},
    {"OAuthAccessTokenExpiryTimer", "oauth.access_token_lifetime", AXL_MINUTE_MS, false},
    {"OAuthRefreshTokenExpiryTimer", "oauth.refresh_token_lifetime", AXL_DAY_MS, false},
};
enum { AXL_CISCO_NAME_COUNT = 4, AXL_ALIAS_COUNT = COUNT_OF(axl_aliases) };

/* An exact match comes first: two names differ only in case. NULL if there is none. */
static const struct axl_parameter *axl_alias_named(const char *name)
{
    const struct axl_parameter *found = NULL;
    for (size_t i = 0; i < AXL_ALIAS_COUNT; i++)
        if ((found ? strcmp : strcasecmp)(axl_aliases[i].name, name) == 0)
            found = &axl_aliases[i];
    return found;
}

static struct axl_parameter axl_parameter_of(const char *setting)
{
    for (size_t i = 0; i < AXL_ALIAS_COUNT; i++)
        if (strcmp(axl_aliases[i].setting, setting) == 0)
            return axl_aliases[i];
    return (struct axl_parameter){setting, setting, 0, false};
}

static const char *axl_parameter_uuid(struct arena *arena, const char *setting)
{
    return axl_call_derive_uuid(arena, "parameter", setting);
}

/* A setting's value in the parameter's notation; a duration is rounded up. */
static const char *axl_parameter_text(const struct axl_parameter *parameter, const char *value,
                                      struct arena *arena)
{
    const struct settings_key *key =
        settings_find(&cluster_settings_table, span_text(parameter->setting));
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct cluster_settings values;
    uint64_t ms = 0;

    if (key->type == SETTINGS_TYPE_BOOL && strcmp(value, "true") == 0)
        return parameter->is_digit ? "1" : "T";
    if (key->type == SETTINGS_TYPE_BOOL)
        return parameter->is_digit ? "0" : "F";
    if (!parameter->unit_ms || settings_set(&cluster_settings_table, &values,
                                            span_text(key->name), span_text(value), &why) < 0)
        return arena_text(arena, span_text(value));
    memcpy(&ms, (const char *)&values + key->offset, sizeof(ms));
    return decimal_text(arena, (ms + parameter->unit_ms - 1) / parameter->unit_ms).ptr;
}

static struct xml_node *axl_value_record(const struct axl_parameter_value *parameter,
                                         const char *type, struct arena *arena)
{
    struct xml_node *record = axl_record_new(arena, "serviceParameter", parameter->uuid);
    axl_record_add_reference(arena, record, "processNodeName", AXL_ENTERPRISE_NODE,
                             axl_call_derive_uuid(arena, "node", AXL_ENTERPRISE_NODE));
    (void)axl_record_add(arena, record, "name", parameter->name);
    (void)axl_record_add(arena, record, "service",
                         parameter->is_enterprise ? AXL_ENTERPRISE_SERVICE : AXL_CALL_SERVICE);
    (void)axl_record_add(arena, record, "value", parameter->value);
    (void)axl_record_add(arena, record, "valueType", type);
    return record;
}

/* alias may be NULL. NULL for a row that is no parameter: the setting service also lists the
 * components. */
static struct xml_node *axl_parameter_record(const Admin__Setting *setting,
                                             const struct axl_parameter *alias,
                                             struct arena *arena)
{
    const struct settings_key *key =
        settings_find(&cluster_settings_table, span_text(setting->name));
    if (!key)
        return NULL;
    const struct axl_parameter parameter = alias ? *alias : axl_parameter_of(setting->name);
    const struct axl_parameter_value value = {
        axl_parameter_uuid(arena, setting->name), parameter.name,
        axl_parameter_text(&parameter, setting->value, arena), true};
    const bool is_number =
        key->type == SETTINGS_TYPE_U32 || parameter.unit_ms || parameter.is_digit;
    return axl_value_record(&value,
                            is_number                         ? "long"
                            : key->type == SETTINGS_TYPE_BOOL ? "boolean"
                                                              : "string",
                            arena);
}

/* ---- The publish trunk ------------------------------------------------------------------ */

/* NULL if there is none. */
static const Admin__SipTrunk *axl_publish_trunk(const struct statedb_view *view,
                                                struct arena *arena)
{
    const Admin__SipTrunk **trunks = NULL;
    size_t count = 0;
    (void)OBJECT_ALL(view, kinds_phone_trunk, arena, &trunks, &count);
    for (size_t i = 0; i < count; i++)
        if (trunks[i]->is_publish_trunk)
            return trunks[i];
    return NULL;
}

static struct axl_parameter_value axl_trunk_value(const struct statedb_view *view,
                                                  struct arena *arena)
{
    const Admin__SipTrunk *trunk = axl_publish_trunk(view, arena);
    return (struct axl_parameter_value){axl_parameter_uuid(arena, AXL_PUBLISH_TRUNK),
                                        AXL_PUBLISH_TRUNK, trunk ? trunk->uuid : "", false};
}

static struct xml_node *axl_trunk_record(struct axl_call *call)
{
    const struct axl_parameter_value value = axl_trunk_value(axl_call_view(call), call->arena);
    return axl_value_record(&value, "string", call->arena);
}

/* The parameter is the same for the whole cluster, so the node does not matter. */
static bool axl_is_trunk_request(struct axl_call *call)
{
    const char *name = axl_call_child_text(call->arguments, "name");
    const char *service = axl_call_child_text(call->arguments, "service");
    if (name[0])
        return strcasecmp(name, AXL_PUBLISH_TRUNK) == 0 &&
               (!service[0] || strcasecmp(service, AXL_CALL_SERVICE) == 0);
    return axl_call_is_target(
        axl_call_uuid(call->arena, axl_call_child_text(call->arguments, "uuid")), "",
        axl_parameter_uuid(call->arena, AXL_PUBLISH_TRUNK));
}

static void axl_mark_trunk(struct axl_call *call, const char *name, bool is_published,
                           axl_call_then_fn then)
{
    struct axl_input in = {.call = call,
                           .object = rpc_message_new(call->arena, kinds_phone_trunk.type)};
    (void)axl_entity_set(&in, "value", "is_publish_trunk", is_published ? "true" : "false");
    axl_object_save(&in, &kinds_phone_trunk, name, then);
}

static void axl_trunk_chosen(struct axl_call *call, const void *reply)
{
    (void)reply;
    axl_call_finish_text(
        call, axl_call_uuid(call->arena, axl_parameter_uuid(call->arena, AXL_PUBLISH_TRUNK)));
}

/* call->entity: the new trunk, or NULL. */
static void axl_former_trunk_released(struct axl_call *call, const void *reply)
{
    if (call->entity)
        axl_mark_trunk(call, *object_value_name(call->entity), true, axl_trunk_chosen);
    else
        axl_trunk_chosen(call, reply);
}

/* value: the trunk's uuid or name; empty: none. */
static void axl_choose_trunk(struct axl_call *call, const char *value)
{
    const struct statedb_view *view = axl_call_view(call);
    const Admin__SipTrunk *former = axl_publish_trunk(view, call->arena), *trunk = NULL;

    if (value[0] &&
        OBJECT_READ(view, kinds_phone_trunk, span_text(value), call->arena, &trunk) != 1 &&
        OBJECT_READ(view, kinds_phone_trunk, span_text(axl_call_uuid(call->arena, value)),
                    call->arena, &trunk) != 1) {
        (void)axl_call_fail(call, AXL_NOT_FOUND,
                            "Item not valid: the SIP trunk %.100s was not found", value);
        return;
    }
    call->entity = trunk;
    if (former && (!trunk || strcmp(former->uuid, trunk->uuid) != 0))
        axl_mark_trunk(call, former->name, false, axl_former_trunk_released);
    else
        axl_former_trunk_released(call, NULL);
}

/* ---- The operations --------------------------------------------------------------------- */

int axl_parameter_each(const struct statedb_view *view, struct arena *arena,
                       void (*each)(const struct axl_parameter_value *parameter, void *arg),
                       void *arg)
{
    struct cluster_settings settings;
    const int rc = cluster_settings_load(&settings, view);
    const struct axl_parameter_value trunk = axl_trunk_value(view, arena);

    for (const struct axl_parameter *p = axl_aliases; p < axl_aliases + AXL_CISCO_NAME_COUNT;
         p++) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        settings_get_text(settings_find(&cluster_settings_table, span_text(p->setting)),
                          &settings, &text);
        const struct axl_parameter_value value = {
            axl_parameter_uuid(arena, p->setting), p->name,
            axl_parameter_text(p, strbuf_span(&text).ptr, arena), true};
        each(&value, arg);
    }
    each(&trunk, arg);
    return rc;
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
    const struct axl_parameter *alias = axl_alias_named(target);
    if (is_enterprise && alias)
        return settings_find(&cluster_settings_table, span_text(alias->setting));
    for (size_t i = 0; is_enterprise && i < cluster_settings_table.key_count; i++) {
        const struct settings_key *key = &cluster_settings_table.keys[i];
        if (strcasecmp(target, axl_parameter_of(key->name).name) == 0 ||
            axl_call_is_target(target, key->name, axl_parameter_uuid(call->arena, key->name)))
            return key;
    }
    (void)axl_call_fail(call, AXL_NOT_FOUND,
                        "Item not valid: the service parameter %.100s was not found; all "
                        "parameters but " AXL_PUBLISH_TRUNK
                        " belong to node " AXL_ENTERPRISE_NODE
                        " and service " AXL_ENTERPRISE_SERVICE,
                        target);
    return NULL;
}

static void axl_got_parameter(struct axl_call *call, const void *setting)
{
    const char *name = axl_call_child_text(call->arguments, "name");
    axl_record_finish(call, axl_parameter_record(setting, axl_alias_named(name), call->arena));
}

static void axl_get_parameter(struct axl_call *call)
{
    Admin__GetSettingRequest request = ADMIN__GET_SETTING_REQUEST__INIT;
    if (axl_is_trunk_request(call)) {
        axl_record_finish(call, axl_trunk_record(call));
        return;
    }
    const struct settings_key *key = axl_find_setting(call);
    if (!key)
        return;
    request.name = arena_text(call->arena, span_text(key->name));
    axl_call_ask(call, "SettingService", "Get", &request, &admin__setting__descriptor,
                 axl_got_parameter);
}

static void axl_listed_parameters(struct axl_call *call, const void *reply)
{
    const Admin__ListSettingsResponse *all = reply;
    struct axl_list *list = axl_record_list_begin(call);
    if (!list)
        return;
    for (size_t i = 0; i < all->n_settings; i++) {
        struct xml_node *record = axl_parameter_record(all->settings[i], NULL, call->arena);
        if (record)
            (void)axl_record_list_add(list, record);
    }
    if (call->context->node->kind == NODE_CONFIG_TELEPHONY)
        (void)axl_record_list_add(list, axl_trunk_record(call));
    axl_record_list_finish(list);
}

static void axl_list_parameters(struct axl_call *call)
{
    const Admin__ListSettingsRequest request = ADMIN__LIST_SETTINGS_REQUEST__INIT;
    axl_call_ask(call, "SettingService", "List", &request,
                 &admin__list_settings_response__descriptor, axl_listed_parameters);
}

/* An empty value restores the default. */
static void axl_set_parameter(struct axl_call *call, const char *setting, const char *value,
                              axl_call_then_fn then)
{
    Admin__SetSettingRequest request = ADMIN__SET_SETTING_REQUEST__INIT;
    request.name = arena_text(call->arena, span_text(setting));
    request.value = arena_text(call->arena, span_text(value));
    axl_call_ask(call, "SettingService", "Set", &request, &admin__setting__descriptor, then);
}

static void axl_updated_parameter(struct axl_call *call, const void *reply)
{
    const Admin__Setting *setting = reply;
    axl_call_finish_text(
        call, axl_call_uuid(call->arena, axl_parameter_uuid(call->arena, setting->name)));
}

static void axl_update_parameter(struct axl_call *call)
{
    CLEANUP(strbuf_done) struct strbuf duration = {0};
    const char *value = axl_call_child_text(call->arguments, "value");
    uint32_t number = 0;
    if (!xml_node_child(call->arguments, "value", NULL)) {
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "value is required");
        return;
    }
    if (axl_is_trunk_request(call)) {
        axl_choose_trunk(call, value);
        return;
    }
    const struct settings_key *key = axl_find_setting(call);
    if (!key)
        return;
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
    if (*next == AXL_CISCO_NAME_COUNT)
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
