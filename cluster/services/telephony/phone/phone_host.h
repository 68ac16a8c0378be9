/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts as the phone presence objects name them: an IP address, a network, or a host name whose
 * addresses phone_resolver has stored. Threads: any. */
#pragma once

#include "base/net/cidr.h"
#include "base/util/strbuf.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/object/kinds_telephony.h"

/* Whether the text is neither an IP address nor a network. */
bool phone_host_is_name(const char *host);

/* The addresses of a host name, or the text itself. Empty while a name is not resolved. */
struct phone_host_addresses {
    char **texts;
    size_t count;
};
struct phone_host_addresses phone_host_addresses(const struct statedb_view *view,
                                                 const char *host, struct arena *arena);

/* The same as networks, appended to an array of struct cidr. */
void phone_host_networks(const struct statedb_view *view, const char *host,
                         struct strbuf *networks);

/* Splits HOST, HOST:PORT or [IPV6]:PORT; the port is 0 if there is none. Returns the host in
 * the arena, or NULL for a bad port. */
char *phone_host_split(const char *destination, struct arena *arena, uint16_t *ret_port);

/* The telephony cluster from which a subject takes its CA and further nodes, or NULL. */
const Admin__TelephonyCluster *phone_host_cluster(const struct statedb_view *view,
                                                  const Admin__TlsPeerSubject *subject,
                                                  struct arena *arena);
