/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_tables.h"

#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "admin/cli/core/cli_output.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/macros.h"

#define TABLES_REQUEST "/proc/self/fd/3\n"
enum { TABLES_CHILD_FD = 3 };

/* Starts the presenced beside this program, which then verifies the file fd on each request,
 * and ends with this process. Returns the socket to it, or -1. */
static int tables_spawn(int fd)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    char self[PATH_MAX] = "";
    posix_spawn_file_actions_t actions;
    pid_t pid = 0;
    int ends[2];
    if (readlink("/proc/self/exe", self, sizeof(self) - 1) <= 0 ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return -1;
    strbuf_printf(&path, "%.*s/presenced", (int)(strrchr(self, '/') - self), self);
    char *const arguments[] = {path.data, UNCONST("--verify-table"), UNCONST("-"), NULL};
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, ends[1], STDIN_FILENO);
    (void)posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
    (void)posix_spawn_file_actions_adddup2(&actions, fd, TABLES_CHILD_FD);
    (void)posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    (void)posix_spawn(&pid, path.data, &actions, NULL, arguments, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)close(ends[1]);
    return ends[0];
}

/* The exit status that presenced would have for the file, as a digit; 0 if it has ended. */
static char tables_ask(int child)
{
    char answer[2] = "";
    if (send(child, TABLES_REQUEST, strlen(TABLES_REQUEST), MSG_NOSIGNAL) > 0)
        (void)recv(child, answer, sizeof(answer), MSG_WAITALL);
    return answer[0];
}

/* A command verifies one backup, so fd is the same in all calls. */
static int tables_verify(int fd, struct strbuf *why)
{
    static bool is_started, is_unavailable;
    static int child;
    if (!is_started) {
        char line[2];
        is_started = true;
        child = tables_spawn(fd);
        is_unavailable = recv(child, line, sizeof(line), MSG_WAITALL) != sizeof(line);
        if (is_unavailable)
            cli_output_error("verify the backup on a node",
                             "warning: the table files are not verified: "
                             "there is no presenced of this release beside presencectl");
    }
    const int status = is_unavailable ? '0' : tables_ask(child);
    if (status == '0' || status == '3')
        return status == '0' ? 0 : ERR_CORRUPT;
    strbuf_add_text(why, "presenced --verify-table failed on it");
    return ERR_STORAGE;
}

struct repository_tables_config cli_tables_config(void)
{
    const char *directory = getenv("TMPDIR");
    return (struct repository_tables_config){.directory = directory ? directory : "/tmp",
                                             .verify = tables_verify};
}
