/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the servers of a SIP URI (RFC 3263, 4). A host name without a port is looked up in the
 * SRV records of the URI's transport or, without one, of UDP, TCP and TLS in that order, and
 * then in the address records. NAPTR records are not used. */
#pragma once

#include "node/sip/core/sip_context.h"
#include "node/sip/transport/sip_hop.h"

struct sip_locator_query;

enum { SIP_LOCATOR_HOPS_MAX = 8 };

/* The hops in the order to try them, borrowed; none if the lookup failed. */
typedef void (*sip_locator_done_fn)(const struct sip_hop *hops, size_t count, void *arg);

struct sip_locator *sip_locator_new(struct sip_context *context);
void sip_locator_free(struct sip_locator *locator); /* after all queries are cancelled */

/* Sets transport and port from the URI or their defaults. Returns whether the host is an IP
 * address, which is then set too. is_secure: TLS is required. */
bool sip_locator_read(const struct sip_msg_uri *uri, bool is_secure, struct sip_hop *ret_hop);

/* For a host name. done is called once and asynchronously, unless the query is cancelled. */
struct sip_locator_query *sip_locator_find(struct sip_locator *locator,
                                           const struct sip_msg_uri *uri, bool is_secure,
                                           sip_locator_done_fn done, void *arg);

/* NULL is allowed. */
void sip_locator_cancel(struct sip_locator_query *query);
