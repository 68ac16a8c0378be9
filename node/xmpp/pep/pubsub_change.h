/* SPDX-License-Identifier: Apache-2.0 */
/* Commits changes of nodes and items and replies to the request, for PEP (iq_pubsub.h) and the
 * publish-subscribe service (pubsub_service.h). Threads: the user's worker. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "replication/apply/refusal.h"

struct pep_batch;
struct session;
struct xmpp_iq;

/* Handles a request to publish, retract, create, configure, delete or purge. service: NULL for
 * the requester's own PEP node. */
void pubsub_change_request(struct xmpp_iq *iq, const struct pubsub_stanza *request,
                           Store__PubsubChange *service);

/* Commits a batch. The reply names the published item, or without one the created node; it is
 * empty if node is SPAN_NONE. */
void pubsub_change_commit(struct xmpp_iq *iq, const struct pep_batch *steps, struct span node,
                          struct span item);

/* A ticket (xmpp_iq.h) with two more strings. Reading returns the plain ticket. */
void pubsub_change_ticket(const struct xmpp_iq *iq, struct span node, struct span item,
                          struct strbuf *out);
struct span pubsub_change_ticket_read(struct span ticket, struct span ret_texts[2]);

/* Build the `<error/>` for a refusal reason of the applier; reply to a change that failed. */
struct xml_node *pubsub_change_error(struct arena *arena, enum refusal reason);
void pubsub_change_refuse(struct session *s, struct span ticket, const Store__Result *result);

/* A random id for an item or a node. */
struct span pubsub_change_new_id(struct arena *arena);
