/* SPDX-License-Identifier: Apache-2.0 */
/* Unpacks untrusted protobuf messages into an arena, within limits.
 *
 * protobuf-c alone accepts invalid UTF-8, truncates strings at NUL, recurses without bound and
 * expands 1 MB of empty entries to 58 MB. So the bytes are first validated against their
 * descriptor, and allocations are counted. Pure. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "base/util/arena.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    RPC_MESSAGE_SIZE_MAX = 1024 * 1024, /* bytes of a packed message */
    RPC_MESSAGE_GROWTH_MAX = 8, /* unpacked size limit: this times the packed size ... */
    RPC_MESSAGE_GROWTH_BASE = 64 * 1024, /* ... plus this */
    RPC_MESSAGE_DEPTH_MAX = 16
};

/* Unpacks a message entirely into the arena. ERR_PROTOCOL for invalid input (including strings
 * with invalid UTF-8 or NUL, and excessive nesting); ERR_TOO_BIG beyond the limits. */
int rpc_message_unpack(const ProtobufCMessageDescriptor *type, struct span bytes,
                       struct arena *arena, ProtobufCMessage **ret_message);

/* The same with another limit than RPC_MESSAGE_SIZE_MAX, for authenticated senders. */
int rpc_message_unpack_large(const ProtobufCMessageDescriptor *type, struct span bytes,
                             size_t size_max, struct arena *arena,
                             ProtobufCMessage **ret_message);

/* A message with its default values, in the arena. The macro takes the prefix of the generated
 * functions, such as admin__user, and returns that type. */
void *rpc_message_new(struct arena *arena, const ProtobufCMessageDescriptor *type);
#define RPC_MESSAGE_NEW(arena, prefix)                                                         \
    ((prefix##__type *)rpc_message_new(arena, &prefix##__descriptor))

/* Adds the packed message. */
void rpc_message_pack(const ProtobufCMessage *message, struct strbuf *out);

/* Adds it with the five-byte prefix of gRPC. */
void rpc_message_pack_frame(const ProtobufCMessage *message, struct strbuf *out);
