/* SPDX-License-Identifier: Apache-2.0 */
/* Builds one ObjectChange command (object_store.proto) out of objects.
 *
 *     CLEANUP(object_batch_done) struct object_batch batch = {0};
 *     object_batch_put(&batch, &kind, object, OBJECT_BATCH_PUT)->row->expires_us = ...;
 *     services_propose(call, object_batch_command(&batch), done);     or proposal_fill()
 *
 * Nothing is validated here: that is object_edit.h. Objects are copied. Each operation is
 * required (after a refusal the rest is skipped) and, when its object has a version, expects
 * that version; the caller may change both. So a job that puts its own row first fences the
 * whole batch. One thread at a time. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/object/object_kind.h"
#include "proto/rpc/object/object_value.h"

#define OBJECT_BATCH_CREATE  STORE__OBJECT_OP__MODE__CREATE
#define OBJECT_BATCH_REPLACE STORE__OBJECT_OP__MODE__REPLACE
#define OBJECT_BATCH_PUT     STORE__OBJECT_OP__MODE__PUT

enum {
    OBJECT_BATCH_OPS_FULL = 900,         /* a command takes 1,000 operations ... */
    OBJECT_BATCH_SIZE_FULL = 600 * 1024, /* ... and 1 MiB */
};

/* Zeroed is empty. */
struct object_batch {
    struct arena arena;
    Store__ObjectOp **ops;
    size_t count, capacity;
    size_t size; /* packed bytes of all operations but the last */
    Store__ObjectChange change;
    Store__Command command;
};

void object_batch_done(struct object_batch *batch);

/* Adds an operation. A new object of a kind with an API gets a uuid unless it has one. */
Store__ObjectOp *object_batch_put(struct object_batch *batch, const struct object_kind *kind,
                                  const void *object, Store__ObjectOp__Mode mode);
Store__ObjectOp *object_batch_delete(struct object_batch *batch, const struct object_kind *kind,
                                     struct span name);

/* Adds an index entry in addition to those derived from the kind's fields. */
void object_batch_index(struct object_batch *batch, Store__ObjectOp *op, uint32_t index,
                        const char *value, bool is_unique);

/* Whether to propose it now; there is still room for 100 operations and 300 KiB. */
bool object_batch_is_full(const struct object_batch *batch);

/* Borrowed until the batch changes. */
const Store__Command *object_batch_command(struct object_batch *batch);

/* Whether the nth operation succeeded. If not, describes the error, with the names involved. */
bool object_batch_outcome(const struct object_batch *batch, const Store__Result *result,
                          size_t n, struct object_error *ret_error);

/* Describes why the change of an object was refused. Returns false. */
bool object_batch_explain(const struct object_kind *kind, const char *name,
                          const Store__ObjectRefusal *refusal, struct object_error *error);

/* Sets the error for a stale version, and returns false. */
bool object_batch_explain_stale(const struct object_kind *kind, const char *name,
                                struct object_error *ret_error);
