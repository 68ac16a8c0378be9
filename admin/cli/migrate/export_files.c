/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/export_files.h"

#include <archive.h>
#include <archive_entry.h>
#include <ctype.h>
#include <errno.h>
#include <strings.h>

#include "base/util/cleanup.h"

enum { FILES_MEMBERS_MAX = 10000, FILES_MAGIC_AT = 257, FILES_BLOCK = 65536 };
static constexpr int64_t FILES_UNPACKED_MAX = INT64_C(2) << 30;

static const char *const files_names[EXPORT_FILES_NONE] = {
    "ucservice",        "serviceprofile", "fgt",      "ldapsystem",
    "ldapcustomfilter", "ldapdir",        "ldapauth", "enduser",
};

static bool files_has_suffix(const char *path, const char *suffix)
{
    const size_t size = strlen(path), suffix_size = strlen(suffix);
    return size >= suffix_size && strcasecmp(path + size - suffix_size, suffix) == 0;
}

enum export_files_table export_files_table_of(const char *path)
{
    const char *name = path + strlen(path);
    while (name > path && name[-1] != '/' && name[-1] != '\\')
        name--;
    for (size_t i = 0; i < EXPORT_FILES_NONE; i++) {
        const size_t size = strlen(files_names[i]);
        if (strncasecmp(name, files_names[i], size) == 0 && !isalpha((uint8_t)name[size]) &&
            files_has_suffix(name, ".csv"))
            return (enum export_files_table)i;
    }
    return EXPORT_FILES_NONE;
}

bool export_files_is_archive(const char *path)
{
    char start[FILES_MAGIC_AT + 5] = {0};
    FILE *file = fopen(path, "re");
    const size_t size = file ? fread(start, 1, sizeof(start), file) : 0;
    if (file)
        (void)fclose(file);
    return files_has_suffix(path, ".tar") || files_has_suffix(path, ".tar.gz") ||
           files_has_suffix(path, ".tgz") ||
           (size == sizeof(start) && memchr(start, '\0', FILES_MAGIC_AT) &&
            memcmp(start + FILES_MAGIC_AT, "ustar", 5) == 0);
}

static void files_append(struct export_files *files, enum export_files_table table,
                         const char *name, FILE *file)
{
    struct export_files_entry **last = &files->first;
    while (*last)
        last = &(*last)->next;
    *last = arena_zeroed(&files->arena, sizeof(**last));
    **last = (struct export_files_entry){
        .table = table, .name = arena_text(&files->arena, span_text(name)), .file = file};
}

void export_files_add(struct export_files *files, struct migration *m, const char *path,
                      enum export_files_table table)
{
    FILE *file = fopen(path, "re");
    if (file)
        files_append(files, table, path, file);
    else
        migration_fail(m, (struct migration_place){path, 0}, strerror(errno));
}

struct files_walk {
    struct export_files *files;
    struct migration *m;
    const char *path;
    struct archive *archive;
    int64_t unpacked; /* bytes, by the members' headers */
    size_t members;
    bool has_table[EXPORT_FILES_NONE], has_any;
};

static void files_fail_archive(struct files_walk *w, const char *name)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *cause = archive_error_string(w->archive);
    strbuf_printf(&text, "not a complete TAR archive: %s", cause ? cause : "it ends early");
    migration_fail(w->m, (struct migration_place){name, 0}, text.data);
}

static void files_copy_member(struct files_walk *w, enum export_files_table table,
                              const char *name)
{
    const struct migration_place at = {name, 0};
    char block[FILES_BLOCK];
    la_ssize_t size = 0;
    FILE *copy = tmpfile();
    if (!copy) {
        migration_fail(w->m, at, strerror(errno));
        return;
    }
    files_append(w->files, table, name, copy);
    while (!ferror(copy) && (size = archive_read_data(w->archive, block, sizeof(block))) > 0)
        (void)fwrite(block, 1, (size_t)size, copy);
    if (size < 0)
        files_fail_archive(w, name);
    else if (ferror(copy) || fflush(copy) != 0)
        migration_fail(w->m, at, "it cannot be unpacked, because /tmp is full");
}

static void files_take_member(struct files_walk *w, struct archive_entry *entry)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    const char *path = archive_entry_pathname(entry) ? archive_entry_pathname(entry) : "";
    const enum export_files_table table = export_files_table_of(path);
    const int64_t size = archive_entry_size(entry);
    strbuf_printf(&name, "%s:%.200s", w->path, path);
    const struct migration_place at = {name.data, 0};
    if (size < 0 || size > FILES_UNPACKED_MAX - w->unpacked ||
        archive_filter_bytes(w->archive, 0) > FILES_UNPACKED_MAX ||
        ++w->members > FILES_MEMBERS_MAX) {
        migration_fail(w->m, at,
                       "the archive unpacks to more than 2 GiB or 10000 files; export only the "
                       "items that the migration uses");
        return;
    }
    w->unpacked += size;
    if (archive_entry_filetype(entry) == AE_IFDIR)
        return;
    if (table == EXPORT_FILES_NONE) {
        migration_skip(w->m, "files", at, "", "the migration does not use this file");
    } else if (archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry)) {
        migration_fail(w->m, at, "not a regular file");
    } else if (w->has_table[table]) {
        migration_fail(w->m, at, "the archive has this table twice; give one export at a time");
    } else {
        w->has_table[table] = w->has_any = true;
        files_copy_member(w, table, name.data);
    }
}

void export_files_add_archive(struct export_files *files, struct migration *m, const char *path)
{
    struct files_walk w = {.files = files, .m = m, .path = path, .archive = archive_read_new()};
    struct archive_entry *entry = NULL;
    if (!w.archive) {
        migration_fail(m, (struct migration_place){path, 0}, strerror(ENOMEM));
        return;
    }
    (void)archive_read_support_format_tar(w.archive);
    (void)archive_read_support_filter_gzip(w.archive);
    int rc = archive_read_open_filename(w.archive, path, FILES_BLOCK);
    while (m->exit_code == CLI_EXIT_OK && (rc == ARCHIVE_OK || rc == ARCHIVE_WARN)) {
        rc = archive_read_next_header(w.archive, &entry);
        if (rc == ARCHIVE_OK || rc == ARCHIVE_WARN) /* such as a name in another encoding */
            files_take_member(&w, entry);
    }
    if (m->exit_code == CLI_EXIT_OK && rc != ARCHIVE_EOF)
        files_fail_archive(&w, path);
    if (!w.has_any)
        migration_fail(
            m, (struct migration_place){path, 0},
            "the archive has none of enduser.csv, ucservice.csv, serviceprofile.csv, "
            "fgt.csv and the LDAP files");
    (void)archive_read_free(w.archive);
}

void export_files_done(struct export_files *files)
{
    for (struct export_files_entry *entry = files->first; entry; entry = entry->next)
        (void)fclose(entry->file);
    arena_done(&files->arena);
}
