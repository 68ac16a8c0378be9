/* SPDX-License-Identifier: Apache-2.0 */
/* Directory operations. They block on the disk. Threads: any. */
#pragma once

/* Removes a directory (or file) with all that is in it; links are not followed. Returns 0, also
 * when there is none, or -errno. */
int dirtree_remove(const char *path);

/* What was created, renamed or removed in the directory survives a power cut from now on.
 * Returns 0 or -errno. */
int dirtree_sync(const char *path);
