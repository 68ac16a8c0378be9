/* SPDX-License-Identifier: Apache-2.0 */
/* Per-client CPU limit. A small request can be expensive (a search, the room list, a megabyte
 * of items), so the worker time spent on each client's elements is measured. Above the setting
 * xmpp.cpu_ms_per_second, reading pauses and the elements already read are queued in order.
 * Elements that wait for an earlier change (xmpp_order.h) or for the scheduler
 * (xmpp_priority.h) are in the same queue.
 *
 * The queue is bounded by 64 elements or 256 KiB, and one more read of the connection. Threads:
 * the user's worker. */
#pragma once

#include "base/event/wheel.h"
#include "base/sys/token_bucket.h"
#include "base/util/arena.h"

struct xml_node;
struct xmpp_session;

/* Passes a client element to xmpp_session_take(), now or when the limit allows. Takes ownership
 * of *arena, which holds it. */
void xmpp_cpu_limit_element(struct xmpp_session *f, struct arena *arena, struct xml_node *node);

/* Processes the queued elements that no longer have to wait. */
void xmpp_cpu_limit_resume(struct xmpp_session *f);

/* The session's window opens or closes. */
void xmpp_cpu_limit_window(struct xmpp_session *f, bool is_open);

/* The connection is gone: processes the queue at once, except for queries. A resumable client
 * that was cut off resends instead, since none of it was counted. Returns false if the rest
 * waits for a change; call it again when that wait ends. */
bool xmpp_cpu_limit_flush(struct xmpp_session *f, bool is_orderly);

/* Call before the front end is freed. */
void xmpp_cpu_limit_done(struct xmpp_session *f);
