/* SPDX-License-Identifier: Apache-2.0 */
/* A parsed SIP message (RFC 3261, 7).
 *
 * sofia-sip parses the header fields. Checks before and after it (sip_msg_scan.h) refuse what
 * it would accept silently or parse in quadratic time. In a message without a fault, the header
 * section is UTF-8 without control characters other than tab, so its texts can be copied into
 * another message. An absent text is SPAN_NONE. All spans live as long as the message.
 *
 * Threads: any; a message belongs to one. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct arena;

enum {
    SIP_MSG_SIZE_MAX = 65535,     /* bytes of a message */
    SIP_MSG_HEADERS_MAX = 128,    /* header fields */
    SIP_MSG_HEADER_MAX = 8192,    /* bytes of one header field, or of the start line */
    SIP_MSG_COMMAS_MAX = 64,      /* in one header field */
    SIP_MSG_ALL_COMMAS_MAX = 512, /* in all of them */
    SIP_MSG_TOKEN_MAX = 256,      /* bytes of a branch, tag, Call-ID, entity tag or event ID */
    SIP_MSG_URI_MAX = 1024,       /* bytes of a URI */
    SIP_MSG_CONTACTS_MAX = 16,
    SIP_MSG_ROUTES_MAX = 16, /* entries of each of Route, Record-Route and Path */
    SIP_MSG_VIAS_MAX = 69,
};

enum sip_msg_method {
    SIP_MSG_UNKNOWN,
    SIP_MSG_OPTIONS,
    SIP_MSG_REGISTER,
    SIP_MSG_PUBLISH,
    SIP_MSG_SUBSCRIBE,
    SIP_MSG_NOTIFY,
    SIP_MSG_MESSAGE,
    SIP_MSG_ACK,
    SIP_MSG_CANCEL,
    SIP_MSG_CALL, /* INVITE, BYE, PRACK, UPDATE, INFO or REFER */
    SIP_MSG_METHODS,
};

enum sip_msg_scheme { SIP_MSG_OTHER, SIP_MSG_SIP, SIP_MSG_SIPS, SIP_MSG_PRES, SIP_MSG_IM };

struct sip_msg_uri {
    struct span text;   /* all of it, without angle brackets */
    struct span user;   /* still %-escaped */
    struct span host;   /* an IPv6 address has its brackets */
    struct span params; /* "transport=tcp;lr", for sip_text_param() */
    enum sip_msg_scheme scheme;
    uint16_t port; /* 0: absent */
};

/* From or To. */
struct sip_msg_party {
    struct sip_msg_uri uri;
    struct span tag;
};

struct sip_msg_contact {
    struct sip_msg_uri uri;
    struct span params; /* the field's parameters except expires: ";q=0.5;+sip.instance=..." */
    uint32_t expires;
    bool has_expires;
};

/* The topmost Via. */
struct sip_msg_via {
    struct span host, branch;
    uint16_t port;  /* 0: absent */
    bool has_rport; /* RFC 3581 */
};

struct sip_msg_header {
    struct span name;  /* a compact name is replaced by the long one */
    struct span value; /* unfolded and trimmed */
};

struct sip_msg {
    /* 0, or the status with which to refuse the request. If it is not 0, only method, via,
     * headers and fault_reason are valid. */
    unsigned fault;
    const char *fault_reason;

    unsigned status;            /* 0 in a request */
    struct span reason;         /* of a response */
    enum sip_msg_method method; /* of a response: the method in CSeq */
    struct span method_name;
    struct sip_msg_uri uri; /* the Request-URI */

    struct sip_msg_via via;
    struct sip_msg_party from, to;
    struct span call_id;
    uint32_t cseq;
    unsigned max_forwards; /* at most 255; 70 if absent */

    const struct sip_msg_contact *contacts;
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

    const struct sip_msg_header *headers;
    size_t header_count;
};

/* Parses one message: a datagram, or a frame from sip_framer.h. Returns 0 and a message that
 * the caller frees, which may be a request with a fault. Returns ERR_PROTOCOL for what cannot
 * be answered: not SIP, a bad response, or a request without Via. */
int sip_msg_parse(struct span bytes, struct sip_msg **ret_message);

/* Accepts NULL. */
void sip_msg_free(struct sip_msg *message);

/* Parses a URI without angle brackets into the arena. Returns 0 or ERR_INVALID. */
int sip_msg_uri_parse(struct span text, struct arena *arena, struct sip_msg_uri *ret_uri);

/* The value of the first header field of this name, in any case. */
struct span sip_msg_header(const struct sip_msg *message, const char *name);

/* Whether a list header such as Supported has this item. Case and parameters are ignored. */
bool sip_msg_has_item(const struct sip_msg *message, const char *name, const char *item);

/* Whether Accept allows a media type, also by a wildcard. False without an Accept header. */
bool sip_msg_accepts(const struct sip_msg *message, const char *type);

/* "PUBLISH"; "other" for SIP_MSG_UNKNOWN and SIP_MSG_CALL. */
const char *sip_msg_method_name(enum sip_msg_method method);
