/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_service.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "admin/cli/cluster/cli_install.h"
#include "admin/cli/core/cli_client.h"
#include "admin/cli/core/cli_output.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"

#define SERVICE_LOG_FOLDER "/var/log/presenced"

enum { SERVICE_POLL_MS = 50, SERVICE_START_MS = 120000 /* as the unit's TimeoutStartSec */ };

/* As sd_booted(3). */
bool cli_service_has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0;
}

/* An existing folder stays as it is. */
static bool service_make_folder(const char *path, uid_t owner, gid_t group, mode_t mode)
{
    if (mkdir(path, mode) == 0 ? chown(path, owner, group) == 0 && chmod(path, mode) == 0
                               : errno == EEXIST)
        return true;
    cli_output_error(NULL, "cannot create %s: %s", path, strerror(errno));
    return false;
}

bool cli_service_make_folders(const struct cli_install *node, const struct passwd *user)
{
    CLEANUP(strbuf_done) struct strbuf data = {0}, run = {0};
    const uid_t uid = user->pw_uid;
    const gid_t gid = user->pw_gid;

    strbuf_printf(&data, "/var/lib/presenced/%s", node->name);
    strbuf_printf(&run, "/run/presenced/%s", node->name);
    return service_make_folder("/etc/presenced", 0, gid, 0755) &&
           service_make_folder(SERVICE_LOG_FOLDER, 0, gid, 0750) &&
           service_make_folder("/var/lib/presenced", uid, gid, 0750) &&
           service_make_folder("/run/presenced", uid, gid, 0755) &&
           service_make_folder(data.data, uid, gid, 0750) &&
           service_make_folder(run.data, uid, gid, 0750);
}

/* ---- Programs --------------------------------------------------------------------------- */

/* Like the unit, it keeps the right to bind ports below 1024, if the machine allows that. */
static bool service_become(const struct passwd *user)
{
    const uint32_t bind = CAP_TO_MASK(CAP_NET_BIND_SERVICE);
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[2] = {{bind, bind, bind}};

    (void)prctl(PR_SET_KEEPCAPS, 1);
    if (initgroups(user->pw_name, user->pw_gid) != 0 || setgid(user->pw_gid) != 0 ||
        setuid(user->pw_uid) != 0)
        return false;
    if (syscall(SYS_capset, &header, sets) == 0)
        (void)prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0, 0);
    return true;
}

/* Detaches this process from its terminal and its folder. */
static bool service_detach(int log)
{
    const int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);

    (void)umask(0077);
    return nothing >= 0 && setsid() >= 0 && chdir("/") == 0 &&
           dup2(nothing, STDIN_FILENO) >= 0 && dup2(log, STDERR_FILENO) >= 0 &&
           close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) == 0;
}

/* Starts a program, as `user` unless that is NULL. With a log it runs in the background;
 * otherwise log is -1, and its output goes to standard error. Returns its pid, or -1. */
static pid_t service_spawn(const char *const *argv, const struct passwd *user, int log)
{
    (void)fflush(NULL);
    const pid_t child = fork();
    if (child != 0)
        return child;
    if ((log < 0 || service_detach(log)) && dup2(STDERR_FILENO, STDOUT_FILENO) >= 0 &&
        (!user || service_become(user)))
        (void)execvp(argv[0], UNCONST(argv));
    cli_output_error(NULL, "cannot run %s: %s", argv[0], strerror(errno));
    _exit(1);
}

static bool service_run(const char *const *argv, const struct passwd *user)
{
    int status = 0;
    const pid_t child = service_spawn(argv, user, -1);

    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

/* The server that was installed beside this program. */
static void service_find_server(struct strbuf *ret_path)
{
    char self[PATH_MAX] = "";
    const char *slash =
        readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 ? strrchr(self, '/') : NULL;

    strbuf_printf(ret_path, "%.*spresenced", slash ? (int)(slash - self) + 1 : 0, self);
}

bool cli_service_check_file(const char *file, const struct passwd *user)
{
    CLEANUP(strbuf_done) struct strbuf server = {0};

    service_find_server(&server);
    return service_run((const char *[]){server.data, "--check-config", file, NULL}, user);
}

/* ---- Starting --------------------------------------------------------------------------- */

static int service_start_unit(const struct cli_install *node)
{
    CLEANUP(strbuf_done) struct strbuf unit = {0}, hint = {0};

    strbuf_printf(&unit, "presenced@%s", node->name);
    if (service_run(
            (const char *[]){"systemctl", "--quiet", "enable", "--now", unit.data, NULL}, NULL))
        return CLI_EXIT_OK;
    strbuf_printf(&hint, "journalctl -u %s; then repeat this command", unit.data);
    cli_output_error(hint.data, "%s did not start", unit.data);
    return CLI_EXIT_REFUSED;
}

static bool service_answers(const struct cli_install *node)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    CLEANUP(cleanup_close) const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    cli_install_socket(node, address.sun_path, sizeof(address.sun_path));
    return fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0;
}

static bool service_await(const struct cli_install *node, pid_t server)
{
    for (int waited_ms = 0; waited_ms < SERVICE_START_MS; waited_ms += SERVICE_POLL_MS) {
        if (waitpid(server, NULL, WNOHANG) != 0)
            return false;
        if (service_answers(node))
            return true;
        (void)nanosleep(&(struct timespec){.tv_nsec = SERVICE_POLL_MS * 1000000L}, NULL);
    }
    return false;
}

static int service_start_process(const struct cli_install *node, const char *file,
                                 const struct passwd *user)
{
    CLEANUP(strbuf_done) struct strbuf server = {0}, path = {0};

    service_find_server(&server);
    strbuf_printf(&path, SERVICE_LOG_FOLDER "/%s.log", node->name);
    CLEANUP(cleanup_close)
    const int log = open(path.data, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    if (log < 0) {
        cli_output_error(NULL, "cannot write %s: %s", path.data, strerror(errno));
        return CLI_EXIT_REFUSED;
    }
    const pid_t pid =
        service_spawn((const char *[]){server.data, "--config", file, NULL}, user, log);
    if (pid < 0 || !service_await(node, pid)) {
        cli_output_error("correct the cause and repeat this command",
                         "%s did not start; its log is %s", node->name, path.data);
        return CLI_EXIT_REFUSED;
    }
    (void)printf("This machine has no systemd, so %s runs as process %ld, and logs to %s.\n"
                 "Nothing restarts it. At each boot, have your init system run:\n"
                 "    install -d -o %s -g %s /run/presenced/%s\n"
                 "    runuser -u %s -- %s --config %s\n",
                 node->name, (long)pid, path.data, user->pw_name, user->pw_name, node->name,
                 user->pw_name, server.data, file);
    return CLI_EXIT_OK;
}

int cli_service_start(const struct cli_install *node, const char *file,
                      const struct passwd *user)
{
    if (cli_service_has_systemd())
        return service_start_unit(node);
    return service_answers(node) ? CLI_EXIT_OK : service_start_process(node, file, user);
}
