/* SPDX-License-Identifier: Apache-2.0 */
/* What a capture keeps of a value. Everything is removed, except at the places of one table:
 * there a protocol's constant stays, and a name, address, host or ID gets a replacement. The
 * replacements are keyed hashes, so they are the same on every node and cannot be reversed.
 *
 * The output is printable ASCII without spaces, quotes or angle brackets. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

#define CAPTURE_VALUE_REMOVED "x"

enum { CAPTURE_VALUE_KEY_SIZE = 32 };

struct capture_value_rules {
    uint8_t key[CAPTURE_VALUE_KEY_SIZE];
    bool (*is_user)(struct span name, const void *arg);
    bool (*is_domain)(struct span host, const void *arg); /* one that the cluster serves */
    const void *arg;
};

enum capture_value_place {
    CAPTURE_VALUE_ATTRIBUTE,
    CAPTURE_VALUE_ELEMENT,   /* its text */
    CAPTURE_VALUE_PARAMETER, /* of a query, a form, JSON or a SIP header */
    CAPTURE_VALUE_HEADER,
};

enum capture_value_kind {
    CAPTURE_VALUE_OTHER,    /* removed */
    CAPTURE_VALUE_CONSTANT, /* its first word stays, unless it has the form of a host or address
                             */
    CAPTURE_VALUE_IDENTIFIER, /* of a client or a feature: its first word stays */
    CAPTURE_VALUE_KEY,        /* of a field or a property: stays unless it may be a name */
    CAPTURE_VALUE_SERVICE,    /* an SRV name: _SERVICE._PROTO.HOST */
    CAPTURE_VALUE_NUMBER,     /* stays if it is a number or a version */
    CAPTURE_VALUE_NAMESPACE,  /* stays if it is one of a standard or of Cisco */
    CAPTURE_VALUE_NAME,       /* name-HASH */
    CAPTURE_VALUE_ID,         /* id-HASH */
    CAPTURE_VALUE_HOST,       /* host-HASH.example or domain-HASH.example, with its port */
    CAPTURE_VALUE_ADDRESS,    /* [NAME@]HOST[/NAME] */
    CAPTURE_VALUE_USER,       /* NAME[@HOST] */
    CAPTURE_VALUE_URL,
};

/* Names compare without regard to case. */
enum capture_value_kind capture_value_kind_at(enum capture_value_place place, struct span name);

/* An empty value stays empty. */
void capture_value_add(struct strbuf *out, const struct capture_value_rules *rules,
                       enum capture_value_kind kind, struct span value);

/* Keeps a segment that is a word, has no dot except before a file extension, names no user or
 * domain, and does not follow one such as "user". An edge prefix becomes "/PREFIX". Returns
 * false for the path of an upload or a webhook, of which only the first segment stays.
 */
bool capture_value_add_path(struct strbuf *out, const struct capture_value_rules *rules,
                            struct span path);

/* A query or a form body. */
void capture_value_add_form(struct strbuf *out, const struct capture_value_rules *rules,
                            struct span form);

/* Whether the text can be the name of a parameter or a header. */
bool capture_value_is_word(struct span text);

/* Whether this server knows the kind of the namespace, so that the table applies in it. */
bool capture_value_is_known_namespace(struct span ns);
