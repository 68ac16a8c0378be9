/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_remote_trunk.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/telephony/phone/phone_resolver.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "cluster/services/telephony/telephony_sync.h"
#include "proto/xml/xml_builder.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

#define SETUP_TRUNK_NAME "IM-and-Presence"

enum { SETUP_AXL_TIMEOUT_MS = 5000 };

struct trunk_setup {
    struct rpc_call *call;
    const Admin__TelephonyCluster *cluster;
    const char *tags; /* of the trunk */
    bool is_update;
    phone_remote_trunk_done_fn done;
    void *arg;
};

static void setup_trunk_answered(const struct telephony_remote_reply *reply, void *arg);

static void setup_ask_trunk(struct trunk_setup *setup)
{
    CLEANUP(xml_builder_done) struct xml_builder arguments = {0};
    struct http_client *client = telephony_sync_client(services_context_of(setup->call));

    /* Both clusters usually share a CA. An update keeps a CA that was chosen later. */
    if (!setup->is_update) {
        xml_builder_open(&arguments, "sipTrunk");
        xml_builder_leaf(&arguments, "caCertificate", setup->cluster->ca_certificate);
    }
    xml_builder_raw(&arguments, span_text(setup->tags));
    if (client)
        telephony_remote_ask(client, setup->cluster,
                             setup->is_update ? "updateSipTrunk" : "addSipTrunk",
                             xml_builder_finish(&arguments).ptr, SETUP_AXL_TIMEOUT_MS,
                             setup_trunk_answered, setup);
    else
        setup->done("its publish trunk was not set up: this node is stopping", setup->arg);
}

static void setup_trunk_answered(const struct telephony_remote_reply *reply, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf notice = {0};
    struct trunk_setup *setup = arg;

    if (reply->status == TELEPHONY_REMOTE_UNSUPPORTED && setup->is_update) {
        setup->is_update = false; /* the trunk does not exist yet */
        setup_ask_trunk(setup);
        return;
    }
    if (reply->status == TELEPHONY_REMOTE_OK)
        strbuf_add_text(&notice, "phone presence is set up on both clusters");
    else
        strbuf_printf(
            &notice,
            "phone presence is set up here, but not the publish trunk there (%s); add "
            "it there with presencectl trunk add, or in Unified CM",
            reply->reason);
    setup->done(notice.data, setup->arg);
}

static void setup_hosts_resolved(const char *unresolved, void *arg)
{
    (void)unresolved; /* the AXL request reports it */
    setup_ask_trunk(arg);
}

void phone_remote_trunk_set_up(struct rpc_call *call, const Admin__TelephonyCluster *cluster,
                               phone_remote_trunk_done_fn done, void *arg)
{
    CLEANUP(xml_builder_done) struct xml_builder tags = {0};
    struct services_context *services = services_context_of(call);
    struct trunk_setup *setup = arena_zeroed(&call->arena, sizeof(*setup));
    uint32_t count = 0;

    if (!services->node->listeners.sips.is_enabled) {
        done("its publish trunk was not set up: listeners.sips is off on this node", arg);
        return;
    }
    xml_builder_leaf(&tags, "name", SETUP_TRUNK_NAME);
    xml_builder_leaf(&tags, "transport", "tls");
    xml_builder_leaf_bool(&tags, "isPublishTrunk", true);
    xml_builder_open(&tags, "destinations");
    READ_EACH (read_node_table, it, replica_view(services->replica), NULL) {
        if (it.row->is_removed || it.row->role != STORE__NODE_ROLE__NODE_FULL ||
            it.row->n_addresses == 0)
            continue;
        const char *host =
            it.row->client_address[0] ? it.row->client_address : it.row->addresses[0];
        xml_builder_open(&tags, "destination");
        xml_builder_leaf(&tags, strchr(host, ':') ? "addressIpv6" : "addressIpv4", host);
        xml_builder_leaf_number(&tags, "port", services->node->listeners.sips.port);
        xml_builder_leaf_number(&tags, "sortOrder", ++count);
        xml_builder_close(&tags);
        if (count >= OBJECT_LIST_MAX)
            break;
    }
    *setup = (struct trunk_setup){.call = call,
                                  .cluster = cluster,
                                  .tags = arena_text(&call->arena, xml_builder_finish(&tags)),
                                  .is_update = true,
                                  .done = done,
                                  .arg = arg};
    phone_resolver_run(services, setup_hosts_resolved, setup);
}
