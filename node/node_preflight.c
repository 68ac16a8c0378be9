/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_preflight.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "admin/access/access_trust.h"
#include "base/net/listener.h"
#include "base/net/tls_context.h"
#include "base/net/tls_psk.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "node/node_ports.h"
#include "node/xmpp/c2s/c2s.h"

bool node_preflight_files(const struct node_config *config, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(access_trust_done) struct access_trust trust = {0};
    struct tls_context *contexts[C2S_LISTENER_COUNT] = {0};
    int rc = node_ports_open_tls(config, contexts, &why);
    if (rc == 0 && tls_context_not_after(contexts[0]) < (int64_t)(wallclock_us() / 1000000))
        strbuf_printf(out, "%s: warning: the certificate has expired\n", config->tls.cert);
    for (size_t i = 0; i < C2S_LISTENER_COUNT; i++)
        tls_context_free(contexts[i]);
    if (rc == 0)
        rc = access_trust_open(&trust, config->tls.admin_ca, &why);
    if (rc < 0)
        strbuf_printf(out, "%s: tls: %s\n", config->file, strbuf_span(&why).ptr);
    const char *secret = config->formation.secret_file;
    if (rc == 0 && secret[0] && (rc = tls_psk_load(secret, &why)) < 0)
        strbuf_printf(out, "%s: formation.secret_file: %s: %s\n", config->file, secret,
                      strbuf_span(&why).ptr);
    return rc >= 0;
}

/* A missing directory is not an error if the node can create it; systemd creates the default
 * ones. */
static bool preflight_directory(const struct node_config *config, const char *key,
                                const char *path, const char *managed, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf nearest = {0};
    struct stat st;
    strbuf_printf(&nearest, "%s%s", path[0] == '/' ? "/" : "./", path + (path[0] == '/'));
    int rc = stat(nearest.data, &st);
    if (rc != 0 && errno == ENOENT && span_has_prefix(span_text(path), span_text(managed)))
        return true;
    while (rc != 0 && errno == ENOENT && strlen(nearest.data) > 1) {
        char *slash = strrchr(nearest.data, '/');
        slash[slash == nearest.data] = '\0';
        rc = stat(nearest.data, &st);
    }
    if (rc == 0 && S_ISDIR(st.st_mode) && access(nearest.data, W_OK | X_OK) == 0)
        return true;
    strbuf_printf(out, "%s: %s: %s: %s\n", config->file, key, nearest.data,
                  strerrordesc_np(rc == 0 && !S_ISDIR(st.st_mode) ? ENOTDIR : errno));
    return false;
}

/* Returns whether the admin socket's path is usable. */
static bool preflight_socket(const struct node_config *config, bool *ret_is_running,
                             struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    node_config_socket(config, &path);
    if (path.size >= sizeof(address.sun_path)) {
        strbuf_printf(out, "%s: run_dir: the socket path %s is longer than %zu bytes\n",
                      config->file, path.data, sizeof(address.sun_path) - 1);
        return false;
    }
    memcpy(address.sun_path, path.data, path.size);
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    *ret_is_running =
        fd >= 0 && (connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 ||
                    errno == EACCES || errno == EAGAIN);
    if (fd >= 0)
        (void)close(fd);
    return true;
}

static const char *preflight_bound(const struct node_config_listener *l)
{
    return strchr(l->bind, ' ') ? l->address : l->bind;
}

static bool preflight_overlap(const struct node_config_listener *a,
                              const struct node_config_listener *b)
{
    return a->is_enabled && b->is_enabled && a->port == b->port && a->port != 0 &&
           (strcmp(preflight_bound(a), preflight_bound(b)) == 0 ||
            strspn(a->bind, "0.:") == strlen(a->bind) ||
            strspn(b->bind, "0.:") == strlen(b->bind));
}

static bool preflight_listeners(const struct node_config *config, bool is_running,
                                struct strbuf *out)
{
#define PREFLIGHT_LISTENER(name)                                                               \
    {                                                                                          \
        #name, &config->listeners.name                                                         \
    }
    const struct {
        const char *key;
        const struct node_config_listener *listener;
    } all[] = {PREFLIGHT_LISTENER(admin),         PREFLIGHT_LISTENER(link),
               PREFLIGHT_LISTENER(xmpp),          PREFLIGHT_LISTENER(xmpps),
               PREFLIGHT_LISTENER(web),           PREFLIGHT_LISTENER(component),
               PREFLIGHT_LISTENER(services),      PREFLIGHT_LISTENER(profiles),
               PREFLIGHT_LISTENER(profiles_http), PREFLIGHT_LISTENER(sip),
               PREFLIGHT_LISTENER(sips),          PREFLIGHT_LISTENER(pws),
               PREFLIGHT_LISTENER(pws_http),      PREFLIGHT_LISTENER(sip_wss),
               PREFLIGHT_LISTENER(public_web)};
    const size_t count = config->role == NODE_CONFIG_WITNESS ? 2 : COUNT_OF(all);
    bool is_good = true;
    for (size_t i = 0; i < count; i++) {
        const struct node_config_listener *l = all[i].listener;
        const char *level = l->is_optional ? "warning: " : "";
        for (size_t k = 0; k < i; k++)
            if (preflight_overlap(l, all[k].listener)) {
                strbuf_printf(out, "%s: %slisteners.%s and listeners.%s both use port %u\n",
                              config->file, level, all[k].key, all[i].key, (unsigned)l->port);
                is_good = is_good && l->is_optional;
            }
        const int rc = l->is_enabled ? listener_probe(l->bind, (uint16_t)l->port) : 0;
        if (rc == 0 || (rc == UV_EADDRINUSE && is_running))
            continue;
        if (rc == UV_EADDRNOTAVAIL) {
            strbuf_printf(out,
                          "%s: listeners.%s: %s is not an address of this machine\n%s: %s\n",
                          config->file, all[i].key, preflight_bound(l), config->file,
                          strcmp(preflight_bound(l), config->addresses[0]) == 0
                              ? "behind NAT, set `listen` to a local address or to \"::\" "
                                "(presencectl setup --listen)"
                              : "correct `listen` or the listener's `address`; for admin, "
                                "`public: true` follows the node's addresses");
            return false;
        }
        /* The service may have CAP_NET_BIND_SERVICE. */
        strbuf_printf(out, "%s: %slisteners.%s: cannot listen on %s port %u: %s\n",
                      config->file, rc == UV_EACCES ? "warning: " : level, all[i].key, l->bind,
                      (unsigned)l->port, uv_strerror(rc));
        is_good = is_good && (l->is_optional || rc == UV_EACCES);
    }
    return is_good;
}

static void preflight_addresses(const struct node_config *config, struct strbuf *out)
{
    const char *second = strchr(config->listeners.services.bind, ' ');
    if (second && listener_probe(second + 1, 0) < 0)
        strbuf_printf(
            out, "%s: warning: %s is not an address of this machine, and gets no listeners\n",
            config->file, second + 1);
    if (config->is_unresolved)
        strbuf_printf(out,
                      "%s: warning: %s does not resolve; until it does, %s is advertised\n",
                      config->file, config->host, config->addresses[0]);
    else if (config->host[0] && strcmp(config->host, "localhost") != 0 &&
             strncmp(config->addresses[0], "127.", 4) == 0)
        strbuf_printf(out,
                      "%s: warning: %s resolves to %s, which other machines cannot reach; see "
                      "/etc/hosts\n",
                      config->file, config->host, config->addresses[0]);
}

bool node_preflight_machine(const struct node_config *config, struct strbuf *out)
{
    bool is_running = false;
    bool is_good =
        preflight_directory(config, "data_dir", config->data_dir, "/var/lib/presenced/", out);
    is_good &= preflight_directory(config, "run_dir", config->run_dir, "/run/presenced/", out);
    is_good &= preflight_socket(config, &is_running, out);
    is_good &= preflight_listeners(config, is_running, out);
    preflight_addresses(config, out);
    if (!config->listeners.names_sip && config->role != NODE_CONFIG_WITNESS)
        strbuf_printf(out,
                      "%s: note: SIP without TLS is off, so phones, gateways and trunks cannot "
                      "use port %u; to change or confirm that, set listeners.sip.enabled\n",
                      config->file, (unsigned)config->listeners.sip.port);
    return is_good;
}
