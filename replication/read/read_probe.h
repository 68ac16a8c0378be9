/* SPDX-License-Identifier: Apache-2.0 */
/* Reads probes (apply_probe.h). Threads and errors as in read.h. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

struct statedb_view;

/* Sets ret_value to a register's value, empty if it was never set. Returns 1, 0 or an error. */
int read_probe_register(const struct statedb_view *view, const char *key,
                        struct strbuf *ret_value);

/* The sum of a counter: 0 when nothing was ever added. Returns 1, 0 or an error. */
int read_probe_counter(const struct statedb_view *view, const char *key, uint64_t *ret_sum);

/* The values of a list in their order; borrowed for the call. Returns 0 or an error. */
typedef void (*read_probe_fn)(struct span value, void *arg);
int read_probe_list(const struct statedb_view *view, const char *key, read_probe_fn each,
                    void *arg);
