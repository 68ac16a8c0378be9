/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/archive/zip_writer.h"

#include <stdlib.h>
#include <time.h>
#define ZLIB_CONST
#include <zlib.h>

#include "base/util/mem.h"
#include "base/util/utc_time.h"

enum {
    ZIP_VERSION = 20,
    ZIP_VERSION_64 = 45,
    ZIP_MADE_ON_UNIX = 3 << 8,
    ZIP_FLAGS = 1 << 3 | 1 << 11, /* a data descriptor follows; the name is UTF-8 */
    ZIP_FILE_MODE = 0100600,
    ZIP_LEVEL = 3,
    ZIP_MEMORY_LEVEL = 8,
    ZIP_STEP = 32 << 10,
};

struct zip_writer {
    z_stream stream;
    uint32_t dos_time;
    uint64_t offset, count, directory_size;
    /* Of the current entry: */
    struct strbuf name;
    uint64_t start, size, deflated_size;
    uint32_t crc;
};

static void zip_put(struct strbuf *out, uint64_t number, unsigned size)
{
    for (unsigned i = 0; i < size; i++)
        strbuf_add_byte(out, (char)(number >> 8 * i & 0xff));
}

struct zip_writer *zip_writer_new(int64_t local_s, uint64_t offset)
{
    struct zip_writer *w = mem_zeroed(1, sizeof(*w));
    const struct tm t = utc_time_fields(local_s);

    if (deflateInit2(&w->stream, ZIP_LEVEL, Z_DEFLATED, -MAX_WBITS, ZIP_MEMORY_LEVEL,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        abort(); /* out of memory */
    w->dos_time = (uint32_t)(t.tm_year > 80 ? t.tm_year - 80 : 0) << 25 |
                  (uint32_t)((t.tm_mon + 1) << 21 | t.tm_mday << 16 | t.tm_hour << 11 |
                             t.tm_min << 5 | t.tm_sec / 2);
    w->offset = offset;
    return w;
}

void zip_writer_free(struct zip_writer *w)
{
    if (!w)
        return;
    (void)deflateEnd(&w->stream);
    strbuf_done(&w->name);
    free(w);
}

/* The fields that the local header and the directory's record share. */
static void zip_put_header(const struct zip_writer *w, bool is_large, struct strbuf *out)
{
    zip_put(out, is_large ? ZIP_VERSION_64 : ZIP_VERSION, 2);
    zip_put(out, ZIP_FLAGS, 2);
    zip_put(out, Z_DEFLATED, 2);
    zip_put(out, w->dos_time, 4);
    zip_put(out, w->crc, 4);
    zip_put(out, MIN(w->deflated_size, UINT32_MAX), 4);
    zip_put(out, MIN(w->size, UINT32_MAX), 4);
    zip_put(out, w->name.size, 2);
}

void zip_writer_begin(struct zip_writer *w, struct span name, struct strbuf *out)
{
    const size_t before = out->size;

    (void)deflateReset(&w->stream);
    strbuf_clear(&w->name);
    strbuf_add(&w->name, name);
    w->start = w->offset;
    w->size = w->deflated_size = w->crc = 0;
    strbuf_add(out, SPAN("PK\3\4"));
    zip_put_header(w, false, out);
    zip_put(out, 0, 2); /* extra fields */
    strbuf_add(out, name);
    w->offset += out->size - before;
}

static void zip_deflate(struct zip_writer *w, struct span bytes, int flush, struct strbuf *out)
{
    w->stream.next_in = (const Bytef *)bytes.ptr;
    w->stream.avail_in = (uInt)bytes.size;
    do {
        w->stream.next_out = (Bytef *)strbuf_reserve(out, ZIP_STEP);
        w->stream.avail_out = ZIP_STEP;
        (void)deflate(&w->stream, flush);
        const size_t size = ZIP_STEP - w->stream.avail_out;
        out->size += size;
        w->deflated_size += size;
        w->offset += size;
    } while (w->stream.avail_out == 0);
    out->data[out->size] = '\0';
}

void zip_writer_add(struct zip_writer *w, struct span bytes, struct strbuf *out)
{
    if (bytes.size == 0)
        return;
    w->crc = (uint32_t)crc32_z(w->crc, (const Bytef *)bytes.ptr, bytes.size);
    w->size += bytes.size;
    zip_deflate(w, bytes, Z_NO_FLUSH, out);
}

static void zip_put_record(struct zip_writer *w, struct strbuf *directory)
{
    const uint64_t numbers[] = {w->size, w->deflated_size, w->start};
    const size_t before = directory->size;
    size_t large_size = 0;

    for (size_t i = 0; i < 3; i++)
        large_size += numbers[i] >= UINT32_MAX ? 8 : 0;
    strbuf_add(directory, SPAN("PK\1\2"));
    zip_put(directory, ZIP_MADE_ON_UNIX | ZIP_VERSION_64, 2);
    zip_put_header(w, large_size > 0, directory);
    zip_put(directory, large_size ? 4 + large_size : 0, 2);
    zip_put(directory, 0, 6); /* comment, disk, internal attributes */
    zip_put(directory, (uint64_t)ZIP_FILE_MODE << 16, 4);
    zip_put(directory, MIN(w->start, UINT32_MAX), 4);
    strbuf_add(directory, strbuf_span(&w->name));
    if (large_size > 0)
        zip_put(directory, large_size << 16 | 1, 4); /* the ZIP64 extra field */
    for (size_t i = 0; i < 3; i++)
        if (numbers[i] >= UINT32_MAX)
            zip_put(directory, numbers[i], 8);
    w->directory_size += directory->size - before;
    w->count++;
}

void zip_writer_end(struct zip_writer *w, struct strbuf *out, struct strbuf *directory)
{
    zip_deflate(w, SPAN(""), Z_FINISH, out);
    const unsigned width = w->size >= UINT32_MAX || w->deflated_size >= UINT32_MAX ? 8 : 4;
    strbuf_add(out, SPAN("PK\7\10"));
    zip_put(out, w->crc, 4);
    zip_put(out, w->deflated_size, width);
    zip_put(out, w->size, width);
    w->offset += 8 + 2 * width;
    zip_put_record(w, directory);
}

void zip_writer_finish(const struct zip_writer *w, struct strbuf *out)
{
    enum { REST_OF_RECORD = 44 };

    if (w->count >= UINT16_MAX || w->offset >= UINT32_MAX || w->directory_size >= UINT32_MAX) {
        strbuf_add(out, SPAN("PK\6\6"));
        zip_put(out, REST_OF_RECORD, 8);
        zip_put(out, ZIP_MADE_ON_UNIX | ZIP_VERSION_64, 2);
        zip_put(out, ZIP_VERSION_64, 2);
        zip_put(out, 0, 8); /* disks */
        zip_put(out, w->count, 8);
        zip_put(out, w->count, 8);
        zip_put(out, w->directory_size, 8);
        zip_put(out, w->offset, 8);
        strbuf_add(out, SPAN("PK\6\7"));
        zip_put(out, 0, 4);
        zip_put(out, w->offset + w->directory_size, 8);
        zip_put(out, 1, 4);
    }
    strbuf_add(out, SPAN("PK\5\6"));
    zip_put(out, 0, 4); /* disks */
    zip_put(out, MIN(w->count, UINT16_MAX), 2);
    zip_put(out, MIN(w->count, UINT16_MAX), 2);
    zip_put(out, MIN(w->directory_size, UINT32_MAX), 4);
    zip_put(out, MIN(w->offset, UINT32_MAX), 4);
    zip_put(out, 0, 2); /* comment */
}
