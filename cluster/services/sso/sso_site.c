/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/sso/sso_site.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/ldap/ldap_auth.h"
#include "cluster/services/restore/restore_record.h"
#include "proto/auth/sso/saml_metadata.h"
#include "proto/http/edge_prefix.h"
#include "proto/http/http_params.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read.h"

const Admin__SingleSignOn *sso_site_settings(const struct statedb_view *view,
                                             struct arena *arena)
{
    Admin__SingleSignOn *settings = NULL;
    if (OBJECT_READ(view, kinds_sso_settings, SPAN(OBJECT_SINGLETON_NAME), arena, &settings) ==
        1)
        return settings;
    settings = OBJECT_NEW(kinds_sso_settings, arena);
    settings->provider = arena_text(arena, SPAN("(unreadable)"));
    settings->console = settings->only = true;
    return settings;
}

/* Adds a URL, normalized as browsers do: lower case up to the path, and without the default
 * port. */
static const char *site_add_url(struct sso_site *site, const char *origin, const char *path,
                                struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf url = {0};
    struct span text = span_text(object_rules_fold(span_text(origin), arena));
    if (text.size > 4 && span_is(span_from(text, text.size - 4), ":443"))
        text.size -= 4;
    strbuf_printf(&url, "%.*s%s", SPAN_ARG(text), path);
    for (size_t i = 0; i < site->url_count; i++)
        if (strcmp(site->urls[i], url.data) == 0)
            return site->urls[i];
    return site->urls[site->url_count++] = arena_text(arena, strbuf_span(&url));
}

static const char *site_add_host(struct sso_site *site, const char *host, unsigned port,
                                 const char *path, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf origin = {0};
    http_params_origin(&origin, "https", host, port);
    return site_add_url(site, origin.data, path, arena);
}

static void site_add_nodes(struct sso_site *site, const struct node_config *node,
                           const struct topology *topology, const char *domain,
                           const Admin__RemoteAccess *edge, struct arena *arena)
{
    const unsigned port = node->listeners.services.port;
    for (size_t i = 0; i < topology->count; i++) {
        CLEANUP(strbuf_done) struct strbuf name = {0};
        const char *url = site_add_host(site, topology->nodes[i].address, port, "", arena);
        if (!site->own_url && strcmp(topology->nodes[i].name, node->name) == 0)
            site->own_url = url;
        /* As `presencectl dns` names it. */
        strbuf_printf(&name, "%s.%s", topology->nodes[i].name, domain);
        (void)site_add_host(site, name.data, port, "", arena);
    }
    site->inside_count = site->url_count;
    for (size_t i = 0; edge->host[0] && i < topology->count; i++) {
        CLEANUP(strbuf_done) struct strbuf prefix = {0};
        edge_prefix_write(&prefix, domain, topology->nodes[i].address, port);
        const char *url = site_add_host(site, edge->host, edge->https_port, prefix.data, arena);
        if (strcmp(topology->nodes[i].name, node->name) == 0)
            site->own_edge_url = url;
    }
}

int sso_site_read(const struct statedb_view *view, const struct node_config *node,
                  struct arena *arena, struct sso_site *ret_site)
{
    CLEANUP(strbuf_done) struct strbuf urn = {0};
    const struct span name = SPAN(OBJECT_SINGLETON_NAME);
    const Admin__SingleSignOn *settings = sso_site_settings(view, arena);
    Admin__RemoteAccess *edge = NULL;
    READ_OWNED Store__ClusterRow *cluster = NULL;
    struct topology topology;
    *ret_site = (struct sso_site){.settings = settings};
    if (OBJECT_READ(view, kinds_sso_key, name, arena, &ret_site->key) < 0 ||
        OBJECT_READ(view, kinds_sso_edge, name, arena, &edge) != 1 ||
        topology_read(view, arena, &topology) < 0 || read_cluster(view, &cluster) != 1)
        return ERR_STORAGE;
    strbuf_add_text(&urn, "urn:presenced:");
    const struct span id = restore_record_deployment_id(view, arena);
    for (size_t i = 0; i < id.size; i++)
        strbuf_printf(&urn, "%02x", (uint8_t)id.ptr[i]);
    ret_site->entity_id =
        settings->entity_id[0] ? settings->entity_id : arena_text(arena, strbuf_span(&urn));
    ret_site->urls =
        arena_zeroed(arena, (settings->n_base_urls + 3 * topology.count + 2) * sizeof(char *));
    for (size_t i = 0; i < settings->n_base_urls; i++)
        (void)site_add_url(ret_site, settings->base_urls[i], "", arena);
    ret_site->own_url = ret_site->urls[0];
    site_add_nodes(ret_site, node, &topology, cluster->domain, edge, arena);
    const char *public_url = public_url_read(view, arena);
    if (public_url[0])
        (void)site_add_url(ret_site, public_url, "", arena);
    return ret_site->own_url ? 0 : ERR_NOT_FOUND;
}

char **sso_site_endpoints(const struct sso_site *site, const char *path, struct arena *arena)
{
    char **urls = arena_zeroed(arena, site->url_count * sizeof(char *));
    for (size_t i = 0; i < site->url_count; i++) {
        urls[i] = arena_printf(arena, "%s%s", site->urls[i], path);
    }
    return urls;
}

const char *sso_site_metadata(const struct sso_site *site, struct arena *arena)
{
    return saml_metadata_write_service(site->entity_id, site->key->certificate,
                                       sso_site_endpoints(site, SSO_SITE_SAML_PATH, arena),
                                       site->url_count, arena);
}

struct span sso_site_host(const char *url)
{
    static const char scheme[] = "https://";
    if (strncmp(url, scheme, sizeof(scheme) - 1) != 0)
        return SPAN("");
    const char *host = url + sizeof(scheme) - 1, *rest = host;
    if (*rest == '[') {
        rest += 1 + strspn(rest + 1, "0123456789abcdefABCDEF:.");
        if (*rest++ != ']')
            return SPAN("");
    } else {
        rest +=
            strspn(rest, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.");
    }
    const struct span found = span_of(host, (size_t)(rest - host));
    if (*rest == ':')
        rest += 1 + strspn(rest + 1, "0123456789");
    return !*rest || *rest == '/' ? found : SPAN("");
}

const char *sso_site_find_host(const struct sso_site *site, struct span host)
{
    for (size_t i = 0; host.size && i < site->inside_count; i++) {
        const struct span known = sso_site_host(site->urls[i]);
        if (known.size == host.size && strncasecmp(known.ptr, host.ptr, host.size) == 0)
            return site->urls[i];
    }
    return NULL;
}

bool sso_site_allows_admin_password(const struct statedb_view *view, struct span address)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__SingleSignOn *sso = sso_site_settings(view, &arena);
    if (directory_sync_has_password(view, address))
        return false;
    return !sso->provider[0] || !sso->console ||
           (sso->recovery_login && sso_site_is_recovery_user(view, address));
}

bool sso_site_is_recovery_user(const struct statedb_view *view, struct span address)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__EndUser *user = NULL;
    return directory_user_role(view, address) == RPC_ROLE_ADMIN &&
           directory_user_by_address(view, address, &arena, &user) == 1 &&
           !user->scim_password &&
           !(user->ldap_directory[0] && ldap_auth_is_enabled(view, user->ldap_directory));
}
