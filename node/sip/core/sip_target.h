/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the user whom a URI names.
 *
 * The URI is tried as an IM address, then as a directory URI. If its host is the cluster's own,
 * its user part is also tried as a user ID. From a presence gateway, the host may also be the
 * gateway's, and the user part a directory number or a device. An address at any other host is
 * foreign. */
#pragma once

#include "node/sip/core/sip_incoming.h"

enum sip_target_kind {
    SIP_TARGET_INVALID, /* not an address of a user */
    SIP_TARGET_USER,    /* an enabled user of this cluster */
    SIP_TARGET_UNKNOWN, /* one of our domains, but no such user, or a disabled one */
    SIP_TARGET_FOREIGN, /* another domain */
};

/* ret_address: a prepared bare address in the request's arena, unless the URI is invalid. */
enum sip_target_kind sip_target_find(struct sip_incoming *request,
                                     const struct sip_msg_uri *uri, struct span *ret_address);

/* The same for the target of a PUBLISH. is_any_host: the sender publishes only for its own
 * users, so the host is whatever name it has for this cluster. ret_number: the unescaped user
 * part if that is a number or a device, else SPAN_NONE. */
enum sip_target_kind sip_target_find_line(struct sip_incoming *request,
                                          const struct sip_msg_uri *uri, bool is_any_host,
                                          struct span *ret_address, struct span *ret_number);

/* Whether a host in lower case is a domain of the cluster, sip.contact_host, the name or
 * address of a node, or an address or domain of the trusted peer that sent the request. */
bool sip_target_is_own_host(struct sip_incoming *request, struct span host);
