/* SPDX-License-Identifier: Apache-2.0 */
/* Verifies the table files of a backup (repository_tables.h) by running presenced. Linking
 * RocksDB would slow down every start of presencectl. */
#pragma once

#include "cluster/services/repository/repository_tables.h"

/* If presenced cannot be run, verification prints a warning once, and passes. */
struct repository_tables_config cli_tables_config(void);
