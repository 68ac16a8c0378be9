/* SPDX-License-Identifier: Apache-2.0 */
/* One AXL request to a telephony cluster, with its failures classified into the statuses that
 * an administrator sees. Threads: the web client's loop. */
#pragma once

#include "cluster/services/http/http_client.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/xml/xml_node.h"

enum telephony_remote_status {
    TELEPHONY_REMOTE_OK,
    TELEPHONY_REMOTE_UNREACHABLE, /* no trusted connection, no answer in time, or busy */
    TELEPHONY_REMOTE_REFUSED,     /* wrong credentials, or no AXL role */
    TELEPHONY_REMOTE_UNSUPPORTED, /* it responds, but not as expected */
};

/* Borrowed for the callback. */
struct telephony_remote_reply {
    enum telephony_remote_status status;
    const char *reason;            /* unless OK; printable, at most 240 bytes */
    const struct xml_node *result; /* if OK: the `return` element */
};

typedef void (*telephony_remote_fn)(const struct telephony_remote_reply *reply, void *arg);

/* operation is static; arguments is the XML inside its element. done is called exactly once,
 * never from inside this call. */
void telephony_remote_ask(struct http_client *client, const Admin__TelephonyCluster *cluster,
                          const char *operation, const char *arguments, uint32_t timeout_ms,
                          telephony_remote_fn done, void *arg);

/* The operation of a sync. For a cluster with uds_tokens it only tests the connection. */
static inline const char *
telephony_remote_sync_operation(const Admin__TelephonyCluster *cluster)
{
    return cluster->uds_tokens ? "getCCMVersion" : "getTokenKeys";
}

/* Classifies an HTTP response. Texts are in the arena. */
struct telephony_remote_reply telephony_remote_read(const struct http_client_response *response,
                                                    const char *operation, struct arena *arena);

/* The text of a child element; "" if there is none. */
const char *telephony_remote_text(const struct xml_node *parent, const char *name);

/* "Synchronized", "Unreachable", "Refused" or "Not synchronized". */
const char *telephony_remote_status_name(enum telephony_remote_status status);
