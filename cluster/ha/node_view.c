/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/node_view.h"

#include <stdio.h>

#include "base/net/dial.h"
#include "base/net/name_lookup.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "replication/raft/trusted_time.h"
#include "replication/read/read.h"
#include "replication/read/read_group.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

static void node_view_forget_rows(struct node_view *v)
{
    for (size_t i = 0; i < v->row_count; i++)
        store__node_row__free_unpacked(v->rows[i], NULL);
    v->row_count = 0;
    for (size_t i = 0; i < v->group_count; i++)
        store__group_row__free_unpacked(v->groups[i], NULL);
    v->group_count = 0;
}

void node_view_done(struct node_view *v)
{
    node_view_forget_rows(v);
}

static int node_view_read_nodes(struct node_view *v, const struct statedb_view *view,
                                const struct replica_group *group)
{
    int rc = 0;
    READ_EACH (read_node_table, it, view, &rc) {
        if (it.row->is_removed && it.row->node_id != v->self &&
            !replica_group_member(group, it.row->node_id))
            continue;
        CLEANUP(strbuf_done) struct strbuf bytes = {0};
        const size_t size = store__node_row__get_packed_size(it.row);
        store__node_row__pack(it.row, (uint8_t *)strbuf_reserve(&bytes, size));
        v->rows[v->row_count++] =
            store__node_row__unpack(NULL, size, (const uint8_t *)bytes.data);
        if (v->row_count >= CLUSTER_NODES_MAX)
            break;
    }
    return rc;
}

static int node_view_read_groups(struct node_view *v, const struct statedb_view *view)
{
    int rc = 0;
    READ_EACH (read_group_table, it, view, &rc) {
        CLEANUP(strbuf_done) struct strbuf bytes = {0};
        const size_t size = store__group_row__get_packed_size(it.row);
        store__group_row__pack(it.row, (uint8_t *)strbuf_reserve(&bytes, size));
        v->groups[v->group_count++] =
            store__group_row__unpack(NULL, size, (const uint8_t *)bytes.data);
        if (v->group_count >= CLUSTER_NODES_MAX)
            break;
    }
    return rc;
}

void node_view_read(struct node_view *v, const struct statedb_view *view,
                    const struct replica_group *group)
{
    struct node_view *fresh = mem_zeroed(1, sizeof(*fresh));
    fresh->self = v->self;
    if (node_view_read_nodes(fresh, view, group) < 0 ||
        node_view_read_groups(fresh, view) < 0) {
        node_view_forget_rows(fresh); /* a partial table would drop links and voters */
    } else {
        node_view_forget_rows(v);
        memcpy(v->rows, fresh->rows, sizeof(v->rows));
        memcpy(v->groups, fresh->groups, sizeof(v->groups));
        v->row_count = fresh->row_count;
        v->group_count = fresh->group_count;
    }
    free(fresh);
}

const Store__NodeRow *node_view_find(const struct node_view *v, uint64_t id)
{
    for (size_t i = 0; i < v->row_count; i++)
        if (v->rows[i]->node_id == id)
            return v->rows[i];
    return NULL;
}

bool node_view_has_left(const struct node_view *v, const struct statedb_view *view, uint64_t id)
{
    READ_OWNED Store__NodeRow *row = NULL;
    if (node_view_find(v, id) || read_node(view, id, &row) != 1)
        return false;
    return row->is_removed;
}

uint64_t node_view_replaced_by(const struct statedb_view *view, uint64_t id)
{
    READ_OWNED Store__NodeRow *row = NULL;
    return read_node(view, id, &row) == 1 ? row->replaced_by : 0;
}

const Store__GroupRow *node_view_group(const struct node_view *v, uint64_t node_id)
{
    for (size_t i = 0; i < v->group_count; i++)
        for (size_t k = 0; k < v->groups[i]->n_node_ids; k++)
            if (v->groups[i]->node_ids[k] == node_id)
                return v->groups[i];
    return NULL;
}

/* Falls back to the group name that nodes put in their own row before group rows existed. */
static const char *node_view_group_name(const struct node_view *v, const Store__NodeRow *row)
{
    const Store__GroupRow *group = node_view_group(v, row->node_id);
    return group ? group->name : row->group;
}

const struct node_view_sighting *node_view_sighting(const struct node_view *v, uint64_t id)
{
    for (size_t i = 0; i < v->sighting_count; i++)
        if (v->sightings[i].id == id)
            return &v->sightings[i];
    return NULL;
}

static struct node_view_sighting *node_view_see(struct node_view *v, uint64_t id)
{
    const struct node_view_sighting *seen = node_view_sighting(v, id);
    size_t at = v->sighting_count;
    if (seen)
        return &v->sightings[seen - v->sightings];
    if (at < CLUSTER_NODES_MAX)
        v->sighting_count++;
    else /* reuse the entry of a node that has left the cluster */
        for (at = 0; at < CLUSTER_NODES_MAX - 1 && node_view_find(v, v->sightings[at].id);)
            at++;
    v->sightings[at] = (struct node_view_sighting){.id = id};
    return &v->sightings[at];
}

bool node_view_link(struct node_view *v, uint64_t id, bool is_up, const char *why)
{
    struct node_view_sighting *seen = node_view_see(v, id);
    const bool is_news =
        seen->is_up != is_up || strncmp(seen->why, why, sizeof(seen->why) - 1) != 0;
    seen->is_up = is_up;
    seen->has_diverged &= !is_up || seen->diverged_boot_id != 0;
    (void)snprintf(seen->why, sizeof(seen->why), "%s", is_up ? "" : why);
    return is_news;
}

bool node_view_diverged(struct node_view *v, uint64_t id, uint64_t boot_id, uint64_t now_ms)
{
    struct node_view_sighting *seen = node_view_see(v, id);
    const bool is_news = !seen->has_diverged;
    seen->has_diverged = true;
    seen->diverged_boot_id = boot_id ? boot_id : seen->diverged_boot_id;
    seen->diverged_ms = now_ms;
    return is_news;
}

void node_view_forget_diverged(struct node_view *v, uint64_t id)
{
    struct node_view_sighting *seen = node_view_see(v, id);
    seen->has_diverged = false;
    seen->diverged_boot_id = 0;
}

/* An idle cluster is compared at its last entry, and a busy one at its last state check. */
static void node_view_compare_states(struct node_view_sighting *seen,
                                     const struct cluster_report *own)
{
    const struct cluster_report *theirs = &seen->report;
    if (own->state_index > 0 && own->state_index == theirs->state_index)
        seen->has_other_state = own->state_hash != theirs->state_hash;
    else if (own->check_index > 0 && own->check_index == theirs->check_index)
        seen->has_other_state = own->check_hash != theirs->check_hash;
}

void node_view_report(struct node_view *v, uint64_t id, const struct cluster_report *report,
                      int64_t clock_ahead_ms, uint64_t now_ms)
{
    struct node_view_sighting *seen = node_view_see(v, id);
    seen->report = *report;
    seen->clock_ahead_ms = clock_ahead_ms;
    seen->heard_ms = now_ms;
    const struct node_view_sighting *own = node_view_sighting(v, v->self);
    if (own)
        node_view_compare_states(seen, &own->report);
}

uint64_t node_view_authority_index(const struct node_view *v)
{
    uint64_t known = UINT64_MAX;
    for (size_t i = 0; i < v->row_count; i++) {
        const struct node_view_sighting *seen = node_view_sighting(v, v->rows[i]->node_id);
        if (v->rows[i]->node_id != v->self && !v->rows[i]->is_removed)
            known = MIN(known, seen ? seen->report.authority_index : 0);
    }
    return known;
}

uint64_t node_view_commit_index(const struct node_view *v, uint64_t id)
{
    const struct node_view_sighting *seen = node_view_sighting(v, id);
    return seen ? seen->report.commit_index : 0;
}

/* Until the cluster stores host names, a short one is known as the address for clients. */
static const char *node_view_host(const Store__NodeRow *row)
{
    return row->host[0] || name_lookup_is_literal(row->client_address) ? row->host
                                                                       : row->client_address;
}

size_t node_view_peers(const struct node_view *v,
                       struct links_peer ret_peers[CLUSTER_NODES_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < v->row_count; i++) {
        const Store__NodeRow *row = v->rows[i];
        if (row->node_id == v->self)
            continue;
        ret_peers[count++] =
            (struct links_peer){.id = row->node_id,
                                .addresses = (const char *const *)row->addresses,
                                .address_count = MIN(row->n_addresses, DIAL_ADDRESSES_MAX),
                                .port = (uint16_t)row->port,
                                .host = node_view_host(row),
                                .is_replaceable = row->takeover != NULL};
    }
    return count;
}

size_t node_view_live(const struct node_view *v,
                      struct live_mesh_node ret_nodes[CLUSTER_NODES_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < v->row_count; i++) {
        const Store__NodeRow *row = v->rows[i];
        const struct node_view_sighting *seen = node_view_sighting(v, row->node_id);
        if (!row->is_removed)
            ret_nodes[count++] = (struct live_mesh_node){
                .id = row->node_id,
                .is_witness = row->role == STORE__NODE_ROLE__NODE_WITNESS,
                .is_up = seen && seen->is_up};
    }
    return count;
}

size_t node_view_reached(const struct node_view *v, uint64_t ret_ids[CLUSTER_NODES_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < v->sighting_count; i++)
        if (v->sightings[i].is_up)
            ret_ids[count++] = v->sightings[i].id;
    return count;
}

/* Whether the node could lead: it has nothing to report, keeps up with the log and the time,
 * and reaches as many nodes as this one. */
static bool node_view_is_healthy(const struct node_view *v, const Store__NodeRow *row)
{
    const struct node_view_sighting *seen = node_view_sighting(v, row->node_id);
    const struct node_view_sighting *own = node_view_sighting(v, v->self);
    return seen && own && !row->is_down &&
           !failover_is_taken_out((enum failover_state)row->condition) &&
           seen->report.is_ready && !seen->report.is_leaving && !seen->report.trouble[0] &&
           seen->report.behind <= VOTERS_BEHIND_MAX &&
           llabs(seen->clock_ahead_ms) < (long long)TRUSTED_TIME_TOLERANCE_US / 2000 &&
           seen->report.reached_count >= own->report.reached_count;
}

size_t node_view_voters(const struct node_view *v,
                        struct voters_node ret_nodes[CLUSTER_NODES_MAX])
{
    for (size_t i = 0; i < v->row_count; i++) {
        const Store__NodeRow *row = v->rows[i];
        const struct node_view_sighting *seen = node_view_sighting(v, row->node_id);
        ret_nodes[i] =
            (struct voters_node){.id = row->node_id,
                                 .group = node_view_group_name(v, row),
                                 .site = row->site,
                                 .is_healthy = node_view_is_healthy(v, row),
                                 .is_lagging = seen && seen->report.behind > VOTERS_LAG_MAX,
                                 .is_witness = row->role == STORE__NODE_ROLE__NODE_WITNESS,
                                 .is_removed = row->is_removed || row->takeover,
                                 .is_stopping = seen && seen->report.is_leaving,
                                 .is_alive = row->node_id == v->self || (seen && seen->is_up)};
    }
    return v->row_count;
}

size_t node_view_checks(const struct node_view *v, const struct replica_group *group,
                        struct divergence_report ret_reports[CLUSTER_NODES_MAX])
{
    for (size_t i = 0; i < v->sighting_count; i++) {
        const struct node_view_sighting *seen = &v->sightings[i];
        const struct replica_member *member = replica_group_member(group, seen->id);
        ret_reports[i] = (struct divergence_report){
            .node = seen->id,
            .index = seen->report.check_index,
            .hash = seen->report.check_hash,
            .is_standby = !member || member->role != MEMBERSHIP_VOTER};
    }
    return v->sighting_count;
}

static void node_view_release(struct shared_ref_value *value)
{
    free(CONTAINER_OF(value, struct cluster_nodes, value));
}

/* A node that was set back may have no row for the node from which it has diverged. */
static bool node_view_has_stranger(const struct node_view *v, uint64_t now_ms)
{
    for (size_t i = 0; i < v->sighting_count; i++)
        if (v->sightings[i].has_diverged && !node_view_find(v, v->sightings[i].id) &&
            now_ms - v->sightings[i].diverged_ms < LINK_SERVER_REFUSED_MS)
            return true;
    return false;
}

static void node_view_describe(const struct node_view *v, const Store__NodeRow *row,
                               const struct replica_group *group, uint64_t now_ms,
                               struct cluster_node *ret)
{
    const struct node_view_sighting *seen = node_view_sighting(v, row->node_id);
    const struct replica_member *member = replica_group_member(group, row->node_id);
    *ret = (struct cluster_node){.id = row->node_id,
                                 .is_witness = row->role == STORE__NODE_ROLE__NODE_WITNESS,
                                 .is_self = row->node_id == v->self,
                                 .is_removed = row->is_removed,
                                 .is_replaceable = row->takeover != NULL,
                                 .is_down = row->is_down,
                                 .state = (enum failover_state)row->condition,
                                 .state_reason = (enum failover_reason)row->reason,
                                 .state_us = row->condition_us,
                                 .is_member = member != NULL,
                                 .is_voter = member && member->role == MEMBERSHIP_VOTER,
                                 .is_up = row->node_id == v->self || (seen && seen->is_up),
                                 .silent_ms = UINT64_MAX};
    (void)snprintf(ret->name, sizeof(ret->name), "%.63s", row->name);
    (void)snprintf(ret->group, sizeof(ret->group), "%s", node_view_group_name(v, row));
    (void)snprintf(ret->site, sizeof(ret->site), "%s", row->site);
    (void)snprintf(ret->address, sizeof(ret->address), "%.45s",
                   row->n_addresses ? row->addresses[0] : "");
    (void)snprintf(ret->host, sizeof(ret->host), "%.253s", row->client_address);
    if (!seen)
        return;
    memcpy(ret->why, seen->why, sizeof(ret->why));
    ret->has_diverged = ret->is_self ? node_view_has_stranger(v, now_ms) : seen->has_diverged;
    ret->has_other_state = seen->has_other_state;
    ret->report = seen->report;
    ret->clock_ahead_ms = seen->clock_ahead_ms;
    if (seen->heard_ms)
        ret->silent_ms = now_ms - seen->heard_ms;
}

struct cluster_nodes *node_view_picture(const struct node_view *v,
                                        const struct replica_group *group, uint64_t now_ms)
{
    struct cluster_nodes *nodes = mem_zeroed(1, sizeof(*nodes));
    shared_ref_value_init(&nodes->value, node_view_release);
    for (size_t i = 0; i < v->sighting_count; i++) {
        const struct cluster_report *report = &v->sightings[i].report;
        if (report->commit_index > nodes->commit_index)
            nodes->commit_index = report->commit_index;
        if (v->sightings[i].id == v->self)
            nodes->own = *report;
    }
    for (size_t i = 0; i < v->row_count; i++)
        if (!v->rows[i]->is_removed || replica_group_member(group, v->rows[i]->node_id))
            node_view_describe(v, v->rows[i], group, now_ms, &nodes->nodes[nodes->count++]);
    return nodes;
}
