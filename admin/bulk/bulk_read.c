/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_read.h"

#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "presenced/admin/v1/job.rpc.h"
#include "proto/rpc/bulk_file.h"

enum {
    BULK_READ_SLOTS = 2,
    BULK_READ_FILE_MAX = 64 << 20, /* bytes */
    BULK_READ_IDLE_MS = 60000,
    BULK_READ_ID_BYTES = 16,
    BULK_READ_ENCODING_SIZE = 64,
};

enum bulk_read_state { BULK_READ_FREE, BULK_READ_RECEIVES, BULK_READ_SENDS };

struct bulk_read {
    enum bulk_read_state state;
    struct loop *loop;
    struct wheel_timer idle;
    uint64_t used_ms;
    char id[(2 * BULK_READ_ID_BYTES) + 1];
    char caller[RPC_CALL_NAME_SIZE];
    char encoding[BULK_READ_ENCODING_SIZE];
    const struct bulk_file_table *table;
    struct strbuf bytes;
    FILE *stream; /* over the bytes */
    struct bulk_file file;
};

static void bulk_read_end(struct bulk_read *r)
{
    if (r->state == BULK_READ_FREE)
        return;
    wheel_cancel(loop_wheel(r->loop), &r->idle);
    bulk_file_done(&r->file);
    if (r->stream)
        (void)fclose(r->stream);
    strbuf_wipe(&r->bytes);
    memset(r, 0, sizeof(*r));
}

static void bulk_read_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    bulk_read_end(arg);
}

/* A free slot, or else the caller's that was idle longest, because a reloaded page abandons its
 * file. NULL if others have all slots. */
static struct bulk_read *bulk_read_choose(struct bulk_read *slots, const char *caller)
{
    struct bulk_read *own = NULL;

    for (struct bulk_read *r = slots; r < slots + BULK_READ_SLOTS; r++) {
        if (r->state == BULK_READ_FREE)
            return r;
        if (strcmp(r->caller, caller) == 0 && (!own || r->used_ms < own->used_ms))
            own = r;
    }
    return own;
}

/* These two fail the call and return NULL, or return the call's slot. */

static struct bulk_read *bulk_read_begin(struct rpc_call *call,
                                         const Admin__BulkFileRequest *request,
                                         struct bulk_read *slots)
{
    const struct bulk_file_table *table = bulk_file_table_of(request->method);
    struct bulk_read *r = bulk_read_choose(slots, call->caller.name);
    uint8_t random[BULK_READ_ID_BYTES];

    if (!table) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the method must be one that takes rows, such as InsertUsers");
        return NULL;
    }
    if (strlen(request->encoding) >= BULK_READ_ENCODING_SIZE) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the name of the encoding is too long");
        return NULL;
    }
    if (!r) {
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED,
                      "try again; an abandoned file is dropped after a minute",
                      "this node already reads two files");
        return NULL;
    }
    bulk_read_end(r);
    r->state = BULK_READ_RECEIVES;
    r->loop = services_context_of(call)->loop;
    r->idle = (struct wheel_timer){.expired = bulk_read_expired, .arg = r};
    r->table = table;
    r->file.keeps_empty = request->keep_empty;
    entropy_fill(random, sizeof(random));
    (void)hex_write(span_of(random, sizeof(random)), r->id);
    memcpy(r->caller, call->caller.name, sizeof(r->caller));
    memcpy(r->encoding, request->encoding, strlen(request->encoding));
    return r;
}

static struct bulk_read *bulk_read_find(struct rpc_call *call, const char *id,
                                        struct bulk_read *slots)
{
    for (struct bulk_read *r = slots; r < slots + BULK_READ_SLOTS; r++)
        if (strcmp(r->id, id) == 0 && strcmp(r->caller, call->caller.name) == 0)
            return r;
    rpc_call_fail(
        call, RPC_STATUS_NOT_FOUND, "send the file again",
        "this node has no such file of yours; one is dropped a minute after its last call");
    return NULL;
}

/* These two return why the file is refused, or NULL. */

static const char *bulk_read_receive(struct bulk_read *r, const Admin__BulkFileRequest *request)
{
    if (r->state == BULK_READ_SENDS)
        return request->data.len > 0 || request->more ? "its last piece was sent before" : NULL;
    if (r->bytes.size + request->data.len > BULK_READ_FILE_MAX)
        return "it is larger than 64 MiB";
    strbuf_add(&r->bytes, span_of(request->data.data, request->data.len));
    if (request->more)
        return NULL;
    r->state = BULK_READ_SENDS;
    r->stream = fmemopen(UNCONST(strbuf_span(&r->bytes).ptr), r->bytes.size, "r");
    if (!r->stream)
        abort(); /* out of memory */
    if (!bulk_file_open(&r->file, r->table, r->stream, r->encoding[0] ? r->encoding : NULL))
        return r->file.stream.reader.error.data;
    return bulk_file_refusal(&r->file);
}

static const char *bulk_read_fill_part(struct bulk_read *r, Admin__BulkFilePart *part)
{
    struct bulk_file *f = &r->file;

    if (!bulk_file_read_part(f, SIZE_MAX))
        return f->stream.reader.error.data;
    part->columns = f->columns;
    part->n_columns = f->n_columns;
    part->rows = f->rows;
    part->n_rows = f->n_rows;
    part->warnings = f->warnings;
    part->n_warnings = f->n_warnings;
    part->ignored_columns = f->ignored_columns;
    part->n_ignored_columns = f->n_ignored_columns;
    f->n_ignored_columns = 0;
    return NULL;
}

static void bulk_read_call(struct rpc_call *call, const Admin__BulkFileRequest *request)
{
    struct bulk_read *slots =
        services_module_state(services_context_of(call), &bulk_read_module);
    struct bulk_read *r = request->id[0] ? bulk_read_find(call, request->id, slots)
                                         : bulk_read_begin(call, request, slots);
    Admin__BulkFilePart part = ADMIN__BULK_FILE_PART__INIT;

    if (!r)
        return;
    const char *refusal = bulk_read_receive(r, request);
    if (!refusal && r->state == BULK_READ_SENDS)
        refusal = bulk_read_fill_part(r, &part);
    const bool continues = !refusal && !r->file.is_at_end;
    if (continues) {
        part.id = r->id;
        r->used_ms = loop_now_ms(r->loop);
        loop_timer_after(r->loop, &r->idle, BULK_READ_IDLE_MS);
    }
    if (refusal)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "the file cannot be used: %s",
                      refusal);
    else
        rpc_call_finish(call, &part.base);
    if (!continues)
        bulk_read_end(r);
}

static void *bulk_read_open(struct services_context *services)
{
    (void)services;
    return mem_zeroed(BULK_READ_SLOTS, sizeof(struct bulk_read));
}

static void bulk_read_close(void *state)
{
    struct bulk_read *slots = state;

    for (size_t i = 0; i < BULK_READ_SLOTS; i++)
        bulk_read_end(&slots[i]);
}

static const struct rpc_method bulk_read_methods[] = {
    ADMIN_METHOD_WITH(BulkService_ReadFile, ADMIN, bulk_read_call, .is_piece = true),
};

const struct services_module bulk_read_module = {SERVICES_METHODS(bulk_read_methods),
                                                 .open = bulk_read_open,
                                                 .close = bulk_read_close, .free = free};
