/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of sim_rocksdb share: the types that <rocksdb/c.h> leaves open, and the lock.
 * sim_rocksdb.c has directories, opening, checkpoints and what the simulator calls;
 * sim_rocksdb_rows.c reads and writes; sim_rocksdb_options.c takes the settings. */
#pragma once

#include <rocksdb/c.h>
#include <sys/types.h>

#include "base/util/cleanup.h"
#include "tests/sim/sim_store.h"

struct sim_rocksdb_database {
    struct sim_store store;
    char *path;       /* where it was last opened; NULL: never was */
    bool is_moved;    /* another has been opened there since */
    uint64_t number;  /* in its CURRENT */
    ino_t inode;      /* of its CURRENT */
    rocksdb_t *owner; /* who has it open; NULL: nobody */
};

struct rocksdb_t {
    struct sim_rocksdb_database *database; /* NULL: it crashed */
};

struct rocksdb_column_family_handle_t {
    uint32_t family;
};

/* The few options that mean something here. */
struct rocksdb_options_t {
    bool may_create, may_create_families;
};

struct rocksdb_readoptions_t {
    struct span lower, upper; /* borrowed; SPAN_NONE: no bound */
};

struct rocksdb_writeoptions_t {
    bool is_synced;
};

#define SIM_ROCKSDB_CRASHED "IO error: the machine has crashed"

/* Holds the disk until the end of the scope. */
#define SIM_ROCKSDB_LOCKED                                                                     \
    CLEANUP(sim_rocksdb_core_unlock) const int locked_ = sim_rocksdb_core_lock()

int sim_rocksdb_core_lock(void);
void sim_rocksdb_core_unlock(const int *locked);

/* As RocksDB does it: a former error is replaced, success (NULL) leaves it. */
void sim_rocksdb_core_error(char **error, const char *text);
