/* SPDX-License-Identifier: Apache-2.0 */
/* Who may see a local user's busy lamp. The subscriber is a bare JID, here or at a peer.
 * Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct statedb_view;

/* Whether the subscriber needs no roster entry. policy: enum cluster_settings_blf. */
bool lamp_policy_approves(const struct statedb_view *view, uint32_t policy, struct span user,
                          struct span subscriber);

/* Whether anybody who shares the user's line of this number blocks the subscriber. number
 * SPAN_NONE: any of the user's lines. */
bool lamp_policy_line_blocks(const struct statedb_view *view, struct span user,
                             struct span number, struct span subscriber);
