/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a query in Informix's SQL. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "node/soap/axl/axl_sql_tables.h"
#include "proto/soap/informix.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct informix_schema schema = {axl_sql_tables_has_column, axl_sql_tables_is_flag};
    const char *error = NULL;
    const char *sql =
        informix_translate(arena_text(&arena, span_of(data, size)), &schema, &arena, &error);

    if (!sql == !error)
        abort();
    return 0;
}
