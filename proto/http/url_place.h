/* SPDX-License-Identifier: Apache-2.0 */
/* The server of an http or https URL, or of "HOST[:PORT]" (RFC 3986, 3.2). Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

/* Borrowed from the text. */
struct url_place {
    struct span authority;
    struct span host; /* without the brackets of an IPv6 address */
    struct span rest; /* path and query; may be empty */
    uint16_t port;
};

/* port: for a text with neither scheme nor port. A bare IPv6 address is a host. Returns false
 * for user information, a bad port, no host, or bytes outside of printable ASCII. */
bool url_place_parse(struct span text, uint16_t port, struct url_place *ret_place);

/* Appends "https://HOST[:PORT]" as browsers serialize an origin (RFC 6454, 6.2): in lower case,
 * and without port 443 or a final '/'. For any other text, returns what is wrong with it. */
const char *url_place_origin(struct span text, struct strbuf *out);
