/* SPDX-License-Identifier: Apache-2.0 */
/* Groups the positions of messages by a key, in a temporary file. Memory holds one share of the
 * keys at a time, and the file is read once for each share.
 *
 * Errors: -errno. Threads: one that runs no loop. */
#pragma once

#include <stdint.h>
#include <stdio.h>

enum { EXPORT_GROUPS_KEY_SIZE = 16, EXPORT_GROUPS_SHARE = 500000 };

struct export_groups_entry {
    uint8_t key[EXPORT_GROUPS_KEY_SIZE]; /* its last four bytes are evenly distributed */
    uint64_t position;
};

struct export_groups {
    FILE *file;     /* the caller's; empty at first */
    uint64_t share; /* entries in memory, on average */
    uint64_t count;
};

int export_groups_add(struct export_groups *g, const struct export_groups_entry *entry);

/* Gets the entries of one key, by position. An error ends the walk. */
typedef int (*export_groups_fn)(const struct export_groups_entry *entries, size_t count,
                                void *arg);
int export_groups_each(struct export_groups *g, export_groups_fn each, void *arg);
