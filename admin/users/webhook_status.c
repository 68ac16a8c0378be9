/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/webhook_status.h"

#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

Admin__WebhookStatus *webhook_status_read(const struct statedb_view *view, const char *uuid,
                                          struct arena *arena)
{
    Admin__WebhookStatus *status = NULL;

    if (OBJECT_READ(view, kinds_webhook_status, span_text(uuid), arena, &status) == 1)
        return status;
    status = rpc_message_new(arena, kinds_webhook_status.type);
    status->name = arena_text(arena, span_text(uuid));
    return status;
}

bool webhook_status_is_refusing(const Admin__WebhookStatus *status)
{
    return status->refusal_us > status->success_us;
}

uint64_t webhook_status_merge(Admin__WebhookStatus *status,
                              const Admin__WebhookStatus *outcomes)
{
    const Admin__WebhookStatus former = *status;

    status->success_us = MAX(status->success_us, outcomes->success_us);
    if (outcomes->refusal_us > status->refusal_us) {
        status->refusal_us = outcomes->refusal_us;
        status->refusal = outcomes->refusal;
    }
    if (status->success_us == former.success_us && status->refusal_us == former.refusal_us)
        return 0;
    const bool is_changed =
        webhook_status_is_refusing(status) != webhook_status_is_refusing(&former) ||
        strcmp(status->refusal, former.refusal) != 0 ||
        (status->success_us > 0) != (former.success_us > 0);
    return is_changed ? WEBHOOK_STATUS_CHANGE_MS : WEBHOOK_STATUS_TIME_MS;
}
