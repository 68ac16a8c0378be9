/* SPDX-License-Identifier: Apache-2.0 */
/* Contacts and groups. They are the user's XMPP roster, so connected clients get roster pushes.
 * Each handler ends the call. */
#pragma once

#include "node/soap/epas/epas_call.h"

void epas_contacts_list(struct epas_call *call);
void epas_contacts_add(struct epas_call *call);
void epas_contacts_delete(struct epas_call *call);
void epas_contacts_lookup(struct epas_call *call);
void epas_contacts_set_nickname(struct epas_call *call);
void epas_contacts_change_groups(struct epas_call *call); /* modify-group, delete-group */
