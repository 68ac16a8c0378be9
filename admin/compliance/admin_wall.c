/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/admin_wall.h"

#include <ctype.h>

#include "admin/compliance/compliance_work.h"
#include "admin/compliance/wall_leaver.h"
#include "admin/compliance/wall_preview.h"
#include "admin/compliance/wall_test.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "presenced/admin/v1/wall.rpc.h"
#include "proto/auth/address.h"
#include "proto/auth/text_fold.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_team.h"
#include "replication/read/read_wall.h"
#include "replication/replica.h"

enum { WALLS_NAMED_MAX = 5 }; /* users in a finding */

/* ---- List ------------------------------------------------------------------------------- */

static Admin__Wall *walls_describe(const struct statedb_view *view,
                                   const Store__WallTableRow *table,
                                   const Store__WallSlot *slot, struct arena *arena)
{
    Admin__Wall *wall = RPC_MESSAGE_NEW(arena, admin__wall);
    const Store__PeerRow *peer = slot->peer ? read_peer(view, slot->peer, arena) : NULL;

    wall->name = slot->wall->name;
    wall->team = slot->wall->team;
    wall->other_team = slot->wall->other_team;
    wall->domains = slot->wall->domains;
    wall->n_domains = slot->wall->n_domains;
    wall->peer = peer ? peer->name : wall->peer;
    wall->since_us = slot->since_us;
    wall->renamed = arena_zeroed(arena, (table->n_aliases + 1) * sizeof(char *));
    for (size_t i = 0; i < table->n_aliases; i++) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        const Store__WallAlias *alias = table->aliases[i];
        strbuf_printf(&text, "%s is now %s", alias->team, alias->merged_into);
        if (alias->merged_into[0] != '\t' && /* a group without a team */
            (text_fold_case_equal(alias->team, wall->team) ||
             text_fold_case_equal(alias->team, wall->other_team)))
            wall->renamed[wall->n_renamed++] = arena_text(arena, strbuf_span(&text));
    }
    return wall;
}

static void walls_list(struct rpc_call *call, const Admin__ListWallsRequest *request)
{
    Admin__WallList list = ADMIN__WALL_LIST__INIT;
    (void)request;

    if (!services_context_has_users(call))
        return;
    const struct statedb_view *view = services_context_view(call);
    const Store__WallTableRow *table = read_wall_table(view, &call->arena);
    list.walls = arena_zeroed(&call->arena, (table->n_slots + 1) * sizeof(void *));
    for (; list.n_walls < table->n_slots; list.n_walls++)
        list.walls[list.n_walls] =
            walls_describe(view, table, table->slots[list.n_walls], &call->arena);
    rpc_call_finish(call, &list.base);
}

/* is_own: only a wall of this cluster. NULL if there is none. */
static const Store__WallSlot *walls_find(const Store__WallTableRow *table, const char *name,
                                         bool is_own)
{
    for (size_t i = 0; i < table->n_slots; i++)
        if ((!is_own || !table->slots[i]->peer) &&
            strcmp(table->slots[i]->wall->name, name) == 0)
            return table->slots[i];
    return NULL;
}

/* ---- The request ------------------------------------------------------------------------ */

static bool walls_is_name(const char *name)
{
    for (const char *at = name; *at; at++)
        if (!isalnum((unsigned char)*at) && !strchr(".-_", *at))
            return false;
    return name[0] && strlen(name) <= READ_WALL_NAME_MAX;
}

static bool walls_has_team(const struct statedb_view *view, const char *team)
{
    CLEANUP(arena_done) struct arena arena = {0};
    READ_OWNED Store__TeamRow *row = NULL;
    return read_team(view, read_team_spelling(view, team, &arena), &row) == 1;
}

/* Returns false after failing the call. */
static bool walls_take_domains(struct rpc_call *call, const Admin__AddWallRequest *request,
                               Store__Wall *wall)
{
    wall->domains = arena_zeroed(&call->arena, (request->n_domains + 1) * sizeof(char *));
    for (size_t i = 0; i < request->n_domains; i++) {
        struct span domain = span_text(request->domains[i]);
        struct address_part storage;
        const bool is_all = span_is(domain, READ_WALL_ALL_DOMAINS);
        if (!is_all && (span_index(domain, '*') < domain.size ||
                        address_domain(domain, &storage, &domain) < 0)) {
            rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT,
                          "a domain includes its subdomains, and * alone means all",
                          "%.80s is not a domain", request->domains[i]);
            return false;
        }
        if (!is_all && !read_wall_is_outside(services_context_view(call), domain)) {
            rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "put its users into a team",
                          "%.80s is a domain of this cluster or of a peer",
                          request->domains[i]);
            return false;
        }
        wall->domains[wall->n_domains++] = arena_text(&call->arena, domain);
    }
    return true;
}

/* Returns NULL after failing the call. */
static Store__Wall *walls_take(struct rpc_call *call, const Admin__AddWallRequest *request)
{
    Store__Wall *wall = RPC_MESSAGE_NEW(&call->arena, store__wall);

    if (!services_context_has_users(call))
        return NULL;
    const struct statedb_view *view = services_context_view(call);
    wall->name = request->name;
    wall->team = read_team_spelling(view, request->team, &call->arena);
    wall->other_team = read_team_spelling(view, request->other_team, &call->arena);
    const bool has_first = walls_has_team(view, wall->team);
    if (!walls_is_name(wall->name))
        rpc_call_fail(
            call, RPC_STATUS_INVALID_ARGUMENT, NULL,
            "a wall's name has 1 to 64 letters, digits, dots, hyphens and underscores");
    else if (!wall->team[0] || !wall->other_team[0] == !request->n_domains)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a wall needs a team, and either another team or domains");
    else if (text_fold_case_equal(wall->team, wall->other_team))
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the team %.200s is on both sides", wall->team);
    else if (request->n_domains > READ_WALL_DOMAINS_MAX)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "add a second wall",
                      "a wall has at most %d domains", READ_WALL_DOMAINS_MAX);
    else if (!has_first || (wall->other_team[0] && !walls_has_team(view, wall->other_team)))
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND,
                      "presencectl team list; if only a peer has the team, create an empty one "
                      "here: presencectl team join TEAM",
                      "there is no team %.200s", has_first ? wall->other_team : wall->team);
    else if (walls_find(read_wall_table(view, &call->arena), wall->name, true))
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, "presencectl wall list",
                      "the wall %s exists already", wall->name);
    else
        return walls_take_domains(call, request, wall) ? wall : NULL;
    return NULL;
}

/* ---- Preview ---------------------------------------------------------------------------- */

struct walls_preview {
    struct compliance_work work;
    struct rpc_call *call;
    const struct statedb_view *view;
    const Store__Wall *wall;
    struct arena arena; /* of the work's thread */
    Admin__WallEffect effect;
    int rc;
};

static void walls_read_preview(struct compliance_work *work)
{
    struct walls_preview *p = CONTAINER_OF(work, struct walls_preview, work);
    p->rc = wall_preview_read(p->view, p->wall, &p->arena, &p->effect);
}

static void walls_previewed(struct compliance_work *work)
{
    struct walls_preview *p = CONTAINER_OF(work, struct walls_preview, work);
    CLEANUP(arena_done) struct arena arena = p->arena; /* the answer frees p */

    if (p->rc == ERR_FULL)
        rpc_call_fail(p->call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                      "too many searches are waiting");
    else if (p->rc < 0)
        rpc_call_fail(p->call, RPC_STATUS_INTERNAL, "presencectl check",
                      "the contacts and rooms cannot be read");
    else
        rpc_call_finish(p->call, &p->effect.base);
}

static void walls_preview(struct rpc_call *call, const Admin__AddWallRequest *request)
{
    struct walls_preview *p = arena_zeroed(&call->arena, sizeof(*p));

    p->wall = walls_take(call, request);
    if (!p->wall)
        return;
    p->call = call;
    p->view = services_context_view(call);
    p->work = (struct compliance_work){.run = walls_read_preview, .done = walls_previewed};
    const int rc = compliance_work_submit(services_context_of(call), &p->work);
    if (rc < 0) {
        p->rc = rc;
        walls_previewed(&p->work);
    }
}

/* ---- Add and remove --------------------------------------------------------------------- */

/* The names of the peers that cannot enforce walls; or "". */
static char *walls_lax_peers(const struct statedb_view *view, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    const struct read_peer_list peers = read_peer_all(view, arena);

    for (size_t i = 0; i < peers.count; i++)
        if (!peers.rows[i]->walls_digest && !peers.rows[i]->is_removing)
            strbuf_printf(&names, "%s%s", names.size ? ", " : "", peers.rows[i]->name);
    return arena_text(arena, names.size ? strbuf_span(&names) : SPAN(""));
}

static void walls_added(struct rpc_call *call, const Store__Result *result)
{
    const struct statedb_view *view = services_context_view(call);
    const Store__WallTableRow *table = read_wall_table(view, &call->arena);
    const Store__WallSlot *slot = walls_find(table, call->user, true);
    const char *lax = walls_lax_peers(view, &call->arena);

    if (refusal_of(result) == REFUSAL_TOO_MANY_WALLS) {
        rpc_call_fail(
            call, RPC_STATUS_RESOURCE_EXHAUSTED, "presencectl wall list",
            "a cluster and its peers have at most %d walls, and each cluster's take at "
            "most 128 KiB",
            READ_WALL_MAX);
    } else if (result->outcome != STORE__RESULT__OUTCOME__DONE || !slot) {
        rpc_call_fail(call, RPC_STATUS_ABORTED, "presencectl wall list",
                      "the wall or one of its teams was changed meanwhile");
    } else {
        Admin__Wall *wall = walls_describe(view, table, slot, &call->arena);
        if (lax[0])
            wall->warning =
                RPC_EFFECT(call, WARNING, NULL,
                           "the wall does not cover the users of %s, until the upgrade "
                           "is finished there",
                           lax);
        rpc_call_finish(call, &wall->base);
    }
}

static void walls_add(struct rpc_call *call, const Admin__AddWallRequest *request)
{
    Store__WallChange change = STORE__WALL_CHANGE__INIT;

    change.added = walls_take(call, request);
    call->user = request->name;
    if (change.added)
        services_propose(call, STORE_COMMAND(WALL_CHANGE, wall_change, &change), walls_added);
}

static void walls_removed(struct rpc_call *call, const Store__Result *result)
{
    const Admin__RemoveWallResponse response = ADMIN__REMOVE_WALL_RESPONSE__INIT;
    const struct statedb_view *view = services_context_view(call);
    const Store__WallSlot *slot =
        walls_find(read_wall_table(view, &call->arena), call->user, false);
    const Store__PeerRow *peer = slot ? read_peer(view, slot->peer, &call->arena) : NULL;

    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        rpc_call_finish(call, &response.base);
    else if (peer)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "remove it there",
                      "the wall %s was added at the peer %s", slot->wall->name, peer->name);
    else
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl wall list",
                      "there is no wall %.80s", (const char *)call->user);
}

static void walls_remove(struct rpc_call *call, const Admin__RemoveWallRequest *request)
{
    Store__WallChange change = STORE__WALL_CHANGE__INIT;

    call->user = change.removed = request->name;
    if (services_context_has_users(call))
        services_propose(call, STORE_COMMAND(WALL_CHANGE, wall_change, &change), walls_removed);
}

/* ---- Checks ----------------------------------------------------------------------------- */

/* Whether a team of this cluster has that name, or had it before a merge. */
static bool walls_is_present(const struct statedb_view *view, const Store__WallTableRow *table,
                             const char *team)
{
    for (size_t i = 0; i < table->n_aliases; i++)
        if (text_fold_case_equal(table->aliases[i]->team, team) &&
            walls_has_team(view, table->aliases[i]->merged_into))
            return true;
    return !team[0] || walls_has_team(view, team);
}

static void walls_add_folded(struct hashmap *teams, const char *team)
{
    CLEANUP(strbuf_done) struct strbuf folded = {0};

    text_fold_case(span_text(team), &folded);
    (void)hashmap_set(teams, strbuf_span(&folded), teams);
}

static void walls_check_both_sides(struct check_report *report, const struct statedb_view *view,
                                   const Store__WallTableRow *table)
{
    CLEANUP(hashmap_done) struct hashmap named = {0}, found = {0};
    CLEANUP(strbuf_done) struct strbuf names = {0}, folded = {0};

    for (size_t i = 0; i < table->n_slots; i++) {
        walls_add_folded(&named, table->slots[i]->wall->team);
        walls_add_folded(&named, table->slots[i]->wall->other_team);
    }
    for (size_t i = 0; i < table->n_aliases; i++)
        walls_add_folded(&named, table->aliases[i]->merged_into);
    READ_EACH (read_team_list, team, view, SPAN_NONE, NULL) {
        strbuf_clear(&folded);
        text_fold_case(team.name, &folded);
        if (!hashmap_find(&named, strbuf_span(&folded)))
            continue;
        const char *name = arena_text(&report->arena, team.name);
        const struct read_wall_sides walled = read_wall_team_sides(view, name);
        if (!read_wall_has_side(&walled))
            continue;
        READ_EACH (read_team_users, it, view, name, SPAN_NONE, NULL) {
            const struct read_wall_sides sides = read_wall_sides(view, it.user);
            if (read_wall_opposes(&sides, &sides) && !hashmap_set(&found, it.user, report) &&
                hashmap_count(&found) <= WALLS_NAMED_MAX)
                strbuf_printf(&names, "%s%.*s", names.size ? ", " : "", SPAN_ARG(it.user));
        }
    }
    if (names.size)
        check_report_add(report, "walls.both", CHECK_REPORT_WARN,
                         "take them out of one team: presencectl team leave TEAM USER",
                         "users on both sides of a wall reach neither side, and can enter no "
                         "room (%zu): %s",
                         hashmap_count(&found), names.data);
}

/* Earlier releases could create them. */
static void walls_check_spellings(struct check_report *report, const struct statedb_view *view)
{
    CLEANUP(hashmap_done) struct hashmap spellings = {0};
    CLEANUP(strbuf_done) struct strbuf pairs = {0};
    size_t count = 0;

    READ_EACH (read_team_list, team, view, SPAN_NONE, NULL) {
        CLEANUP(strbuf_done) struct strbuf folded = {0};
        char *name = arena_text(&report->arena, team.name);
        text_fold_case(team.name, &folded);
        const char *first = hashmap_find(&spellings, strbuf_span(&folded));
        if (!first)
            (void)hashmap_set(&spellings, strbuf_span(&folded), name);
        else if (!team.row->merged_into[0] && ++count <= WALLS_NAMED_MAX)
            strbuf_printf(&pairs, "%s%s and %s", pairs.size ? "; " : "", first, name);
    }
    if (count > 0)
        check_report_add(report, "walls.case", CHECK_REPORT_WARN,
                         "merge them, or rename one: presencectl team link TEAM OTHER",
                         "teams whose names differ only by case, so that a wall of one covers "
                         "both (%zu): %s",
                         count, pairs.data);
}

static void walls_check(struct check_report *report)
{
    const struct statedb_view *view = replica_view(report->services->replica);
    const Store__WallTableRow *table = read_wall_table(view, &report->arena);
    const char *lax = walls_lax_peers(view, &report->arena);
    const size_t count = report->count;

    if (table->n_slots > 0 && lax[0])
        check_report_add(report, "walls.peers", CHECK_REPORT_FAIL,
                         "upgrade all nodes there, and finish the upgrade",
                         "these peers cannot enforce walls, so no wall covers their users and "
                         "rooms: %s",
                         lax);
    for (size_t i = 0; i < table->n_cut_peers; i++) {
        const Store__PeerRow *peer = read_peer(view, table->cut_peers[i], &report->arena);
        check_report_add(report, "walls.limit", CHECK_REPORT_FAIL,
                         "presencectl wall remove NAME",
                         "this cluster does not enforce all walls of the peer %s, because "
                         "together they are more than %d",
                         peer ? peer->name : "", READ_WALL_MAX);
    }
    for (size_t i = 0; i < table->n_slots; i++) {
        const Store__Wall *wall = table->slots[i]->wall;
        const bool has_first = walls_is_present(view, table, wall->team);
        if (!table->slots[i]->peer &&
            !(has_first && walls_is_present(view, table, wall->other_team)))
            check_report_add(report, "walls.team", CHECK_REPORT_WARN,
                             "restore the team, or remove the wall",
                             "the wall %s names the team %s, which was removed; its former "
                             "users stay behind the wall",
                             wall->name, has_first ? wall->other_team : wall->team);
    }
    walls_check_spellings(report, view);
    if (table->n_slots > 0)
        walls_check_both_sides(report, view, table);
    if (table->n_slots > 0 && report->count == count)
        check_report_add(report, "walls.enforced", CHECK_REPORT_PASS, NULL,
                         "walls in effect: %zu", table->n_slots);
}

static const struct rpc_method walls_methods[] = {
    ADMIN_METHOD(WallService_List, VIEWER, walls_list),
    ADMIN_METHOD(WallService_Preview, COMPLIANCE, walls_preview),
    ADMIN_METHOD(WallService_Add, COMPLIANCE, walls_add),
    ADMIN_METHOD(WallService_Remove, COMPLIANCE, walls_remove),
    ADMIN_METHOD_WITH(WallService_Test, OPERATOR, wall_test_answer, .is_for_compliance = true),
    ADMIN_METHOD(WallService_ListLeavers, COMPLIANCE, wall_leaver_list),
    ADMIN_METHOD(WallService_Release, COMPLIANCE, wall_leaver_release),
};

static const struct check_report_family walls_families[] = {
    {.name = "walls", .run = walls_check}};

const struct services_module admin_wall_module = {SERVICES_METHODS(walls_methods),
                                                  SERVICES_CHECKS(walls_families)};
