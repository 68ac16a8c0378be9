/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_source.h"

#include "replication/read/read_source.h"

static void source_put(struct apply *a, const Store__SourceRow *given)
{
    Store__SourceRow row = *given;

    row.key = (ProtobufCBinaryData){0};
    if (given->key.len > 0 && given->key.data[0] == KEYSPACE_SOURCE_IMPORTED)
        row.as_of_us = a->stamp_us;
    read_source_key(&a->key, a->group, given);
    apply_put(a, KEYSPACE_MENTIONS, &row.base);
}

void apply_source_store(struct apply *a, const Store__Command *c)
{
    const bool has_ops = c->body_case == STORE__COMMAND__BODY_OBJECT_CHANGE;

    for (size_t i = 0; i < c->n_sources; i++)
        if (a->result->outcome == STORE__RESULT__OUTCOME__DONE)
            source_put(a, c->sources[i]);
    for (size_t i = 0; has_ops && i < MIN(c->object_change->n_ops, a->result->n_rows); i++)
        if (c->object_change->ops[i]->source &&
            a->result->rows[i] == STORE__RESULT__OUTCOME__DONE)
            source_put(a, c->object_change->ops[i]->source);
}
