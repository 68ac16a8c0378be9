/* SPDX-License-Identifier: Apache-2.0 */
/* One authenticated AXL request: its arguments, its calls of the admin API, and its reply.
 *
 * An operation ends the call exactly once, with one of the axl_call_finish or axl_call_fail
 * functions, which free it. Threads: the services loop. */
#pragma once

#include "admin/admin_local_call.h"
#include "node/web/web_context.h"
#include "proto/soap/soap_envelope.h"

#define AXL_CALL_NS_PREFIX "http://www.cisco.com/AXL/API/"
#define AXL_CALL_VERSION   WEB_CONTEXT_API_VERSION ".10000(1)"

/* The axlcode values that existing clients know. */
enum axl_code {
    AXL_DUPLICATE = -239,
    AXL_SQL_NO_COLUMN = -217,
    AXL_SQL_NO_TABLE = -206,
    AXL_SQL_ERROR = -201,
    AXL_FAILED = 5000,
    AXL_PARSE_ERROR = 5001,
    AXL_UNKNOWN_REQUEST = 5002,
    AXL_INVALID_VALUE = 5003,
    AXL_NOT_FOUND = 5007,
};

struct axl_call;
struct axl_walk;
struct statedb_view;

/* reply is valid until the next axl_call_ask(). */
typedef void (*axl_call_then_fn)(struct axl_call *call, const void *reply);

struct axl_call {
    struct admin_local_call inquiry; /* holds the caller's name and role */
    struct httpd_request *request;
    struct web_context *context;
    struct pool *sql_pool;
    struct arena *arena; /* freed with the call */
    struct soap_envelope envelope;
    const struct xml_node *arguments; /* the operation's element */
    const void *entity;               /* the row of a table-driven operation */
    void *state;                      /* private to the operation */
    struct axl_walk *walk;            /* of axl_object_walk() */
    struct xml_builder out;
    /* If set, the reply adds an audit record. Calls of the admin API have their own. */
    const char *audited_operation, *audited_field, *audited_value;
    struct message recorded; /* sends the reply */
    int status;              /* of the reply */

    struct arena reply_arena;
    const ProtobufCMessageDescriptor *reply_type;
    axl_call_then_fn then;
};

struct axl_operation {
    const char *name; /* NULL ends a table */
    void (*run)(struct axl_call *call);
};

struct axl_call *axl_call_new(struct httpd_request *request, struct web_context *context);

const struct statedb_view *axl_call_view(const struct axl_call *call);

/* ---- Arguments -------------------------------------------------------------------------- */

/* The text of an element, or of its child; "" if either is missing. */
const char *axl_call_text(const struct xml_node *element);
const char *axl_call_child_text(const struct xml_node *parent, const char *name);

/* The text of a mandatory argument; NULL after failing the call. */
const char *axl_call_require(struct axl_call *call, const char *name);

/* The request's target: the text of the child `key`, or else its uuid as "{lower case}". NULL
 * after failing the call. */
const char *axl_call_target(struct axl_call *call, const char *key);

/* The text of a reference, or else its uuid attribute as "{UPPER CASE}"; "" if it has neither
 * or is NULL. */
const char *axl_call_reference(struct axl_call *call, const struct xml_node *element);

/* A uuid, with or without braces, as AXL writes it: "{UPPER CASE}". */
const char *axl_call_uuid(struct arena *arena, const char *uuid);

/* A stable uuid, in lower case without braces, for something that is stored without one. */
const char *axl_call_derive_uuid(struct arena *arena, const char *type, const char *name);

/* Whether a result of axl_call_target() refers to this name or uuid. */
bool axl_call_is_target(const char *target, const char *name, const char *uuid);

/* ---- The admin API ---------------------------------------------------------------------- */

/* Calls presenced.admin.v1.SERVICE/METHOD with the caller's role. An error becomes a fault. */
void axl_call_ask(struct axl_call *call, const char *service, const char *method,
                  const void *request, const ProtobufCMessageDescriptor *reply_type,
                  axl_call_then_fn then);

/* ---- The reply -------------------------------------------------------------------------- */

/* Opens the response and its `return` element in call->out. */
void axl_call_begin(struct axl_call *call);
void axl_call_begin_with(struct axl_call *call, const char *element); /* instead of `return` */
void axl_call_finish(struct axl_call *call);

/* A whole response whose `return` is a text. */
void axl_call_finish_text(struct axl_call *call, const char *text);

/* Discards the output so far and sends a fault. Returns false. */
bool axl_call_fail(struct axl_call *call, enum axl_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The same for an error of the store. */
void axl_call_fail_store(struct axl_call *call, int rc);

/* The same with an HTTP status of the caller's choice. */
void axl_call_refuse(struct axl_call *call, int status, const char *reason);
