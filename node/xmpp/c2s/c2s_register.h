/* SPDX-License-Identifier: Apache-2.0 */
/* In-band registration (XEP-0077) by unauthenticated clients, if registration.enabled is set.
 * Uses the same admin API call as administrators do.
 *
 * Threads: the connection's loop. */
#pragma once

struct c2s;

/* Starts the registration that the stream requested. The reply is asynchronous. */
void c2s_register_start(struct c2s *c);

/* The connection is closing. A registration in progress still completes. */
void c2s_register_cancel(struct c2s *c);
