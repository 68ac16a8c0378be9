/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/push/push_room.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "cluster/services/push/push_device.h"
#include "replication/apply/apply_object.h"
#include "replication/read/read_room.h"

/* Returns false if the name is too long for an object. */
static bool push_room_name(struct span room, struct span device, struct strbuf *out)
{
    strbuf_printf(out, "%.*s/%.*s", SPAN_ARG(room), SPAN_ARG(device));
    return out->size <= APPLY_OBJECT_KEY_MAX;
}

void push_room_stage(struct object_batch *batch, const struct statedb_view *view,
                     struct span room, const Admin__PushDevice *device,
                     const Store__RoomOccupantRow *occupant)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    Admin__PushRoom joined = ADMIN__PUSH_ROOM__INIT;
    READ_OWNED Store__RoomRow *row = NULL;

    if (!push_room_name(room, span_text(device->name), &name) ||
        read_room(view, room, &row) != 1)
        return;
    joined.name = name.data;
    joined.device = device->name;
    joined.nick = occupant->nick;
    joined.entered_index = occupant->entered;
    Store__ObjectOp *op = object_batch_put(batch, &kinds_push_room, &joined, OBJECT_BATCH_PUT);
    op->row->expires_us = push_device_expiry_us(device);
    op->is_required = false;
}

void push_room_stage_entered(struct object_batch *batch, const struct statedb_view *view,
                             struct span session_id, const Admin__PushDevice *device)
{
    READ_EACH (read_room_entered, it, view, session_id, NULL) {
        READ_OWNED Store__RoomOccupantRow *occupant = NULL;

        if (read_room_occupant(view, it.room, session_id, &occupant) == 1)
            push_room_stage(batch, view, it.room, device, occupant);
        if (object_batch_is_full(batch))
            break;
    }
}

void push_room_stage_removal(struct object_batch *batch, struct span room, struct span device,
                             uint64_t version)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};

    if (!push_room_name(room, device, &name))
        return;
    Store__ObjectOp *op = object_batch_delete(batch, &kinds_push_room, strbuf_span(&name));
    op->expected_version = version;
    op->is_required = false;
}

void push_room_each(const struct statedb_view *view, struct span room, object_store_fn each,
                    void *arg)
{
    CLEANUP(strbuf_done) struct strbuf prefix = {0};

    if (push_room_name(room, SPAN(""), &prefix))
        (void)object_store_list(view, &kinds_push_room, strbuf_span(&prefix), SPAN(""), each,
                                arg);
}

enum push_room_access push_room_access(const Admin__PushRoom *joined,
                                       const Admin__PushDevice *device,
                                       const Store__RoomRow *room, bool is_occupant,
                                       Store__RoomAffiliation affiliation, bool is_guest)
{
    const Store__RoomConfig *config = room->config;

    if (is_occupant)
        return PUSH_ROOM_PRESENT;
    /* The device has logged in again without joining, or this is a new room of that name. */
    if (joined->entered_index < device->bind_index ||
        joined->entered_index < room->created_index)
        return PUSH_ROOM_STALE;
    /* Only the cluster that hosts a room knows who may enter it. */
    if (room->host_peer || affiliation == STORE__ROOM_AFFILIATION__AFFILIATION_OUTCAST)
        return PUSH_ROOM_STALE;
    if (config && config->is_members_only &&
        affiliation == STORE__ROOM_AFFILIATION__AFFILIATION_NONE)
        return PUSH_ROOM_STALE;
    const bool may_have_new_password = !is_guest && config && config->password[0] &&
                                       room->config_index > joined->entered_index;
    return may_have_new_password ? PUSH_ROOM_STALE : PUSH_ROOM_ASLEEP;
}
