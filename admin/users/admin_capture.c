/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_capture.h"

#include "admin/core/admin_fanout.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/capture/capture_tap.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/login/login_event.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/capture.rpc.h"
#include "proto/capture/capture_report.h"

enum {
    CAPTURE_SECONDS_DEFAULT = 600,
    CAPTURE_SECONDS_MAX = 3600,
    CAPTURE_SIZE_MAX = 4 << 20,
};

/* ---- Answers ---------------------------------------------------------------------------- */

static void capture_add_part(Admin__Capture *whole, const Admin__Capture *part,
                             const char *node, struct arena *arena)
{
    if (part->started_us != whole->started_us) {
        whole->notes[whole->n_notes++] = arena_printf(
            arena, "%s: it has no records, because it was down or has restarted", node);
        return;
    }
    whole->is_running |= part->is_running;
    whole->subject = part->subject;
    whole->ends_us = part->ends_us;
    if (part->n_notes > 0)
        whole->notes[whole->n_notes++] = part->notes[0];
    for (size_t i = 0; i < part->n_records; i++)
        whole->records[whole->n_records++] = part->records[i];
}

/* call->user: whether the caller wants the file. */
static void capture_answer(struct rpc_call *call, struct admin_fanout_answers answers)
{
    const char *node = services_context_of(call)->node->name;
    Admin__Capture own, whole = ADMIN__CAPTURE__INIT;

    capture_tap_read(node, &call->arena, &own);
    if (admin_fanout_is_forwarded(call)) {
        rpc_call_finish(call, &own.base);
        return;
    }
    size_t count = own.n_records;
    whole.started_us = own.started_us;
    for (size_t i = 0; i < answers.count; i++) {
        const Admin__Capture *part = answers.nodes[i].response;
        count += part ? part->n_records : 0;
        whole.started_us = MAX(whole.started_us, part ? part->started_us : 0);
    }
    whole.records = arena_zeroed(&call->arena, count * sizeof(void *));
    whole.notes = arena_zeroed(&call->arena, (answers.count + 1) * sizeof(char *));
    capture_add_part(&whole, &own, node, &call->arena);
    for (size_t i = 0; i < answers.count; i++)
        if (answers.nodes[i].response)
            capture_add_part(&whole, answers.nodes[i].response, answers.nodes[i].node,
                             &call->arena);
    capture_report_summarize(&whole, &call->arena);
    if (call->user && whole.started_us)
        whole.file =
            capture_report_file(&whole, services_context_of(call)->version, &call->arena);
    whole.record_count = (uint32_t)whole.n_records;
    whole.n_records = 0;
    whole.n_silent_nodes = admin_fanout_silent(call, answers, &whole.silent_nodes);
    rpc_call_finish(call, &whole.base);
}

static void capture_ask_all(struct rpc_call *call, const ProtobufCMessage *request)
{
    admin_fanout_ask(call, &(struct admin_fanout){.request = request, .done = capture_answer});
}

static void capture_get(struct rpc_call *call, const Admin__GetCaptureRequest *request)
{
    call->user = request->with_file ? call : NULL;
    capture_ask_all(call, NULL);
}

static void capture_stop(struct rpc_call *call, const Admin__StopCaptureRequest *request)
{
    (void)request;
    capture_tap_stop();
    capture_ask_all(call, NULL);
}

static void capture_delete(struct rpc_call *call, const Admin__DeleteCaptureRequest *request)
{
    (void)request;
    capture_tap_delete();
    capture_ask_all(call, NULL);
}

/* ---- Starting --------------------------------------------------------------------------- */

static bool capture_is_user(struct span name, const void *view)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct directory_user_holders holders;

    return directory_user_holders(view, name, &arena, &holders) < 0 || holders.count > 0;
}

static bool capture_is_domain(struct span host, const void *view)
{
    return directory_domain_is_served(view, host);
}

/* On error, fails the call. */
static bool capture_take_subject(struct rpc_call *call,
                                 const Admin__StartCaptureRequest *request,
                                 struct capture_tap_config *config)
{
    Admin__EndUser *user = NULL;
    struct object_error error;

    if (!request->user[0] == !request->address[0]) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a capture needs either a user or an address");
        return false;
    }
    if (request->address[0]) {
        config->subject = request->address;
        if (cidr_parse(span_text(request->address), &config->network) == 0)
            return true;
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "192.0.2.7, or 192.0.2.0/24",
                      "%.60s is not an IP address or network", request->address);
        return false;
    }
    if (directory_user_resolve(config->rules.arg, span_text(request->user), &call->arena, &user,
                               &error) != 1) {
        object_rpc_fail(call, &error);
        return false;
    }
    const char *const names[CAPTURE_TAP_NAMES_MAX] = {
        user->address, user->name, user->mail, user->directory_uri, user->user_principal_name};
    memcpy(config->names, names, sizeof(names));
    config->subject = user->address;
    rpc_call_note_user(call, user->address);
    return true;
}

/* The user's next requests probably come from where the last logins did. */
static void capture_follow_logins(struct rpc_call *call,
                                  const struct capture_tap_config *config)
{
    const struct login_record_query query = {.text = config->subject,
                                             .max = CAPTURE_TAP_ADDRESSES_MAX};
    struct login_record_entry *entries = NULL;

    for (size_t i = login_event_find(&query, &call->arena, &entries); i-- > 0;)
        if (strcmp(entries[i].account, config->subject) == 0)
            capture_tap_follow(entries[i].address);
}

static void capture_start(struct rpc_call *call, const Admin__StartCaptureRequest *request)
{
    const bool is_forwarded = admin_fanout_is_forwarded(call);
    Admin__StartCaptureRequest passed = *request;
    Admin__Capture running;

    if (!services_context_has_users(call))
        return;
    struct capture_tap_config config = {
        .rules = {.is_user = capture_is_user,
                  .is_domain = capture_is_domain,
                  .arg = services_context_view(call)},
        .started_us = is_forwarded ? request->started_us : wallclock_us(),
        .seconds = request->seconds ? request->seconds : CAPTURE_SECONDS_DEFAULT,
        .size_max = request->size_max ? request->size_max : CAPTURE_SIZE_MAX};
    capture_tap_read("", &call->arena, &running);
    if (config.seconds > CAPTURE_SECONDS_MAX || config.size_max > CAPTURE_SIZE_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a capture takes at most an hour, and 4 MiB on each node");
    } else if (running.is_running && !is_forwarded) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl capture stop",
                      "a capture of %s is running", running.subject);
    } else if (capture_take_subject(call, request, &config)) {
        entropy_fill(config.rules.key, sizeof(config.rules.key));
        if (is_forwarded && request->key.len == sizeof(config.rules.key))
            memcpy(config.rules.key, request->key.data, request->key.len);
        passed.key = (ProtobufCBinaryData){sizeof(config.rules.key), config.rules.key};
        passed.started_us = config.started_us;
        capture_tap_start(&config);
        capture_follow_logins(call, &config);
        capture_ask_all(call, &passed.base);
    }
}

static void *capture_open(struct services_context *services)
{
    return services;
}

/* The capture reads the store. */
static void capture_close(void *state)
{
    (void)state;
    capture_tap_delete();
}

static const struct rpc_method capture_methods[] = {
    ADMIN_METHOD(CaptureService_Start, ADMIN, capture_start),
    ADMIN_METHOD(CaptureService_Get, ADMIN, capture_get),
    ADMIN_METHOD(CaptureService_Stop, ADMIN, capture_stop),
    ADMIN_METHOD(CaptureService_Delete, ADMIN, capture_delete),
};

const struct services_module admin_capture_module = {
    SERVICES_METHODS(capture_methods), .open = capture_open, .close = capture_close,
    .free = capture_close};
