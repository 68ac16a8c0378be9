/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/sso/saml_verifier.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"

bool saml_verifier_find(struct strbuf *ret_path)
{
    static const char *const places[] = {"presenced-saml",
                                         "../libexec/presenced/presenced-saml"};
    char own[PATH_MAX] = "";
    char *slash =
        readlink("/proc/self/exe", own, sizeof(own) - 1) > 0 ? strrchr(own, '/') : NULL;
    for (size_t i = 0; slash && i < COUNT_OF(places); i++) {
        strbuf_clear(ret_path);
        strbuf_printf(ret_path, "%.*s/%s", (int)(slash - own), own, places[i]);
        if (access(ret_path->data, X_OK) == 0)
            return true;
    }
    return false;
}

/* The child gets the socket as input and output, no other descriptor and no environment. */
static int verifier_spawn(char *path, int fd, pid_t *ret_pid)
{
    char *const arguments[] = {path, NULL}, *const environment[] = {NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none;
    (void)sigemptyset(&none);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
    (void)posix_spawn_file_actions_adddup2(&actions, fd, STDOUT_FILENO);
    (void)posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    const int error = posix_spawn(ret_pid, path, &actions, &attributes, arguments, environment);
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    return -error;
}

/* Sends the input, then reads until the child closes its end. */
static int verifier_exchange(int fd, struct span input, struct strbuf *out)
{
    const uint64_t deadline_ms = monoclock_ms() + SAML_VERIFIER_WAIT_MS;
    char bytes[16384];
    while (out->size <= SAML_VERIFIER_BYTES_MAX) {
        struct pollfd ready = {.fd = fd, .events = input.size ? POLLOUT : POLLIN};
        const uint64_t now_ms = monoclock_ms();
        if (now_ms >= deadline_ms || poll(&ready, 1, (int)(deadline_ms - now_ms)) == 0)
            return ERR_TIMEOUT;
        const ssize_t size = input.size
                                 ? send(fd, input.ptr, input.size, MSG_DONTWAIT | MSG_NOSIGNAL)
                                 : recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
        if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR))
            return size == 0 ? 0 : -errno;
        if (size > 0 && input.size)
            input = span_from(input, (size_t)size);
        else if (size > 0)
            strbuf_add(out, span_of(bytes, (size_t)size));
        if (input.size == 0)
            (void)shutdown(fd, SHUT_WR);
    }
    return ERR_TOO_BIG;
}

/* Returns 0 and the child's wait status. */
static int verifier_call(char *path, struct span input, struct strbuf *out, int *ret_status)
{
    int ends[2];
    pid_t pid = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return -errno;
    int rc = verifier_spawn(path, ends[1], &pid);
    (void)close(ends[1]);
    if (rc == 0) {
        rc = verifier_exchange(ends[0], input, out);
        if (rc < 0)
            (void)kill(pid, SIGKILL);
        if (waitpid(pid, ret_status, 0) != pid && rc == 0)
            rc = -errno;
    }
    (void)close(ends[0]);
    return rc;
}

int saml_verifier_run(const struct saml_verifier_input *input, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    CLEANUP(strbuf_wipe) struct strbuf fields = {0};
    int status = 0;
    if (!saml_verifier_find(&path)) {
        strbuf_add_text(out, "the program presenced-saml is not installed");
        return ERR_NOT_FOUND;
    }
    strbuf_printf(&fields, "%s%c%s%c%s%c%s%c%s%c", input->service_metadata, 0, input->key, 0,
                  input->provider_metadata, 0, input->response, 0, input->key_transport, 0);
    const int rc = verifier_call(path.data, strbuf_span(&fields), out, &status);
    if (rc == 0 && status == 0)
        return 0;
    if (rc == 0 && WIFEXITED(status) && WEXITSTATUS(status) == SAML_VERIFIER_REFUSED)
        return ERR_DENIED;
    strbuf_clear(out);
    if (rc < 0)
        strbuf_printf(out, "presenced-saml failed: %s", err_name(rc));
    else if (WIFEXITED(status))
        strbuf_printf(out, "presenced-saml failed with exit code %d", WEXITSTATUS(status));
    else
        strbuf_printf(out, "presenced-saml was ended by signal %d", WTERMSIG(status));
    return rc < 0 ? rc : ERR_PROTOCOL;
}
