/* SPDX-License-Identifier: Apache-2.0 */
/* Validates an item from a peer cluster before anything else reads it: addresses are prepared,
 * payloads are well-formed XML content, enums are known and lists are bounded. Control
 * characters in texts, which XML cannot carry, become spaces. Whether the peer may speak for
 * the sender is not checked here.
 *
 * Pure. */
#pragma once

#include "base/util/span.h"
#include "presenced/peering/v1/peering.pb-c.h"

struct arena;
struct xml_node;

enum { PEERING_ITEM_SIZE_MAX = 1000 << 10 }; /* bytes of a durable item */

/* Why the item is invalid (a static string), or NULL. */
const char *peering_item_fault(Peering__Item *item);

/* The same for the fields of any message from a peer. */
const char *peering_item_message_fault(ProtobufCMessage *message);

/* Whether it tells a user of the receiver that a room has entered or left the conversation
 * list. Such an event is in the user's own name, and has no payload. */
bool peering_item_is_list_event(const Peering__Item *item);

/* The directory page that an item carries, or NULL. */
Peering__DirectoryPage *peering_item_directory(const Peering__Item *item);

/* The address in whose name a stanza, subscription, presence or event is sent; otherwise "". */
const char *peering_item_sender(const Peering__Item *item);

/* Corrects a valid item's time of sending by how far the peer's clock is behind ours. A
 * subscription that has waited gets it as a delay element (XEP-0203). */
void peering_item_set_time(Peering__Item *item, uint64_t now_us, int64_t behind_us,
                           struct arena *arena);

/* Sets READ_COMPLIANCE_NO_CONTENT in the kind of a valid item's message where it applies,
 * because a peer of an earlier release does not. */
void peering_item_classify(Peering__Item *item);

/* A nameless element with the payload as its content; NULL if it is malformed. */
struct xml_node *peering_item_parse(ProtobufCBinaryData payload, struct arena *arena);

/* For the scheduler: an estimate of the work for presence or a PEP event; otherwise 0. */
uint64_t peering_item_bulk_cost(const Peering__Item *item);
