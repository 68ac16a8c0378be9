/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "proto/soap/informix.h"

static bool has_column(struct span table, struct span column)
{
    return span_is(table, "b") && span_is(column, "of_b");
}

static bool is_flag(struct span column)
{
    return span_is(column, "flag");
}

static const struct informix_schema schema = {has_column, is_flag};

static const char *without_spaces(const char *text, struct arena *arena)
{
    char *copy = arena_zeroed(arena, strlen(text) + 1);
    for (char *to = copy; *text; text++)
        if (*text != ' ')
            *to++ = *text;
    return copy;
}

static void queries_are_translated(void **state)
{
    static const char *const rows[][2] = {
        {"select \"a'b\"\"\", 'unique -- x'", "select 'a''b\"', 'unique -- x'"},
        {"select {c} a /* ' */ from t -- first", "select a from t"},
        {"select skip 2 first 1 a from t;", "SELECT a from t LIMIT 1 OFFSET 2;"},
        {"select skip 2 a from t", "SELECT a from t LIMIT -1 OFFSET 2"},
        {"select * from (select first 3 a from t order by a) x",
         "select * from (SELECT a from t order by a LIMIT 3 OFFSET 0) x"},
        {"select first, skip from t", "select first, skip from t"},
        {"select count(unique a) from informix.t", "select count(DISTINCT a) from t"},
        {"where a matches 'x\\*[a-c]*'", "where a GLOB 'x[*][a-c]*'"},
        {"select t.a::int + f(b)::varchar(3)::int",
         "select CAST(t.a AS INTEGER) + CAST(substr(f(b), 1, 3) AS INTEGER)"},
        {"select (a + 1)::lvarchar", "select CAST((a + 1) AS TEXT)"},
        {"select a[2,4], a[1]", "select substr(a, 2, 4 + 1 - 2), substr(a, 1, 1 + 1 - 1)"},
        {"select g.name Group from g group by 1", "select g.name `Group` from g group by 1"},
        {"select flag where not t.flag and (flag or flag = TRUE)",
         "select flag where not t.flag = 't' and (flag = 't' or flag = 't')"},
        {"where (flag) = 'f' and lower(flag) = 't' and flag is null",
         "where (flag) = 'f' and lower(flag) = 't' and flag is null"},
        {"select 1 from a, outer b x where a.k = x.k and a.n between 1 and 2 and of_b = 3",
         "select 1 from a LEFT JOIN b x ON 1 AND (a.k = x.k) AND (of_b = 3) "
         "where 1 and a.n between 1 and 2 and 1"},
        {"select 1 from a, outer (b) where a.k = b.k or a.n = 1 order by 1",
         "select 1 from a LEFT JOIN b ON 1 AND (a.k = b.k or a.n = 1) where 1 order by 1"},
        {"select 1 from a, outer b where ((a.k = b.k and a.n = 1) and (a.m = 2 or b.m = 3)) "
         "and 4",
         "select 1 from a LEFT JOIN b ON 1 AND (a.k = b.k) AND (a.m = 2 or b.m = 3) "
         "where ((1 and a.n = 1) and (1)) and 4"},
        {"where a.x::boolean and 1", "where (a.x COLLATE NOCASE) = 't' and 1"},
        {"select 1 from a left outer join b on k", "select 1 from a left outer join b on k"},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const char *error = NULL;
        const char *sql = informix_translate(rows[i][0], &schema, &arena, &error);
        assert_null(error);
        assert_string_equal(without_spaces(sql, &arena), without_spaces(rows[i][1], &arena));
    }
}

static void errors_name_their_cause(void **state)
{
    static const char *const rows[][2] = {
        {"select 'a", "no end"},
        {"select (a", "parentheses"},
        {"select a)", "parentheses"},
        {"select a::datetime", "cast"},
        {"select a::", "cast"},
        {"select a[b]", "substring"},
        {"select 1 from a, outer (b, c)", "one table"},
        {"select 1 from a, outer", "one table"},
        {"select 1 from outer b", "follow another"},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const char *error = NULL;
        assert_null(informix_translate(rows[i][0], &schema, &arena, &error));
        assert_non_null(strstr(error, rows[i][1]));
    }
}

static void memory_is_limited(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf query = {0};
    const char *error = NULL;
    (void)state;

    strbuf_add_text(&query, "select a");
    for (size_t i = 0; i < 5000; i++)
        strbuf_add_text(&query, "[1]");
    assert_null(informix_translate(query.data, &schema, &arena, &error));
    assert_string_equal(error, "the query is too complex");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(queries_are_translated),
        cmocka_unit_test(errors_name_their_cause),
        cmocka_unit_test(memory_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
