/* SPDX-License-Identifier: Apache-2.0 */
/* Values inside HTTP requests: percent-encoding (RFC 3986), query strings and form bodies
 * (application/x-www-form-urlencoded), and the Authorization header (RFC 7617, RFC 6750).
 *
 * Results are NUL-terminated, live in the arena and are valid UTF-8 without NUL. Pure. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"

/* Decodes a path segment. Returns SPAN_NONE for a bad escape, a NUL or invalid UTF-8. */
struct span http_params_decode(struct span text, struct arena *arena);

/* Appends text with everything but the unreserved characters percent-encoded. */
void http_params_encode(struct strbuf *out, struct span text);

/* Looks up a parameter in a query string or form body. Returns 1 and its decoded value, 0 and
 * SPAN_NONE if it is absent, or ERR_INVALID and SPAN_NONE if it is repeated or badly encoded.
 */
int http_params_find(struct span form, const char *name, struct arena *arena,
                     struct span *ret_value);

enum http_params_scheme { HTTP_PARAMS_NONE, HTTP_PARAMS_BASIC, HTTP_PARAMS_BEARER };

struct http_params_authorization {
    enum http_params_scheme scheme;
    struct span user;   /* Basic only */
    struct span secret; /* the password or the token */
};

/* Reads the value of an Authorization header. The scheme is HTTP_PARAMS_NONE if the header is
 * absent, malformed or of another scheme. Basic credentials that are not UTF-8 are read as
 * ISO 8859-1, which Python's requests and many older clients send. */
struct http_params_authorization http_params_authorization_parse(struct span header,
                                                                 struct arena *arena);

/* The value of a cookie in the value of a Cookie header, borrowed from it, or SPAN_NONE. */
struct span http_params_cookie(struct span header, const char *name);

/* Appends "scheme://host:port", with brackets around an IPv6 address. */
void http_params_origin(struct strbuf *out, const char *scheme, const char *host,
                        unsigned port);
