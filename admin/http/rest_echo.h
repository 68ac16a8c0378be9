/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a client send a room, team, redundancy group or setting back as it has read it. Unlike
 * those of configuration objects, their replies have another type than their requests. Pure. */
#pragma once

#include <jansson.h>

#include "proto/rpc/rpc_table.h"

/* A room or team that is sent back has read-only fields which look like settings. An edit of
 * one must not be dropped silently, so the caller reads the stored object and compares. */
struct rest_echo {
    const char *reader; /* the path of the method that reads it; NULL: nothing to compare */
    json_t *request;    /* of that method */
    json_t *body;       /* as it was sent */
};

/* Turns the body of a PATCH into the method's request if it is a reply, which its key and
 * version show. Fields that only the reply has are removed. */
void rest_echo_convert(const struct rpc_method *method, json_t *body,
                       struct rest_echo *ret_echo);

/* The first read-only field that differs from the reader's reply, or NULL. */
const char *rest_echo_edited_field(const struct rest_echo *echo, const json_t *reply);

void rest_echo_done(struct rest_echo *echo);

/* Whether a body has the address of the room that the path gives by its short name. The
 * domain is left to the method, which refuses all but that of this cluster's rooms. */
bool rest_echo_is_address_of(const ProtobufCFieldDescriptor *field, const json_t *value,
                             struct span name);
