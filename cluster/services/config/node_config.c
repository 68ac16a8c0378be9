/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/config/node_config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <unistd.h>

#include "base/sys/settings.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/config/node_yaml.h"
#include "proto/auth/address.h"

static const char *const kinds[] = {"central", "telephony", NULL};
static const char *const roles[] = {"full", "witness", NULL};
static const char *const levels[] = {"debug", "info", "warn", "error", NULL};
static const char *const formats[] = {"auto", "logfmt", "json", NULL};

/* Help texts for the default listen addresses, which config_complete() assigns. */
#define LISTENER_FIRST "the first IPv4 and IPv6 entries of addresses"
#define LISTENER_XMPP  "the first of the xmpp listener"
#define LISTENER_HERE  "127.0.0.1"

#define LISTENER_KEYS(which, enabled, port_, what, home)                                       \
    SETTINGS_BOOL(struct node_config, listeners.which.is_enabled,                              \
                  "listeners." #which ".enabled", enabled,                                     \
                  "Enable the listener for " what "."),                                        \
        SETTINGS_TEXT(struct node_config, listeners.which.address,                             \
                      "listeners." #which ".address", "",                                      \
                      "Listen address for " what "; default " home "."),                       \
        SETTINGS_U32(struct node_config, listeners.which.port, "listeners." #which ".port",    \
                     port_, "0", "65535",                                                      \
                     "Listen port for " what "; 0 lets the kernel choose.")

static const struct settings_key node_keys[] = {
    SETTINGS_TEXT(struct node_config, name, "name", "",
                  "Name of this node, unique in the cluster; of a host name, the first label "
                  "counts; required."),
    SETTINGS_CHOICE(struct node_config, kind, "kind", "central", kinds,
                    "Kind of cluster that this node belongs to. A telephony node opens no "
                    "xmpp, xmpps, web or component listener."),
    SETTINGS_CHOICE(struct node_config, role, "role", "full", roles,
                    "Whether this node serves clients or only votes."),
    SETTINGS_TEXT(struct node_config, domain, "domain", "",
                  "Domain of the cluster; cluster init must name the same."),
    SETTINGS_TEXT(struct node_config, data_dir, "data_dir", "",
                  "Directory of the store; default /var/lib/presenced/NAME."),
    SETTINGS_TEXT(struct node_config, run_dir, "run_dir", "",
                  "Directory of admin.sock; default /run/presenced/NAME."),
    SETTINGS_TEXT(struct node_config, tls.cert, "tls.cert", "",
                  "PEM file of the certificate presented to clients, with its chain; required, "
                  "on a witness for its admin listener."),
    SETTINGS_TEXT(struct node_config, tls.key, "tls.key", "",
                  "PEM file of the certificate's private key; required."),
    SETTINGS_TEXT(struct node_config, tls.sni_dir, "tls.sni_dir", "",
                  "Directory of further certificates, NAME.pem with NAME.key, chosen by SNI."),
    SETTINGS_TEXT(struct node_config, tls.client_ca, "tls.client_ca", "",
                  "PEM file of the CA that signs users' certificates (SASL EXTERNAL)."),
    SETTINGS_TEXT(struct node_config, tls.admin_ca, "tls.admin_ca", "",
                  "PEM file of the CA that signs administrators' certificates."),
    SETTINGS_DURATION(struct node_config, tls.hsts_ms, "tls.hsts", "365d", "0s", "730d",
                      "How long browsers use only HTTPS for this node's host names, on any "
                      "port (Strict-Transport-Security); 0s omits the header."),
    LISTENER_KEYS(xmpp, "true", "5222", "XMPP with STARTTLS", LISTENER_FIRST),
    LISTENER_KEYS(xmpps, "true", "5223", "XMPP with direct TLS", LISTENER_FIRST),
    LISTENER_KEYS(web, "true", "5443", "HTTPS: WebSocket, BOSH, uploaded files",
                  LISTENER_FIRST),
    LISTENER_KEYS(component, "true", "5275", "external components (no TLS)", LISTENER_HERE),
    LISTENER_KEYS(admin, "true", "9443", "administration, metrics and health", LISTENER_HERE),
    LISTENER_KEYS(link, "true", "7500", "links between nodes", "the first entry of addresses"),
    LISTENER_KEYS(services, "true", "8443", "HTTPS: AXL, UDS, OAuth, EPASSoap", LISTENER_FIRST),
    LISTENER_KEYS(profiles, "true", "6972", "service profiles over HTTPS", LISTENER_FIRST),
    LISTENER_KEYS(profiles_http, "false", "6970", "service profiles over plain HTTP",
                  LISTENER_FIRST),
    LISTENER_KEYS(pws, "true", "8083", "the Presence Web Service over HTTPS", LISTENER_FIRST),
    LISTENER_KEYS(pws_http, "false", "8082", "the Presence Web Service over plain HTTP",
                  LISTENER_FIRST),
    LISTENER_KEYS(sip, "true", "5060", "SIP over UDP and TCP", LISTENER_XMPP),
    LISTENER_KEYS(sips, "true", "5061", "SIP over TLS", LISTENER_XMPP),
    LISTENER_KEYS(sip_wss, "true", "5063", "SIP over secure WebSocket",
                  "that of the sips listener"),
    LISTENER_KEYS(peering, "true", "7400", "peer clusters or ILS, once set up", LISTENER_FIRST),
    LISTENER_KEYS(federation, "true", "5269", "XMPP servers, while federation is enabled",
                  LISTENER_FIRST),
    LISTENER_KEYS(federation_tls, "true", "5270",
                  "XMPP servers with direct TLS, while federation is enabled", LISTENER_FIRST),
    SETTINGS_TEXT(struct node_config, peering.advertise, "peering.advertise", "",
                  "HOST[:PORT] at which peer clusters reach this node, if that is not the "
                  "listener's address."),
    SETTINGS_CHOICE(struct node_config, log.level, "log.level", "info", levels,
                    "Minimum log level."),
    SETTINGS_CHOICE(struct node_config, log.format, "log.format", "auto", formats,
                    "auto: logfmt on a terminal, else JSON."),
    SETTINGS_U32(struct node_config, limits.workers, "limits.workers", "0", "0", "256",
                 "Worker threads; 0: one per core."),
    SETTINGS_U32(struct node_config, limits.connections_max, "limits.connections_max", "100000",
                 "1", "10000000", "Maximum concurrent client connections."),
    SETTINGS_U32(struct node_config, limits.connections_per_address_max,
                 "limits.connections_per_address_max", "1000", "0", "10000000",
                 "Maximum concurrent client connections per IP address; 0: no limit."),
    SETTINGS_U32(struct node_config, limits.header_seconds, "limits.header_seconds", "60", "5",
                 "600", "Seconds that a new connection has to complete its login."),
    SETTINGS_U32(struct node_config, limits.log_entries, "limits.log_entries", "100000", "1000",
                 "100000000",
                 "Raft log entries that are always kept; see also replication.log_retention."),
    SETTINGS_BOOL(struct node_config, probe.is_enabled, "probe.enabled", "false",
                  "Whether anyone who can reach the admin listener may write test rows to the "
                  "store; for benchmarks and tests."),
};
static const struct settings_table node_table = {
    .keys = node_keys,
    .key_count = COUNT_OF(node_keys),
};

/* ---- Validation and defaults beyond the key table ---------------------------------------- */

static bool is_node_name(const char *name)
{
    const size_t size = strlen(name);
    const size_t label = strcspn(name, ".");
    return label > 0 && strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.") == size &&
           name[0] != '-' && name[label - 1] != '-' &&
           (label == size || strspn(name, "0123456789.") < size);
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
    if (config->address_count == 0)
        memcpy(config->host, copy, sizeof(copy));
    return reader->resolve(copy, config);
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

/* Validates a value that has passed its type's checks. Returns NULL or an error text. */
static const char *config_judge(void *arg, const char *key, const char *value)
{
    struct node_config *config = arg;
    const size_t size = strlen(key);
    struct address_part part;
    struct span domain;
    if (strcmp(key, "name") == 0 && !is_node_name(value))
        return "is not a valid node name: use up to 63 of a-z, 0-9 and '-'";
    if (strcmp(key, "domain") == 0 && address_domain(span_text(value), &part, &domain) < 0)
        return "is not a domain";
    CLEANUP(arena_done) struct arena arena = {0};
    if (strcmp(key, "peering.advertise") == 0 && value[0] && !host_port_parse(value, &arena))
        return "is not HOST, HOST:PORT or [IPV6]:PORT";
    if (size > 8 && strcmp(key + size - 8, ".address") == 0 && !is_ip_address(value))
        return "is not an IP address";
    if (span_has_prefix(span_text(key), SPAN("listeners.services.")))
        config->listeners.services.is_optional = false;
    if (span_has_prefix(span_text(key), SPAN("listeners.profiles.")))
        config->listeners.profiles.is_optional = false;
    if (span_has_prefix(span_text(key), SPAN("listeners.pws.")))
        config->listeners.pws.is_optional = false;
    if (span_has_prefix(span_text(key), SPAN("listeners.sip.")))
        config->listeners.sip.is_optional = false;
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

static void config_default_listener(struct node_config_listener *l, const char *first,
                                    const char *second)
{
    const bool is_dual = l->address[0] == '\0' && second;
    if (l->address[0] == '\0')
        (void)snprintf(l->address, sizeof(l->address), "%.45s", first);
    (void)snprintf(l->bind, sizeof(l->bind), "%.45s%s%.45s", l->address, is_dual ? " " : "",
                   is_dual ? second : "");
}

static void config_complete(struct node_config *config, const char *wildcard)
{
    struct node_config_listener *public[] = {
        &config->listeners.xmpp,          &config->listeners.xmpps,
        &config->listeners.web,           &config->listeners.services,
        &config->listeners.profiles,      &config->listeners.profiles_http,
        &config->listeners.pws,           &config->listeners.pws_http,
        &config->listeners.peering,       &config->listeners.federation,
        &config->listeners.federation_tls};
    const char *first = wildcard[0] ? wildcard : config->addresses[0];
    config->name[strcspn(config->name, ".")] = '\0';
    config_apply_kind(config);
    config_default_path(config->data_dir, "/var/lib/presenced", config->name);
    config_default_path(config->run_dir, "/run/presenced", config->name);
    for (size_t i = 0; i < COUNT_OF(public); i++)
        config_default_listener(public[i], first,
                                wildcard[0] ? NULL : config_second_address(config));
    config_default_listener(&config->listeners.link, first, NULL);
    config_default_listener(&config->listeners.sip, config->listeners.xmpp.address, NULL);
    config_default_listener(&config->listeners.sips, config->listeners.xmpp.address, NULL);
    config_default_listener(&config->listeners.sip_wss, config->listeners.sips.address, NULL);
    /* A node file that turns sips off or moves it need not name this listener too. With another
     * port, several nodes may share the address. */
    if ((!config->listeners.sips.is_enabled || config->listeners.sips.port != 5061) &&
        config->listeners.sip_wss.is_optional)
        config->listeners.sip_wss.is_enabled = false;
    /* By default the admin listener binds to loopback. So does the component listener, which
     * has no TLS. */
    const char *own = strncmp(first, "127.", 4) == 0 ? first : "127.0.0.1";
    config_default_listener(&config->listeners.admin, own, NULL);
    config_default_listener(&config->listeners.component, own, NULL);
}

static void config_release(struct node_config **config)
{
    node_config_free(*config);
}

int node_config_parse(const char *file, struct span text, struct node_config **ret_config,
                      struct strbuf *ret_faults)
{
    return node_config_parse_with(file, text, NULL, ret_config, ret_faults);
}

int node_config_parse_with(const char *file, struct span text, node_config_resolve_fn resolve,
                           struct node_config **ret_config, struct strbuf *ret_faults)
{
    struct config_reader *reader = mem_zeroed(1, sizeof(*reader));
    CLEANUP(config_release) struct node_config *config = &reader->config;
    reader->resolve = resolve;
    settings_reset(&node_table, config);
    (void)snprintf(config->file, sizeof(config->file), "%s", file);
    /* These listeners are optional unless node.yaml configures them, so that the node still
     * starts if their ports are in use. */
    config->listeners.services.is_optional = config->listeners.profiles.is_optional = true;
    config->listeners.sip.is_optional = config->listeners.sips.is_optional = true;
    config->listeners.pws.is_optional = config->listeners.sip_wss.is_optional = true;

    static const char *const required[] = {"name", "addresses", "tls.cert", "tls.key", NULL};
    const struct node_yaml schema = {
        .table = &node_table,
        .values = config,
        .list_key = "addresses",
        .add_item = config_add_entry,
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
    if (config->address_count == 0) {
        strbuf_printf(ret_faults,
                      "%s: addresses: other nodes and clients cannot reach a wildcard "
                      "address; list this machine's IP address or host name\n",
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
    const int rc = node_config_parse_with(file, strbuf_span(&text), config_resolve, ret_config,
                                          ret_faults);
    return rc < 0 && strstr(strbuf_span(ret_faults).ptr, CONFIG_TRY_AGAIN) ? ERR_TIMEOUT : rc;
}

void node_config_free(struct node_config *config)
{
    free(CONTAINER_OF_OR_NULL(config, struct config_reader, config));
}

/* ---- Printing ------------------------------------------------------------------------- */

static void print_text(struct strbuf *out, const char *text)
{
    strbuf_add_byte(out, '"');
    for (; *text; text++) {
        if (*text == '"' || *text == '\\')
            strbuf_add_byte(out, '\\');
        strbuf_add_byte(out, *text);
    }
    strbuf_add_byte(out, '"');
}

/* Prints the YAML sections that enclose a key and returns the key's last component. The table
 * keeps the keys of a section together. */
static const char *print_sections(struct strbuf *out, const char *former, const char *name,
                                  int *ret_depth)
{
    int depth = 0;
    bool is_same = true;
    const char *dot;
    while ((dot = strchr(name, '.'))) {
        const size_t size = (size_t)(dot - name) + 1;
        is_same = is_same && strncmp(former, name, size) == 0;
        if (is_same)
            former += size;
        else
            strbuf_printf(out, "%*s%.*s:\n", depth * 2, "", (int)size - 1, name);
        name += size;
        depth++;
    }
    *ret_depth = depth;
    return name;
}

/* Whether the key is the address of a dual-stack listener. Printing it would bind the listener
 * to one IP family only. */
static bool print_is_dual_stack(const struct node_config *config,
                                const struct settings_key *key)
{
    const char *dot = strrchr(key->name, '.');
    if (!dot || strcmp(dot, ".address") != 0)
        return false;
    const char *address = (const char *)config + key->offset;
    return strchr(CONTAINER_OF(address, struct node_config_listener, address[0])->bind, ' ') !=
           NULL;
}

void node_config_print(const struct node_config *config, struct strbuf *out)
{
    const char *former = "";
    for (size_t i = 0; i < node_table.key_count; i++) {
        const struct settings_key *key = &node_keys[i];
        CLEANUP(strbuf_done) struct strbuf value = {0};
        settings_get_text(key, config, &value);
        if (value.size == 0 || print_is_dual_stack(config, key))
            continue;
        int depth;
        const char *word = print_sections(out, former, key->name, &depth);
        former = key->name;
        strbuf_printf(out, "%*s%s: ", depth * 2, "", word);
        if (key->type == SETTINGS_TYPE_TEXT)
            print_text(out, value.data);
        else
            strbuf_add(out, strbuf_span(&value));
        strbuf_add_byte(out, '\n');
    }
    strbuf_add_text(out, "addresses: [");
    if (config->host[0])
        print_text(out, config->host);
    for (size_t i = 0; i < config->address_count; i++) {
        if (i > 0 || config->host[0])
            strbuf_add_text(out, ", ");
        print_text(out, config->addresses[i]);
    }
    strbuf_add_text(out, "]\n");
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
    /* The store has no room for a longer name. */
    const bool has_name = config->host[0] && strlen(config->host) < NODE_CONFIG_ADDRESS_SIZE;
    return has_name ? config->host : config->addresses[0];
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
    return kinds[config->kind];
}

void node_config_socket(const struct node_config *config, struct strbuf *out)
{
    strbuf_printf(out, "%s/admin.sock", config->run_dir);
}

void node_config_manual(struct strbuf *out)
{
    strbuf_add_text(
        out,
        "*addresses* (list)\n\tIP addresses or host names of this node; clients connect to "
        "the first; required.\n\n");
    for (size_t i = 0; i < node_table.key_count; i++) {
        const struct settings_key *key = &node_keys[i];
        strbuf_printf(out, "*%s* (%s)\n\t%s", key->name, settings_type_name(key->type),
                      key->help);
        if (key->choices) {
            strbuf_add_text(out, " One of");
            for (size_t k = 0; key->choices[k]; k++)
                strbuf_printf(out, " %s", key->choices[k]);
            strbuf_add_byte(out, '.');
        }
        if (key->min)
            strbuf_printf(out, " From %s to %s.", key->min, key->max);
        if (key->standard[0])
            strbuf_printf(out, " Default: %s.", key->standard);
        strbuf_add_text(out, "\n\n");
    }
}
