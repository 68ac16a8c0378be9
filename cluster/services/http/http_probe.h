/* SPDX-License-Identifier: Apache-2.0 */
/* One blocking GET at a given address of a URL's host, without a proxy. It does not verify the
 * certificate, so neither send nor trust anything of value. The caller asks the gate of
 * egress.h. Threads: one that runs no loop. */
#pragma once

#include <stdint.h>

struct http_probe {
    int status;        /* 0: no response */
    const char *error; /* then the cause; static */
    char body[64];     /* its beginning */
};

/* address: an IP literal. */
struct http_probe http_probe_get(const char *url, const char *address, uint32_t timeout_ms);
