/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_discovery.h"

#include "base/util/cleanup.h"
#include "cluster/cluster.h"
#include "cluster/ha/observed_state.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/ils/ils_directory.h"
#include "cluster/services/peering/peer_user.h"
#include "node/web/uds/uds_remote.h"
#include "proto/http/http_params.h"

void uds_discovery_version(struct uds_call *call)
{
    uds_call_begin(call, "versionInformation");
    xml_builder_leaf(&call->out, "version", WEB_CONTEXT_API_VERSION);
    xml_builder_open(&call->out, "capabilities");
    xml_builder_leaf_bool(&call->out, "usersResourceAuthEnabled", call->search_needs_login);
    uds_call_finish(call);
}

/* Clients try the servers in order, so nodes that are down come last. */
void uds_discovery_servers(struct uds_call *call)
{
    struct topology topology;
    if (topology_read(call->view, call->arena, &topology) < 0) {
        uds_call_fail_store(call);
        return;
    }
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *nodes = cluster_nodes(call->context->cluster);
    for (size_t i = 0; i < topology.count; i++) {
        const struct cluster_node *observed = observed_state_find(nodes, topology.nodes[i].id);
        if (observed)
            topology.nodes[i].is_closed = observed->is_down;
    }
    uds_call_begin(call, "servers");
    for (int closed = 0; closed <= 1; closed++)
        for (size_t i = 0; i < topology.count; i++)
            if (topology.nodes[i].is_closed == closed)
                xml_builder_leaf(&call->out, "server", topology.nodes[i].address);
    uds_call_finish(call);
}

/* ---- clusterUser ------------------------------------------------------------------------ */

static void uds_write_home_cluster(struct uds_call *call, const Admin__EndUser *user,
                                   const char *node)
{
    struct xml_builder *out = &call->out;
    xml_builder_attr(out, "uri", uds_call_user_url(call, user, ""));
    xml_builder_attr(out, "version", SPAN(WEB_CONTEXT_API_VERSION));
    xml_builder_close(out);
    xml_builder_open(out, "homeCluster");
    xml_builder_attr(out, "serversUri", uds_call_url(call, "servers"));
    xml_builder_text(out, span_text(node));
    xml_builder_close(out);
    xml_builder_open(out, "homeClusterDetails");
    xml_builder_leaf_bool(out, "selfProvisioningSecureMode", false);
    xml_builder_leaf_bool(out, "adminProvisionMode", false);
}

static void uds_begin_found_at(struct uds_call *call, const char *host, uint16_t port)
{
    CLEANUP(strbuf_done) struct strbuf base = {0};

    uds_call_begin(call, "clusterUser");
    http_params_origin(&base, "https", host, port);
    strbuf_add_text(&base, UDS_CALL_ROOT);
    call->base = arena_text(call->arena, strbuf_span(&base));
    xml_builder_open(&call->out, "result");
    xml_builder_attr(&call->out, "found", SPAN("true"));
}

/* Our own attributes, for the web client. */
static void uds_write_peer(struct uds_call *call, const struct directory_home *home)
{
    const Peering__HomeInfo *info = directory_home_info(home->peer);
    const char *url = info ? public_url_clean(info->public_url, call->arena) : "";
    const struct directory_home_servers web = directory_home_servers(home, DIRECTORY_HOME_WEB);
    CLEANUP(strbuf_done) struct strbuf origin = {0};

    if (!home->is_reachable)
        xml_builder_attr(&call->out, "unreachable", span_text(home->peer->name));
    if (url[0])
        xml_builder_attr(&call->out, "publicUrl", span_text(url));
    if (!info || web.count == 0)
        return;
    http_params_origin(&origin, "https", web.at[0].host, web.at[0].port);
    xml_builder_attr(&call->out, "webUrl", strbuf_span(&origin));
}

static void uds_answer_with_peer(struct uds_call *call, const struct directory_home *home)
{
    const struct directory_home_servers servers =
        directory_home_servers(home, DIRECTORY_HOME_SERVICES);

    if (servers.count == 0) {
        uds_call_fail(call, 503, directory_home_text(home, call->arena));
        return;
    }
    uds_begin_found_at(call, servers.at[0].host, servers.at[0].port);
    uds_write_peer(call, home);
    uds_write_home_cluster(call, peer_user_of_entry(home->entry, call->arena),
                           servers.at[0].host);
    uds_call_finish(call);
}

/* Answers if the user is at home in a cluster of the ILS network. */
static bool uds_answer_with_ils(struct uds_call *call, unsigned keys, struct span name)
{
    Admin__EndUser user = ADMIN__END_USER__INIT;
    struct ils_home home;

    if (!ils_directory_find(call->view, keys, name, call->arena, &home))
        return false;
    user.name = arena_text(call->arena, span_text(home.user_id));
    uds_begin_found_at(call, home.node->client_host, (uint16_t)home.node->services_port);
    uds_write_home_cluster(call, &user, home.node->client_host);
    uds_call_finish(call);
    return true;
}

static const char *uds_first_node(const struct uds_call *call, const struct topology *topology)
{
    size_t at = 0; /* the publisher, or the next node while it takes no clients */
    while (at < topology->count && topology->nodes[at].is_closed)
        at++;
    return at < topology->count ? topology->nodes[at].address : call->request->local_address;
}

void uds_discovery_cluster_user(struct uds_call *call)
{
    static const struct {
        const char *parameter;
        unsigned ils_keys;
    } lookups[] = {{"username", ILS_DIRECTORY_USER_ID},
                   {"email", ILS_DIRECTORY_MAIL},
                   {"useridentifier", ILS_DIRECTORY_USER_ID | ILS_DIRECTORY_MAIL}};
    struct directory_home home = {0};
    struct topology topology;
    struct span name = SPAN_NONE;
    size_t given = 0;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < COUNT_OF(lookups); i++) {
        struct span value;
        if (http_params_find(call->request->message.query, lookups[i].parameter, call->arena,
                             &value) != 1 ||
            value.size == 0)
            continue;
        name = value;
        given = i;
        rc = directory_home_find(call->view, value, call->arena, &home);
    }
    if (span_is_none(name)) {
        uds_call_fail(call, 400, "give username, email or useridentifier, once and in UTF-8");
        return;
    }
    if (rc == DIRECTORY_HOME_PEER) {
        uds_answer_with_peer(call, &home);
        return;
    }
    const Admin__EndUser *user = home.user;
    const bool is_found = user && uds_call_is_home(user);
    const bool is_central = call->context->node->kind == NODE_CONFIG_CENTRAL;
    if (rc < 0 || (is_found && topology_read(call->view, call->arena, &topology) < 0)) {
        uds_call_fail_store(call);
        return;
    }
    if (!is_central && !is_found &&
        (uds_answer_with_ils(call, lookups[given].ils_keys, name) ||
         uds_remote_ask(call, lookups[given].parameter, name)))
        return;
    uds_call_begin(call, "clusterUser");
    xml_builder_open(&call->out, "result");
    xml_builder_attr(&call->out, "found", is_found ? SPAN("true") : SPAN("false"));
    if (is_found && is_central && user->im_enabled) /* our own, for the web client */
        xml_builder_attr(&call->out, "imAddress", span_text(user->address));
    if (is_found)
        uds_write_home_cluster(call, user, uds_first_node(call, &topology));
    uds_call_finish(call);
}

/* ---- Options ---------------------------------------------------------------------------- */

/* The choices for phone settings. There are no phones here, so most lists are empty. */
static const struct {
    const char *name;
    const char *const *options; /* pairs of value and name, ended by NULL */
} uds_option_lists[] = {
    {"installedLocales", (const char *const[]){"1", "English United States", NULL}},
    {"models", (const char *const[]){NULL}},
    {"timeZones", (const char *const[]){NULL}},
    {"timeOfDay", (const char *const[]){NULL}},
    {"dayOfWeek", (const char *const[]){NULL}},
};
enum { UDS_OPTION_LISTS = COUNT_OF(uds_option_lists) };

void uds_discovery_options(struct uds_call *call)
{
    uds_call_begin(call, "options");
    for (size_t i = 0; i < UDS_OPTION_LISTS; i++) {
        CLEANUP(strbuf_done) struct strbuf path = {0};
        strbuf_printf(&path, "options/%s", uds_option_lists[i].name);
        xml_builder_open(&call->out, uds_option_lists[i].name);
        xml_builder_attr(&call->out, "uri", uds_call_url(call, path.data));
        xml_builder_close(&call->out);
    }
    uds_call_finish(call);
}

void uds_discovery_option_list(struct uds_call *call)
{
    const struct span name = span_from(call->request->rest, sizeof("options/") - 1);
    for (size_t i = 0; i < UDS_OPTION_LISTS; i++) {
        if (!span_is(name, uds_option_lists[i].name))
            continue;
        uds_call_begin(call, uds_option_lists[i].name);
        for (const char *const *o = uds_option_lists[i].options; *o; o += 2) {
            xml_builder_open(&call->out, "option");
            xml_builder_leaf(&call->out, "value", o[0]);
            xml_builder_leaf(&call->out, "name", o[1]);
            xml_builder_close(&call->out);
        }
        uds_call_finish(call);
        return;
    }
    uds_call_fail(call, 404, "there is no such list of options");
}

void uds_discovery_phone_services(struct uds_call *call)
{
    uds_call_begin(call, "phoneServices");
    uds_call_finish(call);
}
