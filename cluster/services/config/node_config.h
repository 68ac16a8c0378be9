/* SPDX-License-Identifier: Apache-2.0 */
/* Node configuration: node.yaml holds the minimum that a node needs to start. Everything else
 * is replicated and changed at run time (cluster_settings.h).
 *
 * One table (node_keys.h) drives the parser, the defaults, --print-config and the manual. The
 * parser reports all errors in a file at once, each as
 *
 *   FILE:LINE:COLUMN: what is wrong
 *       the line
 *       ^~~~~ default is …, or: did you mean …
 *
 * Unknown and duplicate keys, aliases, an empty file, a second document and numbers that YAML
 * would read as octal are errors. The environment overrides the file (node_yaml.h).
 *
 * Threads: blocking; the main thread, at start and on reload. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum node_config_kind { NODE_CONFIG_CENTRAL, NODE_CONFIG_TELEPHONY };
enum node_config_role { NODE_CONFIG_FULL, NODE_CONFIG_WITNESS };

enum {
    NODE_CONFIG_NAME_SIZE = 64, /* a DNS label and its NUL */
    NODE_CONFIG_DOMAIN_SIZE = 256,
    NODE_CONFIG_ADDRESS_SIZE = 46, /* INET6_ADDRSTRLEN */
    NODE_CONFIG_PATH_SIZE = 1024,
    NODE_CONFIG_ADDRESSES_MAX = 16, /* addresses per node */
    NODE_CONFIG_SEEDS_MAX = 32,
    /* Bytes of node.yaml; typical files need less than 2 KiB. */
    NODE_CONFIG_FILE_MAX = 256 << 10,
    NODE_CONFIG_FAULTS_MAX = 50 /* errors reported per file */
};

struct node_config_listener {
    bool is_enabled;
    bool is_public;   /* admin only: it binds as the listeners for clients do */
    bool is_optional; /* the node starts without it if the port is taken */
    uint32_t port;    /* 1..65535, or 0 to let the kernel choose (tests) */
    char address[NODE_CONFIG_ADDRESS_SIZE]; /* to advertise; never empty once read */
    /* For listener_open(): the key `listen`; or address, and on a dual-stack node one of the
     * other IP family. */
    char bind[2 * NODE_CONFIG_ADDRESS_SIZE];
};

/* Where a node of the cluster may listen for links. Not resolved. */
struct node_config_seed {
    char host[NODE_CONFIG_DOMAIN_SIZE]; /* a host name or an IP address */
    uint16_t port;
};

/* Plain data. Optional strings are empty if unset. */
struct node_config {
    char file[NODE_CONFIG_PATH_SIZE]; /* path of the source file */
    char name[NODE_CONFIG_NAME_SIZE];
    uint32_t kind; /* enum node_config_kind */
    uint32_t role; /* enum node_config_role */
    bool defers_upgrade;
    char site[NODE_CONFIG_NAME_SIZE];     /* optional */
    char domain[NODE_CONFIG_DOMAIN_SIZE]; /* optional: cluster init must match it */
    char addresses[NODE_CONFIG_ADDRESSES_MAX][NODE_CONFIG_ADDRESS_SIZE];
    size_t address_count; /* >= 1 once read; IP addresses, with host names resolved */
    char host[NODE_CONFIG_DOMAIN_SIZE]; /* the first entry of addresses, if it is a name */
    bool is_unresolved; /* host does not resolve, so addresses are this machine's */
    char listen[NODE_CONFIG_ADDRESS_SIZE]; /* optional: bound instead of addresses */
    struct node_config_seed seeds[NODE_CONFIG_SEEDS_MAX]; /* may include this node */
    size_t seed_count;
    struct {
        char secret_file[NODE_CONFIG_PATH_SIZE]; /* optional: form the cluster unattended */
    } formation;
    char data_dir[NODE_CONFIG_PATH_SIZE]; /* default /var/lib/presenced/NAME */
    char run_dir[NODE_CONFIG_PATH_SIZE];  /* default /run/presenced/NAME; for admin.sock */
    struct {
        char cert[NODE_CONFIG_PATH_SIZE], key[NODE_CONFIG_PATH_SIZE]; /* PEM, for clients */
        char sni_dir[NODE_CONFIG_PATH_SIZE];   /* optional: further certificates (tls_sni.h) */
        char client_ca[NODE_CONFIG_PATH_SIZE]; /* optional: CA of user certificates */
        char admin_ca[NODE_CONFIG_PATH_SIZE];  /* optional: CA of admin certificates */
        uint64_t hsts_ms;                      /* 0: no Strict-Transport-Security */
    } tls;
    struct {
        struct node_config_listener xmpp;      /* STARTTLS, 5222; first of addresses */
        struct node_config_listener xmpps;     /* direct TLS, 5223; first of addresses */
        struct node_config_listener web;       /* HTTPS, 5443; first of addresses */
        struct node_config_listener component; /* XEP-0114, 5275, no TLS; address as admin */
        /* gRPC, /metrics and health, 9443. Defaults to the first of addresses if that is a
         * loopback address, otherwise 127.0.0.1. */
        struct node_config_listener admin;
        struct node_config_listener link;          /* other nodes, 7500; first of addresses */
        struct node_config_listener public_web;    /* the public URL: 443; off */
        struct node_config_listener services;      /* AXL, UDS, OAuth, EPASSoap: 8443 */
        struct node_config_listener profiles;      /* service profile files, HTTPS: 6972 */
        struct node_config_listener profiles_http; /* the same without TLS: 6970; off */
        struct node_config_listener pws;           /* Presence Web Service, HTTPS: 8083 */
        struct node_config_listener pws_http;      /* the same without TLS: 8082; off */
        struct node_config_listener federation, federation_tls; /* 5269, 5270 */
        struct node_config_listener peering; /* peer clusters, 7400; first of addresses */
        struct node_config_listener sip;     /* UDP and TCP, 5060; address as xmpp */
        struct node_config_listener sips;    /* TLS, 5061; address as xmpp */
        struct node_config_listener sip_wss; /* WebSocket over TLS, 5063; address as sips */
        bool names_sip;                      /* the file says whether sip is enabled */
    } listeners;
    struct {
        uint32_t level;  /* enum log_level */
        uint32_t format; /* 0 auto (logfmt on a terminal, else JSON), 1 logfmt, 2 json */
    } log;
    struct {
        uint32_t workers;                     /* 0: one per core */
        uint32_t connections_max;             /* client connections on all listeners */
        uint32_t connections_per_address_max; /* per client IP address; 0: no limit */
        uint32_t header_seconds; /* deadline from accept to the end of authentication */
        uint32_t log_entries;    /* Raft entries retained for lagging nodes */
    } limits;
    struct {
        bool is_enabled; /* admin_probe.h */
    } probe;
    struct {
        char advertise[NODE_CONFIG_DOMAIN_SIZE]; /* optional: HOST[:PORT] */
    } peering;
};

/* Reads a file and resolves its host names. Returns 0 and a configuration to free with
 * node_config_free(); or ERR_INVALID (bad content), ERR_TOO_BIG, ERR_TIMEOUT (no answer from
 * DNS), or the error from opening it. All error messages are appended to ret_faults as complete
 * lines. */
int node_config_read(const char *file, struct node_config **ret_config,
                     struct strbuf *ret_faults);

/* Adds a host's IP addresses with node_config_add_address(). Returns NULL or an error text. */
typedef const char *(*node_config_resolve_fn)(const char *host, struct node_config *config);
const char *node_config_add_address(struct node_config *config, const char *address);

/* The same from memory. file is the name used in error messages. With resolve NULL, host names
 * are errors. environment is like environ, or NULL. */
int node_config_parse_with(const char *file, struct span text, node_config_resolve_fn resolve,
                           char *const *environment, struct node_config **ret_config,
                           struct strbuf *ret_faults);
int node_config_parse(const char *file, struct span text, struct node_config **ret_config,
                      struct strbuf *ret_faults);

/* Accepts NULL. */
void node_config_free(struct node_config *config);

/* The addresses at which other nodes reach this one, with the link listener's first unless it
 * is a wildcard. Returns their count; the strings are borrowed. */
size_t node_config_link_addresses(const struct node_config *config,
                                  const char *ret_addresses[NODE_CONFIG_ADDRESSES_MAX]);

/* The listener's bind address of one IP family; false if it has none. */
bool node_config_bind_address(const struct node_config_listener *listener, bool is_ipv6,
                              char ret_address[NODE_CONFIG_ADDRESS_SIZE]);

/* The address at which clients reach this node: the listener's, or the node's first if that is
 * a wildcard. "" for a witness or if no client port is open. Clients of a telephony node use
 * the services listener. The host name, if any, replaces the node's first address. Borrowed. */
const char *node_config_client_address(const struct node_config *config);

/* The host for a URL that leads to a listener: the host name if it stands for the listener's
 * address, otherwise that address. Without a host name, a wildcard or dual-stack listener has
 * `local`, the address that the client has reached; that may be NULL. Borrowed. */
const char *node_config_url_host(const struct node_config *config,
                                 const struct node_config_listener *listener,
                                 const char *local);

/* Writes the URL of the console; "" if its listener is off, or on loopback unlike the node. */
void node_config_console_url(const struct node_config *config, char *ret_url, size_t size);

/* "central" or "telephony". */
const char *node_config_kind_name(const struct node_config *config);

/* Appends the path of the admin socket. */
void node_config_socket(const struct node_config *config, struct strbuf *out);
