/* SPDX-License-Identifier: Apache-2.0 */
/* PEP requests, responses and events (XEP-0060 as far as XEP-0163 needs it).
 *
 * A payload is passed as self-contained XML that is valid inside any element. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/rsm.h"
#include "proto/xmpp/core/stanza_error.h"

/* The ID under which a publication without an item is handled. Such an item is not rendered. */
#define PUBSUB_STANZA_NO_ITEM "urn:presenced:no-item"

enum pubsub_stanza_kind {
    PUBSUB_STANZA_PUBLISH,
    PUBSUB_STANZA_RETRACT,
    PUBSUB_STANZA_ITEMS,
    PUBSUB_STANZA_CREATE,
    PUBSUB_STANZA_DEFAULTS,  /* get the default options */
    PUBSUB_STANZA_OPTIONS,   /* get a node's options */
    PUBSUB_STANZA_CONFIGURE, /* set a node's options */
    PUBSUB_STANZA_CANCEL,    /* cancel the configuration */
    PUBSUB_STANZA_DELETE,
    PUBSUB_STANZA_PURGE,
    PUBSUB_STANZA_SUBSCRIBE,
    PUBSUB_STANZA_UNSUBSCRIBE,
};

enum pubsub_stanza_access {
    PUBSUB_STANZA_PRESENCE,
    PUBSUB_STANZA_OPEN,
    PUBSUB_STANZA_ROSTER,
    PUBSUB_STANZA_WHITELIST,
};

enum pubsub_stanza_last { /* when the last item is sent */
                          PUBSUB_STANZA_LAST_ON_PRESENCE,
                          PUBSUB_STANZA_LAST_NEVER,
                          PUBSUB_STANZA_LAST_ON_SUBSCRIBE,
};

enum {
    PUBSUB_STANZA_ITEMS_MAX = 256, /* per request */
    PUBSUB_STANZA_GROUPS_MAX = 64,
    PUBSUB_STANZA_NAME_MAX = 1023, /* bytes of a node's name or an item's id */
};

/* The options of a node; all zero: the defaults. */
enum pubsub_stanza_field {
    PUBSUB_STANZA_HAS_ACCESS = 1,
    PUBSUB_STANZA_HAS_ITEMS_MAX = 2,
    PUBSUB_STANZA_HAS_VOLATILE = 4,
    PUBSUB_STANZA_HAS_LAST = 8,
    PUBSUB_STANZA_HAS_RETRACT = 16,
    PUBSUB_STANZA_HAS_DELETE = 32,
    PUBSUB_STANZA_HAS_CONFIGURE = 64,
    PUBSUB_STANZA_HAS_GROUPS = 128,
    PUBSUB_STANZA_HAS_TITLE = 256,
    PUBSUB_STANZA_HAS_TYPE = 512,
    PUBSUB_STANZA_HAS_PAYLOADS = 1024,
};
struct pubsub_stanza_options {
    unsigned fields; /* enum pubsub_stanza_field flags: those present */
    enum pubsub_stanza_access access;
    enum pubsub_stanza_last last;
    uint32_t items_max; /* 0: one; UINT32_MAX: as many as are allowed */
    bool is_volatile;   /* persist_items is false */
    bool is_retract_quiet, is_delete_quiet, is_configure_notified;
    bool omits_payloads;       /* deliver_payloads is false */
    bool is_unsupported;       /* the form asks for a behavior that no node has */
    bool has_other_publishers; /* the same for PEP: a publish_model other than "publishers" */
    struct span title, type;
    struct span *groups;
    size_t group_count;
};

struct pubsub_stanza_item {
    struct span id;                 /* SPAN_NONE: absent */
    const struct xml_node *payload; /* for PUBLISH */
};

struct pubsub_stanza {
    enum pubsub_stanza_kind kind;
    struct span node;
    struct pubsub_stanza_item *items;
    size_t item_count;
    bool is_notified; /* for RETRACT: notify='true' */
    bool has_max;     /* for ITEMS: only the latest `max` */
    uint32_t max;
    struct span subscriber; /* for SUBSCRIBE and UNSUBSCRIBE: a JID, not normalized */
    struct rsm rsm;
    struct pubsub_stanza_options options;
};

/* Why a request is refused: the stanza error, and the pubsub-specific condition or NULL. */
struct pubsub_stanza_refusal {
    enum stanza_error_condition condition;
    const char *detail;  /* element name, such as "nodeid-required" */
    const char *feature; /* for the detail "unsupported" */
};

/* Reads the payload of an IQ get or set. Returns 0; or ERR_PROTOCOL and the refusal. */
int pubsub_stanza_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                        struct pubsub_stanza *ret_request,
                        struct pubsub_stanza_refusal *ret_refusal);

/* Builds the `<error/>` for a refusal. */
struct xml_node *pubsub_stanza_error(struct arena *arena,
                                     const struct pubsub_stanza_refusal *refusal);

/* Appends a payload as bytes. */
void pubsub_stanza_format_payload(struct strbuf *out, const struct xml_node *payload);

/* Create `<pubsub><items node=''/></pubsub>`; add an item (payload SPAN_NONE: omitted). */
struct xml_node *pubsub_stanza_items(struct arena *arena, struct span node);
void pubsub_stanza_add_item(struct arena *arena, struct xml_node *pubsub, struct span id,
                            struct span payload);

/* `<pubsub><publish node=''><item id=''/></publish></pubsub>`: the item was published. */
struct xml_node *pubsub_stanza_published(struct arena *arena, struct span node, struct span id);

/* `<pubsub><create node=''/></pubsub>`: the node was created. */
struct xml_node *pubsub_stanza_created(struct arena *arena, struct span node);

/* `<pubsub><subscription/></pubsub>`: the state of a subscription. */
struct xml_node *pubsub_stanza_subscription(struct arena *arena, struct span node,
                                            struct span subscriber, bool is_subscribed);

/* `<pubsub/>` with a node's configuration form; node SPAN_NONE: the default configuration. */
struct xml_node *pubsub_stanza_configuration(struct arena *arena, struct span node,
                                             const struct pubsub_stanza_options *options);

/* Builds an `<event/>`. id and payload are used only for PUBLISH and RETRACT. */
struct xml_node *pubsub_stanza_event(struct arena *arena, enum pubsub_stanza_kind kind,
                                     struct span node, struct span id, struct span payload);
