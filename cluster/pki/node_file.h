/* SPDX-License-Identifier: Apache-2.0 */
/* Small files that a node keeps besides its databases: DATA_DIR/cluster/NAME.
 *
 * Replaced atomically (write, sync, rename). Blocking. */
#pragma once

#include "base/util/strbuf.h"

/* Appends the first 64 MiB to out. Returns 1; 0 if there is no file; or a read error, with a
 * message in why. */
int node_file_read(const char *data_dir, const char *name, struct strbuf *out,
                   struct strbuf *why);

/* Creates the directory too. Returns 0 or a write error. */
int node_file_write(const char *data_dir, const char *name, struct span bytes,
                    struct strbuf *why);
