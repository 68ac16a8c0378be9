/* SPDX-License-Identifier: Apache-2.0 */
/* Describes a request for the audit trail. Pure. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "base/util/arena.h"

enum { AUDIT_REQUEST_SIZE_MAX = 2000 };

/* The fields that are set, as JSON in the arena. Secrets become "(secret)", and bytes, long
 * texts and lists of messages only a remark on their size. request may be NULL. */
char *audit_request_text(const ProtobufCMessage *request, struct arena *arena);

/* Whom or what it is about: by convention its first field, if that is a text and no secret.
 * Borrowed; "" if there is none. */
const char *audit_request_subject(const ProtobufCMessage *request);
