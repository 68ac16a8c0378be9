/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which binding a contact of a REGISTER names.
 *
 * An instance ID (RFC 5626) names one binding, whatever the URI is. Otherwise the URIs must be
 * equivalent. A private address can belong to several devices, each behind its own NAT, so then
 * the Call-ID or the source address must also be the binding's. */
#pragma once

#include "node/sip/core/sip_incoming.h"

enum { SIP_CONTACT_ID_SIZE = 16 };

/* The ID of the user's binding for the contact, or of a new one. */
void sip_contact_id(struct sip_incoming *request, struct span user,
                    const struct sip_msg_contact *contact, char ret_id[SIP_CONTACT_ID_SIZE]);
