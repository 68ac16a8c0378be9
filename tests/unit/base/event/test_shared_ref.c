/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <pthread.h>

#include "base/event/shared_ref.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"

enum { READERS = 3, VALUES = 3000 };

struct pair { /* both numbers are always the same */
    struct shared_ref_value value;
    int first, second;
};

static atomic_int released_count;
static struct shared_ref board;

static void pair_released(struct shared_ref_value *self)
{
    atomic_fetch_add(&released_count, 1);
    free(CONTAINER_OF(self, struct pair, value));
}

static struct shared_ref_value *pair_new(int number)
{
    struct pair *p = mem_zeroed(1, sizeof(*p));
    shared_ref_value_init(&p->value, pair_released);
    p->first = p->second = number;
    return &p->value;
}

static void *read_pairs(void *arg)
{
    (void)arg;
    int last = 0;
    while (last < VALUES) {
        struct shared_ref_value *v = shared_ref_get(&board);
        const struct pair *p = CONTAINER_OF(v, struct pair, value);
        assert_true(p->first == p->second && p->first >= last);
        last = p->first;
        shared_ref_unref(shared_ref_ref(v));
        shared_ref_unref(v);
    }
    return NULL;
}

static void readers_see_whole_values_in_order(void **state)
{
    (void)state;
    pthread_t readers[READERS];
    atomic_store(&released_count, 0);
    shared_ref_init(&board, pair_new(0));
    for (int i = 0; i < READERS; i++)
        assert_int_equal(pthread_create(&readers[i], NULL, read_pairs, NULL), 0);
    for (int i = 1; i <= VALUES; i++)
        shared_ref_set(&board, pair_new(i));
    for (int i = 0; i < READERS; i++)
        (void)pthread_join(readers[i], NULL);
    assert_int_equal(atomic_load(&released_count), VALUES);
    shared_ref_done(&board);
    assert_int_equal(atomic_load(&released_count), VALUES + 1);
}

static void held_value_outlives_its_replacement(void **state)
{
    (void)state;
    atomic_store(&released_count, 0);
    shared_ref_init(&board, NULL);
    assert_null(shared_ref_get(&board));
    shared_ref_set(&board, pair_new(1));
    struct shared_ref_value *held = shared_ref_get(&board);
    shared_ref_set(&board, pair_new(2));
    assert_int_equal(atomic_load(&released_count), 0);
    assert_int_equal(CONTAINER_OF(held, struct pair, value)->first, 1);
    shared_ref_unref(held);
    assert_int_equal(atomic_load(&released_count), 1);
    shared_ref_done(&board);
    shared_ref_unref(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(readers_see_whole_values_in_order),
        cmocka_unit_test(held_value_outlives_its_replacement),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
