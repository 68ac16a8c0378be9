/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_migration.h"

#include "admin/core/admin_hooks.h"
#include "admin/users/migration_absent.h"
#include "base/event/loop.h"
#include "base/event/work_window.h"
#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/migration.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_document.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_history.h"
#include "replication/replica.h"

enum {
    MIGRATION_ITEMS_MAX = 5000,
    MIGRATION_COST = 125, /* of a command in flight, as in work_window.h */
    /* Work after which other calls get a turn. A shorter one would wait for the timer. */
    MIGRATION_TURN_MS = WHEEL_GRAIN_MS + 1,
    MIGRATION_IDLE_MS = 10000,
};

struct migration_module {
    struct services_context *services;
    struct admin_migration_starts starts;
    struct wheel_timer idle;
    struct work_window window; /* users' commands wait behind those in flight */
    uint64_t probed_us,
        fastest_us; /* when a commit last served as its probe; the shortest one */
    size_t call_count;
    bool is_closed;
};

struct migration_call {
    struct rpc_call *call;
    struct migration_module *module;
    const Admin__MigrationBatch *batch;
    struct admin_migration state;
    Admin__MigrationResults answer;
    size_t item_count, pending;
    struct wheel_timer pause;
    bool is_proposing, is_paused;
    int rc;
};

struct migration_step {
    uint64_t sent_us;
    struct migration_call *owner;
    Admin__MigrationResult *result;
};

static const ProtobufCMessage *migration_item(const Admin__MigrationBatch *batch, size_t i)
{
    if (i < batch->n_rooms)
        return &batch->rooms[i]->base;
    i -= batch->n_rooms;
    if (i < batch->n_member_lists)
        return &batch->member_lists[i]->base;
    i -= batch->n_member_lists;
    return i < batch->n_members ? &batch->members[i]->base
                                : &batch->messages[i - batch->n_members]->base;
}

static const char *migration_reason(const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__MALFORMED)
        return "a name or value is empty, too long, or has a forbidden character";
    if (refusal_of(result) == REFUSAL_HOMED_AT_PEER)
        return "a peer cluster has a room of this name";
    if (refusal_of(result) == REFUSAL_USER_IS_MOVING)
        return "a party is moving to a peer cluster; run the command again afterwards";
    if (refusal_of(result) == REFUSAL_TOO_MANY_MEMBERS)
        return "a room has at most 10,000 affiliations";
    return result->reason[0] ? result->reason : "the user or room was changed at the same time";
}

static void migration_forget(struct wheel_timer *timer, void *arg)
{
    struct migration_module *module = arg;
    (void)timer;
    if (module->call_count > 0)
        return;
    hashmap_done(&module->starts.times);
    arena_done(&module->starts.arena);
    module->starts = (struct admin_migration_starts){0};
}

static void migration_continue(struct migration_call *m);

/* What a commit takes beyond the shortest one was spent in queues. It counts four times: a
 * migration lasts for hours, so it may cause less delay than a burst. */
static void migration_adapt_window(struct migration_module *module, uint64_t sent_us)
{
    if (sent_us < module->probed_us)
        return;
    module->probed_us = monoclock_us();
    const uint64_t took_us = module->probed_us - sent_us;
    module->fastest_us =
        module->fastest_us ? MIN(module->fastest_us + took_us / 1000, took_us) : took_us;
    work_window_probed(&module->window, 0, 4 * (took_us - module->fastest_us));
}

static void migration_applied(int rc, const Store__Result *result, void *arg)
{
    const struct migration_step *step = arg;
    struct migration_call *m = step->owner;
    m->pending--;
    migration_adapt_window(m->module, step->sent_us);
    if (rc < 0) {
        m->rc = rc;
    } else if (result->outcome == STORE__RESULT__OUTCOME__DUPLICATE) {
        step->result->outcome = ADMIN__MIGRATION_RESULT__OUTCOME__PRESENT;
    } else if (result->outcome != STORE__RESULT__OUTCOME__DONE &&
               step->result->outcome != ADMIN__MIGRATION_RESULT__OUTCOME__REFUSED) {
        step->result->outcome = ADMIN__MIGRATION_RESULT__OUTCOME__REFUSED;
        step->result->reason = arena_text(&m->call->arena, span_text(migration_reason(result)));
    }
    if (!m->is_proposing)
        migration_continue(m);
}

static void migration_propose_next(struct migration_call *m)
{
    struct services_context *services = services_context_of(m->call);
    struct admin_migration *state = &m->state;
    struct migration_step *step = arena_zeroed(state->arena, sizeof(*step));

    step->owner = m;
    step->sent_us = monoclock_us();
    step->result = state->result = RPC_MESSAGE_NEW(state->arena, admin__migration_result);
    state->view = replica_view(services->replica);
    state->item = migration_item(m->batch, m->answer.n_results);
    m->answer.results[m->answer.n_results++] = state->result;
    services->hooks->convert_migrated(state);
    for (size_t i = 0; i < state->command_count && !state->is_dry_run && m->rc == 0; i++) {
        m->pending++;
        (state->item->descriptor == &admin__migrated_message__descriptor
             ? services_propose_silent
             : services_propose_for)(services, state->commands[i], migration_applied, step);
    }
}

static void migration_continue(struct migration_call *m)
{
    struct loop *loop = services_context_of(m->call)->loop;
    const uint64_t until_ms = monoclock_ms() + MIGRATION_TURN_MS;

    work_window_advance(&m->module->window, loop_now_ms(loop), 0);
    m->is_proposing = true;
    while (m->rc == 0 && !m->is_paused && m->answer.n_results < m->item_count &&
           m->pending * MIGRATION_COST < m->module->window.size) {
        migration_propose_next(m);
        m->is_paused = monoclock_ms() >= until_ms;
        if (m->is_paused)
            loop_timer_after(loop, &m->pause, 0);
    }
    m->is_proposing = false;
    if (m->pending > 0 || m->is_paused)
        return;
    xml_document_parser_free(m->state.parser);
    hashmap_done(&m->state.seen);
    m->module->call_count--;
    if (!m->module->is_closed)
        loop_timer_after(loop, &m->module->idle, MIGRATION_IDLE_MS);
    if (m->rc < 0)
        (void)services_propose_succeeded(m->call, m->rc, NULL);
    else
        rpc_call_finish(m->call, &m->answer.base);
}

static void migration_resume(struct wheel_timer *timer, void *arg)
{
    struct migration_call *m = arg;
    (void)timer;
    m->is_paused = false;
    migration_continue(m);
}

/* After an error the message is sent, and then gets a refusal. */
static void migration_probe(struct migration_call *m, const struct statedb_view *view)
{
    const uint64_t *probes = m->batch->probes;

    m->answer.n_places = m->batch->n_probes / 2;
    m->answer.places =
        arena_zeroed(&m->call->arena, (m->answer.n_places + 1) * sizeof(uint32_t));
    for (size_t i = 0; i < m->answer.n_places; i++)
        m->answer.places[i] =
            (uint32_t)MAX(read_history_places(view, probes[2 * i], probes[2 * i + 1], 0), 0);
}

static void migration_import(struct rpc_call *call, const Admin__MigrationBatch *request)
{
    struct services_context *services = services_context_of(call);
    struct migration_module *module = services_module_state(services, &admin_migration_module);
    const size_t count =
        request->n_rooms + request->n_member_lists + request->n_members + request->n_messages;
    struct cluster_settings settings;

    if (!services_context_has_users(call))
        return;
    const struct statedb_view *view = replica_view(services->replica);
    const char *domain = directory_account_domain(call);
    if (count > MIGRATION_ITEMS_MAX || request->n_probes / 2 > MIGRATION_ITEMS_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a batch has at most 5,000 items");
        return;
    }
    if (!domain || !services->hooks->convert_migrated) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl cluster status",
                      "this node cannot import rooms and history");
        return;
    }
    module->call_count++;
    cluster_settings_get(&settings, view);
    struct migration_call *m = arena_zeroed(&call->arena, sizeof(*m));
    *m = (struct migration_call){
        .call = call,
        .module = module,
        .batch = request,
        .state = {.arena = &call->arena,
                  .domain = domain,
                  .now_us = monoclock_wall_us(),
                  .as_of_us = request->as_of_us ? request->as_of_us : monoclock_wall_us(),
                  .has_archive = settings.has_archive,
                  .archive_days = settings.archive_days,
                  .is_dry_run = request->is_dry_run,
                  .starts = &module->starts,
                  .parser = xml_document_parser_new()},
        .answer = ADMIN__MIGRATION_RESULTS__INIT,
        .item_count = count,
        .pause = {.expired = migration_resume, .arg = m}};
    m->answer.results = arena_zeroed(&call->arena, count * sizeof(void *));
    migration_probe(m, view);
    migration_continue(m);
}

static const struct rpc_method migration_methods[] = {
    ADMIN_METHOD(MigrationService_Import, ADMIN, migration_import),
    ADMIN_METHOD(MigrationService_ListAbsent, ADMIN, migration_absent_list),
};

static void *migration_module_open(struct services_context *services)
{
    struct migration_module *module = mem_zeroed(1, sizeof(*module));
    module->services = services;
    module->idle = (struct wheel_timer){.expired = migration_forget, .arg = module};
    return module;
}

static void migration_module_close(void *state)
{
    struct migration_module *module = state;
    wheel_cancel(loop_wheel(module->services->loop), &module->idle);
    module->is_closed = true;
}

static void migration_module_free(void *state)
{
    ((struct migration_module *)state)->call_count = 0;
    migration_forget(NULL, state);
    free(state);
}

const struct services_module admin_migration_module = {
    SERVICES_METHODS(migration_methods), .open = migration_module_open,
    .close = migration_module_close, .free = migration_module_free};
