/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes JSON as a protobuf message, by the proto3 mapping: the inverse of rpc_json.h.
 *
 * A field may be named in lowerCamelCase or as in the .proto file. Numbers and booleans may be
 * strings, as they are in a query string, and null leaves a field unset. Pure. */
#pragma once

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

/* NULL if the type has no field of that name. */
const ProtobufCFieldDescriptor *rpc_json_input_field(const ProtobufCMessageDescriptor *type,
                                                     struct span name);

/* Appends the packed message. Returns 0, or ERR_INVALID and a sentence in `why` that names the
 * field and quotes no value. */
int rpc_json_input_pack(const ProtobufCMessageDescriptor *type, json_t *object,
                        struct strbuf *out, struct strbuf *why);
