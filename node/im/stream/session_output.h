/* SPDX-License-Identifier: Apache-2.0 */
/* Session output: every stanza to a client is rendered by its front end and numbered by its
 * outbound queue. These functions never end the session synchronously; a session over its
 * limits ends after the current callback. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "presenced/store/v1/store.pb-c.h"

struct outbound_queue_item;
struct receipt_relay_origin;
struct session;

/* Queues a packet. is_row: its index is an inbox row, deleted when the client confirms it. */
void session_output_packet(struct session *s, struct packet *p, enum packet_wrap wrap,
                           bool is_delayed, bool is_row);
/* Queues a relayed receipt. With an origin, the client is asked to acknowledge it, and its
 * sender notified. */
void session_output_receipt(struct session *s, struct packet *p, enum packet_wrap wrap,
                            const struct receipt_relay_origin *origin);
/* Queues the last stanza of a room join; confirming it confirms all earlier messages of the
 * room. entry: log index of the RoomEnter. */
void session_output_entry(struct session *s, struct packet *p, uint64_t entry);
/* Queues an inbox row at login. It is read from the store when it is due. */
void session_output_inbox(struct session *s, uint64_t index);
void session_output_presence(struct session *s, struct presence *p);
/* Returns a new packet with the fields of a PEP or room event, and its stanza as the body. Any
 * session of the same domain can queue it. NULL if the session has no such front end.
 * unrendered_size: of the event's packed row. */
struct packet *session_output_render_event(struct session *s, const struct packet *event,
                                           size_t unrendered_size, bool is_delayed);
/* Queues a packet of kind PACKET_EVENT. */
void session_output_event(struct session *s, struct packet *p, bool is_delayed);
/* Queues a stanza that is already rendered. */
void session_output_wire(struct session *s, struct span wire);
/* Queues a roster push, read from the store when written. version: the minimum version. */
void session_output_roster(struct session *s, struct span contact, uint64_t version);
void session_output_blocks(struct session *s, const Store__FeedRow *change);
/* row: index of the inbox row that records the bounce, or 0. */
void session_output_bounce(struct session *s, struct packet *p, const char *reason,
                           uint64_t row);

/* Numbers and writes all items that are ready. */
void session_output_pump(struct session *s);

/* Handles items that the client has confirmed, and frees them. */
uint64_t session_output_confirmed(struct session *s, struct outbound_queue_item *items);
/* Bounces the client's stanza n, which the log did not take. session_output_confirmed() returns
 * the highest such n among its items, or 0. */
void session_output_refusal(struct session *s, struct packet *p, const char *reason,
                            uint64_t n);

/* Pushes a change of the block list or of privacy lists, as far as the session wants it. */
void session_output_block_change(struct session *s, const Store__FeedRow *row);

/* Repeats the contact's subscription request, if one is pending. arg: the session. Returns
 * true, as a visitor of read_roster_subscriptions(). */
bool session_output_pending_request(struct span contact, const Store__RosterRow *row,
                                    void *arg);

/* Queues the stanza of a SUBSCRIPTION feed row. */
void session_output_subscription(struct session *s, const Store__FeedRow *row);
