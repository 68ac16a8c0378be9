/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_mark.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/err.h"

int file_mark_path(const char *data_dir, enum file_mark mark, struct span id,
                   char ret_path[FILE_STORE_PATH_SIZE])
{
    static const char *const names[] = {[FILE_MARK_DAMAGED] = "damaged",
                                        [FILE_MARK_SINGLE] = "single",
                                        [FILE_MARK_ONE_SITE] = "one-site",
                                        [FILE_MARK_UNCHECKED] = "unchecked",
                                        [FILE_MARK_DISPUTED] = "disputed"};
    if (id.size > 0 && !file_store_is_id(id))
        return ERR_INVALID;
    const int size = snprintf(ret_path, FILE_STORE_PATH_SIZE, "%s/uploads/%s/%.*s", data_dir,
                              names[mark], SPAN_ARG(id));
    return size < FILE_STORE_PATH_SIZE ? 0 : ERR_TOO_BIG;
}

/* Creates the list's directory. */
static int file_mark_prepare(const char *data_dir, enum file_mark mark, struct span id,
                             char ret_folder[FILE_STORE_PATH_SIZE],
                             char ret_path[FILE_STORE_PATH_SIZE])
{
    int rc = file_mark_path(data_dir, mark, SPAN(""), ret_folder);
    if (rc == 0)
        rc = file_mark_path(data_dir, mark, id, ret_path);
    return rc == 0 && mkdir(ret_folder, 0700) < 0 && errno != EEXIST ? -errno : rc;
}

int file_mark_set(const char *data_dir, enum file_mark mark, struct span id)
{
    char folder[FILE_STORE_PATH_SIZE], path[FILE_STORE_PATH_SIZE];
    int rc = file_mark_prepare(data_dir, mark, id, folder, path);
    if (rc < 0)
        return rc;
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return errno == EEXIST ? 0 : -errno;
    (void)close(fd);
    rc = dir_tree_sync(folder);
    return rc < 0 ? rc : 1;
}

void file_mark_clear(const char *data_dir, enum file_mark mark, struct span id)
{
    char path[FILE_STORE_PATH_SIZE];
    if (file_mark_path(data_dir, mark, id, path) == 0)
        (void)unlink(path);
}

size_t file_mark_list(const char *data_dir, enum file_mark mark, struct strbuf *ret_ids)
{
    char path[FILE_STORE_PATH_SIZE];
    size_t count = 0;
    DIR *folder = file_mark_path(data_dir, mark, SPAN(""), path) == 0 ? opendir(path) : NULL;
    if (!folder)
        return 0;
    for (const struct dirent *entry = readdir(folder); entry; entry = readdir(folder)) {
        if (!file_store_is_id(span_text(entry->d_name)))
            continue;
        strbuf_add_text(ret_ids, entry->d_name);
        count++;
    }
    (void)closedir(folder);
    return count;
}

uint64_t file_mark_version(const char *data_dir, enum file_mark mark)
{
    char path[FILE_STORE_PATH_SIZE];
    struct stat folder;
    if (file_mark_path(data_dir, mark, SPAN(""), path) < 0 || stat(path, &folder) < 0)
        return 0;
    return (uint64_t)folder.st_mtim.tv_sec * 1000000000 + (uint64_t)folder.st_mtim.tv_nsec;
}

void file_mark_report(struct span id, const char *problem)
{
    char name[FILE_MARK_SHOWN_ID + 16];
    (void)snprintf(name, sizeof(name), "uploads/%.2s/%.*s*", id.ptr, FILE_MARK_SHOWN_ID,
                   id.ptr);
    log_error("files: an upload is damaged", LOG_STR("file", name), LOG_STR("why", problem));
    metric_add(metric_counter("store_damaged_files_total",
                              "Damaged database files and uploads that this node has found."),
               1);
}

void file_mark_set_aside(const char *data_dir, struct span id, const char *path, int fd)
{
    char folder[FILE_STORE_PATH_SIZE], aside[FILE_STORE_PATH_SIZE];
    struct stat opened, named;
    if (fstat(fd, &opened) < 0 || stat(path, &named) < 0 || opened.st_ino != named.st_ino)
        return;
    if (file_mark_prepare(data_dir, FILE_MARK_DAMAGED, id, folder, aside) == 0 &&
        rename(path, aside) == 0)
        file_mark_report(id, "it failed verification, and is now in uploads/damaged");
    else if (errno != ENOENT) /* otherwise another reader was first */
        file_mark_report(id, "it failed verification, and cannot be moved to uploads/damaged");
}
