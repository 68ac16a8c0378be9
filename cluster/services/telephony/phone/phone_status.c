/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_status.h"

#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_store.h"
#include "replication/replica.h"

static char *status_name(const Admin__PresenceGateway *gateway, enum phone_status_part part,
                         struct arena *arena)
{
    return arena_printf(arena, "%s/%s", gateway->uuid,
                        part == PHONE_STATUS_PROBE ? "probe" : "subscribe");
}

/* NULL if there is none for this version of the gateway. */
static const Admin__TrunkStatus *status_read(struct replica *replica,
                                             const Admin__PresenceGateway *gateway,
                                             enum phone_status_part part, struct arena *arena)
{
    const Admin__TrunkStatus *status = NULL;

    return OBJECT_READ(replica_view(replica), kinds_phone_trunk_status,
                       span_text(status_name(gateway, part, arena)), arena, &status) == 1 &&
                   status->trunk_version == gateway->version
               ? status
               : NULL;
}

bool phone_status_stage(struct replica *replica, struct object_batch *batch,
                        const Admin__PresenceGateway *gateway, enum phone_status_part part,
                        bool is_up, const char *error)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__TrunkStatus *stored = status_read(replica, gateway, part, &arena);
    Admin__TrunkStatus status = ADMIN__TRUNK_STATUS__INIT;

    if (stored && stored->is_up == is_up && (is_up || strcmp(stored->text, error) == 0))
        return true;
    status.name = status_name(gateway, part, &arena);
    status.trunk_version = gateway->version;
    status.is_up = is_up;
    status.text = arena_text(&arena, span_text(is_up ? "" : error));
    (void)object_batch_put(batch, &kinds_phone_trunk_status, &status, OBJECT_BATCH_PUT);
    return false;
}

void phone_status_complete(struct services_context *services, void *object, struct arena *arena)
{
    Admin__PresenceGateway *gateway = object;
    const Admin__TrunkStatus *probe =
        status_read(services->replica, gateway, PHONE_STATUS_PROBE, arena);
    const Admin__TrunkStatus *subscribe =
        status_read(services->replica, gateway, PHONE_STATUS_SUBSCRIBE, arena);
    const char *status = probe ? "Up" : "Unknown";

    if (probe && !probe->is_up) {
        status = "Down";
        gateway->last_error = probe->text;
    } else if (subscribe && !subscribe->is_up) {
        status = "Failing";
        gateway->last_error = subscribe->text;
    }
    gateway->status = arena_text(arena, span_text(status));
}

void phone_status_delete(struct object_edit *edit, const Admin__PresenceGateway *gateway)
{
    for (enum phone_status_part part = 0; part <= PHONE_STATUS_SUBSCRIBE; part++)
        object_batch_delete(edit->batch, &kinds_phone_trunk_status,
                            span_text(status_name(gateway, part, edit->arena)))
            ->is_required = false;
}
