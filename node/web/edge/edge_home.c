/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/edge/edge_home.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/ils/ils_directory.h"
#include "node/auth/auth_token.h"
#include "proto/http/edge_prefix.h"
#include "proto/http/http_params.h"
#include "replication/replica.h"

bool edge_home_applies(const struct web_context *web, struct httpd_request *request)
{
    CLEANUP(strbuf_done) struct strbuf domain = {0};

    return edge_prefix_is_domain(request->prefix, &domain) &&
           ils_store_is_active(
               ils_store_config(replica_view(web->replica), &request->message.arena)->role);
}

static const char *home_prefix(struct httpd_request *request, const char *host, unsigned port)
{
    CLEANUP(strbuf_done) struct strbuf domain = {0}, prefix = {0};

    if (!edge_prefix_is_domain(request->prefix, &domain))
        return NULL;
    edge_prefix_write(&prefix, domain.data, host, port);
    return arena_text(&request->message.arena, strbuf_span(&prefix));
}

static const Peering__Endpoint *home_of_name(const struct statedb_view *view, struct span name,
                                             struct arena *arena)
{
    Admin__EndUser *user = NULL;
    struct ils_home home = {0};

    if (directory_user_find(view, name, arena, &user) != 1 || !user->home_cluster ||
        user->disabled)
        (void)ils_directory_find(view, ILS_DIRECTORY_USER_ID | ILS_DIRECTORY_MAIL, name, arena,
                                 &home);
    return home.node;
}

static const Peering__Endpoint *home_of_token(const struct web_context *web, struct span text,
                                              struct arena *arena)
{
    const struct ils_network network = ils_store_read(replica_view(web->replica), arena);
    struct auth_token token = {0};

    if (network.own)
        (void)auth_token_verify(auth_service_keyring(web->auth), JWT_TOKEN_ACCESS, text, arena,
                                &token);
    for (size_t i = 0; token.unknown_key && i < network.count; i++) {
        const Peering__IlsMember *member = network.rows[i]->member;
        if (network.rows[i] != network.own && member->issuer[0] &&
            span_is(jwt_key_issuer(span_text(token.unknown_key)), member->issuer))
            return ils_directory_server(member);
    }
    return NULL;
}

const char *edge_home_of_query(const struct web_context *web, struct httpd_request *request)
{
    static const char *const parameters[] = {"email", "username", "useridentifier"};
    const struct statedb_view *view = replica_view(web->replica);
    struct arena *arena = &request->message.arena;
    const Peering__Endpoint *node = NULL;
    struct span name;

    if (!edge_home_applies(web, request))
        return NULL;
    for (size_t i = 0; !node && i < COUNT_OF(parameters); i++)
        if (http_params_find(request->message.query, parameters[i], arena, &name) == 1)
            node = home_of_name(view, name, arena);
    return node ? home_prefix(request, node->client_host, node->services_port)
                : home_prefix(request, node_config_client_address(web->node),
                              web->node->listeners.services.port);
}

const char *edge_home_of_credentials(const struct web_context *web,
                                     struct httpd_request *request)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct http_params_authorization header = http_params_authorization_parse(
        http_msg_find(&request->message, "authorization"), &arena);
    const Peering__Endpoint *node = NULL;

    if (header.scheme == HTTP_PARAMS_BASIC)
        node = home_of_name(replica_view(web->replica), header.user, &arena);
    else if (header.scheme == HTTP_PARAMS_BEARER)
        node = home_of_token(web, header.secret, &arena);
    return node ? home_prefix(request, node->client_host, node->services_port) : NULL;
}
