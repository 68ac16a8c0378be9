/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/last_items.h"

#include "base/util/arena.h"
#include "node/im/core/im_worker.h"
#include "node/im/presence/pep_notify.h"
#include "replication/read/read_item.h"

struct last_items_nodes {
    struct arena arena;
    char *names[LAST_ITEMS_NODES_MAX];
    size_t count;
};

static bool last_items_add_node(struct span node, const Store__ItemNodeRow *row, void *arg)
{
    struct last_items_nodes *nodes = arg;

    if (row->options && row->options->last != STORE__ITEM_LAST__LAST_NEVER)
        nodes->names[nodes->count++] = arena_text(&nodes->arena, node);
    return nodes->count < LAST_ITEMS_NODES_MAX;
}

void last_items_send_remote(struct im_worker *w, struct span user, struct span to,
                            bool is_subscribed)
{
    Peering__LastItemsRequest request = PEERING__LAST_ITEMS_REQUEST__INIT;
    struct last_items_nodes nodes = {.count = 0};

    if (!pep_notify_is_trusted(im_view(w->im), user, to))
        return;
    (void)read_item_nodes(im_view(w->im), user, last_items_add_node, &nodes);
    request.from = arena_text(&nodes.arena, to);
    request.to = arena_text(&nodes.arena, user);
    request.nodes = nodes.names;
    request.n_nodes = nodes.count;
    pep_notify_answer_remote(w, &request, is_subscribed);
    arena_done(&nodes.arena);
}
