/* SPDX-License-Identifier: Apache-2.0 */
/* Applies AuthorityPut: the cluster's CA, and the steps of its replacement. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum { APPLY_AUTHORITY_SECRET_SIZE = 32 };

void apply_authority_put(struct apply *a, const Store__AuthorityPut *c);

/* The step that follows once all nodes have acted on the row. PREPARE: none is under way. */
Store__AuthorityPut__Step apply_authority_next_step(const Store__AuthorityRow *row);
