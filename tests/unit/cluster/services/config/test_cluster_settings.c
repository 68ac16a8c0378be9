/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "proto/config/setting_history.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"
#include "replication/state/statedb_memo.h"
#include "tests/support/store.h"

enum {
    ALL = CLUSTER_SETTINGS_SEARCH_ALL,
    ADMINS = CLUSTER_SETTINGS_SEARCH_ADMINS,
    NOBODY = CLUSTER_SETTINGS_SEARCH_NOBODY
};

static void set_search(struct store *s, const char *value)
{
    Store__SettingSet c = STORE__SETTING_SET__INIT;
    c.name = store_text(s, "search.allowed");
    c.value = store_text(s, value);
    assert_int_equal(store_apply(s, STORE_COMMAND(SETTING_SET, setting_set, &c)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
}

static void open_with(struct store *s, const char *value)
{
    store_open(s);
    (void)store_init(s);
    set_search(s, value);
}

static uint32_t search_of(const struct statedb_view *view)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return settings.search_allowed;
}

/* Writes or deletes a row that cannot be unpacked. It sorts before search.allowed. */
static void set_damage(struct store *s, bool is_damaged)
{
    struct strbuf key = {0};
    struct statedb_batch *b = statedb_batch_begin(s->db);
    keyspace_text(&key, KEYSPACE_GROUP, SPAN("auth.plain"));
    if (is_damaged)
        statedb_put(b, KEYSPACE_SETTINGS, strbuf_span(&key), SPAN("\xff\xff"));
    else
        statedb_delete(b, KEYSPACE_SETTINGS, strbuf_span(&key));
    assert_int_equal(statedb_batch_commit(b, ++s->index, 1), 0);
    strbuf_done(&key);
}

static void only_a_changed_setting_is_parsed_again(void **state)
{
    (void)state;
    struct store s;
    open_with(&s, "nobody");
    assert_int_equal(search_of(store_view(&s)), NOBODY);
    struct cluster_settings *kept = statedb_memo_of(store_view(&s))->value;
    kept->search_allowed = ADMINS; /* no row says so */
    (void)store_user(&s, STORE_ALICE);
    assert_int_equal(search_of(store_view(&s)), ADMINS);
    set_search(&s, "");
    assert_int_equal(search_of(store_view(&s)), ALL);
    store_close(&s);
}

static void a_read_error_leaves_the_last_good_settings(void **state)
{
    (void)state;
    struct store s;
    struct cluster_settings settings = {.search_allowed = ADMINS};
    open_with(&s, "nobody");
    assert_int_equal(search_of(store_view(&s)), NOBODY);
    set_damage(&s, true);
    assert_int_equal(search_of(store_view(&s)), NOBODY);
    assert_int_equal(cluster_settings_load(&settings, store_view(&s)), ERR_CORRUPT);
    assert_int_equal(settings.search_allowed, ADMINS);
    set_search(&s, "admins");
    set_damage(&s, false);
    assert_int_equal(search_of(store_view(&s)), ADMINS);
    store_close(&s);
}

static void stores_in_one_thread_keep_their_own(void **state)
{
    (void)state;
    struct store a, b;
    open_with(&a, "nobody");
    open_with(&b, "admins");
    assert_int_equal(statedb_memo_version(store_view(&a)),
                     statedb_memo_version(store_view(&b)));
    for (int is_damaged = 0; is_damaged < 2; is_damaged++) {
        set_damage(&a, is_damaged);
        set_damage(&b, is_damaged);
        assert_int_equal(search_of(store_view(&a)), NOBODY);
        assert_int_equal(search_of(store_view(&b)), ADMINS);
    }
    store_close(&a);
    store_close(&b);
}

static void an_abandoned_batch_leaves_no_trace(void **state)
{
    (void)state;
    struct store s;
    open_with(&s, "nobody");
    assert_int_equal(search_of(store_view(&s)), NOBODY);
    s.batch = statedb_batch_begin(s.db);
    set_search(&s, "admins");
    assert_int_equal(search_of(statedb_batch_view(s.batch)), ADMINS);
    statedb_batch_abandon(s.batch);
    s.batch = NULL;
    assert_int_equal(search_of(store_view(&s)), NOBODY);
    store_close(&s);
}

static void an_installed_snapshot_brings_its_settings(void **state)
{
    (void)state;
    struct store s, source;
    struct strbuf path = {0}, why = {0};
    struct statedb_disk *copy = NULL;
    open_with(&s, "nobody");
    open_with(&source, "admins"); /* at the same index */
    assert_int_equal(search_of(store_view(&s)), NOBODY);
    strbuf_printf(&path, "%s/copy", s.path);
    assert_int_equal(statedb_flush_all(source.db), 0);
    assert_int_equal(statedb_checkpoint(source.db, path.data), 0);
    assert_int_equal(statedb_disk_open(path.data, false, &copy, &why), 0);
    statedb_disk_close(statedb_exchange(s.db, copy));
    assert_int_equal(search_of(store_view(&s)), ADMINS);
    strbuf_done(&path);
    store_close(&source);
    store_close(&s);
}

static void the_history_has_the_present_defaults(void **state)
{
    (void)state;
    for (size_t n = 0; setting_history_at(n); n++) {
        const struct setting_history *row = setting_history_at(n);
        const struct settings_key *key =
            settings_find(&cluster_settings_table, span_text(row->name));
        assert_ptr_equal(setting_history_find(row->name), row);
        assert_int_equal(key == NULL, setting_history_retired(row->name) != NULL);
        if (key)
            assert_string_equal(key->standard, row->present);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_history_has_the_present_defaults),
        cmocka_unit_test(only_a_changed_setting_is_parsed_again),
        cmocka_unit_test(a_read_error_leaves_the_last_good_settings),
        cmocka_unit_test(stores_in_one_thread_keep_their_own),
        cmocka_unit_test(an_abandoned_batch_leaves_no_trace),
        cmocka_unit_test(an_installed_snapshot_brings_its_settings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
