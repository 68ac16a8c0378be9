/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_status.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/admin_local_call.h"
#include "base/util/container_of.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/topology.h"
#include "node/soap/epas/epas_rules.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_typed.h"

enum { STATUS_USERS_MAX = 100 };

void epas_status_get_cluster(struct epas_call *call)
{
    struct topology *topology = arena_zeroed(call->arena, sizeof(*topology));
    if (topology_read(call->view, call->arena, topology) < 0) {
        epas_call_fault(call, SOAP_ENVELOPE_RECEIVER, "The store cannot be read");
        return;
    }
    for (size_t i = 0; i < topology->count; i++) {
        const struct topology_node *node = &topology->nodes[i];
        xml_builder_open(&call->out, "epas:Node");
        xml_builder_attr(&call->out, "Name", span_text(node->address));
        xml_builder_attr(&call->out, "isPub", i == 0 ? SPAN("true") : SPAN("false"));
        xml_builder_attr(&call->out, "subclusterName", span_text(node->group));
        xml_builder_open(&call->out, "epas:Realm");
        xml_builder_attr(&call->out, "isActive", node->is_down ? SPAN("false") : SPAN("true"));
        xml_builder_text(&call->out, span_text(node->name));
        xml_builder_close(&call->out);
        xml_builder_close(&call->out);
    }
    epas_call_reply(call);
}

/* ---- get-user-login-info ---------------------------------------------------------------- */

struct status_logins {
    struct admin_local_call inquiry;
    struct epas_call *call;
    const struct xml_node *next; /* user element of the request */
};

static void status_fail(struct status_logins *logins, enum soap_envelope_fault fault,
                        const char *reason)
{
    admin_local_call_done(&logins->inquiry);
    epas_call_fault(logins->call, fault, reason);
}

static void status_ask_next(struct status_logins *logins)
{
    Admin__ListSessionsRequest request = ADMIN__LIST_SESSIONS_REQUEST__INIT;
    struct epas_call *call = logins->call;

    while (logins->next) {
        const char *id = epas_call_attribute(call, logins->next, "id");
        Admin__EndUser *user = NULL;
        const bool is_found =
            directory_user_find(call->view, span_text(id), call->arena, &user) == 1;
        if (!call->is_application && (!is_found || strcmp(user->address, call->user) != 0)) {
            status_fail(logins, SOAP_ENVELOPE_SENDER,
                        "Only an application may ask about other users");
            return;
        }
        logins->next = xml_node_next(logins->next, "user", NULL);
        if (!is_found)
            continue;
        xml_builder_open(&call->out, "epas:user");
        xml_builder_attr(&call->out, "id", span_text(id));
        request.user = user->address;
        admin_local_call_fill(&logins->inquiry, RPC_PATH(SessionService_List),
                              RPC_REQUEST(SessionService_List, &request));
        if (admin_local_call_ask(&logins->inquiry, call->web->admin) < 0)
            status_fail(logins, SOAP_ENVELOPE_RECEIVER, "The node is busy or stopping");
        return;
    }
    admin_local_call_done(&logins->inquiry);
    epas_call_reply(call);
}

static void status_sessions_listed(struct admin_local_call *q, void *owner)
{
    struct status_logins *logins = CONTAINER_OF(q, struct status_logins, inquiry);
    struct epas_call *call = logins->call;
    const Admin__ListSessionsResponse *list =
        admin_local_call_take(q, &admin__list_sessions_response__descriptor, call->arena);
    (void)owner;

    if (!list) {
        status_fail(logins, SOAP_ENVELOPE_RECEIVER, "The sessions cannot be listed now");
        return;
    }
    for (size_t i = 0; i < list->n_sessions; i++) {
        xml_builder_open(&call->out, "epas:info");
        xml_builder_attr(&call->out, "type", span_text(list->sessions[i]->protocol));
        xml_builder_attr(&call->out, "version", SPAN(""));
        xml_builder_close(&call->out);
    }
    xml_builder_close(&call->out);
    status_ask_next(logins);
}

/* The loop stops only after the last request was replied to. */
static void status_dropped(struct admin_local_call *q)
{
    (void)q;
    abort();
}

void epas_status_get_logins(struct epas_call *call)
{
    const struct xml_node *users = xml_node_child(call->envelope.operation, "users", NULL);
    struct status_logins *logins = arena_zeroed(call->arena, sizeof(*logins));
    struct admin_local_call *q = &logins->inquiry;

    if (!users || xml_node_child_count(users) > STATUS_USERS_MAX) {
        epas_call_fault(call, SOAP_ENVELOPE_SENDER,
                        "The element users must name at most 100 users");
        return;
    }
    logins->call = call;
    logins->next = xml_node_child(users, "user", NULL);
    q->home = call->web->loop;
    q->answered = status_sessions_listed;
    q->dropped = status_dropped;
    q->caller.role = RPC_ROLE_VIEWER;
    admin_local_call_set_address(&q->caller, &call->http->peer);
    (void)snprintf(q->caller.name, sizeof(q->caller.name), "EPASSoap user %s", call->user);
    xml_builder_open(&call->out, "epas:users");
    status_ask_next(logins);
}

/* ---- Options ---------------------------------------------------------------------------- */

static bool status_has_calendar(struct epas_call *call)
{
    Admin__EndUser *user = NULL;
    return directory_user_by_address(call->view, span_text(call->user), call->arena, &user) ==
               1 &&
           user->calendar_presence;
}

void epas_status_get_calendaring(struct epas_call *call)
{
    xml_builder_text(&call->out, status_has_calendar(call) ? SPAN("true") : SPAN("false"));
    epas_call_reply(call);
}

/* Its response has no status, so a refusal is a fault. */
void epas_status_set_calendaring(struct epas_call *call)
{
    const char *wanted = epas_call_text(call, call->envelope.operation);
    if (object_value_boolean(span_text(wanted)) == (int)status_has_calendar(call))
        epas_status_get_calendaring(call);
    else
        epas_call_fault(call, SOAP_ENVELOPE_SENDER,
                        "Only an administrator can change calendar presence");
}

static const char *status_phone_preference(const struct epas_call *call)
{
    return call->settings.shows_offline_phone ? "Always" : "When Logged In";
}

void epas_status_get_phone_preference(struct epas_call *call)
{
    xml_builder_leaf(&call->out, "epas:include-phone-presence", status_phone_preference(call));
    epas_call_reply(call);
}

static void status_confirm(struct epas_call *call, const char *element, const char *value)
{
    const char *wanted =
        epas_call_text(call, xml_node_child(call->envelope.operation, element, NULL));
    xml_builder_open(&call->out, "epas:status");
    epas_call_close_status(
        call,
        strcmp(wanted, value) == 0
            ? (struct epas_status){EPAS_OK, "success"}
            : (struct epas_status){EPAS_REFUSED, "An administrator sets this for all users"});
    epas_call_reply(call);
}

void epas_status_set_phone_preference(struct epas_call *call)
{
    status_confirm(call, "include-phone-presence", status_phone_preference(call));
}

void epas_status_set_privacy_policy(struct epas_call *call)
{
    status_confirm(call, "default-policy", epas_rules_policy(call));
}
