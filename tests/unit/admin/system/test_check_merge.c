/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "admin/system/check_merge.h"
#include "base/util/strbuf.h"

enum { NODES = 3, FINDINGS = 3 };

/* A finding is "STATE ID TEXT", with the state as a digit. The result has each one's node, or *
 * if it is cluster-wide, and its text. */
static const struct merge_case {
    const char *name;
    const char *nodes[NODES][FINDINGS];
    const char *merged;
} merge_cases[] = {
    {"the same everywhere", {{"1 certs.key a"}, {"1 certs.key a"}, {"1 certs.key a"}}, "*a"},
    {"one differs", {{"1 certs.key a"}, {"3 certs.key b"}, {"1 certs.key a"}}, "0a1b2a"},
    {"a single node", {{"2 certs.key a"}}, "0a"},
    {"a witness runs no ldap", {{NULL}, {"3 ldap.directory a"}, {"3 ldap.directory a"}}, "*a"},
    {"one view of the cluster",
     {{"2 node.others a", "2 node.others b"}, {"2 node.others c"}},
     "*a*b"},
    {"a worse view", {{"1 node.others a"}, {"3 node.others b"}, {"2 node.others c"}}, "*a*b"},
    {"by family",
     {{"1 new.thing a", "1 disk.free b"}, {"1 disk.free c", "1 raft.leader d"}},
     "1d0b1c0a"},
};

static Admin__Finding *make_finding(const char *text, size_t node, struct arena *arena)
{
    Admin__Finding *f = arena_zeroed(arena, sizeof(*f));
    f->state = (Admin__Finding__State)(text[0] - '0');
    f->id = arena_text(arena, span_of(text + 2, strcspn(text + 2, " ")));
    f->family = arena_text(arena, span_of(text + 2, strcspn(text + 2, ".")));
    f->seen = arena_text(arena, span_text(strrchr(text, ' ') + 1));
    f->node = arena_text(arena, span_of(&"012"[node], 1));
    return f;
}

static void findings_are_merged(void **state)
{
    (void)state;
    for (size_t row = 0; row < COUNT_OF(merge_cases); row++) {
        const struct merge_case *c = &merge_cases[row];
        Admin__RunChecksResponse *nodes[NODES];
        struct arena arena = {0};
        struct strbuf text = {0};

        for (size_t n = 0; n < NODES; n++) {
            nodes[n] = arena_zeroed(&arena, sizeof(*nodes[n]));
            nodes[n]->findings = arena_zeroed(&arena, FINDINGS * sizeof(void *));
            for (size_t i = 0; i < FINDINGS && c->nodes[n][i]; i++)
                nodes[n]->findings[nodes[n]->n_findings++] =
                    make_finding(c->nodes[n][i], n, &arena);
        }
        const Admin__RunChecksResponse merged = check_merge_nodes(nodes, NODES, &arena);
        for (size_t i = 0; i < merged.n_findings; i++)
            strbuf_printf(&text, "%s%s",
                          merged.findings[i]->is_cluster_wide ? "*" : merged.findings[i]->node,
                          merged.findings[i]->seen);
        if (!span_is(strbuf_span(&text), c->merged))
            fail_msg("%s: %s", c->name, text.data);
        strbuf_done(&text);
        arena_done(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(findings_are_merged)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
