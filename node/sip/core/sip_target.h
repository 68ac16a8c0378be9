/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the user whom a URI names.
 *
 * The URI is tried as an IM address, then as a directory URI. If its host is an
 * IP address or sip.contact_host, its user part is also tried as a user ID. From a presence
 * gateway, the user part may be a user ID, a directory number or a device, whatever the host.
 */
#pragma once

#include "node/sip/core/sip_incoming.h"

enum sip_target_kind {
    SIP_TARGET_INVALID, /* not an address of a user */
    SIP_TARGET_USER,    /* an enabled user of this cluster */
    SIP_TARGET_UNKNOWN, /* one of our domains, but no such user, or a disabled one */
    SIP_TARGET_FOREIGN, /* another domain */
};

/* ret_address: a prepared bare address in the request's arena, unless the URI is invalid. */
enum sip_target_kind sip_target_find(struct sip_incoming *request, const struct sipmsg_uri *uri,
                                     struct span *ret_address);
