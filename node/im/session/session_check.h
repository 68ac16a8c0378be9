/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a session (docs/internals/delivery-mechanisms.md). They are checked with
 * im_config.checks_invariants: in the simulator, the unit tests and the sanitizer builds.
 *
 * Threads: the session's worker. */
#pragma once

struct session;

/* Aborts if an invariant does not hold. Takes time in proportion to the pending stanzas. */
void session_check(const struct session *s);
