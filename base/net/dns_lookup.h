/* SPDX-License-Identifier: Apache-2.0 */
/* DNS queries with c-ares. They block for up to DNS_LOOKUP_WAIT_MS, so never call them on a
 * loop.
 *
 * servers: "ADDRESS[:PORT]", several separated by commas, IPv6 in brackets when it has a port;
 * empty for the system's. Errors: ERR_NOT_FOUND (no such record), ERR_TIMEOUT (no server gave
 * an answer), ERR_INVALID (bad servers or name). Threads: any. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum {
    DNS_LOOKUP_WAIT_MS = 2000,
    DNS_LOOKUP_RECORDS_MAX = 32, /* further ones are ignored */
    DNS_LOOKUP_NAME_SIZE = 256,
    DNS_LOOKUP_ADDRESS_SIZE = 46,
};

struct dns_lookup_srv {
    uint16_t priority, weight, port;
    char target[DNS_LOOKUP_NAME_SIZE]; /* without the final dot */
};

struct dns_lookup_services {
    struct dns_lookup_srv records[DNS_LOOKUP_RECORDS_MAX]; /* lowest priority number first */
    size_t count;
};

struct dns_lookup_addresses {
    char texts[DNS_LOOKUP_RECORDS_MAX][DNS_LOOKUP_ADDRESS_SIZE];
    size_t count;
};

/* The SRV records of a service ("_xmpp-client._tcp") in a domain. */
int dns_lookup_service(const char *servers, const char *service, const char *domain,
                       struct dns_lookup_services *ret_services);

/* The IPv4 and IPv6 addresses of a host. An IP literal resolves to itself. */
int dns_lookup_host(const char *servers, const char *host,
                    struct dns_lookup_addresses *ret_addresses);
