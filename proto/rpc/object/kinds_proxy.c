/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_proxy.h"

static const struct object_field proxy_fields[] = {
    {"host", "The HTTP proxy for calendars, push, identity providers and S3; empty: none.",
     .flags = OBJECT_DESTINATION, .format = OBJECT_FORMAT_HOST},
    {"port", "The proxy's port.", .flags = OBJECT_DESTINATION, .min = 1, .max = 65535,
     .fallback = "3128"},
    {"user", "The account at the proxy; empty: it needs none.", .max = OBJECT_TEXT_MAX},
    {"password", "That account's password.", .flags = OBJECT_SECRET, .max = 1024},
    {"exceptions", "A domain with its subdomains, or a network, that is reached directly.",
     .max = OBJECT_TEXT_MAX, .count_max = 200, .option = "except"},
};

const struct object_kind kinds_proxy = {
    .id = KINDS_PROXY,
    .noun = "proxy",
    .title = "outbound proxy",
    OBJECT_SINGLETON_MESSAGES(kinds_proxy, OutboundProxy, outbound_proxy),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(proxy_fields),
};

static const struct object_kind *const proxy_kinds[] = {&kinds_proxy};

const struct object_kind_table kinds_proxy_table = OBJECT_KINDS(proxy_kinds);
