/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cluster_damage.h"

#include "cluster/cluster_core.h"

enum cluster_damage cluster_damage_of_others(const struct cluster *c)
{
    bool has_damaged = false, has_intact = false;
    for (size_t i = 0; c && i < c->view.sighting_count; i++) {
        const struct node_view_sighting *seen = &c->view.sightings[i];
        if (seen->id == c->view.self || seen->heard_ms == 0)
            continue;
        if (seen->report.integrity >= CLUSTER_INTEGRITY_DAMAGED)
            has_damaged = true;
        else
            has_intact |= seen->is_up && state_repair_has_state(NULL, &seen->report);
    }
    if (!has_damaged)
        return CLUSTER_DAMAGE_NONE;
    return has_intact ? CLUSTER_DAMAGE_SOME : CLUSTER_DAMAGE_ALL;
}
