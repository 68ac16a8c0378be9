/* SPDX-License-Identifier: Apache-2.0 */
/* Informix's functions that SQLite lacks: NVL, DECODE, TO_CHAR of one value, and
 * DBINFO('utc_to_datetime', seconds). Threads: any. */
#pragma once

#include <sqlite3.h>

/* Returns an SQLite result code. */
int axl_sql_functions_install(sqlite3 *db);
