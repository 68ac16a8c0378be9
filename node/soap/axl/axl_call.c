/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_call.h"

#include <ctype.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <strings.h>

#include "admin/access/audit_trail.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "node/web/web_audit.h"
#include "replication/replica.h"

enum { AXL_UUID_DIGITS = 36, AXL_MESSAGE_SIZE = 1024 };

struct axl_call *axl_call_new(struct httpd_request *request, struct web_context *context)
{
    struct axl_call *call = mem_zeroed(1, sizeof(*call));
    call->request = request;
    call->context = context;
    call->arena = &request->message.arena;
    call->envelope.version = SOAP_ENVELOPE_11;
    return call;
}

const struct statedb_view *axl_call_view(const struct axl_call *call)
{
    return replica_view(call->context->replica);
}

/* ---- Arguments -------------------------------------------------------------------------- */

const char *axl_call_text(const struct xml_node *element)
{
    const struct span text = element ? xml_node_first_text(element) : SPAN_NONE;
    return text.size > 0 ? text.ptr : "";
}

const char *axl_call_child_text(const struct xml_node *parent, const char *name)
{
    return axl_call_text(parent ? xml_node_child(parent, name, NULL) : NULL);
}

const char *axl_call_require(struct axl_call *call, const char *name)
{
    const char *text = axl_call_child_text(call->arguments, name);
    if (text[0])
        return text;
    (void)axl_call_fail(call, AXL_INVALID_VALUE, "%s is required", name);
    return NULL;
}

static char *axl_in_braces(struct arena *arena, const char *uuid, int (*convert)(int))
{
    const char *digits = uuid + (uuid[0] == '{');
    const size_t size = strcspn(digits, "}");
    char *text = arena_zeroed(arena, size + 3);
    text[0] = '{';
    for (size_t i = 0; i < size; i++)
        text[i + 1] = (char)convert((unsigned char)digits[i]);
    text[size + 1] = '}';
    return text;
}

const char *axl_call_target(struct axl_call *call, const char *key)
{
    const char *name = axl_call_child_text(call->arguments, key);
    const char *uuid = axl_call_child_text(call->arguments, "uuid");
    if (name[0])
        return name;
    if (uuid[0])
        return axl_in_braces(call->arena, uuid, tolower);
    (void)axl_call_fail(call, AXL_INVALID_VALUE, "%s or uuid is required", key);
    return NULL;
}

const char *axl_call_uuid(struct arena *arena, const char *uuid)
{
    return axl_in_braces(arena, uuid, toupper);
}

const char *axl_call_reference(struct axl_call *call, const struct xml_node *element)
{
    const struct span uuid = element ? xml_node_attr(element, "uuid") : SPAN_NONE;
    const char *name = axl_call_text(element);
    return name[0] || !uuid.size ? name : axl_call_uuid(call->arena, uuid.ptr);
}

const char *axl_call_derive_uuid(struct arena *arena, const char *type, const char *name)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char d[32];
    strbuf_printf(&text, "%s/%s", type, name);
    (void)SHA256((const uint8_t *)text.data, text.size, hash);
    hash[6] = (uint8_t)(0x80 | (hash[6] & 0x0f)); /* version 8, RFC 9562 */
    hash[8] = (uint8_t)(0x80 | (hash[8] & 0x3f));
    (void)hex_write(span_of(hash, 16), d);
    char *uuid = arena_zeroed(arena, AXL_UUID_DIGITS + 1);
    (void)snprintf(uuid, AXL_UUID_DIGITS + 1, "%.8s-%.4s-%.4s-%.4s-%.12s", d, d + 8, d + 12,
                   d + 16, d + 20);
    return uuid;
}

bool axl_call_is_target(const char *target, const char *name, const char *uuid)
{
    if (target[0] == '{')
        return strlen(target) == AXL_UUID_DIGITS + 2 &&
               strncasecmp(target + 1, uuid, AXL_UUID_DIGITS) == 0;
    return strcmp(target, name) == 0;
}

/* ---- The reply -------------------------------------------------------------------------- */

static void axl_reply(struct message *recorded, void *owner)
{
    struct axl_call *call = CONTAINER_OF(recorded, struct axl_call, recorded);
    (void)owner;
    httpd_reply(call->request, call->status, soap_envelope_content_type(call->envelope.version),
                xml_builder_finish(&call->out));
    xml_builder_done(&call->out);
    admin_local_call_done(&call->inquiry);
    arena_done(&call->reply_arena);
    free(call);
}

static void axl_send(struct axl_call *call, int status, const char *reason)
{
    struct audit_trail_event event = {.operation = call->audited_operation,
                                      .caller = call->inquiry.caller,
                                      .field = call->audited_field,
                                      .value = call->audited_value,
                                      .message = reason};
    call->status = status;
    call->recorded = web_audit_message(axl_reply);
    if (!event.operation) {
        axl_reply(&call->recorded, NULL);
        return;
    }
    if (status == 401)
        event.status = RPC_STATUS_UNAUTHENTICATED;
    else if (status == 403 || (status != 200 && event.caller.role < RPC_ROLE_HELPDESK))
        event.status = RPC_STATUS_PERMISSION_DENIED;
    else if (status != 200)
        event.status = RPC_STATUS_UNKNOWN;
    admin_local_call_record(call->context->admin, &event, &call->recorded);
}

static void axl_send_fault(struct axl_call *call, int status, enum soap_envelope_fault fault,
                           enum axl_code code, const char *reason)
{
    CLEANUP(xml_builder_done) struct xml_builder detail = {0};
    char number[16];
    (void)snprintf(number, sizeof(number), "%d", (int)code);
    xml_builder_open(&detail, "axlError");
    xml_builder_leaf(&detail, "axlcode", number);
    xml_builder_leaf(&detail, "axlmessage", reason);
    xml_builder_leaf_span(&detail, "request",
                          call->arguments ? call->arguments->name : SPAN(""));
    xml_builder_done(&call->out);
    const int usual = soap_envelope_write_fault(&call->out, call->envelope.version, fault,
                                                reason, xml_builder_finish(&detail));
    axl_send(call, status ? status : usual, reason);
}

void axl_call_begin_with(struct axl_call *call, const char *element)
{
    const struct xml_node *operation = call->arguments;
    const size_t size = operation->name.size + sizeof("ns:Response");
    char *name = arena_zeroed(call->arena, size);
    (void)snprintf(name, size, "ns:%.*sResponse", SPAN_ARG(operation->name));
    soap_envelope_begin(&call->out, call->envelope.version);
    xml_builder_open(&call->out, name);
    xml_builder_attr(&call->out, "xmlns:ns", operation->ns);
    uint64_t sequence = 0;
    if (decimal_u64(xml_node_attr(operation, "sequence"), &sequence) == 0)
        xml_builder_attr_number(&call->out, "sequence", sequence);
    xml_builder_open(&call->out, element);
}

void axl_call_begin(struct axl_call *call)
{
    axl_call_begin_with(call, "return");
}

void axl_call_finish(struct axl_call *call)
{
    axl_send(call, 200, NULL);
}

void axl_call_finish_text(struct axl_call *call, const char *text)
{
    axl_call_begin(call);
    xml_builder_text(&call->out, span_text(text));
    axl_call_finish(call);
}

bool axl_call_fail(struct axl_call *call, enum axl_code code, const char *format, ...)
{
    char reason[AXL_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(reason, sizeof(reason), format, arguments);
    va_end(arguments);
    const enum soap_envelope_fault fault = code == AXL_FAILED        ? SOAP_ENVELOPE_RECEIVER
                                           : code == AXL_PARSE_ERROR ? call->envelope.fault
                                                                     : SOAP_ENVELOPE_SENDER;
    axl_send_fault(call, 0, fault, code, reason);
    return false;
}

void axl_call_fail_store(struct axl_call *call, int rc)
{
    (void)axl_call_fail(call, AXL_FAILED, "the store cannot be read: %s", err_name(rc));
}

void axl_call_refuse(struct axl_call *call, int status, const char *reason)
{
    axl_send_fault(call, status, status >= 500 ? SOAP_ENVELOPE_RECEIVER : SOAP_ENVELOPE_SENDER,
                   AXL_FAILED, reason);
}

/* ---- The admin API ---------------------------------------------------------------------- */

static void axl_fail_with_status(struct axl_call *call, enum rpc_status status,
                                 const char *text)
{
    switch (status) {
    case RPC_STATUS_NOT_FOUND:
        (void)axl_call_fail(call, AXL_NOT_FOUND, "Item not valid: not found: %s", text);
        break;
    case RPC_STATUS_ALREADY_EXISTS:
        (void)axl_call_fail(call, AXL_DUPLICATE, "duplicate value: %s", text);
        break;
    case RPC_STATUS_INVALID_ARGUMENT:
    case RPC_STATUS_FAILED_PRECONDITION:
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "%s", text);
        break;
    case RPC_STATUS_PERMISSION_DENIED:
        axl_call_refuse(call, 403, "this application user has read-only AXL access");
        break;
    case RPC_STATUS_UNAVAILABLE:
        axl_call_refuse(call, 503, text);
        break;
    default:
        (void)axl_call_fail(call, AXL_FAILED, "%s", text);
    }
}

static void axl_answered(struct admin_local_call *q, void *owner)
{
    struct axl_call *call = CONTAINER_OF(q, struct axl_call, inquiry);
    (void)owner;
    arena_reset(&call->reply_arena);
    const void *reply = admin_local_call_take(q, call->reply_type, &call->reply_arena);
    if (reply)
        call->then(call, reply);
    else if (q->status == RPC_STATUS_OK)
        (void)axl_call_fail(call, AXL_FAILED, "the reply of the admin API cannot be read");
    else
        axl_fail_with_status(call, q->status, strbuf_span(&q->text).ptr);
}

/* The loop stops only after the last request was replied to. */
static void axl_dropped(struct admin_local_call *q)
{
    (void)q;
    abort();
}

void axl_call_ask(struct axl_call *call, const char *service, const char *method,
                  const void *request, const ProtobufCMessageDescriptor *reply_type,
                  axl_call_then_fn then)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    struct admin_local_call *q = &call->inquiry;
    strbuf_printf(&path, "/presenced.admin.v1.%s/%s", service, method);
    q->home = call->context->loop;
    q->answered = axl_answered;
    q->dropped = axl_dropped;
    call->reply_type = reply_type;
    call->then = then;
    admin_local_call_fill(q, arena_text(call->arena, strbuf_span(&path)), request);
    if (admin_local_call_ask(q, call->context->admin) < 0)
        axl_call_refuse(call, 503, "the node is busy or stopping; try again");
}
