/* SPDX-License-Identifier: Apache-2.0 */
/* A protocol-independent presence or subscription stanza.
 *
 * Immutable and reference-counted within one thread, like a packet. The body (show, status,
 * capabilities and so on) is opaque. All spans point into its own memory and are
 * NUL-terminated. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

enum presence_kind {
    PRESENCE_AVAILABLE,
    PRESENCE_UNAVAILABLE,
    PRESENCE_SUBSCRIBE,
    PRESENCE_SUBSCRIBED,
    PRESENCE_UNSUBSCRIBE,
    PRESENCE_UNSUBSCRIBED,
    PRESENCE_ERROR, /* error reply to one of the above */
    PRESENCE_PROBE, /* probe from or to a remote domain (remote_domain.h) */
};
enum { PRESENCE_KINDS = PRESENCE_PROBE + 1 };

/* Traffic of a temporary subscription (temporary_presence.h). A client cannot set it. */
enum presence_temporary {
    PRESENCE_ORDINARY,
    PRESENCE_TEMPORARY,     /* a probe subscribes; other presence is a resource's state */
    PRESENCE_TEMPORARY_END, /* a probe unsubscribes; other presence ends a list of resources */
};

struct presence {
    uint32_t ref_count;
    enum presence_kind kind;
    enum presence_temporary temporary;
    int priority;     /* -128..127; AVAILABLE only */
    struct span from; /* full JID; bare for subscription kinds */
    struct span to;   /* SPAN_NONE: broadcast */
    struct span id, lang;
    struct span body;   /* opaque payload */
    const char *reason; /* server-generated FAULT: static string, see frontend.h */
    struct packet_rendering *rendering; /* a cache that it owns; a copy does not inherit it */
    uint64_t stamp_us; /* wall clock at receipt from the client; 0 if unknown */
};

/* Creates a presence with one reference. Copies the fields and spans of `fields`. */
struct presence *presence_new(const struct presence *fields);
struct presence *presence_ref(struct presence *p);
void presence_unref(struct presence *p); /* accepts NULL */

/* The stanza of a SUBSCRIPTION feed row, or NULL if it has none. */
struct presence *presence_of_row(const Store__FeedRow *row, struct span to);

/* The name on a link to a peer cluster, and the inverse. "" is ordinary presence. */
const char *presence_temporary_name(enum presence_temporary temporary);
enum presence_temporary presence_temporary_of(const char *name);

static inline bool presence_is_subscription(const struct presence *p)
{
    return p->kind >= PRESENCE_SUBSCRIBE && p->kind <= PRESENCE_UNSUBSCRIBED;
}
