/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/muc/muc_pins.h"

#include "base/util/decimal.h"
#include "node/xmpp/muc/muc_iq.h"
#include "replication/apply/chat/room_privilege.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_room.h"

/* Whether the room's archive still shows this message, and it is not older than since_us. */
static bool muc_pins_has_message(const struct xmpp_iq *iq, uint64_t index, uint64_t since_us)
{
    READ_OWNED Store__MessageRow *m = NULL;
    struct read_archive_position position;

    return read_archive_find_shown(xmpp_iq_view(iq), address_bare(&iq->to), index, &position) ==
               1 &&
           read_message(xmpp_iq_view(iq), index, &m) == 1 && m->stamp_us >= since_us &&
           !m->is_retracted && !(m->room && m->room->is_retracted);
}

/* A pin whose message is gone, or 0. A new pin replaces it, so that a full list loses none that
 * is still shown. */
static uint64_t muc_pins_find_stale(const struct xmpp_iq *iq, const Store__RoomRow *row)
{
    for (size_t i = 0; row->n_pinned == READ_ROOM_PINS_MAX && i < row->n_pinned; i++)
        if (!muc_pins_has_message(iq, row->pinned[i], 0))
            return row->pinned[i];
    return 0;
}

static void muc_pins_list(struct xmpp_iq *iq, const Store__RoomRow *row)
{
    struct xml_node *pins = xml_node_new(iq->arena, "pins", MUC_PINS_NS);
    const uint64_t admitted_us = muc_iq_wall_access(iq).admitted_us;

    for (size_t i = row->n_pinned; i-- > 0;)
        if (muc_pins_has_message(iq, row->pinned[i], admitted_us))
            xml_node_set_number(iq->arena,
                                xml_node_add_new(iq->arena, pins, "pin", MUC_PINS_NS), "id",
                                row->pinned[i]);
    xmpp_iq_result(iq, pins);
}

static void muc_pins_change(struct xmpp_iq *iq, const Store__RoomRow *row,
                            const struct xml_node *payload)
{
    const struct xml_node *pin = xml_node_child(payload, "pin", MUC_PINS_NS);
    const struct xml_node *step = pin ? pin : xml_node_child(payload, "unpin", MUC_PINS_NS);
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;
    uint64_t *index = pin ? &change.pin : &change.unpin;
    const struct muc_iq_requester requester = muc_iq_requester(iq);

    if (pin)
        change.unpin = muc_pins_find_stale(iq, row);
    if (xmpp_iq_is_of_guest(iq) ||
        !room_privilege_may_set_subject(
            (struct room_privilege){requester.affiliation, requester.role}, row->config))
        xmpp_iq_fail(iq, STANZA_ERROR_FORBIDDEN);
    else if (!step || decimal_u64(xml_node_attr(step, "id"), index) < 0 || *index == 0)
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    else if (pin && !muc_pins_has_message(iq, *index, 0))
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    else
        muc_iq_change(iq, &change);
}

void muc_pins_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    READ_OWNED Store__RoomRow *row = NULL;

    if (read_room(xmpp_iq_view(iq), address_bare(&iq->to), &row) != 1)
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    else if (!muc_iq_may_read(iq))
        xmpp_iq_fail(iq, STANZA_ERROR_FORBIDDEN);
    else if (iq->stanza->type == STANZA_GET)
        muc_pins_list(iq, row);
    else
        muc_pins_change(iq, row, payload);
}
