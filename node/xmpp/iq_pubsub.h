/* SPDX-License-Identifier: Apache-2.0 */
/* Personal eventing (XEP-0163): the nodes of an account, for its owner and for who may read
 * them. Handler of xmpp_iq.c; who is told of changes: node/im/eventing.h.
 *
 * Who does not see the owner's presence and asks for what is not open is told the same as for
 * nobody; a contact, the same as for a node that is not there. So neither learns anything.
 *
 * Threads: the user's worker. */
#pragma once

#include "base/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/xmpp/pubsub_stanza.h"

struct packet;
struct arena;
struct xml_node;
struct xmpp_iq;

void iq_pubsub_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* Adds an account's nodes that the asker may read to the answer of disco#items. */
void iq_pubsub_list(struct xmpp_iq *iq, struct xml_node *query);
/* Whether the asker may read such a node of the account: then it has a disco#info. */
bool iq_pubsub_has_node(const struct xmpp_iq *iq, struct span node);

/* Options of a node as they are stored, and as a form shows them. All in the arena, texts too.
 */
Store__ItemOptions *iq_pubsub_options_row(struct arena *arena,
                                          const struct pubsub_stanza_options *o);
struct pubsub_stanza_options iq_pubsub_options_of(struct arena *arena,
                                                  const Store__ItemOptions *row);
