/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_probe.h"

#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_probe.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "cluster/services/telephony/telephony_sync.h"

enum { TELEPHONY_PROBE_TIMEOUT_MS = 10000 };

/* ---- What uds_tokens relies on, from the last step to the first (telephony_token.h) ----- */

/* Ends the probe and returns NULL unless it is to go on. */
static struct http_client *telephony_probe_continue(struct object_probe *probe, bool is_passed)
{
    struct http_client *client = telephony_sync_client(services_context_of(probe->call));

    if (is_passed && client)
        return client;
    if (is_passed)
        (void)object_probe_step(probe, "connect", false, "this node is stopping");
    object_probe_finish(probe);
    return NULL;
}

static void telephony_probe_token_answered(const struct http_client_response *response,
                                           void *arg)
{
    struct object_probe *probe = arg;

    if (response->outcome != HTTP_CLIENT_ANSWERED)
        (void)object_probe_step(probe, "false-token", false, "UDS does not answer: %s",
                                response->error);
    else if (telephony_remote_is_refusal(response))
        (void)object_probe_step(probe, "false-token", true,
                                "UDS refuses a random token (HTTP status %d)",
                                response->status);
    else
        (void)object_probe_step(probe, "false-token", false,
                                "UDS answers a random token with HTTP status %d, not 401 or "
                                "403, so it cannot verify tokens",
                                response->status);
    object_probe_finish(probe);
}

static void telephony_probe_users_listed(const struct telephony_remote_reply *reply, void *arg)
{
    struct object_probe *probe = arg;
    const char *user = reply->result ? telephony_remote_pick_user(reply->result, "") : NULL;

    if (user)
        (void)object_probe_step(probe, "users", true, "AXL lists users, such as %.128s", user);
    else
        (void)object_probe_step(
            probe, "users", false, "%s",
            reply->result ? "AXL lists no user with whom UDS could be tested" : reply->reason);
    struct http_client *client = telephony_probe_continue(probe, user != NULL);
    if (client)
        telephony_remote_present(client, probe->object, user,
                                 telephony_remote_false_token(SPAN(""), &probe->call->arena),
                                 telephony_probe_token_answered, probe);
}

static void telephony_probe_nobody_answered(const struct telephony_remote_reply *reply,
                                            void *arg)
{
    struct object_probe *probe = arg;
    const char *failure =
        reply->result ? "AXL answers getUser for a random user ID without the fault 5007"
                      : reply->reason;

    (void)object_probe_step(probe, "unknown-user", reply->is_not_found, "%s",
                            reply->is_not_found ? "AXL reports a random user ID as not found"
                                                : failure);
    struct http_client *client = telephony_probe_continue(probe, reply->is_not_found);
    if (client)
        telephony_remote_list_users(client, probe->object, telephony_probe_users_listed, probe);
}

/* ---- AXL -------------------------------------------------------------------------------- */

static void telephony_probe_answered(const struct telephony_remote_reply *reply, void *arg)
{
    static const struct {
        enum telephony_remote_status failure;
        const char *name, *text;
    } steps[] = {
        {TELEPHONY_REMOTE_UNREACHABLE, "connect", "it answers, with a trusted certificate"},
        {TELEPHONY_REMOTE_REFUSED, "login", "it does not refuse the AXL user"},
        {TELEPHONY_REMOTE_UNSUPPORTED, "read", "its AXL service answers as expected"},
    };
    struct object_probe *probe = arg;
    bool is_passed = true;

    for (size_t i = 0; is_passed && i < COUNT_OF(steps); i++) {
        is_passed = reply->status != steps[i].failure;
        (void)object_probe_step(probe, steps[i].name, is_passed, "%s",
                                is_passed ? steps[i].text : reply->reason);
    }
    const Admin__TelephonyCluster *cluster = probe->object;
    struct http_client *client =
        telephony_probe_continue(probe, is_passed && cluster->uds_tokens);
    if (client)
        telephony_remote_get_user(client, cluster,
                                  telephony_remote_false_token(SPAN(""), &probe->call->arena),
                                  telephony_probe_nobody_answered, probe);
}

void telephony_probe_test(struct rpc_call *call, const Admin__TelephonyClusterRequest *request)
{
    struct object_probe *probe = object_probe_begin(call, &kinds_telephony_cluster);

    (void)request;
    if (!probe)
        return;
    const Admin__TelephonyCluster *cluster = probe->object;
    struct http_client *client = telephony_sync_client(services_context_of(call));
    probe->server = cluster->address;
    if (cluster->learned_from[0])
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "test that hub",
                      "%s is learned from the ILS hub %s", cluster->name,
                      cluster->learned_from);
    else if (!client)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "this node is stopping");
    else
        telephony_remote_ask(client, cluster, telephony_remote_sync_operation(cluster), "",
                             TELEPHONY_PROBE_TIMEOUT_MS, telephony_probe_answered, probe);
}
