/* SPDX-License-Identifier: Apache-2.0 */
/* Presence from registration. A device with a binding makes its user available, and what it has
 * published is shown only until its last binding ends or its flow fails (publication.h).
 *
 * A device is named by its flow, or behind a proxy by the last Via. When a node fails, a device
 * that was connected to it has xmpp.resume_window to register again. */
#pragma once

#include "node/sip/registrar/sip_bindings.h"

/* The name of the device that sent a request; the same on every node, and never 0. */
uint64_t sip_device_of(const struct sip_incoming *request, bool *ret_is_direct);

/* For a binding that this node has just stored. former: the device's earlier name, or 0. */
void sip_device_registered(struct sip_bindings_entry *entry, uint64_t former);

void sip_device_adopted(struct sip_bindings_entry *entry);

/* The binding has ended, and is no longer among the user's. */
void sip_device_unbound(struct sip_bindings_entry *entry);

/* Stops watching the binding's flow. */
void sip_device_release(struct sip_bindings_entry *entry);
