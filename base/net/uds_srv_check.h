/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the SRV record _cisco-uds._tcp or _collab-edge._tls of a domain as a client would use
 * it. Shared by `presencectl check` on a node and `presencectl dns check` on a client's
 * machine. Blocks like dns_lookup.h. Threads: any. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define UDS_SRV_CHECK_SERVICE "_cisco-uds._tcp"
#define UDS_SRV_CHECK_EDGE    "_collab-edge._tls"

enum { UDS_SRV_CHECK_PORT = 8443 };

struct uds_srv_check {
    const char *servers; /* as in dns_lookup.h */
    const char *domain;
    /* Names or addresses; some record should point to one of them. Empty: any target is
     * accepted. */
    const char *const *hosts;
    size_t host_count;
    const char *hosts_title; /* "a telephony cluster" */
    /* Called once for each problem, or once with fix NULL if the record is good. */
    void (*found)(const char *text, const char *fix, void *arg);
    void *arg;
    uint16_t edge_port; /* not 0: check the edge proxy's record, which should have this port */
    bool is_inside;     /* the servers need not know the edge proxy's record */
};

/* Returns the number of problems; or ERR_TIMEOUT or ERR_INVALID (dns_lookup.h), without calling
 * found. */
int uds_srv_check_run(const struct uds_srv_check *check);
