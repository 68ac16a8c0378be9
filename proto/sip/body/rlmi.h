/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the body of a NOTIFY for a resource list (RFC 4662): multipart/related (RFC 2387) with
 * an RLMI document and one part for each resource that has state. Pure. */
#pragma once

#include "base/util/strbuf.h"

#define RLMI_TYPE           "application/rlmi+xml"
#define RLMI_MULTIPART_TYPE "multipart/related"
#define RLMI_NS             "urn:ietf:params:xml:ns:rlmi"

struct rlmi_resource {
    struct span uri;
    struct span name;   /* the display name; may be empty */
    const char *state;  /* "active", "pending" or "terminated"; NULL: not known yet */
    const char *reason; /* of "terminated": "rejected", "noresource", ... */
    struct span body;   /* of "active"; may be empty */
};

struct rlmi_list {
    struct span uri;
    uint32_t version; /* counts the NOTIFY requests of the subscription */
    bool is_full;
    const char *part_type; /* the media type of the resources' bodies */
    /* Random letters and digits, at most 40, for the boundary and the content IDs. Users' text
     * in the bodies must not be able to predict it. */
    const char *token;
    const struct rlmi_resource *resources;
    size_t count;
    bool has_bare_ids; /* "Content-Id", without the angle brackets of RFC 2392 */
};

/* Appends the body, and the value of its Content-Type header. */
void rlmi_render(struct strbuf *out, struct strbuf *content_type, const struct rlmi_list *list);
