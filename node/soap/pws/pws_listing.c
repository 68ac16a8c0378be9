/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_listing.h"

#include <stdlib.h>

#include "node/soap/pws/pws_session.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum {
    PWS_LISTING_ROWS_MAX = 1000,
    PWS_LISTING_SIZE_MAX = 800 << 10 /* an answer is below 1 MiB */
};

static char *pws_listing_text(struct pws_admin_query *q, const char *text)
{
    return arena_text(&q->arena, span_text(text));
}

static void *pws_listing_session(struct pws_admin_query *q, const struct pws_entry *e)
{
    Admin__PwsSession *row = RPC_MESSAGE_NEW(&q->arena, admin__pws_session);
    row->application = pws_listing_text(q, e->value->application);
    row->user = pws_listing_text(q, e->value->user);
    row->expires_seconds = (uint32_t)(pws_store_left_ms(e) / 1000);
    return row;
}

static void *pws_listing_endpoint(struct pws_admin_query *q, const struct pws_entry *e)
{
    Admin__PwsEndpoint *row = RPC_MESSAGE_NEW(&q->arena, admin__pws_endpoint);
    const struct pws_entry *failure =
        pws_store_find(e->service, PWS_FAILURE, e->id, e->value->uid);
    row->id = e->id;
    row->application = pws_listing_text(q, e->value->application);
    row->url = arena_text(&q->arena, span_of(e->value->url, strcspn(e->value->url, "?")));
    row->expires_seconds = (uint32_t)(pws_store_left_ms(e) / 1000);
    row->state = pws_listing_text(q, failure ? "failing" : "ok");
    row->error = pws_listing_text(q, failure ? failure->value->error : "");
    return row;
}

static void *pws_listing_subscription(struct pws_admin_query *q, const struct pws_entry *e)
{
    Admin__PwsSubscription *row = RPC_MESSAGE_NEW(&q->arena, admin__pws_subscription);
    const struct pws_entry *notifier = pws_store_find(e->service, PWS_NOTIFIER, e->id, NULL);
    READ_OWNED Store__NodeRow *node = NULL;
    row->id = e->id;
    row->application = pws_listing_text(q, e->value->application);
    row->user = pws_listing_text(q, e->value->user);
    row->endpoint = e->value->endpoint;
    row->contacts = (uint32_t)e->value->n_contacts;
    row->expires_seconds = (uint32_t)(pws_store_left_ms(e) / 1000);
    if (notifier && read_node(replica_view(e->service->web.replica),
                              notifier->record->owner_node, &node) == 1)
        row->node = pws_listing_text(q, node->name);
    return row;
}

static int pws_listing_compare(const void *left, const void *right)
{
    const struct pws_entry *a = *(const struct pws_entry *const *)left;
    const struct pws_entry *b = *(const struct pws_entry *const *)right;
    const int order = strcmp(a->value->application, b->value->application);
    if (a->id != b->id)
        return a->id < b->id ? -1 : 1;
    return order ? order : strcmp(a->value->user, b->value->user);
}

/* Returns an array of the rows, in the arena. */
static void *pws_listing_collect(const struct pws_service *service, struct pws_admin_query *q,
                                 enum pws_kind kind, size_t *ret_count, uint32_t *ret_total)
{
    void *(*const make)(struct pws_admin_query *, const struct pws_entry *) =
        kind == PWS_SESSION    ? pws_listing_session
        : kind == PWS_ENDPOINT ? pws_listing_endpoint
                               : pws_listing_subscription;
    void **rows = (void **)arena_zeroed(&q->arena, PWS_LISTING_ROWS_MAX * sizeof(*rows));
    struct pws_entry *e = NULL;
    size_t count = 0;
    for (size_t position = 0; (e = pws_store_next(service, kind, &position));) {
        if (q->application[0] && strcmp(e->value->application, q->application) != 0 &&
            (!q->user[0] || strcmp(e->value->user, q->user) != 0))
            continue;
        ++*ret_total;
        if (count < PWS_LISTING_ROWS_MAX)
            rows[count++] = e;
    }
    qsort((void *)rows, count, sizeof(*rows), pws_listing_compare);
    for (; *ret_count < count && arena_size(&q->arena) < PWS_LISTING_SIZE_MAX; ++*ret_count)
        rows[*ret_count] = make(q, rows[*ret_count]);
    return (void *)rows;
}

/* Ends the application's own sessions first, which also ends their users' sessions. */
static void pws_listing_logout(struct pws_service *service, struct pws_admin_query *q)
{
    const size_t before = service->session_count;
    struct pws_entry *e = NULL;
    for (int pass = 0; pass < 2; pass++)
        for (size_t position = 0; (e = pws_store_next(service, PWS_SESSION, &position));)
            if (strcmp(e->value->application, q->application) == 0 &&
                (strcmp(e->value->user, q->user) == 0 || (pass == 1 && !q->user[0])))
                pws_session_terminate(e);
    q->status.session_count = (uint32_t)(before - service->session_count);
}

void pws_listing_run(struct pws_service *service, struct pws_admin_query *query)
{
    Admin__PwsStatus *s = &query->status;
    if (query->is_logout) {
        pws_listing_logout(service, query);
    } else {
        s->endpoints = (Admin__PwsEndpoint **)pws_listing_collect(
            service, query, PWS_ENDPOINT, &s->n_endpoints, &s->endpoint_count);
        s->sessions = (Admin__PwsSession **)pws_listing_collect(
            service, query, PWS_SESSION, &s->n_sessions, &s->session_count);
        s->subscriptions = (Admin__PwsSubscription **)pws_listing_collect(
            service, query, PWS_SUBSCRIPTION, &s->n_subscriptions, &s->subscription_count);
    }
    pws_admin_answer(query, 0);
}
