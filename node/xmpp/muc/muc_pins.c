/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/muc/muc_pins.h"

#include "base/util/decimal.h"
#include "node/im/core/im.h"
#include "node/xmpp/muc/muc_iq.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_room.h"

/* Whether the room still has this message to all its occupants. */
static bool muc_pins_has_message(const struct xmpp_iq *iq, uint64_t index)
{
    READ_OWNED Store__MessageRow *m = NULL;

    return read_message(xmpp_iq_view(iq), index, &m) == 1 && m->room && !m->is_retracted &&
           !m->room->is_retracted && !read_room_is_private(m) &&
           span_equal(im_bare(span_text(m->to)), address_bare(&iq->to));
}

static void muc_pins_list(struct xmpp_iq *iq)
{
    struct xml_node *pins = xml_node_new(iq->arena, "pins", MUC_PINS_NS);
    READ_OWNED Store__RoomRow *row = NULL;

    if (read_room(xmpp_iq_view(iq), address_bare(&iq->to), &row) != 1) {
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
        return;
    }
    for (size_t i = row->n_pinned; i-- > 0;)
        if (muc_pins_has_message(iq, row->pinned[i]))
            xml_node_set_number(iq->arena,
                                xml_node_add_new(iq->arena, pins, "pin", MUC_PINS_NS), "id",
                                row->pinned[i]);
    xmpp_iq_result(iq, pins);
}

void muc_pins_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    const struct xml_node *pin = xml_node_child(payload, "pin", MUC_PINS_NS);
    const struct xml_node *step = pin ? pin : xml_node_child(payload, "unpin", MUC_PINS_NS);
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;
    uint64_t *index = pin ? &change.pin : &change.unpin;

    if (!muc_iq_may_read(iq))
        xmpp_iq_fail(iq, STANZA_ERROR_FORBIDDEN);
    else if (iq->stanza->type == STANZA_GET)
        muc_pins_list(iq);
    else if (!step || decimal_u64(xml_node_attr(step, "id"), index) < 0 || *index == 0)
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    else if (pin && !muc_pins_has_message(iq, *index))
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    else if (xmpp_iq_require_level(iq, LEVEL_TEAMWORK))
        muc_iq_change(iq, &change);
}
