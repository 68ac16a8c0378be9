/* SPDX-License-Identifier: Apache-2.0 */
/* Fake SCRAM verifiers for unknown users, to prevent account enumeration (RFC 5802, 9).
 *
 * Their iteration counts follow those of real users. Passwords set before a change of
 * `auth.iterations` keep the old count, so a single count for all fakes would reveal them. A
 * different count gives a different salt, as a new password would.
 *
 * Threads: any, each with its own view. */
#pragma once

#include "base/util/span.h"
#include "proto/auth/scram_verifier.h"
#include "replication/state/statedb.h"

/* Makes a verifier that matches no password. It is the same on every node and over time, except
 * as described above. user: bare JID. Returns 0 or a store error. */
int fake_verifier_make(const struct statedb_view *view, struct span user,
                       enum scram_verifier_kind kind, struct scram_verifier *ret_verifier);
