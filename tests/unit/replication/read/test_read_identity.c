/* SPDX-License-Identifier: Apache-2.0 */
/* An ID names one account, under a seeded random sequence of creations, renames and removals.
 */
#include "tests/support/unit.h"

#include "replication/read/read_address.h"
#include "replication/read/read_identity.h"
#include "tests/support/store.h"

enum { NAMES = 3, STEPS = 150, SEEDS = 4, DONE = STORE__RESULT__OUTCOME__DONE };

static const char *const names[NAMES] = {STORE_ALICE, STORE_BOB, STORE_CAROL};

/* Somebody who had an address at a log index. */
struct sighting {
    char *id;
    size_t name;
    uint64_t index;
    bool is_erased;
};

struct model {
    struct store store;
    char *holders[NAMES]; /* NULL: the name is free */
    struct sighting seen[STEPS + NAMES];
    size_t seen_count;
};

static void model_see(struct model *m, size_t name)
{
    char *id = NULL;
    assert_int_equal(
        read_identity(store_view(&m->store), span_text(names[name]), &m->store.arena, &id), 1);
    assert_true(read_identity_is_valid(id));
    m->holders[name] = id;
    (void)store_upgrade(&m->store); /* an entry of its own, as a message would have */
    m->seen[m->seen_count++] = (struct sighting){id, name, m->store.index, false};
}

static void model_create(struct model *m, size_t name)
{
    assert_int_equal(store_user(&m->store, names[name]).outcome, DONE);
    model_see(m, name);
    for (size_t i = 0; i + 1 < m->seen_count; i++)
        assert_string_not_equal(m->seen[i].id, m->holders[name]);
}

static void model_rename(struct model *m, size_t from, size_t to)
{
    const char *id = m->holders[from];
    assert_int_equal(store_rename_with_id(&m->store, names[from], names[to], false, id).outcome,
                     DONE);
    m->holders[from] = NULL;
    model_see(m, to);
    assert_string_equal(m->holders[to], id);
}

static void model_remove(struct model *m, size_t name, bool is_erased)
{
    Store__UserRemove c = STORE__USER_REMOVE__INIT;
    c.user = store_text(&m->store, names[name]);
    c.keeps_history = !is_erased;
    assert_int_equal(
        store_apply(&m->store, STORE_COMMAND(USER_REMOVE, user_remove, &c)).outcome, DONE);
    for (size_t i = 0; i < m->seen_count; i++)
        m->seen[i].is_erased |= is_erased && strcmp(m->seen[i].id, m->holders[name]) == 0;
    m->holders[name] = NULL;
}

/* The ID leads to the account's present address or nowhere. So do the periods of its stored
 * messages, which for a removed user lead to an address that nobody else has. */
static void model_check(struct model *m, const struct sighting *seen)
{
    const struct statedb_view *view = store_view(&m->store);
    struct arena *arena = &m->store.arena;
    char *address = store_text(&m->store, names[seen->name]);
    struct span shown = span_text(names[seen->name]);
    const int rc = read_identity_follow(view, seen->id, arena, &address);
    bool exists = false;

    assert_true(read_address_now(view, seen->index, arena, &shown) >= 0);
    for (size_t i = 0; i < NAMES; i++) {
        const bool is_holder = m->holders[i] && strcmp(m->holders[i], seen->id) == 0;
        exists |= is_holder;
        if (is_holder)
            assert_string_equal(address, names[i]);
        if (m->holders[i] && !seen->is_erased)
            assert_int_equal(span_is(shown, names[i]), is_holder);
    }
    assert_int_equal(rc, exists);
}

static void an_id_never_names_two_accounts(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        static struct model m;
        uint64_t random = seed;
        m = (struct model){.seen_count = 0};
        store_populate(&m.store); /* these three are from below the level */
        for (size_t i = 0; i < NAMES; i++)
            model_see(&m, i);
        for (size_t step = 0; step < STEPS; step++) {
            random = random * 6364136223846793005U + 1442695040888963407U;
            const size_t name = (random >> 33U) % NAMES, other = (random >> 43U) % NAMES;
            if (!m.holders[name])
                model_create(&m, name);
            else if (!m.holders[other])
                model_rename(&m, name, other);
            else
                model_remove(&m, name, (random >> 53U) % 3 == 0);
            for (size_t i = 0; i < m.seen_count; i++)
                model_check(&m, &m.seen[i]);
        }
        store_close(&m.store);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_id_never_names_two_accounts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
