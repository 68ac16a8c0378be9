/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_sql_row.h"

#include "base/sys/monoclock.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_terms.h"
#include "cluster/services/object/object_store.h"
#include "node/soap/axl/axl_call.h"
#include "proto/rpc/object/object_value.h"

static int sql_keep(struct axl_sql_rows *rows, const char *const *values, size_t count)
{
    if (rows->count + count > rows->max)
        return SQLITE_FULL;
    if (rows->count + count > rows->capacity) {
        rows->capacity = 2 * (rows->count + count);
        rows->values = mem_resized(rows->values, rows->capacity, sizeof(*rows->values));
    }
    rows->width = count;
    for (size_t i = 0; i < count; i++)
        rows->values[rows->count++] =
            values[i] ? arena_text(&rows->arena, span_text(values[i])) : NULL;
    return SQLITE_OK;
}

static int sql_copy(sqlite3_stmt *insert, const char *const *values, size_t count)
{
    for (size_t i = 0; i < count; i++)
        (void)sqlite3_bind_text(insert, (int)i + 1, values[i], -1, SQLITE_STATIC);
    (void)sqlite3_step(insert);
    return sqlite3_reset(insert);
}

bool axl_sql_row_insert(struct axl_sql_loader *l, const char *const *values, size_t count)
{
    const int rc =
        l->rows ? sql_keep(l->rows, values, count) : sql_copy(l->insert, values, count);
    arena_reset(&l->row_arena);
    if (l->rc == SQLITE_OK)
        l->rc = monoclock_ms() > l->source->deadline_ms ? SQLITE_INTERRUPT : rc;
    return l->rc == SQLITE_OK;
}

const char *axl_sql_row_flag(bool value)
{
    return value ? "t" : "f";
}

const char *axl_sql_row_number(struct axl_sql_loader *l, uint64_t value)
{
    return decimal_text(&l->row_arena, value).ptr;
}

const char *axl_sql_row_derived_number(struct axl_sql_loader *l, const char *owner,
                                       struct span name)
{
    return axl_sql_row_number(l, directory_terms_row_number(owner, name));
}

const char *axl_sql_row_derived_key(struct axl_sql_loader *l, const char *type,
                                    const char *name)
{
    return name[0] ? axl_call_derive_uuid(&l->row_arena, type, name) : NULL;
}

const char *axl_sql_row_foreign_key(struct axl_sql_loader *l, const struct object_kind *kind,
                                    const char *name)
{
    void *object = NULL;
    if (!name[0] ||
        object_store_read(l->source->view, kind, span_text(name), &l->row_arena, &object) != 1)
        return NULL;
    return *object_value_uuid(object);
}

/* EnterpriseWideData is node 1. */
const char *axl_sql_row_node_number(struct axl_sql_loader *l, const struct topology_node *node)
{
    return node ? axl_sql_row_number(l, (uint64_t)(node - l->topology.nodes) + 2) : NULL;
}
