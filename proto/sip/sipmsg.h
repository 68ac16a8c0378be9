/* SPDX-License-Identifier: Apache-2.0 */
/* A parsed SIP message (RFC 3261, 7).
 *
 * sofia-sip parses the header fields. Checks before and after it (sipmsg_scan.h) refuse what it
 * would accept silently or parse in quadratic time. In a message without a fault, the header
 * section is UTF-8 without control characters other than tab, so its texts can be copied into
 * another message. An absent text is SPAN_NONE. All spans live as long as the message.
 *
 * Threads: any; a message belongs to one. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct arena;

enum {
    SIPMSG_SIZE_MAX = 65535,     /* bytes of a message */
    SIPMSG_HEADERS_MAX = 128,    /* header fields */
    SIPMSG_HEADER_MAX = 8192,    /* bytes of one header field, or of the start line */
    SIPMSG_COMMAS_MAX = 64,      /* in one header field */
    SIPMSG_ALL_COMMAS_MAX = 512, /* in all of them */
    SIPMSG_TOKEN_MAX = 256,      /* bytes of a branch, tag, Call-ID, entity tag or event ID */
    SIPMSG_URI_MAX = 1024,       /* bytes of a URI */
    SIPMSG_CONTACTS_MAX = 16,
    SIPMSG_ROUTES_MAX = 16, /* entries of each of Route, Record-Route and Path */
    SIPMSG_VIAS_MAX = 69,
};

enum sipmsg_method {
    SIPMSG_UNKNOWN,
    SIPMSG_OPTIONS,
    SIPMSG_REGISTER,
    SIPMSG_PUBLISH,
    SIPMSG_SUBSCRIBE,
    SIPMSG_NOTIFY,
    SIPMSG_MESSAGE,
    SIPMSG_ACK,
    SIPMSG_CANCEL,
    SIPMSG_CALL, /* INVITE, BYE, PRACK, UPDATE, INFO or REFER */
    SIPMSG_METHODS,
};

enum sipmsg_scheme { SIPMSG_OTHER, SIPMSG_SIP, SIPMSG_SIPS, SIPMSG_PRES, SIPMSG_IM };

struct sipmsg_uri {
    struct span text;   /* all of it, without angle brackets */
    struct span user;   /* still %-escaped */
    struct span host;   /* an IPv6 address has its brackets */
    struct span params; /* "transport=tcp;lr", for sip_text_param() */
    enum sipmsg_scheme scheme;
    uint16_t port; /* 0: absent */
};

/* From or To. */
struct sipmsg_party {
    struct sipmsg_uri uri;
    struct span tag;
};

struct sipmsg_contact {
    struct sipmsg_uri uri;
    struct span params; /* the field's parameters except expires: ";q=0.5;+sip.instance=..." */
    uint32_t expires;
    bool has_expires;
};

/* The topmost Via. */
struct sipmsg_via {
    struct span host, branch;
    uint16_t port;  /* 0: absent */
    bool has_rport; /* RFC 3581 */
};

struct sipmsg_header {
    struct span name;  /* a compact name is replaced by the long one */
    struct span value; /* unfolded and trimmed */
};

struct sipmsg {
    /* 0, or the status with which to refuse the request. If it is not 0, only method, via,
     * headers and fault_reason are valid. */
    unsigned fault;
    const char *fault_reason;

    unsigned status;           /* 0 in a request */
    struct span reason;        /* of a response */
    enum sipmsg_method method; /* of a response: the method in CSeq */
    struct span method_name;
    struct sipmsg_uri uri; /* the Request-URI */

    struct sipmsg_via via;
    struct sipmsg_party from, to;
    struct span call_id;
    uint32_t cseq;
    unsigned max_forwards; /* at most 255; 70 if absent */

    const struct sipmsg_contact *contacts;
    size_t contact_count;
    bool has_wildcard_contact; /* "Contact: *"; it is not among contacts */

    /* Comma-separated lists of "<URI>", in the order of the message. */
    struct span route, record_route, path;

    bool has_expires;
    uint32_t expires; /* seconds, at most 2^31 - 1 */
    struct span event, event_id;
    struct span if_match; /* SIP-If-Match */
    struct span etag;     /* SIP-ETag */

    struct span content_type; /* "text/plain", in lower case and without parameters */
    struct span body;         /* empty if there is none */

    const struct sipmsg_header *headers;
    size_t header_count;
};

/* Parses one message: a datagram, or a frame from sip_framer.h. Returns 0 and a message that
 * the caller frees, which may be a request with a fault. Returns ERR_PROTOCOL for what cannot
 * be answered: not SIP, a bad response, or a request without Via. */
int sipmsg_parse(struct span bytes, struct sipmsg **ret_message);

/* Accepts NULL. */
void sipmsg_free(struct sipmsg *message);

/* Parses a URI without angle brackets into the arena. Returns 0 or ERR_INVALID. */
int sipmsg_uri_parse(struct span text, struct arena *arena, struct sipmsg_uri *ret_uri);

/* The value of the first header field of this name, in any case. */
struct span sipmsg_header(const struct sipmsg *message, const char *name);

/* Whether a list header such as Supported has this item. Case and parameters are ignored. */
bool sipmsg_has_item(const struct sipmsg *message, const char *name, const char *item);

/* Whether Accept allows a media type, also by a wildcard. False without an Accept header. */
bool sipmsg_accepts(const struct sipmsg *message, const char *type);

/* "PUBLISH"; "other" for SIPMSG_UNKNOWN and SIPMSG_CALL. */
const char *sipmsg_method_name(enum sipmsg_method method);
