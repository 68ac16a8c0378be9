/* SPDX-License-Identifier: Apache-2.0 */
/* Which data hub A accepts from other clusters, and which it forwards. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/ils/ils_merge.h"
#include "proto/rpc/rpc_message.h"

enum { SERIAL = 5 };

static Peering__IlsMember *member_of(const char *id, const char *hub, struct arena *arena)
{
    Peering__IlsMember *member = RPC_MESSAGE_NEW(arena, peering__ils_member);

    member->cluster_id = member->instance = member->keys = arena_text(arena, span_text(id));
    member->role = arena_text(arena, hub[0] ? SPAN("spoke") : SPAN("hub"));
    member->hub = arena_text(arena, span_text(hub));
    member->serial = SERIAL;
    return member;
}

/* A has the spoke a1. It reaches the hubs B and C, and knows the hub D only through B. */
static struct ils_network network_of(struct arena *arena)
{
    static const char *const rows[][3] = {{"A", "", ""},    {"a1", "A", "a1"}, {"B", "", "b"},
                                          {"b1", "B", "b"}, {"C", "", "c"},    {"D", "", "b"},
                                          {"d1", "D", "b"}};
    struct ils_network network = {.rows = arena_zeroed(arena, sizeof(rows)),
                                  .count = COUNT_OF(rows)};

    for (size_t i = 0; i < network.count; i++) {
        network.rows[i] =
            ils_store_with_member(NULL, member_of(rows[i][0], rows[i][1], arena), arena);
        network.rows[i]->via = arena_text(arena, span_text(rows[i][2]));
    }
    network.own = network.rows[0];
    return network;
}

static void a_hub_decides_by_source_and_serial(void **state)
{
    static const struct {
        const char *name, *from, *id, *hub;
        enum ils_merge_action action;
        bool is_older, is_other_instance;
    } cases[] = {
        {"a spoke's own data", "a1", "a1", "A", .action = ILS_MERGE_TAKE},
        {"older data", "a1", "a1", "A", ILS_MERGE_IGNORE, .is_older = true},
        {"a spoke sends data of another cluster", "a1", "new", "", .action = ILS_MERGE_IGNORE},
        {"a spoke has moved", "a1", "a1", "B", .action = ILS_MERGE_TAKE},
        {"its new hub reports the move", "B", "a1", "B", .action = ILS_MERGE_TAKE},
        {"it has left for another network", "a1", "a1", "X", .action = ILS_MERGE_DROP},
        {"a removed spoke comes back", "B", "gone", "A", .action = ILS_MERGE_IGNORE},
        {"an unknown hub", "B", "E", "", .action = ILS_MERGE_TAKE},
        {"a hub that is reached directly", "B", "C", "", .action = ILS_MERGE_IGNORE},
        {"a second source of second-hand data", "C", "d1", "D", .action = ILS_MERGE_IGNORE},
        {"first-hand data replaces it", "D", "d1", "D", .action = ILS_MERGE_TAKE},
        {"this cluster", "B", "a", "", ILS_MERGE_CONFLICT, .is_other_instance = true},
        {"a duplicate ID", "C", "b1", "C", ILS_MERGE_CONFLICT, .is_other_instance = true},
        {"a reused ID", "B", "b1", "B", ILS_MERGE_TAKE, .is_other_instance = true},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    const struct ils_network network = network_of(&arena);
    (void)state;

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        Peering__IlsMember *member = member_of(cases[i].id, cases[i].hub, &arena);
        member->serial -= cases[i].is_older;
        if (cases[i].is_other_instance)
            member->instance = arena_text(&arena, SPAN("other"));
        if (ils_merge_action(&network, ils_store_find(&network, cases[i].from), member) !=
            cases[i].action)
            fail_msg("%s", cases[i].name);
    }
}

static void hubs_get_first_hand_data_and_spokes_get_no_keys(void **state)
{
    static const char *const expected[] = {"A: a1: B: b1: C: D: d1: ",
                                           "A:A a1:a1 B:B b1:b1 C:C "};
    CLEANUP(arena_done) struct arena arena = {0};
    const struct ils_network network = network_of(&arena);
    (void)state;

    for (size_t is_hub = 0; is_hub < COUNT_OF(expected); is_hub++) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        const Peering__IlsSnapshot *snapshot = ils_merge_snapshot(&network, is_hub, &arena);
        for (size_t i = 0; i < snapshot->n_clusters; i++)
            strbuf_printf(&text, "%s:%s ", snapshot->clusters[i]->member->cluster_id,
                          snapshot->clusters[i]->member->keys);
        assert_string_equal(text.data, expected[is_hub]);
    }
}

static void a_hub_withdraws_only_what_it_has_passed_on(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct ils_network network = network_of(&arena);
    const Peering__IlsSnapshot empty = PEERING__ILS_SNAPSHOT__INIT;
    (void)state;

    assert_ptr_equal(ils_merge_withdrawn(&network, ils_store_find(&network, "B"), &empty),
                     ils_store_find(&network, "b1"));
    assert_null(ils_merge_withdrawn(&network, ils_store_find(&network, "C"), &empty));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hub_decides_by_source_and_serial),
        cmocka_unit_test(hubs_get_first_hand_data_and_spokes_get_no_keys),
        cmocka_unit_test(a_hub_withdraws_only_what_it_has_passed_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
