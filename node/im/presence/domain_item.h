/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster-wide cache, stored as pubsub items owned by the domain itself, for data that one node
 * learns and all can use. Each pubsub node keeps its newest DOMAIN_ITEM_MAX items. Writes are
 * best effort and not awaited: a lost item is discovered again.
 *
 * Threads: domain_item_put() on the given worker; reads from any thread. */
#pragma once

#include "base/util/span.h"
#include "base/util/strbuf.h"

struct im;
struct im_worker;

enum { DOMAIN_ITEM_MAX = 1000 };

/* Appends the payload. Returns false if the item does not exist. */
bool domain_item_get(const struct im *im, struct span node, struct span id,
                     struct strbuf *ret_payload);

void domain_item_put(struct im_worker *w, struct span node, struct span id,
                     struct span payload);
