/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/config/node_keys.h"

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/config/node_config.h"

static const char *const kinds[] = {"central", "telephony", NULL};
static const char *const roles[] = {"full", "witness", NULL};
static const char *const levels[] = {"debug", "info", "warn", "error", NULL};
static const char *const formats[] = {"auto", "logfmt", "json", NULL};

/* Help texts for the default listen addresses, which config_complete() assigns. */
#define LISTENER_FIRST "listen, or the first IPv4 and IPv6 entries of addresses"
#define LISTENER_XMPP  "that of the xmpp listener"
#define LISTENER_HERE  "127.0.0.1, and ::1 on a node with IPv6"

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
    SETTINGS_TEXT(struct node_config, site, "site", "",
                  "Data centre or availability zone of this node. Votes, copies of uploads and "
                  "redundancy groups are spread over sites."),
    SETTINGS_BOOL(struct node_config, defers_upgrade, "defer_upgrade", "false",
                  "Whether the node keeps the command level of its former release, so that the "
                  "cluster can go back."),
    SETTINGS_TEXT(struct node_config, domain, "domain", "",
                  "Domain of the cluster; cluster init must name the same."),
    SETTINGS_TEXT(
        struct node_config, listen, "listen", "",
        "IP address that the listeners bind instead of addresses, which are then only "
        "advertised; \"::\" is every IPv4 and IPv6 address. The admin and component "
        "listeners stay on loopback."),
    SETTINGS_TEXT(struct node_config, data_dir, "data_dir", "",
                  "Directory of the store; default /var/lib/presenced/NAME."),
    SETTINGS_TEXT(struct node_config, run_dir, "run_dir", "",
                  "Directory of admin.sock; default /run/presenced/NAME."),
    SETTINGS_TEXT(struct node_config, formation.secret_file, "formation.secret_file", "",
                  "File with a secret that all nodes share. With it, an empty node founds or "
                  "joins the cluster of its seeds by itself."),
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
    LISTENER_KEYS(public_web, "false", "443", "the public URL (web.public_url)",
                  LISTENER_FIRST),
    LISTENER_KEYS(component, "true", "5275", "external components (no TLS)", LISTENER_HERE),
    LISTENER_KEYS(admin, "true", "9443", "administration, metrics and health", LISTENER_HERE),
    SETTINGS_BOOL(struct node_config, listeners.admin.is_public, "listeners.admin.public",
                  "false",
                  "Bind the admin listener as those for clients, instead of on loopback."),
    LISTENER_KEYS(link, "true", "7500", "links between nodes", LISTENER_FIRST),
    LISTENER_KEYS(services, "true", "8443", "HTTPS: AXL, UDS, OAuth, EPASSoap", LISTENER_FIRST),
    LISTENER_KEYS(profiles, "true", "6972", "service profiles over HTTPS", LISTENER_FIRST),
    LISTENER_KEYS(profiles_http, "false", "6970", "service profiles over plain HTTP",
                  LISTENER_FIRST),
    LISTENER_KEYS(pws, "true", "8083", "the Presence Web Service over HTTPS", LISTENER_FIRST),
    LISTENER_KEYS(pws_http, "false", "8082", "the Presence Web Service over plain HTTP",
                  LISTENER_FIRST),
    LISTENER_KEYS(sip, "false", "5060", "SIP over UDP and TCP, without TLS", LISTENER_XMPP),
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
const struct settings_table node_keys_table = {
    .keys = node_keys,
    .key_count = COUNT_OF(node_keys),
};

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

/* Whether the key is the address of a listener that binds another one, or a second one.
 * Printing it would change that. */
static bool print_is_implied(const struct node_config *config, const struct settings_key *key)
{
    const char *dot = strrchr(key->name, '.');
    if (!dot || strcmp(dot, ".address") != 0)
        return false;
    const char *address = (const char *)config + key->offset;
    return strcmp(CONTAINER_OF(address, struct node_config_listener, address[0])->bind,
                  address) != 0;
}

void node_keys_print(const struct node_config *config, struct strbuf *out)
{
    const char *former = "";
    for (size_t i = 0; i < node_keys_table.key_count; i++) {
        const struct settings_key *key = &node_keys[i];
        CLEANUP(strbuf_done) struct strbuf value = {0};
        settings_get_text(key, config, &value);
        if (value.size == 0 || print_is_implied(config, key))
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
    for (size_t i = 0; i < config->seed_count; i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        strbuf_add_text(out, i == 0 ? "seeds: [" : ", ");
        print_text(out, host_port_format(config->seeds[i].host, config->seeds[i].port, &arena));
    }
    strbuf_add_text(out, config->seed_count > 0 ? "]\n" : "");
}

void node_keys_manual(struct strbuf *out)
{
    strbuf_add_text(
        out,
        "*addresses* (list)\n\tIP addresses or host names of this node; clients connect to "
        "the first. If that is a name, other nodes follow it to new addresses; required.\n\n"
        "*seeds* (list)\n\tHOST[:PORT] of the cluster's nodes, at most 32; the default port is "
        "that of this node's link listener.\n\n");
    for (size_t i = 0; i < node_keys_table.key_count; i++) {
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
