/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/proposal.h"

#include "base/util/cleanup.h"
#include "replication/raft/command.h"
#include "replication/raft/command_level.h"

/* Whether the command stores content, of which users can send any amount. */
static bool proposal_is_user_data(const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_PEER_CHANGE)
        return c->peer_change->step == STORE__PEER_CHANGE__STEP__RECEIVE ||
               c->peer_change->step == STORE__PEER_CHANGE__STEP__FEDERATION_RECEIVE;
    for (size_t i = 0;
         c->body_case == STORE__COMMAND__BODY_ITEMS_CHANGE && i < c->items_change->n_steps; i++)
        if (c->items_change->steps[i]->kind == STORE__ITEM_STEP__KIND__PUBLISH)
            return true;
    /* A spooled message was acknowledged, and needs its other copies. */
    return (c->body_case == STORE__COMMAND__BODY_MESSAGE_PUT && !c->message_put->spooled) ||
           c->body_case == STORE__COMMAND__BODY_UPLOAD_GRANT ||
           c->body_case == STORE__COMMAND__BODY_PROBE_CHANGE;
}

void proposal_fill(struct proposal *p, const Store__Command *command)
{
    proposal_release(p);
    const struct command_header header = {.level = command_level(command)};
    p->is_user_data = proposal_is_user_data(command);
    p->rc = command_format(&p->command, &header, command);
}

void proposal_fill_node_up(struct proposal *p, uint64_t node_id, const char *node_name,
                           uint64_t epoch, uint64_t boot_id, uint32_t level)
{
    Store__NodeUp up = STORE__NODE_UP__INIT;
    up.node_id = node_id;
    up.node_name = UNCONST(node_name);
    up.epoch = epoch;
    up.boot_id = boot_id;
    up.level = level;
    proposal_fill(p, STORE_COMMAND(NODE_UP, node_up, &up));
}

/* Most results hold only numbers and need no allocation. The others are copied by packing and
 * unpacking them. */
void proposal_set_result(struct proposal *p, const Store__Result *result)
{
    if (!result->session && result->n_rows == 0 && result->value.len == 0 &&
        result->reason[0] == '\0') {
        p->numbers = *result;
        p->numbers.reason = UNCONST(protobuf_c_empty_string);
        p->result = &p->numbers;
        return;
    }
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    const size_t size = store__result__get_packed_size(result);
    store__result__pack(result, (uint8_t *)strbuf_reserve(&bytes, size));
    p->result = store__result__unpack(NULL, size, (const uint8_t *)bytes.data);
}

void proposal_release(struct proposal *p)
{
    strbuf_done(&p->command);
    p->command = (struct strbuf){0};
    if (p->result && p->result != &p->numbers)
        store__result__free_unpacked(p->result, NULL);
    p->result = NULL;
}
