/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/credential_copy.h"

#include "admin/access/witness_call.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "presenced/link/v1/witness.pb-c.h"
#include "proto/rpc/rpc_message.h"

enum { COPY_INTERVAL_MS = 1000 };

struct credential_copy {
    struct witness_call call;
    struct wheel_timer timer;
    struct arena arena;
    const Admin__AdminCredentialList *list; /* in the arena; NULL before the first answer */
    uint64_t version;
    bool is_closed;
};

static void copy_answered(struct witness_call *call, const void *response)
{
    struct credential_copy *copy = CONTAINER_OF(call, struct credential_copy, call);
    const Link__WitnessCredentials *answer = response;
    ProtobufCMessage *list = NULL;

    if (!copy->is_closed)
        loop_timer_after(call->services->loop, &copy->timer, COPY_INTERVAL_MS);
    if (!answer || answer->version <= copy->version) /* a lagging node undoes no revocation */
        return;
    const struct span bytes = span_of(answer->credentials.data, answer->credentials.len);
    arena_reset(&copy->arena);
    const int rc = rpc_message_unpack_large(&admin__admin_credential_list__descriptor, bytes,
                                            bytes.size, &copy->arena, &list);
    copy->list = rc < 0 ? NULL : (const void *)list;
    copy->version = rc < 0 ? copy->version : answer->version;
}

static void copy_ask(struct wheel_timer *timer, void *arg)
{
    struct credential_copy *copy = arg;
    Link__WitnessCredentials request = LINK__WITNESS_CREDENTIALS__INIT;

    (void)timer;
    request.version = copy->version;
    if (!witness_call_send(&copy->call, WITNESS_CALL_GET_CREDENTIALS, &request.base))
        copy_answered(&copy->call, NULL);
}

const Admin__AdminCredential *credential_copy_find(const struct services_context *services,
                                                   struct span id)
{
    const struct credential_copy *copy =
        services_module_state(services, &credential_copy_module);

    for (size_t i = 0; copy->list && i < copy->list->n_credentials; i++)
        if (span_is(id, copy->list->credentials[i]->name))
            return copy->list->credentials[i];
    return NULL;
}

static void *copy_open(struct services_context *services)
{
    struct credential_copy *copy = mem_zeroed(1, sizeof(*copy));

    copy->call = (struct witness_call){.services = services, .done = copy_answered};
    copy->timer = (struct wheel_timer){.expired = copy_ask, .arg = copy};
    if (services->node->role == NODE_CONFIG_WITNESS)
        loop_timer_after(services->loop, &copy->timer, COPY_INTERVAL_MS);
    return copy;
}

static void copy_close(void *state)
{
    struct credential_copy *copy = state;

    copy->is_closed = true;
    wheel_cancel(loop_wheel(copy->call.services->loop), &copy->timer);
}

static void copy_free(void *state)
{
    struct credential_copy *copy = state;

    arena_done(&copy->arena);
    free(copy);
}

const struct services_module credential_copy_module = {
    .open = copy_open, .close = copy_close, .free = copy_free};
