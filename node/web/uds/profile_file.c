/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/profile_file.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/telephony/service_profile.h"
#include "node/web/uds/uds_cors.h"
#include "proto/http/http_params.h"
#include "proto/xml/xml_builder.h"
#include "replication/replica.h"

#define PROFILE_FILE_SUFFIX ".cnf.xml"

enum { PROFILE_FILE_IM_PORT = 8443 };

bool profile_file_url(struct strbuf *out, const struct node_config *node,
                      const struct httpd_request *request, const Admin__ServiceProfile *profile)
{
    const bool has_tls = node->listeners.profiles.is_enabled;
    const struct node_config_listener *listener =
        has_tls ? &node->listeners.profiles : &node->listeners.profiles_http;
    if (request->public_url)
        strbuf_add_text(out, request->public_url);
    else if (!listener->is_enabled)
        return false;
    else
        http_params_origin(out, has_tls ? "https" : "http",
                           node_config_url_host(node, listener, request->local_address),
                           listener->port);
    strbuf_printf(out, "/SP%s" PROFILE_FILE_SUFFIX,
                  !profile || profile->is_default ? "Default" : profile->uuid);
    return true;
}

/* All three ranks are written; those without a server have empty elements. */
static void profile_write_servers(struct xml_builder *out,
                                  const struct service_profile_servers *servers,
                                  uint32_t default_port, const char *default_protocol)
{
    static const char *const ranks[KINDS_TELEPHONY_RANKS] = {"Primary", "Backup1", "Backup2"};
    for (size_t i = 0; i < KINDS_TELEPHONY_RANKS; i++) {
        const bool is_set = i < servers->count;
        const uint32_t port = servers->at[i].port ? servers->at[i].port : default_port;
        const char *protocol = is_set ? servers->at[i].protocol : "";
        char digits[DECIMAL_SIZE];
        xml_builder_open(out, ranks[i]);
        xml_builder_leaf(out, "Address", is_set ? servers->at[i].host : "");
        xml_builder_leaf_span(out, "Port",
                              is_set && port ? decimal_write(port, digits) : SPAN(""));
        xml_builder_leaf(out, "Protocol", is_set && !protocol[0] ? default_protocol : protocol);
        xml_builder_close(out);
    }
}

static int profile_write_file(struct xml_builder *out, const struct web_context *context,
                              const Admin__ServiceProfile *profile, struct arena *arena)
{
    const struct statedb_view *view = replica_view(context->replica);
    const bool is_central = context->node->kind == NODE_CONFIG_CENTRAL;
    xml_builder_declaration(out);
    xml_builder_open(out, "serviceProfile");
    xml_builder_leaf(out, "Name", profile ? profile->name : "");
    for (const struct kinds_telephony_section *s = kinds_telephony_sections; s->type; s++) {
        const bool is_im = s == kinds_telephony_sections;
        struct service_profile_servers servers;
        const int rc =
            is_im ? service_profile_im_servers(view, profile, is_central, arena, &servers)
                  : service_profile_section(view, profile, s, arena, &servers);
        if (rc < 0)
            return rc;
        xml_builder_open(out, s->file_name);
        profile_write_servers(out, &servers, is_im ? PROFILE_FILE_IM_PORT : 0,
                              is_im ? "HTTPS" : "");
        if (strcmp(s->file_name, "Directory") == 0) {
            xml_builder_leaf_bool(out, "UseUDS", servers.count == 0);
            xml_builder_leaf_bool(out, "UseUserCredential", true);
        }
        xml_builder_close(out);
    }
    return 0;
}

static void profile_serve_jabber_config(struct httpd_request *request)
{
    const struct web_context *context = request->context;
    const Admin__JabberConfig *file = NULL;
    const int rc =
        OBJECT_READ(replica_view(context->replica), kinds_telephony_jabber_config,
                    span_from(request->message.path, 1), &request->message.arena, &file);
    uds_cors_allow(request, context);
    if (rc == 1)
        httpd_reply(request, 200, "application/xml", span_text(file->content));
    else if (rc == 0)
        httpd_reply_text(request, 404, "Not Found");
    else
        httpd_reply_text(request, 500, "The store cannot be read");
}

static void profile_serve_file(struct httpd_request *request)
{
    const struct web_context *context = request->context;
    const struct statedb_view *view = replica_view(context->replica);
    const struct span id = span_first(request->rest, span_index(request->rest, '.'));
    const bool is_default = span_is(id, "Default");
    struct arena *arena = &request->message.arena;
    CLEANUP(xml_builder_done) struct xml_builder out = {0};
    Admin__ServiceProfile *profile = NULL;
    if (!span_is(span_from(request->rest, id.size), PROFILE_FILE_SUFFIX)) {
        profile_serve_jabber_config(request);
        return;
    }
    uds_cors_allow(request, context);
    int rc = is_default
                 ? service_profile_default(view, arena, &profile)
                 : OBJECT_FIND(view, kinds_telephony_profile, "uuid", id, arena, &profile);
    struct service_profile_servers inherited = {0};
    if (rc == 0 && is_default)
        rc = service_profile_im_servers(view, NULL, context->node->kind == NODE_CONFIG_CENTRAL,
                                        arena, &inherited);
    if (rc == 0 && inherited.count == 0)
        httpd_reply_text(request, 404,
                         is_default ? "There is no default service profile"
                                    : "There is no such service profile");
    else if (rc < 0 || profile_write_file(&out, context, profile, arena) < 0)
        httpd_reply_text(request, 500, "The store cannot be read");
    else
        httpd_reply(request, 200, "application/xml", xml_builder_finish(&out));
}

static const struct httpd_route profile_routes[] = {
    {.method = "GET", .path = "/SP*", .handle = profile_serve_file},
    {.method = "GET", .path = "/*", .handle = profile_serve_jabber_config},
    {0},
};

const struct web_service profile_file_service = {.name = "profile", .routes = profile_routes};
