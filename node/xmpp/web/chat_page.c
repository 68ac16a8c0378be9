/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/web/chat_page.h"

#include <inttypes.h>

#include "base/util/cleanup.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/guest/guest_plan.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/push/push_device.h"
#include "node/im/core/im.h"
#include "node/xmpp/c2s/c2s.h"
#include "node/xmpp/iq/iq_upload.h"
#include "proto/http/data_image.h"
#include "proto/http/url_place.h"
#include "proto/rpc/object/kinds_branding.h"
#include "proto/rpc/object/kinds_telephony.h"

#define CHAT_HOST_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-."

enum { CHAT_HOSTS_MAX = 128, CHAT_HOST_SIZE_MAX = 253 };

struct chat_hosts {
    struct chat_host {
        const char *name;
        unsigned port;          /* of UDS and OAuth */
        unsigned cluster;       /* the same number for the nodes of one cluster */
        bool has_oauth;         /* that cluster may log the page in */
    } at[CHAT_HOSTS_MAX], next; /* next: cluster and has_oauth of those being added */
    size_t count;
};

struct chat_site {
    struct chat_hosts nodes;     /* the names of this cluster's nodes, or its public URL */
    struct chat_hosts telephony; /* the telephony clusters' nodes or public URLs; not for the
                                    edge proxy's clients */
    struct chat_hosts edge;      /* the proxy, only for clients outside */
    struct arena *arena;
    unsigned services_port, web_port;
    bool is_public;
};

/* Takes only what is safe in JSON and valid in a policy, which has no form for IPv6. */
static void chat_add_host(struct chat_hosts *hosts, const char *name, unsigned port,
                          struct arena *arena)
{
    const size_t size = strspn(name, CHAT_HOST_BYTES);
    if (size == 0 || size > CHAT_HOST_SIZE_MAX || name[size] || hosts->count == CHAT_HOSTS_MAX)
        return;
    for (size_t i = 0; i < hosts->count; i++)
        if (strcmp(hosts->at[i].name, name) == 0 && hosts->at[i].port == port)
            return;
    hosts->at[hosts->count] = hosts->next;
    hosts->at[hosts->count].name = arena_text(arena, span_of(name, size));
    hosts->at[hosts->count++].port = port;
}

/* Returns its port, or 0 if the URL is empty. */
static unsigned chat_add_url(struct chat_hosts *hosts, const char *url, struct arena *arena)
{
    struct url_place place;
    if (!url_place_parse(span_text(url), 0, &place))
        return 0;
    chat_add_host(hosts, arena_text(arena, place.host), place.port, arena);
    return place.port;
}

/* The first server of every cluster comes first, so that the limit drops only further ones. */
static int chat_add_clusters(const struct statedb_view *view, struct chat_site *site)
{
    struct chat_hosts *hosts = &site->telephony;
    Admin__TelephonyCluster **all = NULL;
    size_t count = 0;
    const int rc = OBJECT_ALL(view, kinds_telephony_cluster, site->arena, &all, &count);
    for (size_t i = 0; rc >= 0 && i < 2 * count; i++) {
        const size_t number = i < count ? i : i - count;
        const Admin__TelephonyCluster *cluster = all[number];
        hosts->next = (struct chat_host){.cluster = (unsigned)number,
                                         .has_oauth = cluster->key_count > 0};
        if (site->is_public && chat_add_url(hosts, cluster->public_url, site->arena))
            continue;
        chat_add_host(hosts, cluster->address, cluster->port, site->arena);
        for (size_t k = 0; i >= count && k < cluster->n_servers; k++)
            chat_add_host(hosts, cluster->servers[k], cluster->port, site->arena);
    }
    return MIN(rc, 0);
}

/* Returns 0 or a store error. */
static int chat_read_site(const struct c2s_config *config, const struct sockaddr_storage *peer,
                          struct http_msg *request, struct chat_site *ret_site)
{
    const struct statedb_view *view = im_view(config->im);
    const struct span host =
        span_first(request->authority, span_index(request->authority, ':'));
    const unsigned port = config->services_port;
    struct arena *arena = &request->arena;
    struct topology topology;
    int rc = topology_read(view, arena, &topology);
    if (rc < 0)
        return rc;
    *ret_site = (struct chat_site){.arena = arena,
                                   .services_port = port,
                                   .web_port = config->web_port,
                                   .is_public = edge_policy_has(peer, EDGE_PUBLIC)};
    const bool is_outside = edge_policy_has(peer, EDGE_OUTSIDE);
    const bool allows_oauth = !edge_policy_has(peer, EDGE_NO_TOKEN);
    ret_site->nodes.next.has_oauth = allows_oauth && oauth_keys_is_enabled(view);
    ret_site->edge.next.has_oauth = allows_oauth && oauth_keys_has_sources(view);
    if (ret_site->is_public) {
        ret_site->web_port =
            chat_add_url(&ret_site->nodes, public_url_read(view, arena), arena);
        return chat_add_clusters(view, ret_site);
    }
    if (!is_outside)
        chat_add_host(&ret_site->nodes, arena_text(arena, host), port, arena);
    for (size_t i = 0; i < topology.count; i++)
        chat_add_host(&ret_site->nodes, topology.nodes[i].address, port, arena);
    if (is_outside) {
        const Admin__RemoteAccess *edge = edge_policy_read(view, arena);
        chat_add_host(&ret_site->edge, edge->host, edge->https_port, arena);
        return 0;
    }
    OBJECT_EACH (kinds_telephony_service, service, view, &rc)
        if (strcmp(service->service_type, kinds_telephony_sections[0].type) == 0)
            chat_add_host(&ret_site->nodes, service->host, ret_site->services_port,
                          ret_site->arena);
    for (size_t i = 0; i < topology.count; i++) {
        CLEANUP(strbuf_done) struct strbuf name = {0};
        redirect_host(topology.nodes[i].name, topology.nodes[i].address, config->domain, &name);
        chat_add_host(&ret_site->nodes, name.data, port, arena);
    }
    return rc < 0 ? rc : chat_add_clusters(view, ret_site);
}

/* ---- site.json, manifest and logo -------------------------------------------------------- */

static void chat_write_hosts(struct strbuf *out, const char *key,
                             const struct chat_hosts *hosts)
{
    strbuf_printf(out, "\"%s\":[", key);
    for (size_t i = 0; i < hosts->count; i++)
        strbuf_printf(out, "%s{\"host\":\"%s\",\"port\":%u,\"cluster\":%u,\"hasOauth\":%s}",
                      i ? "," : "", hosts->at[i].name, hosts->at[i].port, hosts->at[i].cluster,
                      hosts->at[i].has_oauth ? "true" : "false");
    strbuf_add_text(out, "],");
}

static void chat_write_string(struct strbuf *out, struct span text)
{
    strbuf_add_byte(out, '"');
    for (size_t i = 0; i < text.size; i++) {
        if (text.ptr[i] == '"' || text.ptr[i] == '\\' || (unsigned char)text.ptr[i] < ' ')
            strbuf_printf(out, "\\u%04x", (unsigned)text.ptr[i]);
        else
            strbuf_add_byte(out, text.ptr[i]);
    }
    strbuf_add_byte(out, '"');
}

static void chat_reply(struct http_exchange *x, const char *type, const char *caching,
                       const struct strbuf *body)
{
    const struct http_msg_field fields[] = {
        {SPAN("content-type"), span_text(type)},
        {SPAN("cache-control"), span_text(caching)},
        {SPAN("x-content-type-options"), SPAN("nosniff")},
        /* An SVG logo that is opened by itself must not run scripts. */
        {SPAN("content-security-policy"),
         SPAN("default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox")}};
    http_msg_head(x, 200, fields, COUNT_OF(fields));
    http_msg_body(x, strbuf_span(body));
    http_msg_end(x, NULL, 0);
}

static const Admin__Branding *chat_branding(const struct c2s_config *config,
                                            struct arena *arena)
{
    static const Admin__Branding none = ADMIN__BRANDING__INIT;
    const Admin__Branding *stored = NULL;
    return OBJECT_READ(im_view(config->im), kinds_branding, SPAN(""), arena, &stored) == 1
               ? stored
               : &none;
}

/* The page uses the first Web Push app. */
static void chat_write_push(struct strbuf *out, const struct statedb_view *view,
                            struct arena *arena)
{
    if (!push_device_settings(view, arena)->enabled)
        return;
    OBJECT_EACH (kinds_push_app, app, view, NULL) {
        if (!app->public_key[0])
            continue;
        strbuf_add_text(out, "\"push\":{\"app\":");
        chat_write_string(out, span_text(app->name));
        strbuf_printf(out, ",\"key\":\"%s\"},", app->public_key);
        break;
    }
}

static void chat_answer_site(const struct c2s_config *config, const struct chat_site *site,
                             const struct cluster_settings *settings, struct http_exchange *x)
{
    const Admin__Branding *branding = chat_branding(config, site->arena);
    CLEANUP(strbuf_done) struct strbuf out = {0}, upload = {0};
    if (config->uploads)
        iq_upload_base(config->uploads, settings, &upload);
    strbuf_add_byte(&out, '{');
    chat_write_hosts(&out, "nodes", &site->nodes);
    chat_write_hosts(&out, "telephony", &site->telephony);
    chat_write_hosts(&out, "edge", &site->edge);
    chat_write_push(&out, im_view(config->im), site->arena);
    if (branding->logo[0])
        strbuf_printf(&out, "\"logo\":\"logo?%" PRIu64 "\",", branding->version);
    strbuf_printf(&out, "\"build\":\"%s\",\"hasCalls\":%s,\"isRelayOnly\":%s,", chat_page_build,
                  settings->has_calls ? "true" : "false",
                  settings->calls_relay_only ? "true" : "false");
    strbuf_printf(
        &out, "\"hasUploads\":%s,\"hasRooms\":%s,\"mayCreateRooms\":%s,",
        settings->upload_max ? "true" : "false", settings->has_rooms ? "true" : "false",
        settings->has_rooms && settings->rooms_create == CLUSTER_SETTINGS_CREATE_ALL ? "true"
                                                                                     : "false");
    strbuf_printf(&out, "\"hasGuests\":%s,",
                  guest_plan_rules(im_view(config->im)).is_on ? "true" : "false");
    strbuf_add_text(&out, "\"meetingUrl\":");
    chat_write_string(&out, span_text(settings->meeting_url));
    strbuf_printf(&out, ",\"hasPrivateFiles\":%s,",
                  settings->has_private_files ? "true" : "false");
    strbuf_printf(&out, "\"isPublic\":%s,\"webPort\":%u,\"nodeWebPort\":%u,\"domain\":",
                  site->is_public ? "true" : "false", site->web_port,
                  (unsigned)config->web_port);
    chat_write_string(&out, span_text(config->domain));
    strbuf_add_text(&out, ",\"upload\":");
    chat_write_string(&out, strbuf_span(&upload));
    strbuf_add_text(&out, ",\"company\":");
    chat_write_string(&out, span_text(branding->company));
    strbuf_add_text(&out, ",\"loginNotice\":");
    chat_write_string(&out, span_text(branding->login_notice));
    strbuf_add_text(&out, "}\n");
    chat_reply(x, "application/json", "no-store", &out);
}

/* Adds the app's name to the members of the static file. */
static void chat_answer_manifest(const char *company, struct span file, struct http_exchange *x)
{
    CLEANUP(strbuf_done) struct strbuf out = {0}, name = {0};
    strbuf_printf(&name, "%s%sChat", company, company[0] ? " " : "");
    strbuf_add_text(&out, "{\"name\":");
    chat_write_string(&out, strbuf_span(&name));
    strbuf_add_byte(&out, ',');
    strbuf_add(&out, span_from(file, 1));
    chat_reply(x, "application/manifest+json", "no-cache", &out);
}

/* site.json gives each version of the logo another URL. */
static void chat_answer_logo(const char *logo, struct http_exchange *x)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    const char *type = data_image_read(span_text(logo), &bytes);
    if (type)
        chat_reply(x, type, "max-age=86400", &bytes);
    else
        http_msg_answer(x, 404, "text/plain", SPAN("Not found.\n"));
}

/* ---- Files ------------------------------------------------------------------------------- */

static void chat_write_sources(struct strbuf *out, const char *scheme,
                               const struct chat_hosts *hosts)
{
    for (size_t i = 0; i < hosts->count; i++)
        strbuf_printf(out, " %s://%s:*", scheme, hosts->at[i].name);
}

/* The page fetches pictures and media itself, and shows them as blobs. */
static void chat_write_policy(struct strbuf *out, const struct chat_site *site)
{
    static const struct chat_hosts none;
    const struct chat_hosts *nodes = site->edge.count > 0 ? &none : &site->nodes;
    strbuf_add_text(out, "default-src 'none'; script-src 'self'; style-src 'self'; "
                         "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
                         "manifest-src 'self'; "
                         "img-src 'self' blob:; media-src blob:; connect-src 'self'");
    chat_write_sources(out, "wss", nodes);
    chat_write_sources(out, "https", nodes);
    chat_write_sources(out, "https", &site->telephony);
    chat_write_sources(out, "https", &site->edge);
}

static bool chat_is_redirect(struct span path)
{
    return span_is(path, "/") || span_is(path, "/chat");
}

bool chat_page_has(struct span path)
{
    return chat_is_redirect(path) || span_has_prefix(path, SPAN(CHAT_PAGE_PATH));
}

struct span chat_page_answer(const struct c2s_config *config,
                             const struct sockaddr_storage *peer, struct http_exchange *x)
{
    struct http_msg *m = &x->request;
    const struct static_file *file = static_file_find(chat_page_files, m->path);
    struct cluster_settings settings;
    struct chat_site site;
    if (cluster_settings_load(&settings, im_view(config->im)) < 0 ||
        chat_read_site(config, peer, m, &site) < 0) {
        http_msg_answer(x, 500, "text/plain", SPAN("The store cannot be read.\n"));
    } else if (!chat_page_files[0].path) {
        http_msg_answer(x, 404, "text/plain", SPAN("This build has no web client.\n"));
    } else if (!settings.has_web_chat) {
        http_msg_answer(x, 404, "text/plain",
                        SPAN("The web client is off (webchat.enabled).\n"));
    } else if (!span_is(m->method, "GET") && !span_is(m->method, "HEAD")) {
        http_msg_head(x, 405, &(struct http_msg_field){SPAN("allow"), SPAN("GET, HEAD")}, 1);
        http_msg_end(x, NULL, 0);
    } else if (chat_is_redirect(m->path)) {
        http_msg_head(x, 302, &(struct http_msg_field){SPAN("location"), SPAN(CHAT_PAGE_PATH)},
                      1);
        http_msg_end(x, NULL, 0);
    } else if (span_is(m->path, CHAT_PAGE_PATH "site.json")) {
        chat_answer_site(config, &site, &settings, x);
    } else if (span_is(m->path, CHAT_PAGE_PATH "logo")) {
        chat_answer_logo(chat_branding(config, &m->arena)->logo, x);
    } else if (file && span_is(m->path, CHAT_PAGE_PATH "manifest.json")) {
        chat_answer_manifest(chat_branding(config, &m->arena)->company, file->body, x);
    } else if (!file) {
        http_msg_answer(x, 404, "text/plain", SPAN("Not found.\n"));
    } else {
        CLEANUP(strbuf_done) struct strbuf policy = {0};
        chat_write_policy(&policy, &site);
        return static_file_begin(x, file, strbuf_span(&policy));
    }
    return SPAN_NONE;
}
