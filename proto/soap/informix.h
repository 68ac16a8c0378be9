/* SPDX-License-Identifier: Apache-2.0 */
/* Rewrites a query in Informix's SQL, the dialect of AXL's executeSQLQuery, for SQLite:
 *
 *     SELECT SKIP n FIRST m, also in a subquery    LIMIT m OFFSET n
 *     "text"                                       'text'
 *     UNIQUE, MATCHES                              DISTINCT, GLOB
 *     value::type, value[first,last]               CAST(), substr()
 *     WHERE flag, flag = TRUE                      flag = 't'
 *     FROM a, OUTER b WHERE ...                    LEFT JOIN with the conditions that name b
 *     informix.table; an alias such as Group       table; a quoted name
 *
 * Anything else is copied, so SQLite reports it. The result is not trusted more than the query.
 * Time grows with the square of the query's size at worst; memory has a limit.
 * Pure; threads: any. */
#pragma once

#include "base/util/arena.h"
#include "base/util/span.h"

/* Names are compared without regard to case. */
struct informix_schema {
    bool (*has_column)(struct span table, struct span column);
    bool (*is_flag)(struct span column); /* its values are 't' and 'f' */
};

/* Returns the new query, in the arena; or NULL and a constant sentence. */
const char *informix_translate(const char *query, const struct informix_schema *schema,
                               struct arena *arena, const char **ret_error);
