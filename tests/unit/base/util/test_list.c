/* SPDX-License-Identifier: Apache-2.0 */
/* list: the additions to <sys/queue.h>, on heads that are only zeroed. */
#include "tests/support/unit.h"

#include "base/util/list.h"

struct item {
    int digit;
    SLIST_ENTRY(item) stacked;
    LIST_ENTRY(item) listed;
    TAILQ_ENTRY(item) queued;
};

TAILQ_HEAD(item_queue, item);

/* The digits in their order, which must be the same in both directions. */
static int digits_of(const struct item_queue *queue)
{
    int forward = 0;
    int backward = 0;
    int unit = 1;

    TAILQ_EACH (item, queue, queued)
        forward = forward * 10 + item->digit;
    for (const struct item *item = TAILQ_TAIL(queue, queued); item;
         item = TAILQ_BEFORE(queue, item, queued), unit *= 10)
        backward += unit * item->digit;
    assert_int_equal(forward, backward);
    return forward;
}

static void a_zeroed_queue_is_empty_and_grows_at_both_ends(void **state)
{
    struct item items[] = {{.digit = 1}, {.digit = 2}, {.digit = 3}};
    struct item_queue appended = {0};
    struct item_queue prepended = {0};

    (void)state;
    assert_null(TAILQ_TAIL(&appended, queued));
    TAILQ_APPEND(&appended, &items[0], queued);
    assert_int_equal(digits_of(&appended), 1);
    TAILQ_INSERT_HEAD(&prepended, &items[1], queued);
    TAILQ_APPEND(&prepended, &items[2], queued);
    assert_int_equal(digits_of(&prepended), 23);
}

static void a_queue_can_be_emptied_in_a_loop_and_then_moved(void **state)
{
    struct item items[] = {{.digit = 1}, {.digit = 2}, {.digit = 3}};
    struct item_queue queue = {0};
    const int left[] = {23, 3, 0};
    size_t count = 0;

    (void)state;
    for (size_t i = 0; i < COUNT_OF(items); i++)
        TAILQ_APPEND(&queue, &items[i], queued);
    TAILQ_EACH_SAFE (item, &queue, queued) {
        TAILQ_REMOVE(&queue, item, queued);
        *item = (struct item){.digit = item->digit};
        assert_int_equal(digits_of(&queue), left[count++]);
    }
    assert_int_equal(count, 3);
    struct item_queue moved = queue;
    TAILQ_APPEND(&moved, &items[1], queued);
    assert_int_equal(digits_of(&moved), 2);
    assert_true(TAILQ_EMPTY(&queue));
}

static void a_list_element_knows_whether_it_is_linked(void **state)
{
    struct item items[] = {{.digit = 1}, {.digit = 2}, {.digit = 3}};
    LIST_HEAD(, item) list = {0};
    int digits = 0;

    (void)state;
    assert_false(LIST_IS_LINKED(&items[0], listed));
    for (size_t i = 0; i < COUNT_OF(items); i++)
        LIST_INSERT_HEAD(&list, &items[i], listed);
    LIST_EACH_SAFE (item, &list, listed)
        if (item->digit == 2)
            LIST_UNLINK(item, listed);
    LIST_EACH (item, &list, listed)
        digits = digits * 10 + item->digit;
    assert_int_equal(digits, 31);
    assert_true(LIST_IS_LINKED(&items[0], listed));
    assert_false(LIST_IS_LINKED(&items[1], listed));
}

static void a_singly_linked_list_is_walked_from_its_head(void **state)
{
    struct item items[] = {{.digit = 1}, {.digit = 2}};
    SLIST_HEAD(, item) stack = {0};
    int digits = 0;

    (void)state;
    SLIST_INSERT_HEAD(&stack, &items[0], stacked);
    SLIST_INSERT_HEAD(&stack, &items[1], stacked);
    SLIST_EACH (item, &stack, stacked)
        digits = digits * 10 + item->digit;
    assert_int_equal(digits, 21);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_zeroed_queue_is_empty_and_grows_at_both_ends),
        cmocka_unit_test(a_queue_can_be_emptied_in_a_loop_and_then_moved),
        cmocka_unit_test(a_list_element_knows_whether_it_is_linked),
        cmocka_unit_test(a_singly_linked_list_is_walked_from_its_head),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
