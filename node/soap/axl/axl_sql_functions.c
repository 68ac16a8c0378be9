/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_sql_functions.h"

#include <string.h>

#include "base/util/macros.h"
#include "base/util/utc_time.h"

static const char *function_text(sqlite3_value *value)
{
    return (const char *)sqlite3_value_text(value);
}

static void function_nvl(sqlite3_context *context, int count, sqlite3_value **values)
{
    (void)count;
    sqlite3_result_value(context, values[sqlite3_value_type(values[0]) == SQLITE_NULL]);
}

static bool function_is_same(const char *value, const char *other)
{
    const bool is_flag = strcmp(value, "t") == 0 || strcmp(value, "f") == 0;
    return (is_flag ? sqlite3_stricmp(value, other) : strcmp(value, other)) == 0;
}

/* DECODE(value, when, then, ..., [else]). Here NULL equals NULL, and 1 equals '1'. */
static void function_decode(sqlite3_context *context, int count, sqlite3_value **values)
{
    int i = 1;

    if (count < 3) {
        sqlite3_result_error(context, "DECODE needs at least three arguments", -1);
        return;
    }
    for (const char *value = function_text(values[0]); i + 1 < count; i += 2) {
        const char *when = function_text(values[i]);
        if (value && when ? function_is_same(value, when) : value == when) {
            sqlite3_result_value(context, values[i + 1]);
            return;
        }
    }
    if (i < count)
        sqlite3_result_value(context, values[i]);
}

static void function_to_char(sqlite3_context *context, int count, sqlite3_value **values)
{
    (void)count;
    sqlite3_result_text(context, function_text(values[0]), -1, SQLITE_TRANSIENT);
}

static void function_dbinfo(sqlite3_context *context, int count, sqlite3_value **values)
{
    const bool is_null = sqlite3_value_type(values[1]) == SQLITE_NULL;
    const int64_t seconds = sqlite3_value_int64(values[1]);
    char text[UTC_TIME_SIZE];
    (void)count;

    if (sqlite3_stricmp(function_text(values[0]), "utc_to_datetime") != 0)
        sqlite3_result_error(context, "DBINFO supports only 'utc_to_datetime'", -1);
    else if (!is_null && utc_time_format_s(seconds, UTC_TIME_SQL, text)[0])
        sqlite3_result_text(context, text, -1, SQLITE_TRANSIENT);
}

int axl_sql_functions_install(sqlite3 *db)
{
    static const struct {
        const char *name;
        int count; /* of arguments; -1: any */
        void (*call)(sqlite3_context *context, int count, sqlite3_value **values);
    } functions[] = {{"nvl", 2, function_nvl},
                     {"decode", -1, function_decode},
                     {"to_char", 1, function_to_char},
                     {"dbinfo", 2, function_dbinfo}};
    int rc = SQLITE_OK;

    for (size_t i = 0; rc == SQLITE_OK && i < COUNT_OF(functions); i++)
        rc = sqlite3_create_function(db, functions[i].name, functions[i].count,
                                     SQLITE_UTF8 | SQLITE_DETERMINISTIC, NULL,
                                     functions[i].call, NULL, NULL);
    return rc;
}
