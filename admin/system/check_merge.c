/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_merge.h"

#include <string.h>

#include "proto/rpc/check_family.h"

typedef Admin__Finding finding;
typedef Admin__RunChecksResponse report;

/* The index of its family; for that of a newer version, one after the last. */
static size_t merge_rank(const finding *f)
{
    size_t n = 0;
    while (check_family_at(n) && strcmp(check_family_at(n)->name, f->family) != 0)
        n++;
    return n;
}

static bool merge_is_about_cluster(const finding *f)
{
    static const char *const ids[] = {
        "raft.quorum",   "raft.failover",   "raft.copies",        "node.others",
        "node.versions", "node.upgrade",    "node.groups",        "node.drained",
        "clock.nodes",   "ldap.sync",       "ldap.schedule",      "ldap.roles",
        "sso.test",      "sso.certificate", "credentials.expiry", "federation.stream",
        "pws.endpoint",  "sso.metadata"};
    const struct check_family *family = check_family_at(merge_rank(f));
    for (size_t i = 0; i < COUNT_OF(ids); i++)
        if (strcmp(ids[i], f->id) == 0)
            return true;
    return family && family->is_cluster_wide;
}

static bool merge_is_same(const finding *a, const finding *b)
{
    return a->state == b->state && strcmp(a->id, b->id) == 0 && strcmp(a->seen, b->seen) == 0;
}

static bool merge_is_everywhere(const finding *f, report *const *nodes, size_t count)
{
    size_t agreeing = 0;
    for (size_t n = 0; n < count; n++) {
        bool has_family = false, has_same = false;
        for (size_t i = 0; i < nodes[n]->n_findings; i++) {
            has_family |= strcmp(nodes[n]->findings[i]->family, f->family) == 0;
            has_same |= merge_is_same(nodes[n]->findings[i], f);
        }
        if (has_family && !has_same)
            return false;
        agreeing += has_same;
    }
    return agreeing > 1;
}

/* Whether another node's finding in the report makes this cluster-wide one redundant. */
static bool merge_is_covered(const report *merged, const finding *f, bool is_about_cluster)
{
    for (size_t i = 0; i < merged->n_findings; i++) {
        const finding *kept = merged->findings[i];
        if (strcmp(kept->node, f->node) != 0 &&
            (is_about_cluster ? strcmp(kept->id, f->id) == 0 && kept->state >= f->state
                              : merge_is_same(kept, f)))
            return true;
    }
    return false;
}

report check_merge_nodes(report *const *nodes, size_t count, struct arena *arena)
{
    report merged = ADMIN__RUN_CHECKS_RESPONSE__INIT;
    size_t total = 0;

    for (size_t n = 0; n < count; n++)
        total += nodes[n]->n_findings;
    merged.findings = arena_zeroed(arena, (total + 1) * sizeof(void *));
    for (size_t n = 0; n < count; n++)
        for (size_t i = 0; i < nodes[n]->n_findings; i++) {
            finding *f = nodes[n]->findings[i];
            const bool is_about_cluster = merge_is_about_cluster(f);
            f->is_cluster_wide = is_about_cluster || merge_is_everywhere(f, nodes, count);
            if (f->is_cluster_wide && merge_is_covered(&merged, f, is_about_cluster))
                continue;
            const size_t rank = merge_rank(f);
            size_t at = merged.n_findings++;
            for (; at > 0 && merge_rank(merged.findings[at - 1]) > rank; at--)
                merged.findings[at] = merged.findings[at - 1];
            merged.findings[at] = f;
        }
    return merged;
}
