/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "base/util/mem.h"
#include "cluster/services/directory/term_table.h"

enum { TERMS = 5000, TEXT_SIZE = 8 };

/* A term is in the table while its `fields` is 1. */
static void assert_range(const struct term_table *table, struct term *const *terms,
                         const char *text, bool is_exact)
{
    struct term_table_range range = term_table_find(table, text, is_exact);
    const size_t size = strlen(text) + is_exact;
    const char *last = "";
    size_t found = 0, wanted = 0;

    for (const struct term *term = NULL; (term = term_table_next(&range)); found++) {
        assert_true(term->fields == 1 && strncmp(term->text, text, size) == 0);
        assert_true(strcmp(last, term->text) <= 0);
        last = term->text;
    }
    for (size_t i = 0; i < TERMS; i++)
        wanted += terms[i]->fields == 1 && strncmp(terms[i]->text, text, size) == 0;
    assert_int_equal(found, wanted);
}

static void ranges_agree_with_a_scan(void **state)
{
    static const char *const texts[] = {"", "!", "1", "12", "123", "7", "999", "x"};
    static const size_t kept_of_100[] = {0, 100, 50, 3, 90, 0};
    static struct term *terms[TERMS];
    struct term_table table = {0};
    (void)state;

    for (size_t i = 0; i < TERMS; i++) {
        terms[i] = mem_zeroed(1, sizeof(struct term) + TEXT_SIZE);
        (void)snprintf(terms[i]->text, TEXT_SIZE, "%zu", i % 7 ? i * 7919 % 1000 : 7);
    }
    for (size_t round = 0; round < COUNT_OF(kept_of_100); round++) {
        for (size_t i = 0; i < TERMS; i++) {
            const bool is_kept = (i * 31 + i / 100 + round * 17) % 100 < kept_of_100[round];
            if (is_kept != terms[i]->fields)
                (is_kept ? term_table_add : term_table_remove)(&table, terms[i]);
            terms[i]->fields = is_kept;
        }
        for (size_t i = 0; i < 2 * COUNT_OF(texts); i++)
            assert_range(&table, terms, texts[i / 2], i % 2);
    }
    assert_int_equal(table.count, 0);
    term_table_done(&table);
    for (size_t i = 0; i < TERMS; i++)
        free(terms[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(ranges_agree_with_a_scan)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
