/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/config/node_config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <unistd.h>

#include "base/sys/settings.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/config/node_keys.h"
#include "cluster/services/config/node_yaml.h"
#include "proto/auth/address.h"

/* ---- Validation and defaults beyond the key table ---------------------------------------- */

static bool is_node_name(const char *name)
{
    const size_t size = strlen(name);
    const size_t label = strcspn(name, ".");
    return label > 0 && strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.") == size &&
           name[0] != '-' && name[label - 1] != '-' &&
           (label == size || strspn(name, "0123456789.") < size);
}

static bool is_site_name(const char *name)
{
    return strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") ==
           strlen(name);
}

static bool is_ip_address(const char *text)
{
    uint8_t bytes[16];
    return inet_pton(AF_INET, text, bytes) == 1 || inet_pton(AF_INET6, text, bytes) == 1;
}

static bool is_any_address(const char *address)
{
    static const uint8_t zeroes[16];
    uint8_t bytes[16] = {0};
    return (inet_pton(AF_INET, address, bytes) == 1 ||
            inet_pton(AF_INET6, address, bytes) == 1) &&
           memcmp(bytes, zeroes, sizeof(bytes)) == 0;
}

/* A text of only digits and dots is a mistyped IPv4 address, not a host name. */
static bool is_host_name(const char *text)
{
    const size_t size = strlen(text);
    return strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.") ==
               size &&
           strspn(text, "0123456789.") < size;
}

struct config_reader {
    struct node_config config;
    node_config_resolve_fn resolve;
    char wildcard[NODE_CONFIG_ADDRESS_SIZE]; /* a wildcard first entry; only for listening */
};

const char *node_config_add_address(struct node_config *config, const char *address)
{
    for (size_t i = 0; i < config->address_count; i++)
        if (strcmp(config->addresses[i], address) == 0)
            return NULL;
    if (config->address_count == NODE_CONFIG_ADDRESSES_MAX)
        return "exceeds the limit of 16 addresses";
    (void)snprintf(config->addresses[config->address_count++], NODE_CONFIG_ADDRESS_SIZE,
                   "%.45s", address);
    return NULL;
}

/* Adds one entry of `addresses`. Returns NULL or an error text. */
static const char *config_add_entry(void *arg, struct span text)
{
    struct config_reader *reader = arg;
    struct node_config *config = &reader->config;
    char copy[NODE_CONFIG_DOMAIN_SIZE] = "";
    if (text.size < sizeof(copy))
        memcpy(copy, text.ptr, text.size);
    if (is_any_address(copy)) {
        if (config->address_count == 0)
            (void)snprintf(reader->wildcard, sizeof(reader->wildcard), "%s",
                           strchr(copy, ':') ? "::" : "0.0.0.0");
        return NULL;
    }
    if (is_ip_address(copy))
        return node_config_add_address(config, copy);
    if (!reader->resolve || !is_host_name(copy))
        return "is not an IP address or a host name";
    if (text.size > 0 && copy[text.size - 1] == '.')
        copy[text.size - 1] = '\0';
    if (strlen(copy) > HOST_PORT_HOST_MAX)
        return "is longer than 253 characters";
    if (config->address_count == 0 && !config->host[0])
        memcpy(config->host, copy, sizeof(copy));
    return reader->resolve(copy, config);
}

/* Adds one entry of `seeds`. Its port is 0 if it names none, until config_complete(). */
static const char *config_add_seed(void *arg, struct span text)
{
    struct node_config *config = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    const char *copy = arena_text(&arena, text);
    const Peering__Endpoint *endpoint = host_port_parse(copy, &arena);
    if (!endpoint || strlen(copy) != text.size || is_any_address(endpoint->host) ||
        !(is_ip_address(endpoint->host) || is_host_name(endpoint->host)))
        return "is not HOST, HOST:PORT or [IPV6]:PORT";
    if (config->seed_count == NODE_CONFIG_SEEDS_MAX)
        return "exceeds the limit of 32 seeds";
    struct node_config_seed *seed = &config->seeds[config->seed_count++];
    const bool has_port = strcmp(copy, endpoint->host) != 0 && copy[text.size - 1] != ']';
    (void)snprintf(seed->host, sizeof(seed->host), "%s", endpoint->host);
    seed->port = has_port ? (uint16_t)endpoint->port : 0;
    return NULL;
}

#define CONFIG_TRY_AGAIN "cannot be resolved now: the name server does not answer"

/* IPv4 comes first, so that the node's first address does not depend on the resolver's order.
 */
static const char *config_resolve(const char *host, struct node_config *config)
{
    static const int families[] = {AF_INET, AF_INET6};
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    const char *wrong = NULL;
    const int rc = getaddrinfo(host, NULL, &hints, &found);
    if (rc != 0)
        return rc == EAI_AGAIN ? CONFIG_TRY_AGAIN : "is not in DNS or /etc/hosts";
    for (size_t i = 0; i < 2; i++)
        for (const struct addrinfo *a = found; a && !wrong; a = a->ai_next) {
            char text[NODE_CONFIG_ADDRESS_SIZE];
            if (a->ai_family == families[i] &&
                getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof(text), NULL, 0,
                            NI_NUMERICHOST) == 0 &&
                is_ip_address(text) && !is_any_address(text))
                wrong = node_config_add_address(config, text);
        }
    freeaddrinfo(found);
    return wrong;
}

/* The same for a node whose own name does not resolve yet. */
static const char *config_resolve_others(const char *host, struct node_config *config)
{
    if (strcmp(host, config->host) != 0)
        return config_resolve(host, config);
    config->is_unresolved = true;
    return NULL;
}

/* In place of the name's addresses: the listen address, or for a wildcard the machine's first
 * one that others can reach. */
static void config_add_local(struct node_config *config)
{
    struct ifaddrs *all = NULL;
    if (!is_any_address(config->listen)) {
        (void)node_config_add_address(config, config->listen);
        return;
    }
    (void)getifaddrs(&all);
    for (const struct ifaddrs *a = all; a && config->address_count == 0; a = a->ifa_next) {
        char text[NODE_CONFIG_ADDRESS_SIZE];
        if (a->ifa_addr && (a->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP &&
            getnameinfo(a->ifa_addr, sizeof(struct sockaddr_in6), text, sizeof(text), NULL, 0,
                        NI_NUMERICHOST) == 0 &&
            is_ip_address(text)) /* not link-local, which has a zone */
            (void)node_config_add_address(config, text);
    }
    freeifaddrs(all);
}

/* Validates a value that has passed its type's checks. Returns NULL or an error text. */
static const char *config_judge(void *arg, const char *key, const char *value)
{
    struct node_config *config = arg;
    const size_t size = strlen(key);
    struct address_part part;
    struct span domain;
    if (strcmp(key, "name") == 0 && !is_node_name(value))
        return "is not a valid node name: use up to 63 of a-z, 0-9 and '-'";
    if (strcmp(key, "site") == 0 && !is_site_name(value))
        return "is not a valid site name: use up to 63 of a-z, A-Z, 0-9, '-', '_' and '.'";
    if (strcmp(key, "domain") == 0 && address_domain(span_text(value), &part, &domain) < 0)
        return "is not a domain";
    CLEANUP(arena_done) struct arena arena = {0};
    if (strcmp(key, "peering.advertise") == 0 && value[0] && !host_port_parse(value, &arena))
        return "is not HOST, HOST:PORT or [IPV6]:PORT";
    if ((strcmp(key, "listen") == 0 || (size > 8 && strcmp(key + size - 8, ".address") == 0)) &&
        !is_ip_address(value))
        return "is not an IP address";
    if (span_has_prefix(span_text(key), SPAN("listeners.services.")))
        config->listeners.services.is_optional = false;
    if (span_has_prefix(span_text(key), SPAN("listeners.profiles.")))
        config->listeners.profiles.is_optional = false;
    if (span_has_prefix(span_text(key), SPAN("listeners.pws.")))
        config->listeners.pws.is_optional = false;
    if (strcmp(key, "listeners.sip.enabled") == 0)
        config->listeners.names_sip = true;
    if (span_has_prefix(span_text(key), SPAN("listeners.sips.")))
        config->listeners.sips.is_optional = false;
    if (span_has_prefix(span_text(key), SPAN("listeners.sip_wss.")))
        config->listeners.sip_wss.is_optional = false;
    return NULL;
}

/* A telephony node provisions users and serves no IM. */
static void config_apply_kind(struct node_config *config)
{
    if (config->kind != NODE_CONFIG_TELEPHONY)
        return;
    config->listeners.xmpp.is_enabled = config->listeners.xmpps.is_enabled = false;
    config->listeners.web.is_enabled = config->listeners.component.is_enabled = false;
    config->listeners.federation.is_enabled = config->listeners.federation_tls.is_enabled =
        false;
    config->listeners.pws.is_enabled = config->listeners.pws_http.is_enabled = false;
    config->listeners.sip_wss.is_enabled = false;
    config->listeners.services.is_optional = config->listeners.profiles.is_optional = false;
    if (config->limits.workers == 0)
        config->limits.workers = 1;
}

static void config_default_path(char *path, const char *above, const char *name)
{
    if (path[0] == '\0')
        (void)snprintf(path, NODE_CONFIG_PATH_SIZE, "%s/%s", above, name);
}

/* The node's first address of the other IP family, or NULL. */
static const char *config_second_address(const struct node_config *config)
{
    for (size_t i = 1; i < config->address_count; i++)
        if (!strchr(config->addresses[i], ':') != !strchr(config->addresses[0], ':'))
            return config->addresses[i];
    return NULL;
}

/* A listener without an address takes that of the model, and binds as the model does. */
static void config_default_listener(struct node_config_listener *l,
                                    const struct node_config_listener *model)
{
    if (l->address[0]) {
        memcpy(l->bind, l->address, sizeof(l->address));
        return;
    }
    memcpy(l->address, model->address, sizeof(l->address));
    memcpy(l->bind, model->bind, sizeof(l->bind));
}

static struct node_config_listener config_model(const char *address, const char *bound,
                                                const char *second)
{
    struct node_config_listener model = {0};
    (void)snprintf(model.address, sizeof(model.address), "%.45s", address);
    (void)snprintf(model.bind, sizeof(model.bind), "%.45s%s%.45s", bound, second ? " " : "",
                   second ? second : "");
    return model;
}

static void config_complete(struct node_config *config, const char *wildcard)
{
    struct node_config_listener *public[] = {
        &config->listeners.xmpp,          &config->listeners.xmpps,
        &config->listeners.link,          &config->listeners.web,
        &config->listeners.services,      &config->listeners.profiles,
        &config->listeners.profiles_http, &config->listeners.pws,
        &config->listeners.pws_http,      &config->listeners.peering,
        &config->listeners.federation,    &config->listeners.federation_tls,
        &config->listeners.public_web};
    const char *address = wildcard[0] && !config->listen[0] ? wildcard : config->addresses[0];
    const char *bound = config->listen[0] ? config->listen : address;
    const char *second =
        wildcard[0] || config->listen[0] ? NULL : config_second_address(config);
    const struct node_config_listener outside = config_model(address, bound, second);
    config->name[strcspn(config->name, ".")] = '\0';
    config_apply_kind(config);
    const uint32_t link_port = config->listeners.link.port;
    for (size_t i = 0; i < config->seed_count; i++)
        if (config->seeds[i].port == 0)
            config->seeds[i].port = (uint16_t)(link_port ? link_port : 7500);
    config_default_path(config->data_dir, "/var/lib/presenced", config->name);
    config_default_path(config->run_dir, "/run/presenced", config->name);
    for (size_t i = 0; i < COUNT_OF(public); i++)
        config_default_listener(public[i], &outside);
    config_default_listener(&config->listeners.sip, &config->listeners.xmpp);
    config_default_listener(&config->listeners.sips, &config->listeners.xmpp);
    config_default_listener(&config->listeners.sip_wss, &config->listeners.sips);
    /* A node file that turns sips off or moves it need not name this listener too. With another
     * port, several nodes may share the address. */
    if ((!config->listeners.sips.is_enabled || config->listeners.sips.port != 5061) &&
        config->listeners.sip_wss.is_optional)
        config->listeners.sip_wss.is_enabled = false;
    /* By default the admin listener binds to loopback. So does the component listener, which
     * has no TLS. */
    const bool is_loopback = strncmp(bound, "127.", 4) == 0;
    const char *own = is_loopback ? bound : "127.0.0.1";
    const struct node_config_listener inside =
        config_model(own, own, !is_loopback && strchr(outside.bind, ':') ? "::1" : NULL);
    config_default_listener(&config->listeners.admin,
                            config->listeners.admin.is_public ? &outside : &inside);
    config_default_listener(&config->listeners.component, &inside);
}

static void config_release(struct node_config **config)
{
    node_config_free(*config);
}

int node_config_parse(const char *file, struct span text, struct node_config **ret_config,
                      struct strbuf *ret_faults)
{
    return node_config_parse_with(file, text, NULL, NULL, ret_config, ret_faults);
}

int node_config_parse_with(const char *file, struct span text, node_config_resolve_fn resolve,
                           char *const *environment, struct node_config **ret_config,
                           struct strbuf *ret_faults)
{
    struct config_reader *reader = mem_zeroed(1, sizeof(*reader));
    CLEANUP(config_release) struct node_config *config = &reader->config;
    reader->resolve = resolve;
    settings_reset(&node_keys_table, config);
    (void)snprintf(config->file, sizeof(config->file), "%s", file);
    /* These listeners are optional unless node.yaml configures them, so that the node still
     * starts if their ports are in use. */
    config->listeners.services.is_optional = config->listeners.profiles.is_optional = true;
    config->listeners.sips.is_optional = true;
    config->listeners.pws.is_optional = config->listeners.sip_wss.is_optional = true;

    static const char *const required[] = {"name", "addresses", "tls.cert", "tls.key", NULL};
    const struct node_yaml schema = {
        .table = &node_keys_table,
        .values = config,
        .lists = {{"addresses", config_add_entry}, {"seeds", config_add_seed}},
        .environment = environment,
        .judge = config_judge,
        .required = required,
        .faults_max = NODE_CONFIG_FAULTS_MAX,
    };
    const int rc = node_yaml_read(&schema, file, text, ret_faults);
    if (rc < 0 && config->role == NODE_CONFIG_WITNESS && !config->tls.cert[0])
        strbuf_printf(ret_faults,
                      "%s: a witness needs tls.cert and tls.key for its admin listener; "
                      "a self-signed certificate will do\n",
                      file);
    if (rc < 0)
        return rc;
    if (config->is_unresolved && !config->listen[0])
        return ERR_INVALID;
    if (config->is_unresolved && config->address_count == 0)
        config_add_local(config);
    if (config->address_count == 0) {
        strbuf_printf(ret_faults,
                      "%s: addresses: other nodes and clients cannot reach a wildcard "
                      "address; list this machine's IP address or host name\n",
                      file);
        return ERR_INVALID;
    }
    if (config->formation.secret_file[0] &&
        (config->seed_count == 0 || !config->domain[0] || !config->listeners.link.is_enabled)) {
        strbuf_printf(ret_faults,
                      "%s: formation.secret_file needs domain, and seeds that list every node, "
                      "and the link listener\n",
                      file);
        return ERR_INVALID;
    }
    config_complete(config, reader->wildcard);
    *ret_config = STEAL(config);
    return 0;
}

int node_config_read(const char *file, struct node_config **ret_config,
                     struct strbuf *ret_faults)
{
    CLEANUP(cleanup_close) const int fd = open(file, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        const int rc = -errno;
        strbuf_printf(ret_faults, "%s: %s\n", file, strerror(-rc));
        return rc;
    }
    CLEANUP(strbuf_done) struct strbuf text = {0};
    for (;;) {
        char *buffer = strbuf_reserve(&text, 4096);
        const ssize_t size = read(fd, buffer, 4096);
        if (size < 0 && errno == EINTR)
            continue;
        if (size < 0) {
            const int rc = -errno;
            strbuf_printf(ret_faults, "%s: %s\n", file, strerror(-rc));
            return rc;
        }
        if (size == 0)
            break;
        text.size += (size_t)size;
        text.data[text.size] = '\0';
        if (text.size > NODE_CONFIG_FILE_MAX) {
            strbuf_printf(ret_faults, "%s: larger than %d bytes\n", file,
                          (int)NODE_CONFIG_FILE_MAX);
            return ERR_TOO_BIG;
        }
    }
    CLEANUP(strbuf_done) struct strbuf faults = {0}, ignored = {0};
    const int rc = node_config_parse_with(file, strbuf_span(&text), config_resolve, environ,
                                          ret_config, &faults);
    if (rc == 0 || node_config_parse_with(file, strbuf_span(&text), config_resolve_others,
                                          environ, ret_config, &ignored) == 0)
        return 0;
    strbuf_add(ret_faults, strbuf_span(&faults));
    if (ignored.size == 0)
        strbuf_printf(ret_faults, "%s: with `listen`, a node starts before its name resolves\n",
                      file);
    return strstr(strbuf_span(&faults).ptr, CONFIG_TRY_AGAIN) ? ERR_TIMEOUT : rc;
}

void node_config_free(struct node_config *config)
{
    free(CONTAINER_OF_OR_NULL(config, struct config_reader, config));
}

size_t node_config_link_addresses(const struct node_config *config,
                                  const char *ret_addresses[NODE_CONFIG_ADDRESSES_MAX])
{
    const char *first = config->listeners.link.address;
    size_t count = 0;
    if (!is_any_address(first))
        ret_addresses[count++] = first;
    for (size_t i = 0; i < config->address_count && count < NODE_CONFIG_ADDRESSES_MAX; i++)
        if (strcmp(config->addresses[i], first) != 0)
            ret_addresses[count++] = config->addresses[i];
    return count;
}

bool node_config_bind_address(const struct node_config_listener *listener, bool is_ipv6,
                              char ret_address[NODE_CONFIG_ADDRESS_SIZE])
{
    for (const char *at = listener->bind; *at; at += strspn(at, " ")) {
        const size_t size = strcspn(at, " ");
        (void)snprintf(ret_address, NODE_CONFIG_ADDRESS_SIZE, "%.*s", (int)size, at);
        if ((strchr(ret_address, ':') != NULL) == is_ipv6)
            return true;
        at += size;
    }
    ret_address[0] = '\0';
    return false;
}

const char *node_config_client_address(const struct node_config *config)
{
    const struct node_config_listener *listener =
        config->listeners.xmpp.is_enabled ? &config->listeners.xmpp : &config->listeners.xmpps;
    if (config->kind == NODE_CONFIG_TELEPHONY)
        listener = &config->listeners.services;
    if (config->role == NODE_CONFIG_WITNESS || !listener->is_enabled)
        return "";
    if (!is_any_address(listener->address) &&
        strcmp(listener->address, config->addresses[0]) != 0)
        return listener->address;
    return config->host[0] ? config->host : config->addresses[0];
}

const char *node_config_url_host(const struct node_config *config,
                                 const struct node_config_listener *listener, const char *local)
{
    const bool is_any = is_any_address(listener->address);
    if (!is_any && strcmp(listener->address, config->addresses[0]) != 0)
        return listener->address;
    if (config->host[0])
        return config->host;
    return is_any || (local && strchr(listener->bind, ' ')) ? local : listener->address;
}

static bool is_loopback_address(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0;
}

void node_config_console_url(const struct node_config *config, char *ret_url, size_t size)
{
    const struct node_config_listener *admin = &config->listeners.admin;
    const char *host = node_config_url_host(config, admin, config->addresses[0]);
    const int length =
        snprintf(ret_url, size, strchr(host, ':') ? "https://[%s]:%u/" : "https://%s:%u/", host,
                 (unsigned)admin->port);
    if (!admin->is_enabled || admin->port == 0 || (size_t)length >= size ||
        (is_loopback_address(admin->address) && !is_loopback_address(config->addresses[0])))
        ret_url[0] = '\0';
}

const char *node_config_kind_name(const struct node_config *config)
{
    return config->kind == NODE_CONFIG_TELEPHONY ? "telephony" : "central";
}

void node_config_socket(const struct node_config *config, struct strbuf *out)
{
    strbuf_printf(out, "%s/admin.sock", config->run_dir);
}
