/* SPDX-License-Identifier: Apache-2.0 */
/* The connection's end of the stream channel (node/xmpp/core/stream_channel.h): sends requests
 * and stanzas to the session and receives bytes to write.
 *
 * Threads: the connection's loop. */
#pragma once

#include "proto/xml/xml_reader.h"
#include "proto/xmpp/stream/xmpp_stream.h"

struct c2s;
struct wheel_timer;

/* Sends XMPP_STREAM_BIND or XMPP_STREAM_RESUME to the session, creating the channel first. */
void c2s_channel_ask(struct c2s *c, enum xmpp_stream_action action);

/* Passes a stanza to the session. Pauses reading if the session's mailbox is full. */
void c2s_channel_hand_up(struct c2s *c, const struct xml_reader_event *event);

/* Reports to the session how much output TCP has acknowledged, and polls until all of it is. */
void c2s_channel_look_drained(struct c2s *c);

/* Callback of the connection's drain timer. */
void c2s_channel_drain_due(struct wheel_timer *timer, void *arg);

/* bytestream_events.flushing */
void c2s_channel_count_write(void *arg);
