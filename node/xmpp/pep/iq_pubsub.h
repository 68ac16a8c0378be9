/* SPDX-License-Identifier: Apache-2.0 */
/* Personal eventing (XEP-0163): requests to an account's pubsub nodes from the owner and from
 * readers. For notifications see node/im/presence/pep_notify.h.
 *
 * Errors reveal nothing. A requester without a presence subscription who asks for a node that
 * is not open gets the error for an unknown account. A contact without access gets the error
 * for an unknown node.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/xmpp/ext/pubsub_stanza.h"

struct packet;
struct arena;
struct xml_node;
struct xmpp_iq;

void iq_pubsub_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* Adds the account's nodes that the requester may read to a disco#items result. */
void iq_pubsub_list(struct xmpp_iq *iq, struct xml_node *query);
/* Whether the account has this node and the requester may read it, as disco#info requires. */
bool iq_pubsub_has_node(const struct xmpp_iq *iq, struct span node);

/* Converts node options to and from their stored form. The result, with its strings, is in the
 * arena. */
Store__ItemOptions *iq_pubsub_options_row(struct arena *arena,
                                          const struct pubsub_stanza_options *o);
struct pubsub_stanza_options iq_pubsub_options_of(struct arena *arena,
                                                  const Store__ItemOptions *row);
