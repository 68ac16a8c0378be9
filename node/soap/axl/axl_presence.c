/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_presence.h"

#include "cluster/services/config/node_config.h"
#include "cluster/services/object/object_store.h"
#include "node/soap/axl/axl_object.h"
#include "node/soap/axl/axl_server.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "replication/read/read.h"

static void presence_get_version(struct axl_call *call)
{
    axl_call_begin(call);
    xml_builder_leaf(&call->out, "version", AXL_CALL_VERSION);
    axl_call_finish(call);
}

/* A central cluster knows its telephony clusters only by their publishers. */
static void presence_get_cluster(struct axl_call *call)
{
    const struct axl_servers *servers = axl_server_load(call);
    if (!servers)
        return;
    const bool is_central = call->context->node->kind == NODE_CONFIG_CENTRAL;
    struct xml_builder *out = &call->out;

    axl_call_begin(call);
    xml_builder_open(out, "ServerInformation");
    xml_builder_open(out, "cupservernames");
    for (size_t i = 0; is_central && i < servers->topology.count; i++)
        xml_builder_leaf(out, "servername", servers->topology.nodes[i].address);
    xml_builder_close(out);
    xml_builder_open(out, "cucmservernames");
    for (size_t i = 0; !is_central && i < servers->topology.count; i++)
        xml_builder_leaf(out, "servername", servers->topology.nodes[i].address);
    int rc = 0;
    OBJECT_EACH (kinds_telephony_cluster, cluster, axl_call_view(call), &rc)
        xml_builder_leaf(out, "servername", cluster->address);
    if (rc < 0)
        axl_call_fail_store(call, rc);
    else
        axl_call_finish(call);
}

/* ---- getContactList --------------------------------------------------------------------- */

static bool presence_wants_watchers(const struct axl_call *call)
{
    return strcmp(axl_call_child_text(call->arguments, "contactType"), "watcherOnly") == 0;
}

/* One contactInfo for each group. A watcher sees the user, but is not seen. */
static bool presence_add_contact(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct axl_call *call = arg;
    const bool is_watcher = row->is_from && !row->is_to && !row->is_pending_out;

    if (presence_wants_watchers(call) ? !is_watcher : !row->is_listed)
        return true;
    for (size_t i = 0; i == 0 || i < row->n_groups; i++) {
        xml_builder_open(&call->out, "contactInfo");
        xml_builder_leaf_span(&call->out, "contact", contact);
        xml_builder_leaf(&call->out, "nickName", row->name);
        xml_builder_leaf(&call->out, "groupName", row->n_groups ? row->groups[i] : "");
        xml_builder_close(&call->out);
    }
    return true;
}

static void presence_list_contacts(struct axl_call *call, const void *object)
{
    const Admin__EndUser *user = object;

    axl_call_begin(call);
    const int rc =
        read_roster(axl_call_view(call), span_text(user->address), presence_add_contact, call);
    if (rc < 0)
        axl_call_fail_store(call, rc);
    else
        axl_call_finish(call);
}

static void presence_get_contacts(struct axl_call *call)
{
    const char *user = axl_call_require(call, "userid");
    if (!user)
        return;
    const char *type = axl_call_child_text(call->arguments, "contactType");

    call->audited_operation = "AXL/getContactList";
    call->audited_field = "userid";
    call->audited_value = user;
    if (call->inquiry.caller.role < RPC_ROLE_HELPDESK)
        axl_call_refuse(call, 403, "contact lists need more than read-only AXL access");
    else if (type[0] && strcmp(type, "normal") != 0 && !presence_wants_watchers(call))
        (void)axl_call_fail(call, AXL_INVALID_VALUE,
                            "contactType must be normal or watcherOnly");
    else
        axl_object_ask(call, &kinds_directory_user, "Get", user, presence_list_contacts);
}

const struct axl_operation axl_presence_operations[] = {
    {"getCUPVersion", presence_get_version},
    {"getClusterInfo", presence_get_cluster},
    {"getContactList", presence_get_contacts},
    {0},
};
