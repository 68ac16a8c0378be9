/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/features/sip_admin.h"

#include "admin/core/admin_hooks.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/sip.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum {
    SIP_ADMIN_ROWS_MAX = 2000,
    SIP_ADMIN_TEXT_MAX = 800 << 10 /* keeps a response below 1 MiB */
};

static int sip_admin_compare(const void *left, const void *right)
{
    const struct sip_admin_row *a = left, *b = right;
    return span_compare(a->key, b->key);
}

/* Keeps the first page and one more row, which shows that another page follows. */
static void sip_admin_trim(struct sip_admin_query *query)
{
    qsort(query->rows, query->row_count, sizeof(*query->rows), sip_admin_compare);
    if (query->row_count <= query->page_size)
        return;
    query->row_count = query->page_size + 1;
    query->before = query->rows[query->page_size].key;
}

struct sip_admin_row *sip_admin_add(struct sip_admin_query *query,
                                    const struct sip_admin_row *row)
{
    struct strbuf *key = &query->key;
    const struct span parts[] = {row->user, row->watcher, row->source};
    query->total++;
    strbuf_clear(key);
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        strbuf_add(key, parts[i]);
        strbuf_add_byte(key, ' ');
    }
    strbuf_add_number(key, row->id);
    if (span_compare(strbuf_span(key), query->after) <= 0 ||
        (query->before.ptr && span_compare(strbuf_span(key), query->before) >= 0))
        return NULL;
    if (query->row_count == 2 * (query->page_size + 1))
        sip_admin_trim(query);
    struct sip_admin_row *copy = &query->rows[query->row_count++];
    struct span *const texts[] = {&copy->user,    &copy->source,     &copy->transport,
                                  &copy->contact, &copy->user_agent, &copy->watcher,
                                  &copy->event,   &copy->state,      &copy->key};
    *copy = *row;
    copy->key = strbuf_span(key);
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        *texts[i] = texts[i]->size ? arena_copy(&query->arena, *texts[i]) : SPAN("");
    return copy;
}

static Admin__SipRecord *sip_admin_record(struct rpc_call *call,
                                          const struct sip_admin_row *row)
{
    struct arena *arena = &call->arena;
    Admin__SipRecord *record = RPC_MESSAGE_NEW(arena, admin__sip_record);
    READ_OWNED Store__NodeRow *node = NULL;
    record->user = arena_text(arena, row->user);
    record->expires_seconds = row->expires_s;
    record->source = arena_text(arena, row->source);
    record->transport = arena_text(arena, row->transport);
    record->contact = arena_text(arena, row->contact);
    record->user_agent = arena_text(arena, row->user_agent);
    record->watcher = arena_text(arena, row->watcher);
    record->event = arena_text(arena, row->event);
    record->state = arena_text(arena, row->state);
    if (read_node(replica_view(services_context_of(call)->replica), row->node_id, &node) == 1)
        record->node = arena_text(arena, span_text(node->name));
    return record;
}

static void sip_admin_discard(struct message *self)
{
    struct sip_admin_query *query = CONTAINER_OF(self, struct sip_admin_query, message);
    arena_done(&query->arena);
    strbuf_done(&query->key);
    free(query->rows);
    free(query);
}

static void sip_admin_answered(struct message *self, void *owner)
{
    struct sip_admin_query *query = CONTAINER_OF(self, struct sip_admin_query, message);
    struct rpc_call *call = query->call;
    Admin__SipRecordList list = ADMIN__SIP_RECORD_LIST__INIT;
    (void)owner;
    sip_admin_trim(query);
    list.records = arena_zeroed(&call->arena, query->row_count * sizeof(void *));
    for (size_t size = 0; list.n_records < query->row_count &&
                          list.n_records < query->page_size && size < SIP_ADMIN_TEXT_MAX;
         list.n_records++) {
        list.records[list.n_records] = sip_admin_record(call, &query->rows[list.n_records]);
        size += protobuf_c_message_get_packed_size(&list.records[list.n_records]->base);
    }
    if (list.n_records < query->row_count)
        list.next_page_token = arena_text(&call->arena, query->rows[list.n_records - 1].key);
    list.total = query->total;
    if (query->rc == 0)
        rpc_call_finish(call, &list.base);
    else if (query->rc == ERR_NOT_FOUND)
        rpc_call_fail(
            call, RPC_STATUS_FAILED_PRECONDITION,
            "ask a node of a central cluster that has listeners.sip or listeners.sips",
            "this node has no SIP presence server");
    else
        rpc_call_fail(call, rpc_status_of_err(query->rc), "try again in a moment",
                      "this node is not serving SIP now");
    sip_admin_discard(self);
}

void sip_admin_answer(struct sip_admin_query *query, int rc)
{
    query->rc = rc;
    query->message =
        (struct message){.deliver = sip_admin_answered, .discard = sip_admin_discard};
    loop_reply(query->home, &query->message);
}

static void sip_admin_ask(struct rpc_call *call, const Admin__ListSipRequest *request,
                          enum sip_admin_list list)
{
    const struct services_context *services = services_context_of(call);
    const char *user = NULL;
    if (!services_context_has_users(call) ||
        (request->user[0] && !(user = directory_account_jid(call, request->user))))
        return;
    struct sip_admin_query *query = mem_zeroed(1, sizeof(*query));
    query->list = list;
    query->user = user ? arena_copy(&query->arena, span_text(user)) : SPAN_NONE;
    query->call = call;
    query->home = services->loop;
    query->after = arena_copy(&query->arena, span_text(request->page_token));
    query->page_size = request->page_size > 0 && request->page_size < SIP_ADMIN_ROWS_MAX
                           ? request->page_size
                           : SIP_ADMIN_ROWS_MAX;
    query->rows = mem_zeroed(2 * (query->page_size + 1), sizeof(*query->rows));
    const int rc = services->hooks->list_sip
                       ? services->hooks->list_sip(query, services->hooks->arg)
                       : ERR_NOT_FOUND;
    if (rc < 0)
        sip_admin_answer(query, rc);
}

static void sip_admin_registrations(struct rpc_call *call, const Admin__ListSipRequest *request)
{
    sip_admin_ask(call, request, SIP_ADMIN_REGISTRATIONS);
}

static void sip_admin_subscriptions(struct rpc_call *call, const Admin__ListSipRequest *request)
{
    sip_admin_ask(call, request, SIP_ADMIN_SUBSCRIPTIONS);
}

static void sip_admin_publications(struct rpc_call *call, const Admin__ListSipRequest *request)
{
    sip_admin_ask(call, request, SIP_ADMIN_PUBLICATIONS);
}

static const struct rpc_method sip_admin_methods[] = {
    ADMIN_METHOD(SipService_ListRegistrations, VIEWER, sip_admin_registrations),
    ADMIN_METHOD(SipService_ListSubscriptions, VIEWER, sip_admin_subscriptions),
    ADMIN_METHOD(SipService_ListPublications, VIEWER, sip_admin_publications),
};

const struct services_module sip_admin_module = {SERVICES_METHODS(sip_admin_methods)};
