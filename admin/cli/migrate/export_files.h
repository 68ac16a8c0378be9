/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the tables of Unified CM's export (Bulk Administration > Import/Export) among files and
 * in TAR archives, which may be compressed with gzip.
 *
 * A table is known by its file name, in any folder and case. A member of an archive is copied
 * to an unnamed temporary file; its path is never used on disk. */
#pragma once

#include "admin/cli/migrate/migration.h"

/* In the order of their import. */
enum export_files_table {
    EXPORT_FILES_SERVICES,
    EXPORT_FILES_PROFILES,
    EXPORT_FILES_TEMPLATES,
    EXPORT_FILES_LDAP_SYSTEM,
    EXPORT_FILES_LDAP_FILTERS,
    EXPORT_FILES_LDAP_DIRECTORIES,
    EXPORT_FILES_LDAP_AUTHENTICATION,
    EXPORT_FILES_USERS,
    EXPORT_FILES_NONE,
};

struct export_files_entry {
    struct export_files_entry *next;
    enum export_files_table table;
    const char *name; /* "export.tar:enduser.csv" for a member */
    FILE *file;
};

struct export_files {
    struct export_files_entry *first;
    struct arena arena;
};

/* The table that a path names: enduser.csv, also with a suffix as in enduser-2.csv. */
enum export_files_table export_files_table_of(const char *path);

bool export_files_is_archive(const char *path);

/* Each may stop the migration. */
void export_files_add(struct export_files *files, struct migration *m, const char *path,
                      enum export_files_table table);
void export_files_add_archive(struct export_files *files, struct migration *m,
                              const char *path);

void export_files_done(struct export_files *files);
