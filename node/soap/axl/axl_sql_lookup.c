/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_sql_lookup.h"

#include <stdlib.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_index.h"

/* For one query; beyond these a copy is cheaper. */
enum { LOOKUP_USERS_MAX = 2000, LOOKUP_VALUES_MAX = 500000 };

struct lookup_table {
    sqlite3_vtab base;
    struct axl_sql_source *source;
    const struct axl_sql_table *table;
};

struct lookup_cursor {
    sqlite3_vtab_cursor base;
    struct axl_sql_rows rows;
    size_t at;
};

static bool lookup_is_integer(struct span column)
{
    return span_is(span_from(column, span_index(column, ' ')), " INT");
}

static uint32_t lookup_fields(const struct axl_sql_table *table, int n)
{
    const struct span column = axl_sql_tables_column(table, n);
    for (const struct axl_sql_key *key = table->keys; n >= 0 && key->column; key++)
        if (span_is(span_first(column, span_index(column, ' ')), key->column))
            return key->fields;
    return 0;
}

/* A plan is 0 for a copy, or twice the column's number from 1, plus 1 for LIKE. SQLite checks
 * the condition again, so the index may find more than it asks for. */
static int lookup_plan(sqlite3_vtab *base, sqlite3_index_info *info)
{
    const struct lookup_table *t = CONTAINER_OF(base, struct lookup_table, base);
    int best = -1;

    info->estimatedCost = 1e9;
    info->estimatedRows = 1000000;
    for (int i = 0; i < info->nConstraint; i++) {
        const struct sqlite3_index_constraint *c = &info->aConstraint[i];
        const bool is_like = c->op == SQLITE_INDEX_CONSTRAINT_LIKE;
        if (!c->usable || !lookup_fields(t->table, c->iColumn) ||
            (is_like ? best >= 0 : c->op != SQLITE_INDEX_CONSTRAINT_EQ) ||
            strcasecmp(sqlite3_vtab_collation(info, i), "RTRIM") == 0)
            continue;
        best = i;
        info->idxNum = 2 * (c->iColumn + 1) + is_like;
        info->estimatedRows = is_like ? 100 : 1;
        info->estimatedCost = 10.0 * (double)info->estimatedRows;
    }
    if (best >= 0)
        info->aConstraintUsage[best].argvIndex = 1;
    return SQLITE_OK;
}

/* Returns false if the index cannot serve this value. */
static bool lookup_condition(const struct axl_sql_table *table, int plan, sqlite3_value *value,
                             struct directory_terms_clause *clause, struct arena *arena)
{
    const uint32_t fields = lookup_fields(table, plan / 2 - 1);
    const bool is_like = plan % 2;

    if (!is_like && lookup_is_integer(axl_sql_tables_column(table, plan / 2 - 1))
            ? sqlite3_value_numeric_type(value) != SQLITE_INTEGER
            : sqlite3_value_type(value) != SQLITE_TEXT)
        return false;
    const struct span text = span_text((const char *)sqlite3_value_text(value));
    if (is_like || fields & (DIRECTORY_TERMS_PHONE | DIRECTORY_TERMS_PAGER))
        return directory_terms_want_like(clause, fields, text, arena);
    directory_terms_want_value(clause, fields, text, true, arena);
    return text.size > 0;
}

static int lookup_filter(sqlite3_vtab_cursor *base, int plan, const char *name, int count,
                         sqlite3_value **values)
{
    struct lookup_cursor *c = CONTAINER_OF(base, struct lookup_cursor, base);
    const struct lookup_table *t = CONTAINER_OF(base->pVtab, struct lookup_table, base);
    struct axl_sql_source *source = t->source;
    struct directory_index_query query = {.without = DIRECTORY_INDEX_REMOTE,
                                          .max = LOOKUP_USERS_MAX};
    struct directory_index_result found;
    (void)name, (void)count;

    arena_reset(&c->rows.arena);
    c->at = c->rows.count = 0;
    if (plan && sqlite3_value_type(values[0]) == SQLITE_NULL)
        return SQLITE_OK;
    if (plan && lookup_condition(t->table, plan, values[0], query.clauses, &c->rows.arena)) {
        if (directory_index_search(source->view, &query, &c->rows.arena, &found) < 0)
            return SQLITE_IOERR;
        source->lookups += found.total ? found.total : 1;
        c->rows.max = LOOKUP_VALUES_MAX;
        const int rc =
            source->lookups > LOOKUP_USERS_MAX
                ? SQLITE_FULL
                : axl_sql_tables_read(t->table, source, found.addresses, found.count, &c->rows);
        if (rc != SQLITE_FULL)
            return rc;
    }
    source->copied |= 1U << (t->table - axl_sql_tables);
    return SQLITE_ABORT;
}

static int lookup_next(sqlite3_vtab_cursor *base)
{
    struct lookup_cursor *c = CONTAINER_OF(base, struct lookup_cursor, base);
    c->at += c->rows.width;
    return SQLITE_OK;
}

static int lookup_is_at_end(sqlite3_vtab_cursor *base)
{
    const struct lookup_cursor *c = CONTAINER_OF(base, struct lookup_cursor, base);
    return c->at >= c->rows.count;
}

static int lookup_value(sqlite3_vtab_cursor *base, sqlite3_context *context, int n)
{
    const struct lookup_cursor *c = CONTAINER_OF(base, struct lookup_cursor, base);
    const struct lookup_table *t = CONTAINER_OF(base->pVtab, struct lookup_table, base);
    const char *text = c->rows.values[c->at + (size_t)n];

    if (text && lookup_is_integer(axl_sql_tables_column(t->table, n)))
        sqlite3_result_int64(context, strtoll(text, NULL, 10));
    else
        sqlite3_result_text(context, text, -1, SQLITE_TRANSIENT);
    return SQLITE_OK;
}

/* Only a copy numbers its rows. SQLite also asks for these to merge the lookups of an OR. */
static int lookup_row_id(sqlite3_vtab_cursor *base, sqlite3_int64 *ret_id)
{
    const struct lookup_table *t = CONTAINER_OF(base->pVtab, struct lookup_table, base);
    *ret_id = 0;
    t->source->copied |= 1U << (t->table - axl_sql_tables);
    return SQLITE_ABORT;
}

static int lookup_open_cursor(sqlite3_vtab *table, sqlite3_vtab_cursor **ret_cursor)
{
    struct lookup_cursor *c = mem_zeroed(1, sizeof(*c));
    (void)table;
    *ret_cursor = &c->base;
    return SQLITE_OK;
}

static int lookup_close_cursor(sqlite3_vtab_cursor *base)
{
    struct lookup_cursor *c = CONTAINER_OF(base, struct lookup_cursor, base);
    arena_done(&c->rows.arena);
    free(c->rows.values);
    free(c);
    return SQLITE_OK;
}

/* arguments[2] is the table's name. */
static int lookup_new_table(sqlite3 *db, void *source, int count, const char *const *arguments,
                            sqlite3_vtab **ret_table, char **ret_error)
{
    CLEANUP(strbuf_done) struct strbuf sql = {0};
    const struct axl_sql_table *table = axl_sql_tables;
    (void)count, (void)ret_error;

    while (table->name && strcmp(table->name, arguments[2]) != 0)
        table++;
    if (!table->name)
        return SQLITE_ERROR;
    strbuf_printf(&sql, "CREATE TABLE t (%s)", table->columns);
    const int rc = sqlite3_declare_vtab(db, sql.data);
    if (rc != SQLITE_OK)
        return rc;
    struct lookup_table *t = mem_zeroed(1, sizeof(*t));
    t->source = source;
    t->table = table;
    *ret_table = &t->base;
    return SQLITE_OK;
}

static int lookup_free_table(sqlite3_vtab *table)
{
    free(CONTAINER_OF(table, struct lookup_table, base));
    return SQLITE_OK;
}

/* It makes SQLite ask the authorizer, which refuses a change with the usual message. */
static int lookup_update(sqlite3_vtab *table, int count, sqlite3_value **values,
                         sqlite3_int64 *ret_id)
{
    (void)table, (void)count, (void)values;
    *ret_id = 0;
    return SQLITE_READONLY;
}

int axl_sql_lookup_create(sqlite3 *db, struct axl_sql_source *source)
{
    static const sqlite3_module module = {
        .xCreate = lookup_new_table,
        .xConnect = lookup_new_table,
        .xBestIndex = lookup_plan,
        .xDisconnect = lookup_free_table,
        .xDestroy = lookup_free_table,
        .xOpen = lookup_open_cursor,
        .xClose = lookup_close_cursor,
        .xFilter = lookup_filter,
        .xNext = lookup_next,
        .xEof = lookup_is_at_end,
        .xColumn = lookup_value,
        .xRowid = lookup_row_id,
        .xUpdate = lookup_update,
    };
    CLEANUP(strbuf_done) struct strbuf sql = {0};

    for (unsigned i = 0; axl_sql_tables[i].name; i++) {
        const struct axl_sql_table *t = &axl_sql_tables[i];
        if (!t->keys)
            source->copied |= 1U << i;
        if (source->copied & 1U << i)
            strbuf_printf(&sql, "CREATE TABLE \"%s\" (%s);", t->name, t->columns);
        else
            strbuf_printf(&sql, "CREATE VIRTUAL TABLE \"%s\" USING lookup;", t->name);
    }
    source->lookups = 0;
    const int rc = sqlite3_create_module(db, "lookup", &module, source);
    return rc == SQLITE_OK ? sqlite3_exec(db, sql.data, NULL, NULL, NULL) : rc;
}
