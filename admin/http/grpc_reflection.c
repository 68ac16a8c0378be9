/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/http/grpc_reflection.h"

#include <grpc/reflection/v1/reflection.pb-c.h>

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_api.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_message.h"

#define ASKS(name)    GRPC__REFLECTION__V1__SERVER_REFLECTION_REQUEST__MESSAGE_REQUEST_##name
#define ANSWERS(name) GRPC__REFLECTION__V1__SERVER_REFLECTION_RESPONSE__MESSAGE_RESPONSE_##name

/* Responses are queued even if the client does not read, so requests per stream are limited. */
enum { REFLECTION_REQUEST_SIZE = 4096, REFLECTION_REQUESTS_MAX = 1000 };

typedef Grpc__Reflection__V1__ServerReflectionResponse reflection_response;

static void grpc_reflection_list(reflection_response *answer, struct arena *arena)
{
    Grpc__Reflection__V1__ListServiceResponse *list =
        RPC_MESSAGE_NEW(arena, grpc__reflection__v1__list_service_response);
    struct span last = SPAN_NONE;
    list->service = arena_zeroed(arena, rpc_api.route_count * sizeof(void *));
    for (size_t i = 0; i < rpc_api.route_count; i++) { /* a service's routes are adjacent */
        const struct span method = span_text(rpc_api.routes[i].method + 1);
        const struct span name = span_first(method, span_index(method, '/'));
        if (span_equal(name, last))
            continue;
        Grpc__Reflection__V1__ServiceResponse *service =
            RPC_MESSAGE_NEW(arena, grpc__reflection__v1__service_response);
        service->name = arena_text(arena, last = name);
        list->service[list->n_service++] = service;
    }
    answer->message_response_case = ANSWERS(LIST_SERVICES_RESPONSE);
    answer->list_services_response = list;
}

/* Adds the file, then those of its imports that this stream has not received yet. */
static void grpc_reflection_file(reflection_response *answer, size_t file, uint64_t *sent,
                                 struct arena *arena)
{
    Grpc__Reflection__V1__FileDescriptorResponse *files =
        RPC_MESSAGE_NEW(arena, grpc__reflection__v1__file_descriptor_response);
    files->file_descriptor_proto =
        arena_zeroed(arena, rpc_api.file_count * sizeof(ProtobufCBinaryData));
    for (size_t k = 0; k < rpc_api.file_count; k++) {
        const size_t i = (file + k) % rpc_api.file_count;
        const struct span bytes = rpc_api.files[i].descriptor;
        if (k == 0 || ((rpc_api.files[file].needs & ~*sent) >> i & 1))
            files->file_descriptor_proto[files->n_file_descriptor_proto++] =
                (ProtobufCBinaryData){bytes.size, UNCONST(bytes.ptr)};
    }
    *sent |= rpc_api.files[file].needs;
    answer->message_response_case = ANSWERS(FILE_DESCRIPTOR_RESPONSE);
    answer->file_descriptor_response = files;
}

/* The index of the requested file, or file_count if there is none. */
static size_t grpc_reflection_find(const Grpc__Reflection__V1__ServerReflectionRequest *request)
{
    const bool is_name = request->message_request_case == ASKS(FILE_BY_FILENAME);
    const bool is_symbol = request->message_request_case == ASKS(FILE_CONTAINING_SYMBOL);
    for (size_t i = 0; is_name && i < rpc_api.file_count; i++)
        if (strcmp(rpc_api.files[i].name, request->file_by_filename) == 0)
            return i;
    for (size_t i = 0; is_symbol && i < rpc_api.symbol_count; i++)
        if (strcmp(rpc_api.symbols[i].name, request->file_containing_symbol) == 0)
            return rpc_api.symbols[i].file;
    return rpc_api.file_count;
}

struct grpc_reflection_stream {
    uint64_t sent; /* see rpc_api_file.needs */
    unsigned count;
};

static void grpc_reflection_received(struct rpc_call *call, struct span message)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct grpc_reflection_stream *stream = call->user;
    reflection_response answer = GRPC__REFLECTION__V1__SERVER_REFLECTION_RESPONSE__INIT;
    Grpc__Reflection__V1__ErrorResponse error = GRPC__REFLECTION__V1__ERROR_RESPONSE__INIT;
    Grpc__Reflection__V1__ExtensionNumberResponse none =
        GRPC__REFLECTION__V1__EXTENSION_NUMBER_RESPONSE__INIT;
    ProtobufCMessage *unpacked = NULL;
    if (span_is_none(message)) {
        rpc_call_finish(call, NULL);
        return;
    }
    if (++stream->count > REFLECTION_REQUESTS_MAX ||
        rpc_message_unpack(call->method->in, message, &arena, &unpacked) < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a stream takes at most 1,000 well-formed reflection requests");
        return;
    }
    Grpc__Reflection__V1__ServerReflectionRequest *request = (void *)unpacked;
    const size_t file = grpc_reflection_find(request);
    answer.valid_host = request->host;
    answer.original_request = request;
    if (request->message_request_case == ASKS(LIST_SERVICES)) {
        grpc_reflection_list(&answer, &arena);
    } else if (request->message_request_case == ASKS(ALL_EXTENSION_NUMBERS_OF_TYPE)) {
        none.base_type_name = request->all_extension_numbers_of_type;
        answer.message_response_case = ANSWERS(ALL_EXTENSION_NUMBERS_RESPONSE);
        answer.all_extension_numbers_response = &none;
    } else if (file < rpc_api.file_count) {
        grpc_reflection_file(&answer, file, &stream->sent, &arena);
    } else {
        error.error_code = RPC_STATUS_NOT_FOUND;
        error.error_message = arena_text(&arena, SPAN("no such file or symbol"));
        answer.message_response_case = ANSWERS(ERROR_RESPONSE);
        answer.error_response = &error;
    }
    rpc_call_send(call, &answer.base);
}

static void grpc_reflection_gone(struct rpc_call *call)
{
    rpc_call_finish(call, NULL);
}

static void grpc_reflection_begin(struct rpc_call *call, const ProtobufCMessage *request)
{
    call->user = arena_zeroed(&call->arena, sizeof(struct grpc_reflection_stream));
    call->gone = grpc_reflection_gone;
    (void)request;
}

#define REFLECTION_METHOD(version)                                                             \
    {.path = "/grpc.reflection." version ".ServerReflection/ServerReflectionInfo",             \
     .in = &grpc__reflection__v1__server_reflection_request__descriptor,                       \
     .out = &grpc__reflection__v1__server_reflection_response__descriptor,                     \
     .kind = RPC_KIND_CLIENT_STREAM,                                                           \
     .role = RPC_ROLE_VIEWER,                                                                  \
     .is_for_tokens = true,                                                                    \
     .handle = grpc_reflection_begin,                                                          \
     .received = grpc_reflection_received,                                                     \
     .message_max = REFLECTION_REQUEST_SIZE}

static const struct rpc_method grpc_reflection_methods[] = {REFLECTION_METHOD("v1"),
                                                            REFLECTION_METHOD("v1alpha")};

const struct services_module grpc_reflection_module = {
    SERVICES_METHODS(grpc_reflection_methods)};
