/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/diagnosis/cli_bundle.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "presenced/admin/v1/diag.rpc.h"

#define BUNDLE_FOLDER "presenced-diag/"

enum { TAR_BLOCK = 512, TAR_NAME_SIZE = 100, BUNDLE_WORDS_MAX = 8 };

struct bundle {
    struct cli_command *command;
    FILE *file;
    struct strbuf missing; /* one line for each part that is incomplete */
};

/* ---- The archive ------------------------------------------------------------------------ */

/* node: "" for a file of the cluster. Write errors show when the file is closed. */
static void bundle_add(const struct bundle *b, const char *node, const char *name,
                       struct span content)
{
    static const char zeroes[TAR_BLOCK];
    char header[TAR_BLOCK] = "", folder[64];
    unsigned sum = 0;

    (void)snprintf(folder, sizeof(folder), "%.*s",
                   (int)strspn(node, "abcdefghijklmnopqrstuvwxyz0123456789-"), node);
    (void)snprintf(header, TAR_NAME_SIZE, BUNDLE_FOLDER "%s%s%.19s", folder,
                   folder[0] ? "/" : "", name);
    (void)snprintf(header + 100, 8, "%07o", 0600U);
    (void)snprintf(header + 108, 8, "%07o", 0U); /* owner */
    (void)snprintf(header + 116, 8, "%07o", 0U); /* group */
    (void)snprintf(header + 124, 12, "%011o", (unsigned)content.size);
    (void)snprintf(header + 136, 12, "%011o", (unsigned)(wallclock_us() / 1000000));
    memset(header + 148, ' ', 8); /* the checksum, as it counts in itself */
    header[156] = '0';            /* a regular file */
    (void)snprintf(header + 257, 6, "ustar");
    header[263] = header[264] = '0';
    for (size_t i = 0; i < sizeof(header); i++)
        sum += (unsigned char)header[i];
    (void)snprintf(header + 148, 7, "%06o", sum & 0777777);
    (void)fwrite(header, 1, sizeof(header), b->file);
    (void)fwrite(content.ptr, 1, content.size, b->file);
    (void)fwrite(zeroes, 1, (TAR_BLOCK - content.size % TAR_BLOCK) % TAR_BLOCK, b->file);
}

/* ---- The parts -------------------------------------------------------------------------- */

/* Runs a command on the open connection, with both output streams in a file. */
static int bundle_run_into(const struct bundle *b, const char *const *words, int fd)
{
    CLEANUP(cli_command_done) struct cli_command part = {0};
    char *argv[BUNDLE_WORDS_MAX + 1] = {UNCONST("presencectl")};
    int argc = 1;

    for (; words[argc - 1]; argc++)
        argv[argc] = UNCONST(words[argc - 1]);
    const int out = dup(STDOUT_FILENO), errors = dup(STDERR_FILENO);
    (void)fflush(stdout);
    (void)dup2(fd, STDOUT_FILENO);
    (void)dup2(fd, STDERR_FILENO);
    int exit_code = cli_command_parse(&part, b->command->all_verbs.verbs,
                                      b->command->all_verbs.count, argc, argv);
    part.client = b->command->client;
    if (exit_code < 0)
        exit_code = part.verb->run(&part);
    (void)fflush(stdout);
    (void)dup2(out, STDOUT_FILENO);
    (void)dup2(errors, STDERR_FILENO);
    (void)close(out);
    (void)close(errors);
    return exit_code;
}

static void bundle_add_command(struct bundle *b, const char *node, const char *name,
                               const char *const *words)
{
    CLEANUP(strbuf_done) struct strbuf output = {0};
    const int fd = memfd_create("output", MFD_CLOEXEC);
    char chunk[16384];
    ssize_t size = 0;

    if (fd < 0) {
        strbuf_printf(&b->missing, "%s: %s\n", name, strerror(errno));
        return;
    }
    const int exit_code = bundle_run_into(b, words, fd);
    while ((size = pread(fd, chunk, sizeof(chunk), (off_t)output.size)) > 0)
        strbuf_add(&output, span_of(chunk, (size_t)size));
    (void)close(fd);
    bundle_add(b, node, name, strbuf_span(&output));
    /* Status 4 of a command for the cluster is a finding, and of one node's a silent node. */
    if (exit_code != CLI_EXIT_OK && (exit_code != CLI_EXIT_DEGRADED || node[0]))
        strbuf_printf(&b->missing, "%s%s%s: the command failed; the file has its error\n", node,
                      node[0] ? "/" : "", name);
}

static void bundle_add_nodes(struct bundle *b)
{
    const Admin__ListNodeDiagnosticsRequest request =
        ADMIN__LIST_NODE_DIAGNOSTICS_REQUEST__INIT;
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};

    const Admin__NodeDiagnosticsList *list =
        CLI_TRY(b->command->client, DiagService_ListNodes, &request, &reply);
    if (reply.status != 0) {
        strbuf_printf(&b->missing, "node files, metrics and logs: %s\n",
                      strbuf_span(&reply.message).ptr);
        return;
    }
    for (size_t i = 0; i < list->n_nodes; i++) {
        const Admin__NodeDiagnostics *node = list->nodes[i];
        bundle_add(b, node->node, "node.yaml", span_text(node->node_file));
        bundle_add(b, node->node, "metrics.txt", span_text(node->metrics));
        bundle_add_command(
            b, node->node, "log.txt",
            (const char *[]){"log", "list", "--only", node->node, "--limit", "5000", NULL});
    }
    for (size_t i = 0; i < list->n_silent_nodes; i++)
        strbuf_printf(&b->missing, "%s did not answer: %s\n", list->silent_nodes[i]->node,
                      list->silent_nodes[i]->reason);
}

static void bundle_add_all(struct bundle *b)
{
    static const char end[2 * TAR_BLOCK];
    static const struct {
        const char *name, *words[BUNDLE_WORDS_MAX];
    } parts[] = {
        {"status.txt", {"cluster", "status", "-o", "wide"}},
        {"status.json", {"cluster", "status", "-o", "json"}},
        {"events.txt", {"node", "events"}},
        {"expiry.txt", {"diag", "expiry"}},
        {"config.yaml", {"config", "export"}},
        {"checks.txt", {"check", "-o", "wide"}}, /* last: it is the likeliest to time out */
    };
    bundle_add_nodes(b);
    for (size_t i = 0; i < COUNT_OF(parts); i++)
        bundle_add_command(b, "", parts[i].name, parts[i].words);
    if (b->missing.size > 0)
        bundle_add(b, "", "missing.txt", strbuf_span(&b->missing));
    (void)fwrite(end, 1, sizeof(end), b->file);
}

int cli_bundle_run(struct cli_command *command)
{
    char now[UTC_TIME_SIZE];
    char standard[64];

    (void)snprintf(standard, sizeof(standard), "presenced-diag-%s.tar",
                   utc_time_format(wallclock_us(), UTC_TIME_NAME, now));
    const char *path = command->arg_count > 0 ? command->args[0] : standard;
    if (strcmp(path, "-") == 0) {
        cli_output_error("name a file", "a bundle is not written to standard output");
        return CLI_EXIT_USAGE;
    }
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    struct bundle b = {.command = command, .file = fd < 0 ? NULL : fdopen(fd, "w")};
    if (!b.file) {
        cli_output_error(NULL, "cannot create %s: %s", path, strerror(errno));
        return CLI_EXIT_REFUSED;
    }
    bundle_add_all(&b);
    CLEANUP(strbuf_done) struct strbuf missing = b.missing;
    const bool has_failed = ferror(b.file) != 0;
    if (fclose(b.file) != 0 || has_failed) {
        cli_output_error(NULL, "cannot write %s: %s", path, strerror(errno));
        (void)unlink(path);
        return CLI_EXIT_REFUSED;
    }
    if (command->format == CLI_JSON || command->format == CLI_YAML)
        cli_output_json(
            json_pack("{s:s,s:s}", "file", path, "missing", strbuf_span(&missing).ptr),
            command->format);
    else
        (void)printf("%s\n", path);
    for (char *next = missing.data, *line = NULL; (line = strsep(&next, "\n")) && line[0];)
        cli_output_error(NULL, "incomplete: %s", line);
    return missing.size > 0 ? CLI_EXIT_DEGRADED : CLI_EXIT_OK;
}
