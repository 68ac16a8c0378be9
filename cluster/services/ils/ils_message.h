/* SPDX-License-Identifier: Apache-2.0 */
/* Validates messages from another cluster before any other code reads them. The functions
 * return a static error text, or NULL. They accept NULL, and replace control characters in
 * texts that are shown to administrators. Pure. */
#pragma once

#include "cluster/services/ils/ils_store.h"

enum { ILS_MESSAGE_KEYS_MAX = 240 << 10 }; /* bytes of a member's key document */

const char *ils_message_hello_fault(Peering__IlsHello *hello);
const char *ils_message_snapshot_fault(Peering__IlsSnapshot *snapshot);
const char *ils_message_pages_fault(const Peering__IlsPages *pages);

/* Whether a cluster can take part in ILS with this ID. */
bool ils_message_is_cluster_id(const char *id);

/* The message in the arena, or NULL. */
void *ils_message_unpack(const ProtobufCMessageDescriptor *type, struct span packed,
                         struct arena *arena);
