/* SPDX-License-Identifier: Apache-2.0 */
/* Receives a backup beside the running state, and opens it as a second state that nothing else
 * uses. Its directory is deleted when it is closed, and when the node starts.
 *
 * Blocks on the disk. Errors as in checkpoint_receive.h. Threads: any, one at a time. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

/* Zeroed means closed. */
struct backup_copy {
    struct strbuf path;
    struct checkpoint_receive *arrival;
    uint64_t received;  /* bytes: the offset of the next piece */
    struct statedb *db; /* NULL until all bytes have arrived */
};

int backup_copy_open(struct backup_copy *c, const char *data_dir, struct span manifest,
                     uint64_t free_min);
int backup_copy_add(struct backup_copy *c, struct span bytes);
void backup_copy_close(struct backup_copy *c);
