/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/last_items.h"

#include "base/util/arena.h"
#include "node/im/core/im_worker.h"
#include "node/im/presence/pep_notify.h"
#include "replication/read/read_item.h"

void last_items_send_remote(struct im_worker *w, struct span user, struct span to,
                            bool is_subscribed)
{
    Peering__LastItemsRequest request = PEERING__LAST_ITEMS_REQUEST__INIT;
    CLEANUP(arena_done) struct arena arena = {0};
    char *names[LAST_ITEMS_NODES_MAX];

    if (!pep_notify_is_trusted(im_view(w->im), user, to))
        return;
    READ_EACH (read_item_nodes, it, im_view(w->im), user, NULL) {
        if (it.row->options && it.row->options->last != STORE__ITEM_LAST__LAST_NEVER)
            names[request.n_nodes++] = arena_text(&arena, it.node);
        if (request.n_nodes >= LAST_ITEMS_NODES_MAX)
            break;
    }
    request.from = arena_text(&arena, to);
    request.to = arena_text(&arena, user);
    request.nodes = names;
    pep_notify_answer_remote(w, &request, is_subscribed);
}
