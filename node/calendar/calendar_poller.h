/* SPDX-License-Identifier: Apache-2.0 */
/* Polls a calendar server for the users in its queue.
 *
 * A node uses the part of requests_per_second that equals its part of the users. Until a poll
 * succeeds, and while there is no valid access token, one poll runs at a time. Throttling
 * pauses the server for the time that it names; a failure pauses it with exponential back-off.
 *
 * A failure that one mailbox may have caused pauses the server only when it is the third in a
 * row. Until then its mailboxes are suspect, and are polled again in batches of half the size,
 * with another mailbox first. Suspect mailboxes get at most half of the connections. */
#pragma once

#include "node/calendar/calendar_context.h"

struct calendar_admin_query;

void calendar_poller_register_metrics(struct calendar_context *context);

/* NULL if the server is gone, or its type is unknown. */
struct calendar_source *calendar_poller_open(struct calendar_context *context,
                                             const char *name);
/* Cancels the polls and frees the source. The caller clears the users' pointers to it. */
void calendar_poller_close(struct calendar_source *source);

/* Starts the polls that the limits allow now. */
void calendar_poller_run(struct calendar_source *source);

/* Polls one user at once, on any node, and then answers the query. */
void calendar_poller_refresh(struct calendar_user *user, struct calendar_admin_query *query);
