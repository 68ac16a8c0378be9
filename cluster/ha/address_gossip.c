/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/address_gossip.h"

#include "base/util/cleanup.h"
#include "cluster/ha/node_view.h"
#include "proto/rpc/rpc_message.h"

static bool gossip_reaches(const struct node_view_sighting *node, uint64_t id)
{
    for (size_t i = 0; i < node->report.reached_count; i++)
        if (node->report.reached[i] == id)
            return true;
    return node->id == id;
}

static void gossip_send(struct links *links, uint64_t to, uint64_t id)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    Link__VerifiedAddress verified = LINK__VERIFIED_ADDRESS__INIT;
    Link__Live live = LINK__LIVE__INIT;
    uint16_t port = 0;
    verified.address = UNCONST(links_address(links, id, &port));
    if (!verified.address)
        return;
    verified.node_id = id;
    verified.port = port;
    live.body_case = LINK__LIVE__BODY_ADDRESS;
    live.address = &verified;
    rpc_message_pack(&live.base, &bytes);
    (void)links_send(links, to, LINK_ORDINARY, LINK_BATCH_LIVE, strbuf_span(&bytes));
}

void address_gossip_send(const struct node_view *view, struct links *links)
{
    for (size_t i = 0; i < view->sighting_count; i++)
        for (size_t k = 0; view->sightings[i].is_up && k < view->sighting_count; k++)
            if (!gossip_reaches(&view->sightings[i], view->sightings[k].id))
                gossip_send(links, view->sightings[i].id, view->sightings[k].id);
}

void address_gossip_received(struct links *links, struct span message)
{
    CLEANUP(arena_done) struct arena arena = {0};
    ProtobufCMessage *unpacked = NULL;
    if (!links || rpc_message_unpack(&link__live__descriptor, message, &arena, &unpacked) < 0)
        return;
    const Link__Live *live = (const Link__Live *)unpacked;
    if (live->body_case == LINK__LIVE__BODY_ADDRESS)
        links_hint(links, live->address->node_id, live->address->address, live->address->port);
}
