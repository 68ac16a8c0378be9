/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_component.h"

#include <openssl/crypto.h>

#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_domain.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/peer/apply_component.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"
#include "replication/read/read_version.h"
#include "replication/read/routing.h"
#include "replication/replica.h"

#define COMPONENT_MASK "(hidden)"

bool admin_component_is(const char *name)
{
    return span_has_prefix(span_text(name), SPAN(ROUTING_SETTING));
}

static Admin__Setting *component_make(struct rpc_call *call, struct span name)
{
    Admin__Setting *setting = RPC_MESSAGE_NEW(&call->arena, admin__setting);
    setting->name = arena_text(&call->arena, name);
    setting->current_name = setting->name;
    setting->value = UNCONST(COMPONENT_MASK);
    setting->is_secret = true;
    setting->help = UNCONST("Secret of the component that serves this domain.");
    setting->is_set = true;
    (void)read_version(services_context_view(call), STORE__PRECONDITION__KIND__SETTING,
                       setting->name, &setting->version);
    return setting;
}

void admin_component_get(struct rpc_call *call, const char *name)
{
    READ_OWNED Store__SettingRow *row = NULL;
    if (read_setting(replica_view(services_context_of(call)->replica), name, &row) < 1) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl setting list",
                      "unknown component");
        return;
    }
    OPENSSL_cleanse(row->value, strlen(row->value));
    rpc_call_finish(call, &component_make(call, span_text(name))->base);
}

int admin_component_list(struct rpc_call *call, Admin__ListSettingsResponse *list)
{
    size_t left = ADMIN_COMPONENT_MAX;
    int rc = 0;
    READ_EACH (read_settings, it, replica_view(services_context_of(call)->replica), &rc) {
        if (span_has_prefix(it.name, SPAN(ROUTING_SETTING)) && left > 0) {
            left--;
            list->settings[list->n_settings++] = component_make(call, it.name);
        }
    }
    return rc;
}

/* Whether the domain is the cluster's own or that of one of its services. */
static bool component_is_ours(struct span domain, struct span ours)
{
    static const char *const services[] = {"", READ_ROOM_SERVICE, "upload."};
    for (size_t i = 0; i < COUNT_OF(services); i++) {
        const struct span service = span_text(services[i]);
        if (span_has_prefix(domain, service) &&
            span_equal(span_from(domain, service.size), ours))
            return true;
    }
    return false;
}

/* Why the domain cannot be a component's, or NULL. */
static const char *component_fault(struct rpc_call *call, struct span domain)
{
    struct address_part part;
    struct span prepared;
    const char *ours = directory_account_domain(call);
    if (address_domain(domain, &part, &prepared) < 0 || !span_equal(prepared, domain))
        return "the component name must be a lower-case domain";
    if (ours &&
        (component_is_ours(domain, span_text(ours)) ||
         directory_domain_is_served(replica_view(services_context_of(call)->replica), domain)))
        return "the cluster serves this domain itself";
    return NULL;
}

static void component_was_set(struct rpc_call *call, const Store__Result *result)
{
    const char *name = call->user;
    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        rpc_call_finish(call, &component_make(call, span_text(name))->base);
    else
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the name or the secret is too long");
}

void admin_component_set(struct rpc_call *call, const Admin__SetSettingRequest *request)
{
    const struct span name = span_text(request->name);
    const char *fault = component_fault(call, span_from(name, sizeof(ROUTING_SETTING) - 1));
    const size_t size = strlen(request->value);
    if (!fault && size > 0 && size < ADMIN_COMPONENT_SECRET_MIN)
        fault = "the secret must have at least 8 characters";
    if (!fault && (strcmp(request->value, COMPONENT_MASK) == 0 ||
                   strcmp(request->value, "(secret)") == 0))
        fault = "that is the mask of the secret; it was not changed";
    if (fault) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT,
                      "presencectl setting set component.gateway.example", "%s", fault);
        return;
    }
    Store__SettingSet body = STORE__SETTING_SET__INIT;
    body.name = request->name;
    body.value = request->value;
    call->user = request->name;
    services_propose_expect(call, STORE__PRECONDITION__KIND__SETTING, request->name,
                            request->version);
    services_propose(call, STORE_COMMAND(SETTING_SET, setting_set, &body), component_was_set);
}

void admin_component_check(struct check_report *report)
{
    const struct statedb_view *view = replica_view(report->services->replica);
    int rc = 0;

    READ_EACH (read_settings, it, view, &rc) {
        if (!span_has_prefix(it.name, SPAN(ROUTING_SETTING)))
            continue;
        const struct span domain = span_from(it.name, strlen(ROUTING_SETTING));
        const Store__PeerQueueRow *queue =
            read_peer_queue(view, apply_component_queue(domain), &report->arena);
        if (queue && queue->count >= ADMIN_COMPONENT_BACKLOG)
            check_report_add(report, "federation.component", CHECK_REPORT_WARN,
                             "check that it is connected, and answers pings (XEP-0199)",
                             "the component %.*s has not confirmed %u stanzas",
                             SPAN_ARG(domain), queue->count);
    }
    if (rc < 0)
        check_report_add(report, "federation.component", CHECK_REPORT_WARN,
                         "presencectl check disk", "the components cannot be read");
}
