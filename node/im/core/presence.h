/* SPDX-License-Identifier: Apache-2.0 */
/* A protocol-independent presence or subscription stanza.
 *
 * Immutable and reference-counted within one thread, like a packet. The body (show, status,
 * capabilities and so on) is opaque. All spans point into its own memory and are
 * NUL-terminated. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

enum presence_kind {
    PRESENCE_AVAILABLE,
    PRESENCE_UNAVAILABLE,
    PRESENCE_ASK,    /* subscribe */
    PRESENCE_GRANT,  /* subscribed */
    PRESENCE_CANCEL, /* unsubscribe */
    PRESENCE_DENY,   /* unsubscribed */
    PRESENCE_FAULT,  /* error reply to one of the above */
    PRESENCE_PROBE,  /* probe from or to a remote domain (remote_domain.h) */
};
enum { PRESENCE_KINDS = PRESENCE_PROBE + 1 };

struct presence {
    uint32_t ref_count;
    enum presence_kind kind;
    int priority;     /* -128..127; AVAILABLE only */
    struct span from; /* full JID; bare for subscription kinds */
    struct span to;   /* SPAN_NONE: broadcast */
    struct span id, lang;
    struct span body;   /* opaque payload */
    const char *reason; /* server-generated FAULT: static string, see frontend.h */
    uint64_t stamp_us;  /* wall clock at receipt from the client; 0 if unknown */
};

/* Creates a presence with one reference. Copies the fields and spans of `fields`. */
struct presence *presence_new(const struct presence *fields);
struct presence *presence_ref(struct presence *p);
void presence_unref(struct presence *p); /* accepts NULL */

/* The stanza of a SUBSCRIPTION feed row, or NULL if it has none. */
struct presence *presence_of_row(const Store__FeedRow *row, struct span to);

static inline bool presence_is_subscription(const struct presence *p)
{
    return p->kind >= PRESENCE_ASK && p->kind <= PRESENCE_DENY;
}
