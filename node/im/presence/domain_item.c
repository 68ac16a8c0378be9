/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/domain_item.h"

#include <stdlib.h>

#include "base/util/mem.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "replication/apply/user/apply_item.h"
#include "replication/raft/command.h"
#include "replication/read/read_item.h"
#include "replication/replica.h"

bool domain_item_get(const struct im *im, struct span node, struct span id,
                     struct strbuf *ret_payload)
{
    READ_OWNED Store__ItemRow *row = NULL;

    if (read_item(im_view(im), im_domain(im), node, id, &row) != 1)
        return false;
    if (row->payload.len)
        strbuf_add(ret_payload, span_of(row->payload.data, row->payload.len));
    return true;
}

void domain_item_put(struct im_worker *w, struct span node, struct span id, struct span payload)
{
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;
    Store__ItemStep step = STORE__ITEM_STEP__INIT;
    Store__ItemStep *steps[] = {&step};
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;

    if (w->is_closing)
        return;
    options.fields = APPLY_ITEM_ACCESS | APPLY_ITEM_ITEMS_MAX;
    options.access = STORE__ITEM_ACCESS__ACCESS_WHITELIST;
    options.items_max = DOMAIN_ITEM_MAX;
    char *const name = mem_text(node.ptr, node.size);
    char *const id_text = mem_text(id.ptr, id.size);
    step.node = name;
    step.item = id_text;
    step.payload = (ProtobufCBinaryData){payload.size, (uint8_t *)packet_borrowed(payload)};
    step.options = &options;
    step.is_silent = true;
    change.user = packet_borrowed(im_domain(w->im));
    change.steps = steps;
    change.n_steps = 1;

    im_commit(w, STORE_COMMAND(ITEMS_CHANGE, items_change, &change), NULL, NULL);
    free(name);
    free(id_text);
}
