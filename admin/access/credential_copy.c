/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/credential_copy.h"

#include "admin/access/witness_call.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/pki/node_file.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_task.h"
#include "presenced/link/v1/witness.pb-c.h"
#include "proto/rpc/rpc_message.h"

#define COPY_FILE "revoked"

enum { COPY_INTERVAL_MS = 1000 };

struct credential_copy {
    struct witness_call call;
    struct wheel_timer timer;
    struct arena arena;
    const Admin__AdminCredentialList *list; /* in the arena; may be NULL */
    uint64_t version;
    struct services_task task;
    struct strbuf file; /* what was last written; it belongs to the task while that runs */
    bool is_saved;      /* likewise */
    bool is_closed;
};

static int copy_unpack(struct credential_copy *copy, struct span bytes)
{
    ProtobufCMessage *list = NULL;

    arena_reset(&copy->arena);
    const int rc = rpc_message_unpack_large(&admin__admin_credential_list__descriptor, bytes,
                                            bytes.size, &copy->arena, &list);
    copy->list = rc < 0 ? NULL : (const void *)list;
    return rc;
}

/* ---- The file --------------------------------------------------------------------------- */

static void copy_write(struct services_task *task)
{
    struct credential_copy *copy = CONTAINER_OF(task, struct credential_copy, task);
    CLEANUP(strbuf_done) struct strbuf why = {0};

    if (node_file_write(copy->call.services->node->data_dir, COPY_FILE,
                        strbuf_span(&copy->file), &why) < 0) {
        log_warn("admin: revoked certificates are only in memory", LOG_STR("why", why.data));
        copy->is_saved = false;
    }
}

static void copy_written(struct services_task *task)
{
    (void)task; /* the next answer repeats a write that has failed */
}

/* Without the file, tls.admin_ca would admit a revoked certificate after each start. The file
 * has only revocations, so an outdated one grants nothing. */
static void copy_save(struct credential_copy *copy)
{
    CLEANUP(strbuf_done) struct strbuf revoked = {0};

    if (copy->task.is_running || copy->version == 0 || !copy->list)
        return;
    for (size_t i = 0; i < copy->list->n_credentials; i++) { /* packed lists concatenate */
        Admin__AdminCredentialList one = ADMIN__ADMIN_CREDENTIAL_LIST__INIT;
        one.credentials = &copy->list->credentials[i];
        one.n_credentials = 1;
        if (!one.credentials[0]->role[0])
            rpc_message_pack(&one.base, &revoked);
    }
    if (copy->is_saved && span_equal(strbuf_span(&revoked), strbuf_span(&copy->file)))
        return;
    strbuf_clear(&copy->file);
    strbuf_add(&copy->file, strbuf_span(&revoked));
    copy->is_saved = true;
    if (services_task_start(&copy->task, copy->call.services, copy_write, copy_written) < 0)
        copy->is_saved = false;
}

static void copy_load(struct credential_copy *copy)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0}, why = {0};

    if (node_file_read(copy->call.services->node->data_dir, COPY_FILE, &bytes, &why) < 0 ||
        copy_unpack(copy, strbuf_span(&bytes)) < 0)
        log_error("admin: cannot read the revoked certificates",
                  LOG_STR("why", why.size ? why.data : "cluster/" COPY_FILE " is damaged"));
}

/* ---- The copy --------------------------------------------------------------------------- */

static void copy_answered(struct witness_call *call, const void *response)
{
    struct credential_copy *copy = CONTAINER_OF(call, struct credential_copy, call);
    const Link__WitnessCredentials *answer = response;

    if (copy->is_closed)
        return;
    loop_timer_after(call->services->loop, &copy->timer, COPY_INTERVAL_MS);
    if (answer && answer->version > copy->version && /* a lagging node undoes no revocation */
        copy_unpack(copy, span_of(answer->credentials.data, answer->credentials.len)) >= 0)
        copy->version = answer->version;
    copy_save(copy);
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
    if (services->node->role == NODE_CONFIG_WITNESS) {
        copy_load(copy);
        loop_timer_after(services->loop, &copy->timer, COPY_INTERVAL_MS);
    }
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

    services_task_done(&copy->task);
    strbuf_done(&copy->file);
    arena_done(&copy->arena);
    free(copy);
}

const struct services_module credential_copy_module = {
    .open = copy_open, .close = copy_close, .free = copy_free};
