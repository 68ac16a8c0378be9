/* SPDX-License-Identifier: Apache-2.0 */
/* The conversation list (XEP-0430), with the extension of docs/reference/protocol/inbox.md.
 *
 * A page is computed on a thread of its own (conversation_list.h), and the client's later
 * stanzas wait for it. A single conversation is answered at once.
 *
 * An IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct xml_node;
struct xmpp_iq;

#define IQ_INBOX_NS "urn:xmpp:inbox:1"

void iq_inbox_handle(struct xmpp_iq *iq, const struct xml_node *payload);
/* `<announcements/>`: the current ones, which no archive has. */
void iq_inbox_announcements(struct xmpp_iq *iq, const struct xml_node *payload);

struct im_worker;
struct pool_job;

/* Queues a user's job for the worker's thread for lists. Returns false if too many wait. */
bool iq_inbox_submit(struct im_worker *w, struct pool_job *job, struct span user);
