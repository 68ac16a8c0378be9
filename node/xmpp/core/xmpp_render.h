/* SPDX-License-Identifier: Apache-2.0 */
/* Renders IM core output as jabber:client stanzas. Implements the render callbacks of struct
 * front (node/im/core/frontend.h); arg is the struct xmpp_session.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/stanza_error.h"

struct strbuf;
struct xmpp_session;

void xmpp_render_packet(void *arg, const struct packet *p, enum packet_wrap wrap,
                        bool is_delayed, struct strbuf *out);
size_t xmpp_render_shared_event(void *arg, const struct packet *p, bool is_delayed,
                                struct strbuf *out);
void xmpp_render_presence(void *arg, const struct presence *p, struct strbuf *out);
void xmpp_render_roster_item(void *arg, struct span contact, const Store__RosterRow *row,
                             uint64_t version, struct strbuf *out);
void xmpp_render_block_push(void *arg, const Store__FeedRow *change, struct strbuf *out);
void xmpp_render_bounce(void *arg, const struct packet *p, const char *reason,
                        struct strbuf *out);

/* Renders a packet with the given sender, without server-added elements. */
struct xml_node *xmpp_render_plain(struct arena *arena, const struct packet *p,
                                   struct span from);
/* Renders a PACKET_EVENT. */
struct xml_node *xmpp_render_event(struct arena *arena, const struct packet *p, struct span to);
/* Renders a presence for a recipient that is not a client. */
void xmpp_render_presence_to(const struct presence *p, struct span to, struct strbuf *out);
/* The IM core's packet kind for a message or IQ. */
enum packet_kind xmpp_render_kind_of(const struct stanza *stanza);

/* Renders a stored message, with its stanza-id, for the archive of `owner`. tag:
 * read_archive_id_tag(). */
struct xml_node *xmpp_render_stored(struct arena *arena, const struct packet *p,
                                    struct span owner, uint64_t tag);

/* Adds the stanza-id to a delivered message if the user's archive has the message. Clients
 * continue an archive query after that ID, and rely on finding the message there.
 * is_new: it cannot have expired, which saves reading the user's policy. */
void xmpp_render_archive_id(struct arena *arena, const struct xmpp_session *f,
                            const struct packet *p, bool is_new, struct xml_node *n);

/* Looks up a condition by its name (RFC 6120, 8.3.3); undefined-condition if unknown. */
enum stanza_error_condition xmpp_render_condition(const char *name);

/* Converts a roster row to an item for a result or push. */
struct roster_stanza_item;
void xmpp_render_item_of_row(struct span contact, const Store__RosterRow *row,
                             struct roster_stanza_item *ret_item);
