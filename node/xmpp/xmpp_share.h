/* SPDX-License-Identifier: Apache-2.0 */
/* A client's share of its worker, which others need, too. A few bytes may ask for much: a
 * search, a list of all rooms, a megabyte of items. So the time that a client's elements take
 * is counted. Who is ahead of the share (setting xmpp.work) is read no further, and what was
 * read already waits here, in its order.
 *
 * Bounded by what a connection reads at once. Threads: the user's worker. */
#pragma once

#include <stdbool.h>

#include "base/allowance.h"
#include "base/arena.h"
#include "base/wheel.h"

struct xml_node;
struct xmpp_front;

/* An element of the client, for xmpp_front_take(): now, or when its turn has come. *arena,
 * which holds it, belongs to the callee. */
void xmpp_share_element(struct xmpp_front *f, struct arena *arena, struct xml_node *node);

/* The session's window opens or closes. */
void xmpp_share_window(struct xmpp_front *f, bool is_open);

/* The connection is gone: what waits is taken at once, but for questions. Only a client with
 * stream management that was cut off says it again: nothing of it was counted. */
void xmpp_share_flush(struct xmpp_front *f, bool is_orderly);

/* The front is going to be freed. */
void xmpp_share_done(struct xmpp_front *f);
