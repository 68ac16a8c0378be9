/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_authority.h"

#include "replication/apply/apply.h"
#include "replication/read/read_peer.h"

enum { AUTHORITY_PEM_MAX = 16 << 10, AUTHORITY_FINGERPRINT_SIZE = 32 };

static bool authority_is_pem(const char *text)
{
    const size_t size = strlen(text);
    return size > 0 && size <= AUTHORITY_PEM_MAX;
}

static bool authority_is_valid(const Store__AuthorityPut *c)
{
    if (c->step == STORE__AUTHORITY_PUT__STEP__FINISH)
        return c->ticket_secret.len == APPLY_AUTHORITY_SECRET_SIZE &&
               c->dialback_secret.len == APPLY_AUTHORITY_SECRET_SIZE;
    return c->step > STORE__AUTHORITY_PUT__STEP__PREPARE ||
           (authority_is_pem(c->certificate) && authority_is_pem(c->key) &&
            c->fingerprint.len == AUTHORITY_FINGERPRINT_SIZE);
}

static void authority_store(struct apply *a, const Store__AuthorityRow *row)
{
    Store__FeedRow feed = STORE__FEED_ROW__INIT;

    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_AUTHORITY);
    apply_put(a, KEYSPACE_CLUSTER, &row->base);
    feed.kind = STORE__FEED_ROW__KIND__AUTHORITY;
    apply_feed(a, &feed);
}

static void authority_put_at_once(struct apply *a, const Store__AuthorityPut *c,
                                  const Store__AuthorityRow *former, Store__AuthorityRow *row)
{
    const struct span replaces = span_of(c->replaces.data, c->replaces.len);

    if (former && replaces.size == 0) {
        apply_outcome(a, STORE__RESULT__OUTCOME__EXISTS);
        return;
    }
    if (!span_equal(replaces, former
                                  ? span_of(former->fingerprint.data, former->fingerprint.len)
                                  : SPAN(""))) {
        apply_refuse(a, REFUSAL_OTHER_AUTHORITY);
        return;
    }
    if (former) {
        row->former = former->certificate;
        row->index = a->index;
    }
    authority_store(a, row);
}

/* Whoever has the former CA's key has these secrets too. No earlier ticket stays valid. */
static void authority_replace_secrets(struct apply *a, const Store__AuthorityPut *c)
{
    Store__TicketKeyRow ticket = STORE__TICKET_KEY_ROW__INIT;

    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TICKET_KEY);
    ticket.secret = c->ticket_secret;
    ticket.index = a->index;
    ticket.created_us = a->stamp_us;
    if (APPLY_GET(a, KEYSPACE_CLUSTER, store__ticket_key_row))
        apply_put(a, KEYSPACE_CLUSTER, &ticket.base);

    read_peer_key(&a->key, KEYSPACE_PEER_FEDERATION, 0, SPAN_NONE);
    Store__FederationRow *federation = APPLY_GET(a, KEYSPACE_MENTIONS, store__federation_row);
    if (federation) {
        federation->secret = c->dialback_secret;
        apply_put(a, KEYSPACE_MENTIONS, &federation->base);
    }
}

Store__AuthorityPut__Step apply_authority_next_step(const Store__AuthorityRow *row)
{
    if (row->next)
        return STORE__AUTHORITY_PUT__STEP__SWITCH;
    if (row->former[0])
        return STORE__AUTHORITY_PUT__STEP__FINISH;
    return row->is_replacing ? STORE__AUTHORITY_PUT__STEP__CONFIRM
                             : STORE__AUTHORITY_PUT__STEP__PREPARE;
}

static void authority_take_step(struct apply *a, const Store__AuthorityPut *c,
                                Store__AuthorityRow *row, Store__AuthorityRow *given)
{
    if (!row || c->after != row->index || c->step != apply_authority_next_step(row)) {
        apply_refuse(a, REFUSAL_OTHER_AUTHORITY);
        return;
    }
    if (c->step == STORE__AUTHORITY_PUT__STEP__PREPARE) {
        row->next = given;
    } else if (c->step == STORE__AUTHORITY_PUT__STEP__SWITCH) {
        char *former = row->certificate;
        row = row->next;
        row->former = former;
    } else if (c->step == STORE__AUTHORITY_PUT__STEP__FINISH) {
        row->former = arena_text(a->arena, SPAN(""));
        authority_replace_secrets(a, c);
    }
    row->is_replacing = c->step != STORE__AUTHORITY_PUT__STEP__CONFIRM;
    row->index = a->index;
    authority_store(a, row);
}

void apply_authority_put(struct apply *a, const Store__AuthorityPut *c)
{
    Store__AuthorityRow given = STORE__AUTHORITY_ROW__INIT;

    if (!authority_is_valid(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_AUTHORITY);
    Store__AuthorityRow *stored = APPLY_GET(a, KEYSPACE_CLUSTER, store__authority_row);
    given.certificate = c->certificate;
    given.key = c->key;
    given.fingerprint = c->fingerprint;
    given.created_us = a->stamp_us;
    if (c->step == STORE__AUTHORITY_PUT__STEP__AT_ONCE)
        authority_put_at_once(a, c, stored, &given);
    else
        authority_take_step(a, c, stored, &given);
}
