/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/raftdb_error.h"

#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/event/atomic_cell.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/log/raftdb.h"

bool raftdb_error_is_first(const char *directory, const char *text)
{
    static struct atomic_cell is_recorded; /* by this process */
    CLEANUP(strbuf_done) struct strbuf path = {0}, line = {0};
    char earlier[DAMAGE_NAME_SIZE + 2] = "";
    if (!strstr(text, "While pread") || !damage_is_reported(text))
        return false;
    strbuf_printf(&path, "%s/UNREADABLE", directory);
    strbuf_printf(&line, "%.*s\n", SPAN_ARG(damage_file_in(text)));
    CLEANUP(cleanup_close) const int fd = open(path.data, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return true;
    if (read(fd, earlier, sizeof(earlier) - 1) > 0 && strcmp(earlier, line.data) == 0)
        return atomic_cell_get(&is_recorded);
    atomic_cell_set(&is_recorded, true);
    if (ftruncate(fd, 0) == 0 && pwrite(fd, line.data, line.size, 0) > 0)
        (void)fdatasync(fd);
    return true;
}

int raftdb_error(const struct rocks *r, char *error, struct strbuf *why)
{
    if (!error || !raftdb_error_is_first(r->path, error))
        return rocks_error(r, error, why);
    (void)rocks_error(NULL, error, why);
    return ERR_STORAGE;
}

int raftdb_error_of_mark(uint64_t index, struct strbuf *why)
{
    if (index == RAFTDB_LOST || index == RAFTDB_REMOVED) {
        strbuf_printf(why, "this node was removed %s: empty its data_dir and join it again",
                      index == RAFTDB_LOST ? "by a lost-majority recovery"
                                           : "from the cluster");
        return ERR_REMOVED;
    }
    strbuf_printf(why,
                  "at entry %" PRIu64
                  " the state of this node diverged from the others: remove it from the "
                  "cluster, empty its data_dir and join it again",
                  index);
    return ERR_CORRUPT;
}
