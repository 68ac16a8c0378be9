/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/archive_policy.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "replication/read/read_node.h"
#include "replication/state/statedb_disk.h"
#include "tests/support/failing_reads.h"
#include "tests/support/store.h"

static struct store store;
static struct directory_index *directory;
static size_t read_count;
static const char *carol_name = "", *carol_mail = "";
static bool is_remote; /* each user is at a peer of its own */

/* Accounts from the store, with names and numbers from here. */
static int source_read(const struct statedb_view *view, struct span address,
                       struct arena *arena, struct directory_index_user *ret_user)
{
    *ret_user = (struct directory_index_user){0};
    read_count++;
    ret_user->peer = is_remote ? (uint8_t)address.ptr[0] : 0;
    const int rc = directory_user_by_address(view, address, arena, &ret_user->entry);
    if (rc == 1 && span_is(address, STORE_ALICE)) {
        ret_user->entry->display_name = store_text(&store, "남궁민수");
        ret_user->entry->mobile_number = store_text(&store, "+82 (0)10-1234-5678");
    } else if (rc == 1 && span_is(address, STORE_BOB)) {
        ret_user->entry->last_name = store_text(&store, "김");
        ret_user->entry->first_name = store_text(&store, "민수");
        ret_user->entry->middle_name = store_text(&store, "Alan Albert");
        ret_user->entry->ldap_directory = store_text(&store, "corp");
        ret_user->entry->home_number = store_text(&store, "(408) 555-0100");
    } else if (rc == 1 && span_is(address, STORE_CAROL) &&
               read_node_has_level(view, COMMAND_LEVEL)) { /* a read whose error is dropped */
        ret_user->entry->last_name = store_text(&store, carol_name);
        ret_user->entry->mail = store_text(&store, carol_mail);
    }
    return rc;
}

static int source_list(const struct statedb_view *view,
                       void (*each)(struct span address, void *arg), void *arg)
{
    int rc = 0;
    READ_EACH (read_users, it, view, SPAN_NONE, SIZE_MAX, &rc)
        each(it.user, arg);
    return rc;
}

static int setup(void **state)
{
    static const struct directory_index_source source = {source_read, source_list};
    (void)state;
    store_populate(&store);
    (void)store_upgrade(&store);
    directory = directory_index_new(store_view(&store), &source);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    directory_index_free(directory);
    store_close(&store);
    return 0;
}

/* The total and the page: "2 alice bob". */
static const char *page(const char *text, enum directory_index_order order, uint64_t start,
                        size_t max)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct directory_index_query query = {.order = order, .start = start, .max = max};
    struct directory_index_result result;

    directory_terms_want_text(query.clauses, span_text(text), &store.arena);
    assert_int_equal(directory_index_search(store_view(&store), &query, &store.arena, &result),
                     0);
    strbuf_printf(&out, "%u", (unsigned)result.total);
    for (size_t i = 0; i < result.count; i++)
        strbuf_printf(&out, " %.*s", (int)span_index(result.addresses[i], '@'),
                      result.addresses[i].ptr);
    return store_text(&store, out.data);
}

static const char *found(const char *text)
{
    return page(text, DIRECTORY_INDEX_BY_ADDRESS, 0, 10);
}

static void searches_match_names_and_numbers(void **state)
{
    static const char *const rows[][2] = {
        {"AL", "2 alice bob"},
        {"albert alan", "1 bob"},
        {"lice", "0"},
        {STORE_CAROL, "1 carol"},
        {"남궁", "1 alice"},
        {"민수", "2 alice bob"},
        {"남궁 민수", "1 alice"},
        {"김민", "1 bob"},
        {"민수김", "1 bob"},
        {"010-1234-5678", "1 alice"},
        {"+821012345678", "1 alice"},
        {"0082 10 12", "1 alice"},
        {"+81 10 1234 5678", "0"},
        {"5678", "1 alice"},
        {"78", "0"},
        {"+1 408 555 0100", "1 bob"},
        {"408.555", "1 bob"},
        {"*", "0"},
        {"+", "0"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (strcmp(found(rows[i][0]), rows[i][1]) != 0)
            fail_msg("%s: %s", rows[i][0], found(rows[i][0]));
}

static void names_are_found_however_they_are_typed(void **state)
{
    static const struct {
        const char *stored, *found[4], *not_found;
    } rows[] = {
        {"山田\u3000太郎", {"山田", "太郎", "山田\u3000太郎", "山田太郎"}, "山本"},
        {"𠮷田花子", {"𠮷田", "花子", "𠮷田 花子"}, "花田"},
        {"Maren\u00a0Oakhurst", {"Maren", "oakh", "oakhurst, maren"}, "hurst"},
        {"O’Dowling", {"O'Dowling", "Dowling", "odowl", "O Dowling"}, "owling"},
        {"ODowling", {"O'Dowling", "carol o’dowling"}, "o dow"},
        {"van der Berg", {"vanderberg", "berg"}, "anderberg"},
        {"Vanderberg", {"van der Berg"}, "van berg"},
        {"Núñez", {"nunez", "NÚÑ"}, "nunes"},
        {"Ipek", {"İpek", "ıpek"}, "epek"},
        {"박지훈（영업）", {"영업", "지훈"}, "영어"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        carol_name = rows[i].stored;
        directory_index_invalidate(directory);
        for (size_t k = 0; k < COUNT_OF(rows[i].found) && rows[i].found[k]; k++)
            if (strcmp(found(rows[i].found[k]), "1 carol") != 0)
                fail_msg("%s does not find %s", rows[i].found[k], carol_name);
        assert_string_equal(found(rows[i].not_found), "0");
    }
    carol_name = "";
}

static void a_search_without_a_total_finds_the_same_page(void **state)
{
    static const char *const texts[] = {"u", "user1", "a", "u demo", "민수", "nobody"};
    static const enum directory_index_order orders[] = {DIRECTORY_INDEX_BY_TERM,
                                                        DIRECTORY_INDEX_BY_CLAUSE};
    size_t shorter_count = 0;
    (void)state;

    for (unsigned i = 0; i < 60; i++)
        (void)store_user(&store, arena_printf(&store.arena, "user%u.u%u@demo.example", i % 25,
                                              (i * 7) % 60));
    for (size_t i = 0; i < COUNT_OF(texts) * COUNT_OF(orders) * 8; i++) {
        const size_t row = i / 8;
        struct directory_index_query query = {.order = orders[row % 2], .max = 1 + (i % 8)};
        struct directory_index_result all, part;
        directory_terms_want_text(query.clauses, span_text(texts[row / 2]), &store.arena);
        assert_int_equal(directory_index_search(store_view(&store), &query, &store.arena, &all),
                         0);
        query.skips_total = true;
        assert_int_equal(
            directory_index_search(store_view(&store), &query, &store.arena, &part), 0);
        assert_int_equal(part.count, all.count);
        for (size_t k = 0; k < all.count; k++)
            assert_true(span_equal(part.addresses[k], all.addresses[k]));
        shorter_count += part.total < all.total;
    }
    assert_true(shorter_count > 0);
}

static void pages_keep_the_order(void **state)
{
    (void)state;
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_TERM, 0, 5), "2 bob alice");
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_CLAUSE, 0, 1), "2 alice");
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_CLAUSE, 1, 1), "2 bob");
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_CLAUSE, 0, 0), "2");
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_CLAUSE, UINT64_MAX, 5), "2");
}

static void users_of_peers_are_sorted_by_term_too(void **state)
{
    (void)state;
    assert_string_equal(found("al"), "2 alice bob");
    is_remote = true;
    directory_index_invalidate(directory);
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_TERM, 0, 5), "2 bob alice");
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_TERM, 0, 1), "2 bob");
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_CLAUSE, 1, 1), "2 bob");
    (void)store_remove(&store, STORE_BOB);
    assert_string_equal(page("al", DIRECTORY_INDEX_BY_TERM, 0, 5), "1 alice");
    is_remote = false;
}

static void only_changed_users_are_read_again(void **state)
{
    (void)state;
    directory_index_refresh(directory);
    assert_true(directory_index_is_current(directory));
    read_count = 0;
    (void)store_rename(&store, STORE_CAROL, "cleo@demo.example");
    assert_false(directory_index_is_current(directory));
    assert_string_equal(found("c"), "1 cleo");
    assert_int_equal(read_count, 2);
    (void)store_remove(&store, STORE_BOB);
    assert_string_equal(found("al"), "1 alice");
}

static void a_snapshot_replaces_all_users(void **state)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, why = {0};
    struct statedb_disk *empty = NULL;
    (void)state;

    assert_string_equal(found("carol"), "1 carol");
    strbuf_printf(&path, "%s/snapshot", store.path);
    assert_int_equal(statedb_disk_open(path.data, true, &empty, &why), 0);
    statedb_disk_close(statedb_exchange(store.db, empty));
    assert_string_equal(found("carol"), "0");
}

static void a_failed_read_leaves_nothing_out_of_the_index(void **state)
{
    struct directory_index_query query = {.max = 10};
    struct directory_index_result result;
    (void)state;
    carol_name = "Oakhurst";
    directory_terms_want_text(query.clauses, SPAN("oak"), &store.arena);
    FAILING_READS_EACH (nth) {
        directory_index_invalidate(directory);
        directory_index_refresh(directory);
        if (directory_index_search(store_view(&store), &query, &store.arena, &result) == 0)
            assert_int_equal(result.total, 1);
    }
    assert_string_equal(found("oak"), "1 carol");
    carol_name = "";
}

static const char *names_of(const struct directory_index_result *result)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    for (size_t i = 0; i < result->count; i++)
        strbuf_printf(&out, "%s%.*s", i ? " " : "", (int)span_index(result->addresses[i], '@'),
                      result->addresses[i].ptr);
    return store_text(&store, strbuf_span(&out).ptr);
}

static const char *names_for(const struct directory_index_query *query)
{
    struct directory_index_result result;

    assert_int_equal(directory_index_search(store_view(&store), query, &store.arena, &result),
                     0);
    return names_of(&result);
}

static void the_order_by_last_seen_follows_the_sessions(void **state)
{
    struct directory_index_query query = {
        .order = DIRECTORY_INDEX_BY_LAST_SEEN, .is_descending = true, .max = 2};
    (void)state;

    directory_terms_want_all(query.clauses, &store.arena);
    (void)names_for(&query);
    (void)store_bind(&store, 'x', STORE_ALICE, "desk", true);
    (void)store_bind(&store, 'y', STORE_BOB, "desk", true);
    assert_string_equal(names_for(&query), "bob alice");
    (void)store_end(&store, 'y', 1, -1, true); /* its row stays */
    assert_string_equal(names_for(&query), "alice bob");
    (void)store_end(&store, 'x', 1, -1, false);
    (void)store_bind(&store, 'z', STORE_BOB, "desk", true);
    assert_string_equal(names_for(&query), "bob alice");
}

static void a_pattern_may_begin_with_a_wildcard(void **state)
{
    static const struct {
        uint32_t fields;
        const char *pattern, *names;
    } rows[] = {
        {DIRECTORY_TERMS_ID, "%O%", "bob carol"}, {DIRECTORY_TERMS_ID, "_l%ice", "alice"},
        {DIRECTORY_TERMS_ID, "bo%", "bob"},       {DIRECTORY_TERMS_ID, "%zz", ""},
        {DIRECTORY_TERMS_LAST, "%ice", ""},       {DIRECTORY_TERMS_PHONE, "%555-01%", "bob"},
    };
    (void)state;

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct directory_index_query query = {.max = 10};
        directory_terms_want_local_like(query.clauses, rows[i].fields,
                                        span_text(rows[i].pattern), &store.arena);
        assert_string_equal(names_for(&query), rows[i].names);
    }
}

static const char *namesakes(const char *mail)
{
    struct directory_index_result result;

    carol_mail = mail;
    (void)store_password(&store, STORE_CAROL, 10000, STORE__USER_PUT__MODE__REPLACE);
    assert_int_equal(directory_index_namesakes(store_view(&store), &store.arena, &result), 0);
    return names_of(&result);
}

static void users_who_share_a_name_are_namesakes(void **state)
{
    (void)state;
    assert_string_equal(namesakes("carol@other.example"), "");
    assert_string_equal(namesakes("ALICE@demo.example"), "alice carol");
    assert_string_equal(namesakes("alan@demo.example"), ""); /* only a word of Bob's */
    assert_string_equal(namesakes(""), "");
}

static bool is_local_user(const struct directory_index_facts *users, void *arg)
{
    ++*(size_t *)arg;
    assert_string_equal(users->domain, "demo.example");
    return !users->ldap_directory[0];
}

/* A second condition that all meet has the search visit each user. */
static void expect_the_same_from_a_walk(struct directory_index_query query)
{
    struct directory_index_result by_class, by_walk;

    directory_terms_want_all(query.clauses, &store.arena);
    assert_int_equal(
        directory_index_search(store_view(&store), &query, &store.arena, &by_class), 0);
    directory_terms_want_all(query.clauses, &store.arena);
    assert_int_equal(directory_index_search(store_view(&store), &query, &store.arena, &by_walk),
                     0);
    assert_string_equal(names_of(&by_class), names_of(&by_walk));
    assert_int_equal(by_class.total, by_walk.total);
    assert_int_equal(by_class.passed, by_walk.passed);
}

static void expect_the_same_pages(void)
{
    char *const except[] = {
        store_text(&store, "u13@demo.example"), store_text(&store, "bob@demo.example"),
        store_text(&store, "u13@demo.example"), store_text(&store, "nobody@demo.example")};
    size_t count = 0;

    for (unsigned n = 0; n < 32 * 3 * 4; n++)
        expect_the_same_from_a_walk((struct directory_index_query){
            .is_descending = n & 1,
            .after = n & 2 ? SPAN("bob@demo.example") : SPAN(""),
            .accepts = n & 4 ? is_local_user : NULL,
            .arg = &count,
            .except = except,
            .except_count = n & 8 ? COUNT_OF(except) : 0,
            .order = n & 16 ? DIRECTORY_INDEX_BY_TERM : DIRECTORY_INDEX_BY_ADDRESS,
            .start = (uint64_t[]){0, 3, 22}[n / 32 % 3],
            .max = (size_t[]){0, 1, 4, SIZE_MAX}[n / 96]});
}

static void classes_give_the_pages_that_a_walk_gives(void **state)
{
    size_t count = 0;
    struct directory_index_query query = {.accepts = is_local_user, .arg = &count, .max = 3};
    (void)state;

    for (int n = 29; n >= 10; n--)
        (void)store_user(&store, arena_printf(&store.arena, "u%d@demo.example", n));
    directory_terms_want_all(query.clauses, &store.arena);
    assert_string_equal(names_for(&query), "alice carol u10");
    assert_int_equal(count, 2); /* Bob's class, and that of all others */
    expect_the_same_pages();
    (void)store_rename(&store, "u15@demo.example", "aaron@demo.example");
    (void)store_remove(&store, STORE_ALICE);
    assert_string_equal(names_for(&query), "aaron carol u10");
    carol_mail = "carol@other.example"; /* another class */
    (void)store_password(&store, STORE_CAROL, 10000, STORE__USER_PUT__MODE__REPLACE);
    expect_the_same_pages();
    carol_mail = "";
    (void)store_remove(&store, STORE_BOB);
    (void)store_remove(&store, STORE_CAROL);
    (void)store_remove(&store, "aaron@demo.example");
    count = 0;
    assert_string_equal(names_for(&query), "u10 u11 u12");
    assert_int_equal(count, 1);
    expect_the_same_pages();
}

static const char *exceptions(struct span after)
{
    struct directory_index_result result;

    assert_int_equal(
        archive_policy_exceptions(store_view(&store), after, &store.arena, &result), 0);
    return names_of(&result);
}

static void keep(const char *user, uint32_t days)
{
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;

    policy.kind =
        days ? STORE__ARCHIVE_POLICY__KIND__DAYS : STORE__ARCHIVE_POLICY__KIND__STANDARD;
    policy.days = days;
    set.policy = &policy;
    set.users = (char *[]){store_text(&store, user)};
    set.n_users = 1;
    assert_int_equal(
        store_apply(&store, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &set))
            .outcome,
        STORE__RESULT__OUTCOME__DONE);
}

static void a_subset_follows_changes_and_snapshots(void **state)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, why = {0};
    struct statedb_disk *other = NULL;
    (void)state;

    keep(STORE_CAROL, 30);
    keep(STORE_ALICE, 0);
    assert_string_equal(exceptions(SPAN_NONE), "carol");
    keep(STORE_ALICE, 10);
    keep(STORE_BOB, 10);
    assert_string_equal(exceptions(SPAN(STORE_ALICE)), "bob carol");
    (void)store_rename(&store, STORE_CAROL, "aaron@demo.example");
    (void)store_remove(&store, STORE_BOB);
    assert_string_equal(exceptions(SPAN_NONE), "aaron alice");
    strbuf_printf(&path, "%s/snapshot", store.path);
    assert_int_equal(statedb_disk_open(path.data, true, &other, &why), 0);
    statedb_disk_close(statedb_exchange(store.db, other));
    assert_string_equal(exceptions(SPAN_NONE), "");
}

static void a_failed_read_leaves_nothing_out_of_a_subset(void **state)
{
    struct directory_index_result result;
    (void)state;

    keep(STORE_ALICE, 10);
    keep(STORE_BOB, 10);
    FAILING_READS_EACH (nth)
        if (archive_policy_exceptions(store_view(&store), SPAN_NONE, &store.arena, &result) ==
            0)
            assert_string_equal(names_of(&result), "alice bob");
    keep(STORE_CAROL, 10);
    FAILING_READS_EACH (nth)
        if (archive_policy_exceptions(store_view(&store), SPAN_NONE, &store.arena, &result) ==
            0)
            assert_string_equal(names_of(&result), "alice bob carol");
    assert_string_equal(exceptions(SPAN_NONE), "alice bob carol");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(searches_match_names_and_numbers, setup, teardown),
        cmocka_unit_test_setup_teardown(names_are_found_however_they_are_typed, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(classes_give_the_pages_that_a_walk_gives, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_subset_follows_changes_and_snapshots, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_failed_read_leaves_nothing_out_of_a_subset, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_search_without_a_total_finds_the_same_page, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(pages_keep_the_order, setup, teardown),
        cmocka_unit_test_setup_teardown(the_order_by_last_seen_follows_the_sessions, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_pattern_may_begin_with_a_wildcard, setup, teardown),
        cmocka_unit_test_setup_teardown(users_who_share_a_name_are_namesakes, setup, teardown),
        cmocka_unit_test_setup_teardown(users_of_peers_are_sorted_by_term_too, setup, teardown),
        cmocka_unit_test_setup_teardown(only_changed_users_are_read_again, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failed_read_leaves_nothing_out_of_the_index, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_replaces_all_users, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
