/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/backup_copy.h"

#include <sys/stat.h>

#include "base/sys/dir_tree.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/log/crc32c.h"
#include "replication/snapshot/checkpoint_receive.h"
#include "replication/state/statedb_dir.h"
#include "replication/state/statedb_disk.h"

int backup_copy_open(struct backup_copy *c, const char *data_dir, struct span manifest,
                     uint64_t free_min)
{
    strbuf_printf(&c->path, "%s/" STATEDB_DIR_CHECKPOINT "restore", data_dir);
    (void)dir_tree_remove(c->path.data);
    if (mkdir(c->path.data, S_IRWXU) != 0)
        return ERR_STORAGE;
    return checkpoint_receive_open(c->path.data, manifest, free_min, &c->arrival);
}

int backup_copy_add(struct backup_copy *c, struct span bytes)
{
    CLEANUP(strbuf_done) struct strbuf why = {0}, path = {0};
    struct statedb_disk *base = NULL;
    uint64_t offset = 0;
    uint32_t file = 0;

    if (!c->arrival)
        return ERR_PROTOCOL;
    int rc = checkpoint_receive_take(c->arrival, bytes, crc32c_add(0, bytes));
    c->received = checkpoint_receive_received(c->arrival);
    if (rc < 0 || checkpoint_receive_next(c->arrival, &file, &offset))
        return rc;
    rc = checkpoint_receive_finish(c->arrival, &base, &why);
    checkpoint_receive_close(STEAL(c->arrival));
    if (rc == 0) {
        strbuf_add_text(&path, base->path);
        statedb_disk_close(base);
        rc = statedb_open(path.data, false, &c->db, &why);
    }
    if (rc < 0)
        log_warn("store: a backup cannot be opened", LOG_STR("why", strbuf_span(&why).ptr));
    return rc;
}

void backup_copy_close(struct backup_copy *c)
{
    checkpoint_receive_close(c->arrival);
    statedb_close(c->db);
    if (c->path.size > 0)
        (void)dir_tree_remove(c->path.data);
    strbuf_done(&c->path);
    *c = (struct backup_copy){0};
}
