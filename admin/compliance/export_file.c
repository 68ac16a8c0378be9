/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/export_file.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "cluster/transfer/file_store.h"
#include "proto/archive/transcript.h"
#include "proto/archive/zip_writer.h"

enum { FILE_CHUNK_SIZE = 64 << 10 };

bool export_file_check(struct export_file *f, int rc)
{
    if (f->rc == 0 && rc < 0)
        f->rc = rc;
    return f->rc == 0;
}

FILE *export_file_temporary(struct export_file *f)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};

    if (!export_file_check(f, file_store_has_space(f->folder, 0) ? 0 : ERR_NO_SPACE))
        return NULL;
    strbuf_printf(&path, "%s/export-XXXXXX", f->folder);
    const int fd = mkostemp(path.data, O_CLOEXEC);
    FILE *file = fd >= 0 && unlink(path.data) == 0 ? fdopen(fd, "w+") : NULL;
    if (!file)
        (void)export_file_check(f, -errno);
    if (!file && fd >= 0)
        (void)close(fd);
    return file;
}

void export_file_init(struct export_file *f, int socket, const char *folder, int64_t local_s)
{
    *f = (struct export_file){.socket = socket,
                              .folder = folder,
                              .zip = zip_writer_new(local_s, 0),
                              .digest = EVP_MD_CTX_new()};
    if (!f->digest)
        abort(); /* out of memory */
    f->manifest = export_file_temporary(f);
    f->directory = export_file_temporary(f);
}

void export_file_done(struct export_file *f)
{
    if (f->manifest)
        (void)fclose(f->manifest);
    if (f->directory)
        (void)fclose(f->directory);
    zip_writer_free(f->zip);
    EVP_MD_CTX_free(f->digest);
    strbuf_done(&f->name);
    strbuf_done(&f->out);
}

static void file_send(struct export_file *f, size_t size_min)
{
    if (f->out.size < size_min)
        return;
    for (struct span rest = strbuf_span(&f->out); f->rc == 0 && rest.size > 0;) {
        const ssize_t sent = send(f->socket, rest.ptr, rest.size, MSG_NOSIGNAL);
        if (sent >= 0)
            rest = span_from(rest, (size_t)sent);
        else if (errno != EINTR)
            f->rc = -errno;
    }
    strbuf_clear(&f->out);
}

static void file_keep(struct export_file *f, FILE *file, struct span bytes)
{
    if (f->rc == 0 && fwrite(bytes.ptr, 1, bytes.size, file) != bytes.size)
        f->rc = -errno;
}

void export_file_begin(struct export_file *f, struct span name)
{
    strbuf_clear(&f->name);
    strbuf_add(&f->name, name);
    if (export_file_check(f, EVP_DigestInit_ex(f->digest, EVP_sha256(), NULL) ? 0 : ERR_TLS))
        zip_writer_begin(f->zip, name, &f->out);
}

void export_file_add(struct export_file *f, struct span bytes)
{
    if (f->rc < 0)
        return;
    (void)EVP_DigestUpdate(f->digest, bytes.ptr, bytes.size);
    zip_writer_add(f->zip, bytes, &f->out);
    file_send(f, FILE_CHUNK_SIZE);
}

void export_file_end(struct export_file *f)
{
    CLEANUP(strbuf_done) struct strbuf record = {0}, line = {0};
    unsigned char hash[EXPORT_FILE_HASH_SIZE / 2];

    if (f->rc < 0)
        return;
    (void)EVP_DigestFinal_ex(f->digest, hash, NULL);
    (void)hex_write(span_of(hash, sizeof(hash)), f->hash);
    zip_writer_end(f->zip, &f->out, &record);
    file_keep(f, f->directory, strbuf_span(&record));
    strbuf_printf(&line, "%s  %s\n", f->hash, f->name.data);
    file_keep(f, f->manifest, strbuf_span(&line));
    file_send(f, FILE_CHUNK_SIZE);
}

void export_file_comment(struct strbuf *out, const char *format, ...)
{
    CLEANUP(mem_release) char *text = NULL;
    va_list arguments;

    va_start(arguments, format);
    if (vasprintf(&text, format, arguments) < 0)
        abort(); /* out of memory */
    va_end(arguments);
    strbuf_add_text(out, "# ");
    transcript_text(span_text(text), out);
    strbuf_add_byte(out, '\n');
}

void export_file_note(struct export_file *f, struct span comments)
{
    file_keep(f, f->manifest, comments);
}

static void file_add_raw(struct export_file *f, struct span bytes)
{
    strbuf_add(&f->out, bytes);
    file_send(f, FILE_CHUNK_SIZE);
}

static void file_copy(struct export_file *f, FILE *from,
                      void (*add)(struct export_file *f, struct span bytes))
{
    char bytes[BUFSIZ];

    if (f->rc < 0 || !export_file_check(f, fseek(from, 0, SEEK_SET) == 0 ? 0 : -errno))
        return;
    for (size_t size; f->rc == 0 && (size = fread(bytes, 1, sizeof(bytes), from)) > 0;)
        add(f, span_of(bytes, size));
    (void)export_file_check(f, ferror(from) ? -EIO : 0);
}

void export_file_finish(struct export_file *f, struct span comments)
{
    export_file_begin(f, SPAN(EXPORT_FILE_MANIFEST));
    export_file_add(f, comments);
    file_copy(f, f->manifest, export_file_add);
    export_file_end(f);
    file_copy(f, f->directory, file_add_raw);
    if (f->rc == 0)
        zip_writer_finish(f->zip, &f->out);
    file_send(f, 0);
}
