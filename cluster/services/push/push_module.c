/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/push/push_module.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/push/push_device.h"
#include "cluster/services/push/push_provider.h"
#include "presenced/admin/v1/push.rpc.h"
#include "proto/auth/web_push.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

/* ---- Apps ------------------------------------------------------------------------------- */

/* The services of an app that each have a status: "", and then the Web Push hosts. */
static const char *push_host_at(const Admin__PushApp *app, size_t position)
{
    if (position == 0)
        return "";
    return push_provider_of(app) == PUSH_PROVIDER_WEB
               ? push_provider_web_host_at(app, position - 1)
               : NULL;
}

static char *push_error_of(const struct statedb_view *view, const Admin__PushApp *app,
                           const char *host, struct arena *arena)
{
    Admin__PushAppStatus *status = NULL;

    /* An earlier release may have left an error for all hosts, which no success clears. */
    if (push_provider_of(app) == PUSH_PROVIDER_WEB && !(host && host[0]))
        return NULL;
    return OBJECT_READ(view, kinds_push_status, push_provider_status_name(app, host, arena),
                       arena, &status) == 1 &&
                   status->error[0]
               ? status->error
               : NULL;
}

static bool push_stage_app(struct object_edit *edit)
{
    Admin__PushApp *app = edit->object;
    const Admin__PushApp *former = edit->former;
    const char *fault = app ? push_provider_fault(app) : NULL;

    if (fault)
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s", fault);
    if (app) {
        CLEANUP(strbuf_done) struct strbuf key = {0};
        if (push_provider_of(app) == PUSH_PROVIDER_WEB)
            (void)web_push_public_key(app->key, &key);
        app->public_key = arena_text(edit->arena, strbuf_span(&key));
    }
    if (app && app->url[0] && app->url[strlen(app->url) - 1] == '/')
        app->url = arena_text(edit->arena, span_of(app->url, strlen(app->url) - 1));
    (void)object_edit_put(edit);
    for (size_t i = 0; former && push_host_at(former, i); i++)
        object_batch_delete(
            edit->batch, &kinds_push_status,
            push_provider_status_name(former, push_host_at(former, i), edit->arena))
            ->is_required = false;
    return true;
}

static void push_complete_app(struct services_context *services, void *object,
                              struct arena *arena)
{
    Admin__PushApp *app = object;
    CLEANUP(strbuf_done) struct strbuf errors = {0};

    for (size_t i = 0; push_host_at(app, i); i++) {
        const char *host = push_host_at(app, i);
        const char *error = push_error_of(replica_view(services->replica), app, host, arena);
        if (error)
            strbuf_printf(&errors, "%s%s%s%s", errors.size ? "; " : "", host,
                          host[0] ? ": " : "", error);
    }
    app->last_error = arena_text(arena, strbuf_span(&errors));
}

/* ---- Registrations ---------------------------------------------------------------------- */

/* A browser has the error of its push service. */
static void push_complete_browser(const struct statedb_view *view, Admin__PushDevice *device,
                                  struct arena *arena)
{
    CLEANUP(arena_wipe) struct arena secret = {0};
    const Admin__PushApp *app = NULL;

    if (!push_device_is_browser(device) ||
        OBJECT_READ(view, kinds_push_app, span_text(device->app), &secret, &app) != 1)
        return;
    char *error =
        push_error_of(view, app, push_provider_web_host(app, span_text(device->token)), arena);
    device->last_error = error ? error : device->last_error;
}

/* On error, fails the call and returns NULL. */
static Admin__PushDeviceList *push_find_devices(struct rpc_call *call,
                                                const Admin__PushDevicesRequest *request)
{
    const char *user = directory_account_existing(call, request->user);

    if (!user)
        return NULL;
    struct push_device_list *found = arena_zeroed(&call->arena, sizeof(*found));
    Admin__PushDeviceList *list = RPC_MESSAGE_NEW(&call->arena, admin__push_device_list);
    *found = push_device_list(replica_view(services_context_of(call)->replica), span_text(user),
                              &call->arena);
    for (size_t i = 0; i < found->count; i++) {
        Admin__PushAppStatus *status = NULL;
        if (OBJECT_READ(replica_view(services_context_of(call)->replica), kinds_push_status,
                        span_text(found->devices[i]->handle), &call->arena, &status) == 1)
            found->devices[i]->last_error = status->error;
        push_complete_browser(replica_view(services_context_of(call)->replica),
                              found->devices[i], &call->arena);
        object_value_clear(found->devices[i], "token");
        object_value_clear(found->devices[i], "options");
        object_value_clear(found->devices[i], "handle");
    }
    list->devices = found->devices;
    list->n_devices = found->count;
    return list;
}

static void push_list_devices(struct rpc_call *call, const Admin__PushDevicesRequest *request)
{
    const Admin__PushDeviceList *list = push_find_devices(call, request);
    if (list)
        rpc_call_finish(call, &list->base);
}

static void push_devices_removed(struct rpc_call *call, const Store__Result *result)
{
    (void)result;
    rpc_call_finish(call, call->user);
}

static void push_remove_devices(struct rpc_call *call, const Admin__PushDevicesRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__PushDeviceList *list = push_find_devices(call, request);

    if (!list)
        return;
    call->user = list;
    for (size_t i = 0; i < list->n_devices; i++)
        push_device_stage_removal(&batch, list->devices[i]);
    if (list->n_devices)
        services_propose(call, object_batch_command(&batch), push_devices_removed);
    else
        push_devices_removed(call, NULL);
}

/* ---- Checks ----------------------------------------------------------------------------- */

static void push_check_app(struct check_report *c, const struct statedb_view *view,
                           const Admin__PushApp *app, struct arena *arena)
{
    bool has_failure = false;

    for (size_t i = 0; push_host_at(app, i); i++) {
        const char *host = push_host_at(app, i), *error = push_error_of(view, app, host, arena);
        if (error)
            check_report_add(c, "push.app", CHECK_REPORT_WARN,
                             "check the app's key, and the nodes' access to the provider",
                             "the last notification for %s%s%s failed: %s", app->name,
                             host[0] ? " at " : "", host, error);
        has_failure = has_failure || error;
    }
    if (push_provider_has_private_contact(app))
        check_report_add(c, "push.contact", CHECK_REPORT_WARN,
                         "presencectl push-app update NAME --contact, with a public domain",
                         "Apple refuses the contact of %s, so Safari gets no notifications",
                         app->name);
    if (!has_failure)
        check_report_add(c, "push.app", CHECK_REPORT_PASS, NULL, "%s has no failure",
                         app->name);
}

static void push_check(struct check_report *c)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct services_context *services = c->services;
    const struct statedb_view *view = replica_view(services->replica);
    const bool is_enabled = push_device_settings(view, &arena)->enabled;
    Admin__PushApp **apps = NULL;
    struct cluster_settings settings;
    size_t count = 0;

    cluster_settings_get(&settings, view);
    (void)OBJECT_ALL(view, kinds_push_app, &arena, &apps, &count);
    if (!is_enabled && count)
        check_report_add(c, "push.enabled", CHECK_REPORT_WARN,
                         "presencectl push update --enabled true",
                         "there are push apps, but push notifications are off");
    if (is_enabled && !count && !settings.federation.is_enabled)
        check_report_add(
            c, "push.route", CHECK_REPORT_WARN,
            "presencectl push-app add, or set federation.enabled",
            "without an app or federation, only a component can be a push service");
    for (size_t i = 0; is_enabled && i < count; i++)
        push_check_app(c, view, apps[i], &arena);
}

static const struct rpc_method push_methods[] = {
    ADMIN_METHOD(PushDeviceService_ListOfUser, AUDITOR, push_list_devices),
    ADMIN_METHOD(PushDeviceService_Remove, ADMIN, push_remove_devices),
};

static const struct object_hooks push_hooks[] = {
    {.kind = &kinds_push_app, .stage = push_stage_app, .complete = push_complete_app},
};

static const struct check_report_family push_checks[] = {{.name = "push", .run = push_check}};

const struct services_module push_module = {
    SERVICES_METHODS(push_methods), SERVICES_HOOKS(push_hooks), SERVICES_CHECKS(push_checks)};
