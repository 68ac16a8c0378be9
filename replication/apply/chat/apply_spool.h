/* SPDX-License-Identifier: Apache-2.0 */
/* Applies a message that a node accepted without a quorum and kept in its spool. Each is stored
 * once, in spool order, whether or not its sender's session still exists. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* c->spooled is set. A refusal goes to the sender's inbox as an error message. */
void apply_spool_put(struct apply *a, const Store__MessagePut *c);
