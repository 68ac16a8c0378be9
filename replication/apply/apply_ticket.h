/* SPDX-License-Identifier: Apache-2.0 */
/* The secret from which every node derives its TLS session ticket keys, so that a client can
 * resume its TLS session on another node. The previous secret is kept for outstanding
 * tickets. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum { APPLY_TICKET_SECRET_SIZE = 32 };

void apply_ticket_put(struct apply *a, const Store__TicketKeyPut *c);
