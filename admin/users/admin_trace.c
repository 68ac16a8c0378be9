/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_trace.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/core/admin_hooks.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/replica.h"

enum {
    TRACE_MESSAGES = 20, /* for a user: the newest in the archive */
    TRACE_STEPS_MAX = 1000,
};

struct trace_call {
    struct admin_hooks_trace ask;
    struct rpc_call *call;
    const struct statedb_view *view;
    uint64_t index;                   /* of the requested message; 0: all */
    const Store__MessageRow *message; /* the message being traced */
    uint64_t message_index;
    Admin__TraceStep *steps[TRACE_STEPS_MAX];
    size_t count;
};

static Admin__TraceStep *trace_step(struct trace_call *t, uint64_t time_us, uint64_t index,
                                    const char *what)
{
    Admin__TraceStep *step = RPC_MESSAGE_NEW(&t->call->arena, admin__trace_step);
    char id[24] = "";
    if (index)
        (void)snprintf(id, sizeof(id), "%" PRIu64, index);
    step->time_us = time_us;
    step->message = rpc_call_text(t->call, id);
    step->what = UNCONST(what);
    if (t->count < TRACE_STEPS_MAX)
        t->steps[t->count++] = step;
    return step;
}

/* ---- Steps from the store ---------------------------------------------------------------- */

static Admin__TraceStep *trace_fact(struct trace_call *t, const char *what)
{
    Admin__TraceStep *step = trace_step(t, t->message->stamp_us, t->message_index, what);
    step->from = rpc_call_text(t->call, t->message->from);
    step->to = rpc_call_text(t->call, t->message->to);
    return step;
}

struct trace_session {
    struct trace_call *t;
    const Store__SessionRow *row;
};

/* Called for each send mark: `message` went to the session under sequence number seq. */
static bool trace_mark(uint64_t seq, uint64_t message, void *arg)
{
    const struct trace_session *s = arg;
    if (message != s->t->message_index)
        return true;
    trace_fact(s->t, seq <= s->row->client_h ? "delivered to the client"
                                             : "sent to the client, not acknowledged")
        ->resource = rpc_call_text(s->t->call, s->row->resource);
    return true;
}

static void trace_message(struct trace_call *t, uint64_t index, const Store__MessageRow *m)
{
    const struct span sides[] = {address_bare_of(span_text(m->from)),
                                 address_bare_of(span_text(m->to))};
    bool is_found = false;
    t->message = m;
    t->message_index = index;
    trace_fact(t, m->is_past                                ? "imported from another server"
                  : m->class_ == STORE__MESSAGE_CLASS__KEEP ? "stored: inbox and archive"
                                                            : "stored: inbox only");
    if (read_archive_has(t->view, sides[0], index) == 1)
        trace_fact(t, "in the sender's archive");
    if (read_archive_has(t->view, sides[1], index) == 1)
        trace_fact(t, "in the recipient's archive");
    for (size_t i = 0; i < 2 && !is_found; i++)
        READ_EACH (read_inbox, it, t->view, sides[i], index - 1, NULL) {
            is_found = it.index == index;
            if (is_found)
                trace_fact(t, it.row->kind == STORE__INBOX_ROW__KIND__BOUNCE
                                  ? "refused; the bounce is not yet delivered to the sender"
                                  : "waiting in the inbox");
            break;
        }
    READ_EACH (read_sessions_of, it, t->view, sides[1], NULL) {
        struct trace_session s = {.t = t, .row = it.row};
        (void)read_marks(t->view, span_of(it.row->session_id.data, it.row->session_id.len),
                         trace_mark, &s);
    }
}

static bool trace_archived(const struct read_archive_row *row, void *arg)
{
    trace_message(arg, row->index, row->message);
    return true;
}

/* ---- Steps from the nodes' memory -------------------------------------------------------- */

static int trace_order(const void *a, const void *b)
{
    const Admin__TraceStep *const *x = a, *const *y = b;
    return ((*x)->time_us > (*y)->time_us) - ((*x)->time_us < (*y)->time_us);
}

static char *trace_node(const struct trace_call *t, uint64_t node_id)
{
    READ_OWNED Store__NodeRow *row = NULL;
    if (read_node(t->view, node_id, &row) != 1)
        return rpc_call_text(t->call, "?");
    char *name = rpc_call_text(t->call, row->name);
    return name;
}

static void trace_answered(struct admin_hooks_trace *ask, void *owner)
{
    struct trace_call *t = CONTAINER_OF(ask, struct trace_call, ask);
    Admin__TraceResponse answer = ADMIN__TRACE_RESPONSE__INIT;
    (void)owner;
    for (size_t i = 0; i < ask->step_count; i++) {
        const struct admin_hooks_step *from = &ask->steps[i];
        if (t->index && from->index && from->index != t->index)
            continue;
        Admin__TraceStep *step = trace_step(t, from->time_us, from->index, from->what);
        step->from = rpc_call_text(t->call, from->from);
        step->to = rpc_call_text(t->call, from->to);
        step->resource = rpc_call_text(t->call, from->resource);
        step->node = trace_node(t, from->node_id);
    }
    qsort((void *)t->steps, t->count, sizeof(void *), trace_order);
    answer.steps = t->steps;
    answer.n_steps = t->count;
    answer.silent = (uint32_t)ask->silent_count;
    struct rpc_call *call = t->call;
    rpc_call_finish(call, &answer.base);
    free(t);
}

static void trace_ask_nodes(struct trace_call *t, const char *user)
{
    const struct services_context *services = services_context_of(t->call);
    t->ask.home = services->loop;
    t->ask.user = user;
    t->ask.answered = trace_answered;
    if (!services->hooks->trace || services->hooks->trace(&t->ask, services->hooks->arg) < 0)
        admin_hooks_trace_answer(&t->ask);
}

/* ---- The request ------------------------------------------------------------------------- */

static void trace_one(struct trace_call *t, const char *subject)
{
    READ_OWNED Store__MessageRow *row = NULL;
    t->index = strtoull(subject, NULL, 10);
    if (read_message(t->view, t->index, &row) != 1) {
        rpc_call_fail(t->call, RPC_STATUS_NOT_FOUND, "presencectl trace USER",
                      "no stored message has the id %.30s", subject);
        free(t);
        return;
    }
    trace_message(t, t->index, row);
    const char *user = arena_copy(&t->call->arena, address_bare_of(span_text(row->to))).ptr;
    trace_ask_nodes(t, user);
}

static void admin_trace_find(struct rpc_call *call, const Admin__TraceRequest *request)
{
    const struct read_archive_query newest = {
        .with = SPAN_NONE, .max = TRACE_MESSAGES, .is_backwards = true};
    const bool is_id = request->subject[0] &&
                       strspn(request->subject, "0123456789") == strlen(request->subject);
    const char *user = NULL;
    bool is_complete = false;
    if (!services_context_has_users(call))
        return;
    if (!is_id) {
        user = directory_account_existing(call, request->subject);
        if (!user)
            return;
    }
    struct trace_call *t = mem_zeroed(1, sizeof(*t));
    t->call = call;
    t->view = replica_view(services_context_of(call)->replica);
    if (is_id) {
        trace_one(t, request->subject);
        return;
    }
    (void)read_archive(t->view, span_text(user), &newest, trace_archived, t, &is_complete);
    trace_ask_nodes(t, user);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_trace_methods[] = {
    ADMIN_METHOD(UserService_Trace, HELPDESK, admin_trace_find),
};

const struct services_module admin_trace_module = {SERVICES_METHODS(admin_trace_methods)};
