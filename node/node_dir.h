/* SPDX-License-Identifier: Apache-2.0 */
/* Creates the node's data and socket directories. Blocking; main thread, at start. */
#pragma once

#include <sys/types.h>

#include "base/util/strbuf.h"

/* Creates path and its missing parents with this mode. Returns 0, also if it exists; or the
 * system error, with a message appended to why. */
int node_dir_make(const char *path, mode_t mode, struct strbuf *why);

/* Appends "cannot read PATH: reason" for errno to why, and returns -errno. */
int node_dir_failed(const char *what, const char *path, struct strbuf *why);
