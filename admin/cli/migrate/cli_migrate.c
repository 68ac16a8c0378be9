/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/cli_migrate.h"

#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/core/cli_table_file.h"
#include "admin/cli/migrate/export_parts.h"
#include "admin/cli/migrate/migration.h"
#include "admin/cli/migrate/migration_database.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"

/* In the order in which they run. A file goes to the last part that accepts it. */
static const struct migration_part migrate_parts[] = {
    {export_parts_is_export, export_parts_run_export},
    {export_parts_is_contact_list, export_parts_run_contact_lists},
    {migration_database_accepts, migration_database_run},
};
enum { MIGRATE_PARTS = COUNT_OF(migrate_parts) };

static const struct cli_flag cli_migrate_flags[] = {
    {"as-of", "TIME",
     "When the files were dumped, as in 2027-03-01T18:00:00Z; required after the first run.",
     NULL},
    {"not-moved", NULL,
     "Mark the export's users as not moved, so that messages to them bounce.", NULL},
    {"dry-run", NULL, "Check the files and report the result; change nothing.", NULL},
    {"report", "FILE", "Write each skipped or refused item to a new file, as JSON Lines.",
     NULL},
    CLI_TABLE_FILE_ENCODING,
    {0}};

struct migrate_files {
    struct arena arena;
    char **paths[MIGRATE_PARTS];
    size_t counts[MIGRATE_PARTS];
};

/* Returns false if no part accepts the file. */
static bool migrate_add_file(struct migrate_files *files, const char *path)
{
    for (size_t i = MIGRATE_PARTS; i-- > 0;) {
        if (!migrate_parts[i].accepts(path))
            continue;
        files->paths[i] =
            (char **)mem_resized((void *)files->paths[i], files->counts[i] + 1, sizeof(char *));
        files->paths[i][files->counts[i]++] = arena_text(&files->arena, span_text(path));
        return true;
    }
    return false;
}

static void migrate_add_folder(struct migration *m, struct migrate_files *files,
                               const char *folder)
{
    struct dirent **entries = NULL;
    bool has_files = false;
    const int count = scandir(folder, &entries, NULL, alphasort);
    if (count < 0)
        migration_fail(m, (struct migration_place){folder, 0}, strerror(errno));
    for (int i = 0; i < count; i++) {
        CLEANUP(strbuf_done) struct strbuf path = {0};
        const bool is_hidden = entries[i]->d_name[0] == '.';
        struct stat status;
        strbuf_printf(&path, "%s/%s", folder, entries[i]->d_name);
        free(entries[i]);
        const struct migration_place at = {path.data, 0};
        if (is_hidden)
            continue;
        if (stat(path.data, &status) != 0 || access(path.data, R_OK) != 0)
            migration_fail(m, at, strerror(errno));
        else if (!S_ISREG(status.st_mode))
            migration_skip(m, "files", at, "", "folders inside a folder are not read");
        else if (migrate_add_file(files, path.data))
            has_files = true;
        else
            migration_skip(m, "files", at, "", "the migration does not use this file");
    }
    free((void *)entries);
    if (!has_files)
        migration_fail(m, (struct migration_place){folder, 0},
                       "the folder has no export, contact list or database dump");
}

static void migrate_add(struct migration *m, struct migrate_files *files, const char *path)
{
    const struct migration_place at = {path, 0};
    struct stat status;
    if (stat(path, &status) != 0 || access(path, R_OK) != 0)
        migration_fail(m, at, strerror(errno));
    else if (S_ISDIR(status.st_mode))
        migrate_add_folder(m, files, path);
    else if (!S_ISREG(status.st_mode))
        migration_fail(m, at, "not a regular file");
    else if (!migrate_add_file(files, path))
        migration_fail(m, at,
                       "not an export, a contact list or a database dump; the name of a dump "
                       "begins with its table's, as in tc_rooms.csv");
}

static int cli_migrate_cisco(struct cli_command *command)
{
    struct migration m;
    struct migrate_files files = {0};
    migration_begin(&m, command);
    for (size_t i = 0; i < command->arg_count && m.exit_code == CLI_EXIT_OK; i++)
        migrate_add(&m, &files, command->args[i]);
    for (size_t i = 0; i < MIGRATE_PARTS; i++) {
        if (files.counts[i] > 0 && m.exit_code == CLI_EXIT_OK)
            migrate_parts[i].run(&m, files.paths[i], files.counts[i]);
        free((void *)files.paths[i]);
    }
    arena_done(&files.arena);
    return migration_end(&m);
}

static const struct cli_verb migrate_verbs[] = {
    {"migrate", "cisco", "FILE|FOLDER... [--as-of TIME] [--dry-run] [--report FILE]",
     "Import users, contacts, rooms and history from Cisco IM and Presence.", 0, 1,
     CLI_ARGS_MAX, .run = cli_migrate_cisco, .flags = cli_migrate_flags},
};

const struct cli_verb_table cli_migrate_verbs = CLI_VERBS(migrate_verbs);
