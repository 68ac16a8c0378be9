/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_tables.h"

#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/core/cli_output.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/macros.h"

enum { TABLES_EXIT_DAMAGED = 3 }; /* presenced(8) */

/* Runs the presenced beside this program. Returns its wait status, or -1. */
static int tables_run(int fd)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    char self[PATH_MAX] = "";
    posix_spawn_file_actions_t actions;
    pid_t pid = 0;
    int status = -1;
    if (readlink("/proc/self/exe", self, sizeof(self) - 1) <= 0)
        return -1;
    strbuf_printf(&path, "%.*s/presenced", (int)(strrchr(self, '/') - self), self);
    char *const arguments[] = {path.data, UNCONST("--verify-table"), UNCONST("/proc/self/fd/0"),
                               NULL};
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
    (void)posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    if (posix_spawn(&pid, path.data, &actions, NULL, arguments, environ) == 0)
        (void)waitpid(pid, &status, 0);
    (void)posix_spawn_file_actions_destroy(&actions);
    return status;
}

static int tables_verify(int fd, struct strbuf *why)
{
    static bool is_unavailable;
    const int status = is_unavailable ? 0 : tables_run(fd);
    if (status == 0)
        return 0;
    if (status != -1 && WIFSIGNALED(status)) {
        strbuf_printf(why, "presenced --verify-table ended with signal %d", WTERMSIG(status));
        return ERR_STORAGE;
    }
    if (status != -1 && WEXITSTATUS(status) == TABLES_EXIT_DAMAGED)
        return ERR_CORRUPT;
    is_unavailable = true;
    cli_output_error("verify the backup on a node",
                     "warning: the table files are not verified: "
                     "there is no presenced of this release beside presencectl");
    return 0;
}

struct repository_tables_config cli_tables_config(void)
{
    const char *directory = getenv("TMPDIR");
    return (struct repository_tables_config){.directory = directory ? directory : "/tmp",
                                             .verify = tables_verify};
}
