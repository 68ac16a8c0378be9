/* SPDX-License-Identifier: Apache-2.0 */
/* A transient message that the compliance record covers (MessagePut.is_transient). Only the
 * record gets it; the proposer delivers it after the outcome DONE. REFUSED: "no-such-user",
 * "blocked". */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_transient_put(struct apply *a, const Store__MessagePut *c);
