/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_ticket.h"

#include "replication/apply/apply.h"

void apply_ticket_put(struct apply *a, const Store__TicketKeyPut *c)
{
    if (c->secret.len != APPLY_TICKET_SECRET_SIZE) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TICKET_KEY);
    const Store__TicketKeyRow *former = APPLY_GET(a, KEYSPACE_CLUSTER, store__ticket_key_row);
    if (c->replaces != (former ? former->index : 0)) {
        apply_refuse(a, REFUSAL_REPLACED);
        return;
    }
    Store__TicketKeyRow row = STORE__TICKET_KEY_ROW__INIT;
    row.secret = c->secret;
    if (former)
        row.former = former->secret;
    row.index = a->index;
    row.created_us = a->stamp_us;
    apply_put(a, KEYSPACE_CLUSTER, &row.base);
}
