/* SPDX-License-Identifier: Apache-2.0 */
/* Private header of sim_rocksdb: the opaque types of <rocksdb/c.h>, and the lock. sim_rocksdb.c
 * implements directories, opening, checkpoints and fault injection, sim_rocksdb_rows.c reads
 * and writes, and sim_rocksdb_options.c the options. */
#pragma once

#include <rocksdb/c.h>
#include <sys/types.h>

#include "base/util/cleanup.h"
#include "tests/sim/sim_store.h"

struct sim_rocksdb_database {
    struct sim_store store;
    char *path;       /* where it was last opened; NULL: never was */
    bool is_moved;    /* another database has been opened there since */
    uint64_t number;  /* stored in its file CURRENT */
    ino_t inode;      /* of that file */
    rocksdb_t *owner; /* the open handle, or NULL */
};

struct rocksdb_t {
    struct sim_rocksdb_database *database; /* NULL: it crashed */
};

struct rocksdb_column_family_handle_t {
    uint32_t family;
};

/* The few options that the simulation uses. */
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

/* Holds the global lock until the end of the scope. */
#define SIM_ROCKSDB_LOCKED                                                                     \
    CLEANUP(sim_rocksdb_core_unlock) const int locked_ = sim_rocksdb_core_lock()

int sim_rocksdb_core_lock(void);
void sim_rocksdb_core_unlock(const int *locked);

/* Sets an error as RocksDB does: it replaces an earlier one, and success (NULL) leaves that in
 * place. */
void sim_rocksdb_core_error(char **error, const char *text);
