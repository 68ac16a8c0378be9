/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches the revocations that the key documents of telephony clusters have no room for.
 *
 * A key sync tells a revocation index for its cluster, and for each cluster behind that hub.
 * When an index has changed, the revocations since the former one are fetched with the AXL
 * operation getRevocations, one part and one cluster at a time. After a failure, the next key
 * sync starts that again. The indexes are only in memory, because a revocation that is fetched
 * twice changes nothing. Admin loop only. */
#pragma once

#include "proto/rpc/object/kinds_telephony.h"

struct http_client;
struct services_context;
struct telephony_backlog;
struct xml_node;

/* *client is NULL once the node is stopping. */
struct telephony_backlog *telephony_backlog_new(struct services_context *services,
                                                struct http_client *const *client);
void telephony_backlog_free(struct telephony_backlog *b);

/* Takes the indexes from a cluster's response to getTokenKeys, which may have none. */
void telephony_backlog_note(struct telephony_backlog *b, const Admin__TelephonyCluster *asked,
                            const struct xml_node *answer);

/* Fetches what is missing, in the background. Call it when the key sync is stored. */
void telephony_backlog_fetch(struct telephony_backlog *b);
