/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/admin_module.h"

#include "admin/access/access_credential.h"
#include "admin/access/access_login.h"
#include "admin/access/audit_trail.h"
#include "admin/admin_methods.h"
#include "admin/calendar/calendar_admin.h"
#include "admin/capacity/capacity_alarm.h"
#include "admin/console/event_stream.h"
#include "admin/core/admin_api.h"
#include "admin/directory/directory_module.h"
#include "admin/edge/edge_module.h"
#include "admin/federation/federation_module.h"
#include "admin/http/grpc_reflection.h"
#include "admin/ils/ils_module.h"
#include "admin/jobs/job_module.h"
#include "admin/ldap/ldapsync_module.h"
#include "admin/oauth/oauth_module.h"
#include "admin/object/object_rpc.h"
#include "admin/peering/peer_module.h"
#include "admin/phone/phone_module.h"
#include "admin/push/push_module.h"
#include "admin/pws/pws_admin.h"
#include "admin/sip/sip_admin.h"
#include "admin/sso/sso_module.h"
#include "admin/telephony/telephony_module.h"
#include "admin/users/user_purge.h"
#include "base/util/mem.h"

static const struct admin_module *const modules[] = {
    &audit_trail_module,  &access_credential_module,
    &access_login_module, &directory_module,
    &job_module,          &ldapsync_module,
    &oauth_module,        &telephony_module,
    &peer_module,         &sip_admin_module,
    &phone_module,        &grpc_reflection_module,
    &event_stream_module, &sso_module,
    &federation_module,   &push_module,
    &ils_module,          &pws_admin_module,
    &edge_module,         &calendar_admin_module,
    &user_purge_module,   &capacity_alarm_module,
};
enum { MODULE_COUNT = sizeof(modules) / sizeof(modules[0]) };

const struct admin_module *admin_module_at(size_t n)
{
    return n < MODULE_COUNT ? modules[n] : NULL;
}

const struct object_hooks *admin_module_hooks(const struct object_kind *kind)
{
    static const struct object_hooks none;

    for (size_t i = 0; i < MODULE_COUNT; i++)
        for (size_t k = 0; k < modules[i]->hook_count; k++)
            if (modules[i]->hooks[k].kind == kind)
                return &modules[i]->hooks[k];
    return &none;
}

void *admin_module_state(const struct admin_api *api, const struct admin_module *module)
{
    for (size_t i = 0; api->module_states && i < MODULE_COUNT; i++)
        if (modules[i] == module)
            return api->module_states[i];
    return NULL;
}

struct rpc_table admin_module_methods(struct arena *arena)
{
    size_t max = admin_methods_table.count, count = 0;

    for (size_t i = 0; i < MODULE_COUNT; i++)
        max += modules[i]->method_count;
    for (size_t n = 0; object_kind_at(n); n++)
        max += OBJECT_RPC_METHODS_MAX;
    struct rpc_method *methods = arena_zeroed(arena, max * sizeof(*methods));
    for (size_t k = 0; k < admin_methods_table.count; k++)
        methods[count++] = admin_methods_table.methods[k];
    for (size_t i = 0; i < MODULE_COUNT; i++)
        for (size_t k = 0; k < modules[i]->method_count; k++)
            methods[count++] = modules[i]->methods[k];
    for (size_t n = 0; object_kind_at(n); n++)
        if (object_kind_at(n)->noun)
            count += object_rpc_methods(object_kind_at(n), arena, methods + count);
    return (struct rpc_table){.methods = methods, .count = count};
}

void admin_module_open_all(struct admin_api *api)
{
    api->module_states = mem_zeroed(MODULE_COUNT, sizeof(void *));
    for (size_t i = 0; i < MODULE_COUNT; i++)
        if (modules[i]->open)
            api->module_states[i] = modules[i]->open(api);
}

void admin_module_close_all(struct admin_api *api)
{
    for (size_t i = MODULE_COUNT; api->module_states && i-- > 0;)
        if (modules[i]->close)
            modules[i]->close(api->module_states[i]);
}

void admin_module_free_all(struct admin_api *api)
{
    for (size_t i = MODULE_COUNT; api->module_states && i-- > 0;)
        if (modules[i]->free)
            modules[i]->free(api->module_states[i]);
    free(api->module_states);
    api->module_states = NULL;
}
