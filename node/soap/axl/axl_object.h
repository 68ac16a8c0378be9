/* SPDX-License-Identifier: Apache-2.0 */
/* The add, get, list, update and remove operations of every row of axl_entity_table.
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_entity.h"

/* Runs the operation if it is one of these, and returns whether it was. */
bool axl_object_run(struct axl_call *call);

/* Calls a method of a kind's service whose request is an ObjectRequest. */
void axl_object_ask(struct axl_call *call, const struct object_kind *kind, const char *method,
                    const char *name, axl_call_then_fn then);

/* Creates (name NULL) or updates an object. `then` gets the result. */
void axl_object_save(const struct axl_input *in, const struct object_kind *kind,
                     const char *name, axl_call_then_fn then);

/* Ends a call with the uuid of the object; an axl_call_then_fn. */
void axl_object_finish_uuid(struct axl_call *call, const void *object);

/* Lists all objects of a kind page by page, until each returns false; then calls done. scratch
 * is emptied after each object. */
typedef bool (*axl_object_each_fn)(struct axl_call *call, const void *object,
                                   struct arena *scratch);
void axl_object_walk(struct axl_call *call, const struct object_kind *kind,
                     axl_object_each_fn each, void (*done)(struct axl_call *call));
