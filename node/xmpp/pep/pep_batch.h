/* SPDX-License-Identifier: Apache-2.0 */
/* PEP batch: collects a request's changes (steps) to the requester's pubsub nodes and commits
 * them atomically. Borrows names, ids and payloads until pep_batch_commit(). */
#pragma once

#include "base/util/span.h"
#include "node/im/session/session.h"
#include "presenced/store/v1/store.pb-c.h"

struct arena;
struct statedb_view;
struct xml_node;
struct xmpp_iq;

/* Internal nodes, hidden from PEP (XEP-0163), like those of directory_profile.h. */
#define PEP_BATCH_VCARD   "vcard-temp"
#define PEP_BATCH_PRIVATE "jabber:iq:private"
bool pep_batch_is_hidden(struct span node);
/* Their item ids: fixed for the vCard; element name and namespace for private storage. */
#define PEP_BATCH_VCARD_ID "current"
struct span pep_batch_private_id(struct arena *arena, const struct xml_node *element);

struct pep_batch {
    struct arena *arena;
    Store__ItemStep **steps;
    size_t count, capacity;
    Store__Person *person;       /* the user's new search fields, or NULL */
    Store__PubsubChange *pubsub; /* set for a node of the publish-subscribe service */
};

/* Appends a step, which the caller may extend. item: SPAN_NONE if not applicable. */
Store__ItemStep *pep_batch_add(struct pep_batch *s, Store__ItemStep__Kind kind,
                               struct span node, struct span item);
/* Publishes an element that the user's request implies. */
Store__ItemStep *pep_batch_publish(struct pep_batch *s, struct span node, struct span item,
                                   const struct xml_node *payload);
/* Publishes to a hidden multi-item node. */
void pep_batch_hide(struct pep_batch *s, struct span node, struct span item,
                    struct span payload);

/* Updates the user's search fields from this vCard. */
void pep_batch_introduce(struct pep_batch *s, const struct xml_node *vcard);

/* Parses a stored payload as one element, NULL if invalid; or stanza content, as the children
 * of an unnamed element. */
struct xml_node *pep_batch_element(struct arena *arena, struct span payload);
struct xml_node *pep_batch_content(struct arena *arena, struct span bytes);
/* The element of a stored item; NULL if there is none. */
struct xml_node *pep_batch_stored(const struct statedb_view *view, struct span owner,
                                  struct span node, struct span id, struct arena *arena);

/* done is called with the ticket after the commit, and sends the reply. */
void pep_batch_commit(struct xmpp_iq *iq, const struct pep_batch *s, struct span ticket,
                      session_done_fn done);
