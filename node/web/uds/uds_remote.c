/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_remote.h"

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/http/http_client.h"
#include "cluster/services/ils/ils_store.h"
#include "cluster/services/object/object_store.h"
#include "proto/http/http_params.h"
#include "proto/xml/xml_document.h"

enum {
    UDS_REMOTE_CLUSTERS_MAX = 16, /* further clusters are not queried */
    UDS_REMOTE_LOOKUPS_MAX = 32,  /* concurrent lookups */
    UDS_REMOTE_TIMEOUT_MS = 3000,
    UDS_REMOTE_ANSWER_MAX = 16 << 10,
};

struct uds_remote {
    struct http_client *client;
    size_t lookup_count;
};

struct uds_lookup {
    struct uds_remote *remote;
    struct uds_call *call; /* NULL: answered */
    size_t open_count;
    struct uds_remote_query {
        struct uds_lookup *lookup;
        const char *cluster; /* in the call's arena */
    } queries[UDS_REMOTE_CLUSTERS_MAX];
    const char *silent; /* a cluster that gave no answer, and so may be the home */
};

/* Answers the call if the remote cluster has found the user. */
static void uds_remote_pass_on(struct uds_lookup *lookup, struct span body)
{
    struct uds_call *call = lookup->call;
    struct xml_node *root = NULL;
    const char *error = NULL;

    if (xml_document_parse(body, call->arena, &root, &error) < 0)
        return;
    const struct xml_node *result = xml_node_child(root, "result", NULL);
    const struct xml_node *home = xml_node_child(root, "homeCluster", NULL);
    if (!result || !home || !span_is(xml_node_attr(result, "found"), "true") ||
        !span_has_prefix(xml_node_attr(result, "uri"), SPAN("https://")))
        return;
    uds_call_begin(call, "clusterUser");
    xml_builder_open(&call->out, "result");
    xml_builder_attr(&call->out, "found", SPAN("true"));
    xml_builder_attr(&call->out, "uri", xml_node_attr(result, "uri"));
    xml_builder_attr(&call->out, "version", xml_node_attr(result, "version"));
    xml_builder_close(&call->out);
    xml_builder_open(&call->out, "homeCluster");
    xml_builder_attr(&call->out, "serversUri", xml_node_attr(home, "serversUri"));
    xml_builder_text(&call->out, xml_node_first_text(home));
    uds_call_finish(STEAL(lookup->call));
}

static void uds_remote_answered(const struct http_client_response *response, void *arg)
{
    const struct uds_remote_query *query = arg;
    struct uds_lookup *lookup = query->lookup;

    if (response->outcome != HTTP_CLIENT_ANSWERED || response->status == 429 ||
        response->status >= 500)
        lookup->silent = query->cluster;
    if (response->outcome != HTTP_CLIENT_ANSWERED)
        log_debug("uds: a remote cluster does not answer", LOG_STR("why", response->error));
    else if (lookup->call && response->status == 200)
        uds_remote_pass_on(lookup, response->body);
    if (--lookup->open_count > 0)
        return;
    if (lookup->call && lookup->silent) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        strbuf_printf(&text, "the cluster %s is unreachable, and may be the user's home",
                      lookup->silent);
        uds_call_fail(lookup->call, 503, text.data);
    } else if (lookup->call) {
        uds_call_begin(lookup->call, "clusterUser");
        xml_builder_open(&lookup->call->out, "result");
        xml_builder_attr(&lookup->call->out, "found", SPAN("false"));
        uds_call_finish(lookup->call);
    }
    lookup->remote->lookup_count--;
    free(lookup);
}

static void uds_remote_send(struct uds_lookup *lookup, const Admin__RemoteCluster *cluster,
                            const char *parameter, struct span name)
{
    static const char *const headers[] = {"Presenced-Forwarded: true", NULL};
    CLEANUP(strbuf_done) struct strbuf url = {0};
    const struct uds_call *call = lookup->call;

    http_params_origin(&url, "https", cluster->address, (uint16_t)cluster->port);
    strbuf_printf(&url, UDS_CALL_ROOT "clusterUser?%s=", parameter);
    http_params_encode(&url, name);
    const struct http_client_request request = {
        .url = url.data,
        .headers = headers,
        .body = SPAN_NONE,
        .ca = span_text(cluster->ca_certificate[0]
                            ? cluster->ca_certificate
                            : ils_store_config(call->view, call->arena)->ca_certificate),
        .timeout_ms = UDS_REMOTE_TIMEOUT_MS,
        .response_max = UDS_REMOTE_ANSWER_MAX};
    struct uds_remote_query *query = &lookup->queries[lookup->open_count++];
    *query = (struct uds_remote_query){lookup, cluster->name};
    http_client_send(lookup->remote->client, &request, uds_remote_answered, query);
}

bool uds_remote_ask(struct uds_call *call, const char *parameter, struct span name)
{
    Admin__RemoteCluster **all = NULL;
    size_t total = 0, count = 0;

    if (http_msg_find(&call->request->message, "presenced-forwarded").size > 0 ||
        OBJECT_ALL(call->view, kinds_ils_remote, call->arena, &all, &total) < 0)
        return false;
    for (size_t i = 0; i < total && count < UDS_REMOTE_CLUSTERS_MAX; i++)
        if (all[i]->uds)
            all[count++] = all[i];
    if (count == 0)
        return false;
    if (call->remote->lookup_count == UDS_REMOTE_LOOKUPS_MAX) {
        uds_call_fail(call, 503, "too many lookups wait for remote clusters");
        return true;
    }
    struct uds_lookup *lookup = mem_zeroed(1, sizeof(*lookup));
    *lookup = (struct uds_lookup){.remote = call->remote, .call = call};
    call->remote->lookup_count++;
    for (size_t i = 0; i < count; i++)
        uds_remote_send(lookup, all[i], parameter, name);
    return true;
}

struct uds_remote *uds_remote_new(struct loop *loop)
{
    struct uds_remote *remote = mem_zeroed(1, sizeof(*remote));
    remote->client = http_client_new(loop);
    return remote;
}

void uds_remote_free(struct uds_remote *remote)
{
    http_client_free(remote->client);
    free(remote);
}
