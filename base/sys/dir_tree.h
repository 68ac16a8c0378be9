/* SPDX-License-Identifier: Apache-2.0 */
/* Directory operations. They block on the disk. Threads: any. */
#pragma once

/* Removes a file, or a directory recursively; symbolic links are not followed. Returns 0, even
 * if the path does not exist, or -errno. */
int dir_tree_remove(const char *path);

/* Syncs a directory, so that earlier creations, renames and removals in it survive a power
 * loss. Returns 0 or -errno. */
int dir_tree_sync(const char *path);
