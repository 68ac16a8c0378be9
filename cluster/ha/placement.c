/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/placement.h"

#include "base/util/fnv.h"
#include "presenced/admin/v1/directory.pb-c.h"
#include "replication/read/read_group.h"
#include "replication/read/read_node.h"
#include "replication/read/read_object.h"

/* ---- Reading the tables ------------------------------------------------------------------ */

/* FNV-1a with a final mix, because the last bytes barely affect FNV's high bits. */
static uint64_t placement_hash(struct span text, uint64_t number)
{
    uint64_t hash = fnv_64_add(FNV_64_START, text);
    hash ^= number;
    hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9U;
    hash = (hash ^ (hash >> 27)) * 0x94d049bb133111ebU;
    return hash ^ (hash >> 31);
}

static void placement_take_group(struct placement *p, const Store__GroupRow *row)
{
    const uint64_t group = placement_hash(span_text(row->name), 0) | 1;
    p->has_groups = true;
    for (size_t i = 0; i < p->count; i++)
        for (size_t k = 0; k < row->n_node_ids; k++) {
            struct placement_node *node = &p->nodes[i];
            if (node->id != row->node_ids[k])
                continue;
            node->group = group;
            node->is_first = k == 0;
            node->is_active_standby =
                row->assignment == STORE__GROUP_ASSIGNMENT__ASSIGN_ACTIVE_STANDBY;
            node->is_by_hand = row->assignment == STORE__GROUP_ASSIGNMENT__ASSIGN_NONE;
        }
}

int placement_read(const struct statedb_view *view, struct placement *ret_placement)
{
    struct placement p = {.view = view};
    int rc = 0;
    READ_EACH (read_node_table, it, view, &rc) {
        if (!it.row->is_removed && it.row->epoch > 0 &&
            it.row->role == STORE__NODE_ROLE__NODE_FULL)
            p.nodes[p.count++] = (struct placement_node){
                .id = it.row->node_id,
                .first_id = it.row->first_id,
                .name = placement_hash(span_text(it.row->name), 0),
                .site = placement_hash(span_text(it.row->site), 0),
                .state =
                    it.row->is_down ? FAILOVER_DOWN : (enum failover_state)it.row->condition};
        if (p.count >= PLACEMENT_NODES_MAX)
            break;
    }
    if (rc == 0)
        READ_EACH (read_group_table, it, view, &rc)
            placement_take_group(&p, it.row);
    if (rc == 0)
        *ret_placement = p;
    return rc;
}

/* ---- Placing a user ---------------------------------------------------------------------- */

static uint64_t placement_key(const struct placement_node *node)
{
    return node->first_id ? node->first_id : node->id;
}

/* Rendezvous hashing: the node with the highest hash of user and node id wins, so removing a
 * node moves only its own users. An active node always wins over its standby. With a home, this
 * finds its backup, preferably in another site. */
static const struct placement_node *placement_best(const struct placement *p, struct span user,
                                                   uint64_t group,
                                                   const struct placement_node *home)
{
    const struct placement_node *best = NULL;
    uint64_t best_hash = 0;
    for (size_t i = 0; i < p->count; i++) {
        const struct placement_node *node = &p->nodes[i];
        uint64_t hash = node->is_active_standby && node->is_first
                            ? UINT64_MAX
                            : placement_hash(user, placement_key(node)) >> 1;
        if (home && home->site != node->site)
            hash |= UINT64_C(1) << 63;
        if (node->group == group && node != home && (!best || hash > best_hash)) {
            best = node;
            best_hash = hash;
        }
    }
    return best;
}

/* Chooses the user's group by rendezvous hashing, weighted by each group's number of
 * non-standby nodes. */
static uint64_t placement_group(const struct placement *p, struct span user, bool *ret_found)
{
    uint64_t best = 0, best_hash = 0;
    *ret_found = !p->has_groups;
    for (size_t i = 0; p->has_groups && i < p->count; i++) {
        const struct placement_node *node = &p->nodes[i];
        const uint64_t hash = placement_hash(user, node->group + placement_key(node));
        if (node->group == 0 || node->is_by_hand ||
            (node->is_active_standby && !node->is_first) || (*ret_found && hash <= best_hash))
            continue;
        best = node->group;
        best_hash = hash;
        *ret_found = true;
    }
    return best;
}

static const struct placement_node *
placement_home_node(const struct placement *p, struct span user, const char *assignment)
{
    const uint64_t name = placement_hash(span_text(assignment), 0);
    for (size_t i = 0; assignment[0] && i < p->count; i++)
        if (p->nodes[i].name == name)
            return &p->nodes[i];
    if (strcmp(assignment, PLACEMENT_UNASSIGNED) == 0)
        return NULL;
    bool is_found = false;
    const uint64_t group = placement_group(p, user, &is_found);
    return is_found ? placement_best(p, user, group, NULL) : NULL;
}

uint64_t placement_in_group(const struct placement *p, struct span user, uint64_t group)
{
    const struct placement_node *node = placement_best(p, user, group, NULL);
    return node ? node->id : 0;
}

struct placement_home placement_find_assigned(const struct placement *p, struct span user,
                                              const char *assignment)
{
    const struct placement_node *home = placement_home_node(p, user, assignment);
    const struct placement_node *backup =
        home ? placement_best(p, user, home->group, home) : NULL;
    struct placement_home found = {.home = home ? home->id : 0,
                                   .backup = backup ? backup->id : 0};
    if (home && failover_is_serving(home->state))
        found.serving = home->id;
    else if (backup && failover_is_serving(backup->state))
        found.serving = backup->id;
    for (size_t i = 0; i < p->count && found.serving == 0; i++)
        if (failover_is_serving(p->nodes[i].state))
            found.serving = p->nodes[i].id;
    return found;
}

struct placement_home placement_find(const struct placement *p, struct span user)
{
    READ_OWNED Store__ObjectRow *row = NULL;
    READ_OWNED Admin__EndUser *entry = NULL;
    /* The key may be a socket address (redirect_choose), which is no valid name in the store.
     */
    if (p->view && p->count > 1 && span_index(user, '\0') == user.size &&
        read_object(p->view, READ_OBJECT_USER, user, &row) == 1)
        entry = (Admin__EndUser *)protobuf_c_message_unpack(&admin__end_user__descriptor, NULL,
                                                            row->data.len, row->data.data);
    return placement_find_assigned(p, user, entry ? entry->presence_server : "");
}
