/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_probe.h"

#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_probe.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "cluster/services/telephony/telephony_sync.h"

enum { TELEPHONY_PROBE_TIMEOUT_MS = 10000 };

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
    object_probe_finish(probe);
}

void telephony_probe_test(struct rpc_call *call, const ProtobufCMessage *request)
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
