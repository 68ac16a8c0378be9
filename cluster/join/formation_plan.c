/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/formation_plan.h"

#define PLAN_SAME_FILE                                                                         \
    "give all nodes the same seeds, domain and kind, with one seed for each node"

static bool plan_is_same_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

static bool plan_is_foreign(const Link__SeedState *self, const Link__SeedState *other)
{
    return strcmp(self->domain, other->domain) != 0 || strcmp(self->kind, other->kind) != 0;
}

/* No seed can enroll this node. Returns the hint. */
static const char *plan_explain_wait(bool has_data, struct strbuf *why)
{
    if (!has_data) {
        strbuf_add_text(why,
                        "a seed is not empty, but none that answers has the cluster's data");
        return "start the node that has the data; if there is none, empty the data_dir of "
               "every seed";
    }
    strbuf_add_text(why, "the seeds' cluster has no quorum");
    return "start its other nodes; if a majority has lost its data, run `presenced "
           "--recover-lost-majority` on an intact node";
}

/* Returns false if no seed belongs to a cluster of this node's domain and kind. */
static bool plan_join(const Link__SeedState *self, const struct formation_plan_seed *seeds,
                      size_t count, size_t attempt, struct formation_plan *plan,
                      struct strbuf *why)
{
    const Link__SeedState *member = NULL;
    bool has_data = false;
    for (size_t n = 0; n < count; n++) {
        const size_t i = (attempt + n) % count;
        const Link__SeedState *s = seeds[i].state;
        if (!s || s->is_empty || plan_is_foreign(self, s))
            continue;
        if (member && member->cluster_id.len > 0 && s->cluster_id.len > 0 &&
            !plan_is_same_bytes(member->cluster_id, s->cluster_id)) {
            const bool is_first = strcmp(member->name, s->name) < 0;
            strbuf_printf(why, "the seeds %s and %s belong to different clusters",
                          (is_first ? member : s)->name, (is_first ? s : member)->name);
            *plan =
                (struct formation_plan){.hint = "stop one of the clusters, or correct seeds"};
            return true;
        }
        has_data |= !s->is_witness && s->cluster_id.len > 0;
        if (!member || member->cluster_id.len == 0)
            member = s;
        if (s->can_enroll && plan->step != FORMATION_PLAN_JOIN)
            *plan = (struct formation_plan){.step = FORMATION_PLAN_JOIN, .seed = i};
    }
    if (member && plan->step != FORMATION_PLAN_JOIN)
        plan->hint = plan_explain_wait(has_data, why);
    return member != NULL;
}

/* Whether that seed is another empty node with the same list. If not, appends why. */
static bool plan_agrees(const Link__SeedState *self, const struct formation_plan_seed *seeds,
                        size_t index, struct strbuf *why)
{
    const Link__SeedState *s = seeds[index].state;
    const size_t before = why->size;
    if (plan_is_foreign(self, s))
        strbuf_printf(why, "the seed %s is a %.16s node of %.253s", seeds[index].label, s->kind,
                      s->domain);
    else if (!plan_is_same_bytes(self->seeds_digest, s->seeds_digest))
        strbuf_printf(why, "the seed %s has another list of seeds", seeds[index].label);
    for (size_t i = 0; i < index && why->size == before; i++)
        if (seeds[i].state->node_id == s->node_id || strcmp(seeds[i].state->name, s->name) == 0)
            strbuf_printf(why, "the seeds %s and %s both answer as %.63s", seeds[i].label,
                          seeds[index].label, s->name);
    return why->size == before;
}

struct formation_plan formation_plan_make(const Link__SeedState *self,
                                          const struct formation_plan_seed *seeds, size_t count,
                                          size_t attempt, struct strbuf *why)
{
    struct formation_plan plan = {.hint = PLAN_SAME_FILE};
    const Link__SeedState *founder = NULL;
    if (plan_join(self, seeds, count, attempt, &plan, why)) {
        plan.has_member = true;
        return plan;
    }
    for (size_t i = 0; i < count; i++) {
        const Link__SeedState *s = seeds[i].state;
        if (!s) {
            strbuf_printf(why, "the seed %s has not answered: %s", seeds[i].label,
                          seeds[i].failure);
            plan.hint = "start it with the same secret; a cluster is founded only when every "
                        "seed has answered";
            return plan;
        }
        if (!plan_agrees(self, seeds, i, why))
            return plan;
        if (!s->is_witness && (!founder || strcmp(s->name, founder->name) < 0))
            founder = s;
    }
    if (!founder)
        strbuf_add_text(why, "every seed is a witness");
    else if (founder->node_id != self->node_id)
        strbuf_printf(why, "%.63s is to found the cluster", founder->name);
    /* A name for all nodes could lead each of them to itself. */
    else if (count == 1 && !seeds[0].is_own_address)
        strbuf_printf(why, "the only seed, %s, is not in this node's addresses",
                      seeds[0].label);
    else
        plan.step = FORMATION_PLAN_FOUND;
    if (founder && founder->node_id != self->node_id)
        plan.hint = "if this lasts, that node's status says why";
    return plan;
}
