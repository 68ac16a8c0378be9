/* SPDX-License-Identifier: Apache-2.0 */
/* blankstate DIRECTORY: creates an empty state database in DIRECTORY, for quickdisk.c. */
#include <stdio.h>

#include "base/sys/dir_tree.h"
#include "replication/state/statedb_disk.h"

int main(int argc, char **argv)
{
    struct statedb_disk *base = NULL;
    struct strbuf why = {0};
    if (argc != 2 || dir_tree_remove(argv[1]) < 0 ||
        statedb_disk_open(argv[1], true, &base, &why) < 0) {
        (void)fprintf(stderr, "blankstate: %s\n",
                      why.data ? why.data : "expected one directory");
        return 1;
    }
    statedb_disk_close(base);
    return 0;
}
