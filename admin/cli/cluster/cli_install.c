/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_install.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <openssl/x509v3.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/cluster/cli_service.h"
#include "admin/cli/core/cli_client.h"
#include "admin/cli/core/cli_output.h"
#include "base/net/tls_pem.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"

#define INSTALL_FOLDER "/etc/presenced"
#define INSTALL_USER   "presenced"

#define INSTALL_RUN_FOLDER "/run/presenced"
/* presencectl does not search this deep, so it still finds the machine's other node by itself.
 */
#define INSTALL_BESIDE_FOLDER "/witness"

enum {
    INSTALL_FILE_MAX = 1 << 20,
    INSTALL_WEB_PORT = 5443,
    INSTALL_BESIDE_LINK_PORT = 7501,
    INSTALL_BESIDE_ADMIN_PORT = 9444
};

static const char *install_path(char buffer[CLI_INSTALL_PATH_SIZE], const char *name,
                                const char *suffix)
{
    (void)snprintf(buffer, CLI_INSTALL_PATH_SIZE, INSTALL_FOLDER "/%s%s", name, suffix);
    return buffer;
}

void cli_install_socket(const struct cli_install *node, char *ret_path, size_t size)
{
    (void)snprintf(ret_path, size, INSTALL_RUN_FOLDER "/%s%s/admin.sock", node->name,
                   node->beside ? INSTALL_BESIDE_FOLDER : "");
}

/* ---- Checks ----------------------------------------------------------------------------- */

/* IPv4 comes first, as when the node reads its file. */
static int install_resolve(struct cli_install *node)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    const int rc = getaddrinfo(node->host, NULL, &hints, &found);
    if (rc != 0) {
        cli_output_error("add this machine's name to DNS", "cannot resolve %s: %s", node->host,
                         gai_strerror(rc));
        return CLI_EXIT_REFUSED;
    }
    const struct addrinfo *first = found;
    for (const struct addrinfo *a = found; first->ai_family != AF_INET && a; a = a->ai_next)
        first = a->ai_family == AF_INET ? a : first;
    (void)getnameinfo(first->ai_addr, first->ai_addrlen, node->address, sizeof(node->address),
                      NULL, 0, NI_NUMERICHOST);
    freeaddrinfo(found);
    if (strcmp(node->address, "127.0.1.1") != 0 || strcmp(node->host, node->address) == 0)
        return CLI_EXIT_OK;
    /* Debian's installer writes that line on a machine without a fixed address. */
    cli_output_error("put this machine's own address into that line of /etc/hosts",
                     "%s resolves to 127.0.1.1, which no other machine can reach", node->host);
    return CLI_EXIT_REFUSED;
}

/* The caller frees the leaf. NULL after an error, which is in why. */
static X509 *install_load(const struct cli_install *node, struct strbuf *why)
{
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    X509 *leaf =
        context && tls_pem_load_files(node->cert_file, node->key_file, context, why) == 0
            ? X509_dup(SSL_CTX_get0_certificate(context))
            : NULL;
    SSL_CTX_free(context);
    return leaf;
}

bool cli_install_covers(const struct cli_install *node, const char *host)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    X509 *leaf = install_load(node, &why);
    const bool is_covered = leaf && (X509_check_host(leaf, host, 0, 0, NULL) == 1 ||
                                     X509_check_ip_asc(leaf, host, 0) == 1);
    X509_free(leaf);
    return is_covered;
}

/* Without a certificate of its own, the witness reads its neighbour's files, and so follows
 * their renewal. */
static bool install_find_neighbour(struct cli_install *node)
{
    char file[CLI_INSTALL_PATH_SIZE];

    if (access(install_path(file, node->beside, ".yaml"), F_OK) != 0) {
        cli_output_error("--beside names a node of this machine", "%s: %s", file,
                         strerror(errno));
        return false;
    }
    node->shares_cert = !node->cert_file;
    if (!node->shares_cert)
        return true;
    node->cert_file = install_path(node->shared_cert, node->beside, ".pem");
    node->key_file = install_path(node->shared_key, node->beside, ".key");
    if (access(node->key_file, R_OK) == 0)
        return true;
    cli_output_error(errno == EACCES ? "use sudo" : "give --cert and --key", "%s: %s",
                     node->key_file, strerror(errno));
    return false;
}

int cli_install_check(struct cli_install *node)
{
    if (node->beside && !install_find_neighbour(node))
        return CLI_EXIT_REFUSED;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    X509 *leaf = install_load(node, &why);
    const bool is_loaded = leaf != NULL;
    const bool has_expired = leaf && X509_cmp_current_time(X509_get0_notAfter(leaf)) < 0;

    X509_free(leaf);
    if (!is_loaded)
        cli_output_error(NULL, "%s", strbuf_span(&why).ptr);
    else if (has_expired)
        cli_output_error(NULL, "%s has expired", node->cert_file);
    else if (!node->is_witness && !cli_install_covers(node, node->host))
        cli_output_error("name the node as its certificate does",
                         "%s does not cover %s, so clients would refuse it", node->cert_file,
                         node->host);
    else
        return install_resolve(node);
    return CLI_EXIT_REFUSED;
}

/* ---- Files ------------------------------------------------------------------------------ */

/* former: the present file, or "". Where an earlier release wrote it differently, so does this.
 */
static void install_node_file(const struct cli_install *node, const char *former,
                              struct strbuf *out)
{
    const char *owner = node->shares_cert ? node->beside : node->name;
    const bool has_address = strstr(former, "admin: {address") != NULL;
    const bool names_sip = !former[0] || strstr(former, "sip:") || !node->is_secure;

    strbuf_printf(out, "# All keys: presenced.yaml(5).\nname: \"%s\"\n%s%s", node->name,
                  node->is_witness ? "role: witness\n" : "",
                  node->is_telephony ? "kind: telephony\n" : "");
    if (node->defers_upgrade)
        strbuf_add_text(out, "defer_upgrade: true\n");
    if (node->site)
        strbuf_printf(out, "site: \"%s\"\n", node->site);
    strbuf_printf(out,
                  "addresses: [\"%s\"]\ntls:\n  cert: " INSTALL_FOLDER "/%s.pem\n"
                  "  key: " INSTALL_FOLDER "/%s.key\n",
                  node->host, owner, owner);
    if (node->beside)
        strbuf_printf(out, "run_dir: " INSTALL_RUN_FOLDER "/%s" INSTALL_BESIDE_FOLDER "\n",
                      node->name);
    if (node->listen)
        strbuf_printf(out, "listen: \"%s\"\n", node->listen);
    if (node->beside) {
        strbuf_printf(out, "listeners:\n  link: {port: %d}\n  admin: {port: %d%s}\n",
                      INSTALL_BESIDE_LINK_PORT, INSTALL_BESIDE_ADMIN_PORT,
                      node->is_console_local ? "" : ", public: true");
        return;
    }
    /* A central node's web listener serves the public URL too. */
    const bool has_public_web =
        node->public_port && (node->is_telephony || node->public_port != INSTALL_WEB_PORT);
    if (!node->is_console_local || names_sip || has_public_web)
        strbuf_add_text(out, "listeners:\n");
    if (has_public_web)
        strbuf_printf(out, "  public_web: {enabled: true, port: %u}\n", node->public_port);
    if (!node->is_console_local && has_address)
        strbuf_printf(out, "  admin: {address: \"%s\"}\n", node->address);
    else if (!node->is_console_local)
        strbuf_add_text(out, "  admin: {public: true}\n");
    if (names_sip)
        strbuf_printf(out, "  sip: {enabled: %s}\n", node->is_secure ? "false" : "true");
}

/* Returns false with errno set. */
static bool install_read(const char *path, struct strbuf *out)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = -1;
    while (fd >= 0 && out->size <= INSTALL_FILE_MAX &&
           (size = read(fd, strbuf_reserve(out, 4096), 4096)) > 0)
        out->size += (size_t)size;
    const int error = size > 0 ? EFBIG : errno;
    if (fd >= 0)
        (void)close(fd);
    errno = error;
    return size == 0;
}

/* Replaces the file at once, because a running node watches it. */
static bool install_write(const char *path, struct span content, gid_t group, mode_t mode)
{
    char temporary[] = INSTALL_FOLDER "/.setup-XXXXXX";
    const int fd = mkostemp(temporary, O_CLOEXEC);
    const bool is_written = fd >= 0 &&
                            write(fd, content.ptr, content.size) == (ssize_t)content.size &&
                            fchown(fd, 0, group) == 0 && fchmod(fd, mode) == 0 &&
                            fsync(fd) == 0 && rename(temporary, path) == 0;
    if (!is_written)
        cli_output_error(NULL, "cannot write %s: %s", path, strerror(errno));
    if (fd >= 0 && !is_written)
        (void)unlink(temporary);
    if (fd >= 0)
        (void)close(fd);
    return is_written;
}

static bool install_copy(const char *from, const char *to, gid_t group)
{
    CLEANUP(strbuf_wipe) struct strbuf content = {0};
    if (!install_read(from, &content)) {
        cli_output_error(NULL, "cannot read %s: %s", from, strerror(errno));
        return false;
    }
    /* One file may hold both the certificate and the key. */
    const bool is_secret = memmem(content.data, content.size, "PRIVATE KEY", 11) != NULL;
    return install_write(to, strbuf_span(&content), group, is_secret ? 0640 : 0644);
}

int cli_install_run(const struct cli_install *node)
{
    CLEANUP(strbuf_done) struct strbuf text = {0}, former = {0};
    char file[CLI_INSTALL_PATH_SIZE], cert[CLI_INSTALL_PATH_SIZE], key[CLI_INSTALL_PATH_SIZE];
    const struct passwd *user = getpwnam(INSTALL_USER);

    if (!user) {
        cli_output_error(cli_service_has_systemd()
                             ? "systemd-sysusers; systemd-tmpfiles --create presenced.conf"
                             : "useradd --system --user-group " INSTALL_USER,
                         "there is no user " INSTALL_USER);
        return CLI_EXIT_REFUSED;
    }
    if (!cli_service_has_systemd() && !cli_service_make_folders(node, user))
        return CLI_EXIT_REFUSED;
    const bool is_new =
        !install_read(install_path(file, node->name, ".yaml"), &former) && errno == ENOENT;
    install_node_file(node, former.size ? former.data : "", &text);
    if (!is_new && !span_equal(strbuf_span(&text), strbuf_span(&former))) {
        cli_output_error("edit that file and restart the node, or remove it",
                         "%s exists and has other settings", file);
        return CLI_EXIT_REFUSED;
    }
    const bool had_cert = access(install_path(cert, node->name, ".pem"), F_OK) == 0,
               had_key = access(install_path(key, node->name, ".key"), F_OK) == 0;
    if ((node->shares_cert || (install_copy(node->key_file, key, user->pw_gid) &&
                               install_copy(node->cert_file, cert, user->pw_gid))) &&
        install_write(file, strbuf_span(&text), user->pw_gid, 0644) &&
        cli_service_check_file(file, user))
        return cli_service_start(node, file, user);
    if (is_new)
        (void)unlink(file);
    if (!had_cert)
        (void)unlink(cert);
    if (!had_key)
        (void)unlink(key);
    cli_output_error("correct the cause and repeat this command", "the node was not set up");
    return CLI_EXIT_REFUSED;
}
