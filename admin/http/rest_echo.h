/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a client send a room, team, redundancy group or setting back as it has read it. Unlike
 * those of configuration objects, their replies have another type than their requests. Pure. */
#pragma once

#include <jansson.h>

#include "base/util/strbuf.h"
#include "proto/rpc/rpc_table.h"

/* Turns the body of a PATCH into the method's request if it is a reply, which its key and
 * version show. Fields that only the reply has are removed, and named in the warning. */
void rest_echo_convert(const struct rpc_method *method, json_t *body, struct strbuf *warning);

/* Whether a body has the address of the room that the path gives by its short name. The
 * domain is left to the method, which refuses all but that of this cluster's rooms. */
bool rest_echo_is_address_of(const ProtobufCFieldDescriptor *field, const json_t *value,
                             struct span name);
