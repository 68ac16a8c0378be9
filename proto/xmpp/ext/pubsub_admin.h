/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of XEP-0060 that a publish-subscribe service needs beyond PEP (pubsub_stanza.h):
 * lists of subscriptions and affiliations (5.6, 5.7, 8.8, 8.9) and the publish model. */
#pragma once

#include "proto/xmpp/ext/pubsub_stanza.h"

enum pubsub_admin_affiliation {
    PUBSUB_ADMIN_NONE,
    PUBSUB_ADMIN_OUTCAST,
    PUBSUB_ADMIN_PUBLISH_ONLY,
    PUBSUB_ADMIN_MEMBER,
    PUBSUB_ADMIN_PUBLISHER,
    PUBSUB_ADMIN_OWNER,
};

enum pubsub_admin_model {
    PUBSUB_ADMIN_MODEL_PUBLISHERS,
    PUBSUB_ADMIN_MODEL_SUBSCRIBERS,
    PUBSUB_ADMIN_MODEL_OPEN,
    PUBSUB_ADMIN_MODEL_UNSET,
};

struct pubsub_admin_entry {
    struct span node;    /* in the requester's own lists; otherwise SPAN_NONE */
    struct span address; /* prepared; bare in an affiliation; may be SPAN_NONE in a reply */
    enum pubsub_admin_affiliation affiliation;
    bool is_subscribed;
};

struct pubsub_admin {
    bool is_of_owner;                   /* a node's list, not the requester's own entries */
    bool is_affiliations;               /* otherwise subscriptions */
    struct span node;                   /* optional unless is_of_owner */
    struct pubsub_admin_entry *entries; /* the changes in an IQ set */
    size_t entry_count;
};

/* Returns 1 and the request; 0 if the payload is not about a list; ERR_PROTOCOL and the
 * refusal. */
int pubsub_admin_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                       struct pubsub_admin *ret_request,
                       struct pubsub_stanza_refusal *ret_refusal);

/* Create the `<pubsub/>` of the reply; add an entry, whose strings are copied. */
struct xml_node *pubsub_admin_list(struct arena *arena, const struct pubsub_admin *request);
void pubsub_admin_add(struct arena *arena, struct xml_node *pubsub,
                      const struct pubsub_admin_entry *entry);

/* Reads the publish model from the form in a request. Returns false for an unknown value. */
bool pubsub_admin_parse_model(const struct xml_node *payload, struct arena *arena,
                              enum pubsub_admin_model *ret_model);

/* Like pubsub_stanza_configuration(), with the fields and options of the service. */
struct xml_node *pubsub_admin_configuration(struct arena *arena, struct span node,
                                            const struct pubsub_stanza_options *options,
                                            enum pubsub_admin_model model);
