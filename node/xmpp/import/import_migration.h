/* SPDX-License-Identifier: Apache-2.0 */
/* One item of a MigrationService call while it is converted to commands. import_rooms.h and
 * import_history.h do the conversion. Everything is in the call's arena. */
#pragma once

#include "admin/users/admin_migration.h"
#include "node/xmpp/import/import_output.h"
#include "replication/read/read_source.h"

struct import_migration {
    struct admin_migration *call;
    struct xep0227_import in; /* collects the commands; its slots last for the whole call */
    size_t source_count;      /* the commands that only store a SourceRow */
};

/* An item without commands is present, unless it is skipped or refused. A refused one may have
 * commands for the part of it that can be stored. */
void import_migration_skip(struct import_migration *m, const char *reason);
void import_migration_refuse(struct import_migration *m, const char *reason);
void import_migration_warn(struct import_migration *m, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* read_source(). Returns NULL after refusing the item. */
Store__SourceRow *import_migration_source(struct import_migration *m, enum keyspace_source kind,
                                          const char *owner, const char *item, size_t capacity);
/* Stores the row with the item's last command if that is the change that follows from it, or
 * else by itself. */
void import_migration_remember(struct import_migration *m, Store__SourceRow *row,
                               bool has_change);

/* The prepared bare JID or domain; NULL if the text is no address. */
char *import_migration_bare(const struct import_migration *m, const char *text);

/* Parses a stanza as a server stored it, and moves it to the namespace jabber:client. NULL if
 * it is malformed. */
struct xml_node *import_migration_stanza(const struct import_migration *m, const char *xml);
