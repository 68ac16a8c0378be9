/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_new_file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/cli/core/cli_client.h"
#include "admin/cli/core/cli_output.h"
#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"

static const char *volatile new_file_unfinished;

static void new_file_interrupted(int number)
{
    if (new_file_unfinished)
        (void)unlink(new_file_unfinished);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

static int new_file_failed(const char *path)
{
    cli_output_error(NULL, "cannot write %s: %s", path, strerror(errno));
    return CLI_EXIT_REFUSED;
}

int cli_new_file_create(struct cli_new_file *f, const char *path)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};

    if (access(path, F_OK) == 0) {
        cli_output_error("name a file that does not exist yet", "%s already exists", path);
        return CLI_EXIT_USAGE;
    }
    f->path = path;
    strbuf_printf(&f->temporary, "%s.XXXXXX", path);
    const int fd = mkostemp(f->temporary.data, O_CLOEXEC);
    if (fd < 0) {
        strbuf_clear(&f->temporary);
        return new_file_failed(path);
    }
    new_file_unfinished = f->temporary.data;
    for (size_t i = 0; i < COUNT_OF(signals); i++)
        if (signal(signals[i], new_file_interrupted) == SIG_IGN)
            (void)signal(signals[i], SIG_IGN);
    f->file = fdopen(fd, "w");
    return f->file ? CLI_EXIT_OK : new_file_failed(path);
}

int cli_new_file_write(struct cli_new_file *f, struct span bytes)
{
    return bytes.size == 0 || fwrite(bytes.ptr, 1, bytes.size, f->file) == bytes.size
               ? CLI_EXIT_OK
               : new_file_failed(f->path);
}

int cli_new_file_finish(struct cli_new_file *f)
{
    CLEANUP(strbuf_done) struct strbuf folder = {0};
    const char *slash = strrchr(f->path, '/');

    strbuf_add(&folder, slash ? span_of(f->path, (size_t)(slash + 1 - f->path)) : SPAN("."));
    if (fflush(f->file) != 0 || fsync(fileno(f->file)) != 0 ||
        rename(f->temporary.data, f->path) != 0)
        return new_file_failed(f->path);
    new_file_unfinished = NULL;
    strbuf_clear(&f->temporary);
    return dir_tree_sync(folder.data) < 0 ? new_file_failed(folder.data) : CLI_EXIT_OK;
}

void cli_new_file_done(struct cli_new_file *f)
{
    if (f->file)
        (void)fclose(f->file);
    if (f->temporary.size > 0) {
        (void)unlink(f->temporary.data);
        new_file_unfinished = NULL;
    }
    strbuf_done(&f->temporary);
}
