/* SPDX-License-Identifier: Apache-2.0 */
/* MigrationService: the rooms and the history of another server.
 *
 * The node converts each item to commands (admin_hooks.convert_migrated), while those of the
 * earlier items are being replicated. Threads: the admin loop. */
#pragma once

#include "base/util/arena.h"
#include "base/util/hashmap.h"
#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/migration.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;
struct xml_document_parser;

/* When the live messages of archives begin. The hook fills it. */
struct admin_migration_starts {
    struct hashmap times; /* by owner */
    struct arena arena;
};

/* The state of one call. */
struct admin_migration {
    struct arena *arena;
    const struct statedb_view *view;
    const char *domain; /* the cluster's default domain */
    uint64_t now_us;
    uint64_t as_of_us; /* the dump's date */
    bool has_archive;  /* the settings archive.enabled and archive.days */
    uint32_t archive_days;
    bool is_dry_run;
    struct admin_migration_starts *starts; /* kept from call to call */

    /* For the hook; they last as long as the call. */
    struct xml_document_parser *parser;
    struct hashmap seen;
    uint64_t last_us;

    /* The current item: a MigratedRoom, MigratedMemberList, MigratedMember or MigratedMessage.
     */
    const ProtobufCMessage *item;
    Admin__MigrationResult *result; /* initialized; the hook fills it in */
    Store__Command **commands;      /* output, in the arena */
    size_t command_count;
};

extern const struct services_module admin_migration_module;
