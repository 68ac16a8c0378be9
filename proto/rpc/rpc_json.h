/* SPDX-License-Identifier: Apache-2.0 */
/* Protobuf messages as JSON, by the proto3 mapping: names in lowerCamelCase, 64-bit integers as
 * strings, bytes in base64, enums by name. Fields with default values are included, so that
 * scripts can rely on them. Pure. */
#pragma once

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>

struct strbuf;

/* Appends the compact text of rpc_json_of(), without building the tree. */
void rpc_json_write(const ProtobufCMessage *message, struct strbuf *out);

/* Returns a new JSON object; the caller releases it with json_decref(). */
json_t *rpc_json_of(const ProtobufCMessage *message);
