/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_sql_guard.h"

#include "base/sys/monoclock.h"
#include "base/util/macros.h"
#include "base/util/mem.h"

enum { GUARD_TRIM_MAX = 256 /* bytes of the characters to trim */ };

static const struct guard_function {
    const char *name;
    int count; /* of arguments */
    bool is_trim;
    const char *sql;
} guard_functions[] = {
    {"trim", 2, true, "SELECT trim(?, ?)"},
    {"ltrim", 2, true, "SELECT ltrim(?, ?)"},
    {"rtrim", 2, true, "SELECT rtrim(?, ?)"},
    {"instr", 2, false, "SELECT instr(?, ?)"},
    {"replace", 3, false, "SELECT replace(?, ?, ?)"},
    {"like", 2, false, "SELECT like(?, ?)"},
    {"like", 3, false, "SELECT like(?, ?, ?)"},
    {"glob", 2, false, "SELECT glob(?, ?)"},
    {"json_patch", 2, false, "SELECT json_patch(?, ?)"},
};

/* The built-in function runs in a second connection, where it is not replaced. */
struct guard {
    const struct guard_function *function;
    uint64_t deadline_ms;
    sqlite3 *db;
    sqlite3_stmt *statement;
};

static int guard_prepare(struct guard *g, sqlite3 *outer)
{
    static const int limits[] = {SQLITE_LIMIT_LENGTH, SQLITE_LIMIT_LIKE_PATTERN_LENGTH};
    const int rc = g->db ? SQLITE_MISUSE : sqlite3_open(":memory:", &g->db);

    if (rc != SQLITE_OK)
        return rc;
    for (size_t i = 0; i < COUNT_OF(limits); i++)
        (void)sqlite3_limit(g->db, limits[i], sqlite3_limit(outer, limits[i], -1));
    return sqlite3_prepare_v2(g->db, g->function->sql, -1, &g->statement, NULL);
}

static void guard_call(sqlite3_context *context, int count, sqlite3_value **values)
{
    struct guard *g = sqlite3_user_data(context);

    if (monoclock_ms() > g->deadline_ms) {
        sqlite3_result_error_code(context, SQLITE_INTERRUPT);
        return;
    }
    if (g->function->is_trim && sqlite3_value_bytes(values[1]) > GUARD_TRIM_MAX) {
        sqlite3_result_error(context, "the characters to trim are longer than 256 bytes", -1);
        return;
    }
    int rc = g->statement ? SQLITE_OK : guard_prepare(g, sqlite3_context_db_handle(context));
    for (int i = 0; rc == SQLITE_OK && i < count; i++)
        rc = sqlite3_bind_value(g->statement, i + 1, values[i]);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(g->statement);
    if (rc == SQLITE_ROW) {
        sqlite3_result_value(context, sqlite3_column_value(g->statement, 0));
    } else {
        sqlite3_result_error(context, sqlite3_errmsg(g->db), -1);
        sqlite3_result_error_code(context, rc);
    }
    (void)sqlite3_reset(g->statement);
}

static void guard_free(void *arg)
{
    struct guard *g = arg;
    (void)sqlite3_finalize(g->statement);
    (void)sqlite3_close(g->db);
    free(g);
}

int axl_sql_guard_install(sqlite3 *db, uint64_t deadline_ms)
{
    int rc = SQLITE_OK;
    for (size_t i = 0; rc == SQLITE_OK && i < COUNT_OF(guard_functions); i++) {
        struct guard *g = mem_zeroed(1, sizeof(*g));
        g->function = &guard_functions[i];
        g->deadline_ms = deadline_ms;
        rc = sqlite3_create_function_v2(db, g->function->name, g->function->count,
                                        SQLITE_UTF8 | SQLITE_DETERMINISTIC, g, guard_call, NULL,
                                        NULL, guard_free);
    }
    return rc;
}
