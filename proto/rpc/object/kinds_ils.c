/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_ils.h"

static const struct object_field ils_config_fields[] = {
    {"role", "A hub or spoke takes part in ILS; standalone leaves the network.",
     .choices = "standalone|hub|spoke", .fallback = "standalone", .section = "Network"},
    {"registration_server", "HOST[:PORT] of a node of a hub; the first hub has none.",
     .max = OBJECT_TEXT_MAX},
    {"use_tls", "Whether clusters authenticate with their nodes' certificates.",
     .fallback = "false", .section = "Authentication"},
    {"ca_certificate", "The trusted CAs or node certificates of the other clusters, in PEM.",
     .flags = OBJECT_FILE, .max = 200000},
    {"use_password", "Whether clusters authenticate with a shared password.",
     .fallback = "false"},
    {"password", "The shared password, of at least 12 characters.", .flags = OBJECT_SECRET,
     .needed_with = "use_password"},
    {"sync_minutes", "How often all data is compared; changes are passed on at once.", .min = 1,
     .max = 1440, .fallback = "10", .section = "Advanced"},
    {"registered_at", "The cluster ID of the registration server.", .flags = OBJECT_READ_ONLY},
    {"instance", "Tells this cluster from another one with the same cluster ID.",
     .flags = OBJECT_READ_ONLY},
    {"password_key", "The key that is derived from the password.",
     .flags = OBJECT_SECRET | OBJECT_READ_ONLY},
};

const struct object_kind kinds_ils_config = {
    .id = KINDS_ILS_CONFIG,
    .noun = "ils",
    .clusters = OBJECT_ON_TELEPHONY,
    .title = "ILS configuration",
    OBJECT_SINGLETON_MESSAGES(kinds_ils_config, IlsConfig, ils_config),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(ils_config_fields),
};

const struct object_kind kinds_ils_cluster = {
    .id = KINDS_ILS_CLUSTER,
    .title = "ILS cluster",
    OBJECT_TYPE(kinds_ils_cluster, peering__ils_cluster),
};

const struct object_kind kinds_ils_page = {
    .id = KINDS_ILS_PAGE,
    .title = "ILS directory page",
    OBJECT_TYPE(kinds_ils_page, peering__ils_page),
};

const struct object_kind kinds_ils_node = {
    .id = KINDS_ILS_NODE,
    .title = "ILS listener",
    OBJECT_TYPE(kinds_ils_node, peering__ils_node),
};

static const struct object_field ils_remote_fields[] = {
    {"address", "FQDN, host name or IP address of a UDS server of that cluster.",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN, .format = OBJECT_FORMAT_HOST},
    {"port", "Its UDS port.", .min = 1, .max = 65535, .fallback = "8443"},
    {"ca_certificate", "Its CA, in PEM; by default those of ILS, or else the system's.",
     .flags = OBJECT_FILE, .max = 65536},
    {"uds", "Whether it is asked for users.", .flags = OBJECT_COLUMN, .fallback = "true"},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_ils_remote = {
    .id = KINDS_ILS_REMOTE,
    .noun = "remotecluster",
    .clusters = OBJECT_ON_TELEPHONY,
    .title = "remote cluster",
    OBJECT_MESSAGES(kinds_ils_remote, RemoteCluster, remote_cluster),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(ils_remote_fields),
};

static const struct object_kind *const ils_kinds[] = {
    &kinds_ils_config, &kinds_ils_cluster, &kinds_ils_page, &kinds_ils_node, &kinds_ils_remote,
};

const struct object_kind_table kinds_ils_table = OBJECT_KINDS(ils_kinds);
