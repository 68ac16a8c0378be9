/* SPDX-License-Identifier: Apache-2.0 */
/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/restart.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <unistd.h>

#include "base/sys/log.h"
#include "base/util/err.h"

void restart_process(const char *config_file)
{
    char program[PATH_MAX] = "";
    sigset_t none;
    /* The link names the process "exe", but it also works after an upgrade has replaced the
     * file. */
    const bool exists = readlink("/proc/self/exe", program, sizeof(program) - 1) > 0 &&
                        access(program, X_OK) == 0;
    (void)sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL);
    (void)close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC);
    (void)execl(exists ? program : "/proc/self/exe", program_invocation_name, "--config",
                config_file, (char *)NULL);
    log_error("node: cannot restart", LOG_RC(-errno));
}
