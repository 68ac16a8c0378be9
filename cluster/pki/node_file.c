/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/node_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/macros.h"

enum { NODE_FILE_FILE_MAX = 64 << 20 }; /* bytes */

static int node_file_failed(const char *what, const char *path, struct strbuf *why)
{
    const int rc = -errno;
    strbuf_printf(why, "cannot %s %s: %s", what, path, strerror(errno));
    return rc;
}

static void node_file_path(struct strbuf *path, const char *data_dir, const char *name)
{
    strbuf_clear(path);
    strbuf_printf(path, "%s/cluster/%s", data_dir, name);
}

int node_file_read(const char *data_dir, const char *name, struct strbuf *out,
                   struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    node_file_path(&path, data_dir, name);
    CLEANUP(cleanup_close) const int fd = open(path.data, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? 0 : node_file_failed("read", path.data, why);
    struct stat status;
    if (fstat(fd, &status) < 0)
        return node_file_failed("read", path.data, why);
    const size_t wanted = MIN((size_t)status.st_size + 1, (size_t)NODE_FILE_FILE_MAX);
    const ssize_t size = read(fd, strbuf_reserve(out, wanted), wanted);
    if (size < 0)
        return node_file_failed("read", path.data, why);
    out->size += (size_t)size;
    out->data[out->size] = '\0';
    return 1;
}

int node_file_write(const char *data_dir, const char *name, struct span bytes,
                    struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, beside = {0}, dir = {0};
    node_file_path(&path, data_dir, name);
    strbuf_printf(&beside, "%s.new", path.data);
    strbuf_printf(&dir, "%s/cluster", data_dir);
    if (mkdir(dir.data, 0700) < 0 && errno != EEXIST)
        return node_file_failed("create", dir.data, why);
    CLEANUP(cleanup_close)
    const int fd = open(beside.data, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    CLEANUP(cleanup_close)
    const int dir_fd = open(dir.data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || dir_fd < 0 || write(fd, bytes.ptr, bytes.size) != (ssize_t)bytes.size ||
        fsync(fd) < 0 || rename(beside.data, path.data) < 0 || fsync(dir_fd) < 0)
        return node_file_failed("write", path.data, why);
    return 0;
}
