/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the rows of dumps to MigrationService in batches, and reports their results. */
#pragma once

#include "admin/cli/migrate/dump_file.h"
#include "presenced/admin/v1/migration.pb-c.h"

struct migration_batch;

struct migration_batch *migration_batch_new(struct migration *m);
void migration_batch_free(struct migration_batch *b);

/* Adds a copy of a MigratedRoom, MigratedMemberList, MigratedMember or MigratedMessage that was
 * made of the file's current row. Call migration_batch_send() before adding another of these
 * types. */
void migration_batch_add(struct migration_batch *b, const struct dump_file *f,
                         const ProtobufCMessage *item);
void migration_batch_send(struct migration_batch *b);

/* Whether this is a dry run that would have created the user or room of this address. */
bool migration_batch_is_planned(const struct migration_batch *b, struct span address);

/* Asks where messages are stored already (MigrationBatch.probes). Returns NULL after an error.
 * The answer is valid until a batch is sent. */
Admin__MigrationResults *migration_batch_probe(struct migration_batch *b, uint64_t *pairs,
                                               size_t count);
