/* SPDX-License-Identifier: Apache-2.0 */
/* TLS channel bindings (RFC 5056).
 *
 * tls-exporter (RFC 9266) is offered on TLS 1.3 only, tls-server-end-point (RFC 5929, 4)
 * unless the certificate's signature has no hash, and tls-unique never, because TLS 1.3 does
 * not define it. XEP-0440 lists the types in the stream features. Plain data, filled in by the
 * connection's owner and used for every exchange on that connection. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

enum channel_binding_type {
    CHANNEL_BINDING_NONE,
    CHANNEL_BINDING_TLS_EXPORTER,
    CHANNEL_BINDING_TLS_SERVER_END_POINT,
    CHANNEL_BINDING_TYPES,
};

/* RFC 9266, 2: the exporter's label; its context is absent. */
#define CHANNEL_BINDING_EXPORTER_LABEL "EXPORTER-Channel-Binding"
#define CHANNEL_BINDING_EXPORTER_SIZE  32
#define CHANNEL_BINDING_SIZE_MAX       64

struct channel_binding {
    uint8_t bytes[CHANNEL_BINDING_SIZE_MAX];
    size_t size; /* 0: this connection has no binding of this type */
};

struct channel_binding_set {
    struct channel_binding of[CHANNEL_BINDING_TYPES];
};

/* "tls-exporter"; static memory. NULL for CHANNEL_BINDING_NONE. */
const char *channel_binding_name(enum channel_binding_type type);

/* The type of that name, if the set has it; CHANNEL_BINDING_NONE otherwise. */
enum channel_binding_type channel_binding_find(const struct channel_binding_set *set,
                                               struct span name);

bool channel_binding_is_empty(const struct channel_binding_set *set);

/* Puts a value into the set. ERR_INVALID: empty or too long. */
int channel_binding_put(struct channel_binding_set *set, enum channel_binding_type type,
                        struct span value);
