/* SPDX-License-Identifier: Apache-2.0 */
/* A checkpoint's manifest from any bytes behind the first 12, which ask for a chunk of it: what
 * is accepted names plain files, and nothing but a file of it can be read. */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "base/util/cursor.h"
#include "base/util/err.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/snapshot/checkpoint_reader.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static bool is_plain(const Store__CheckpointFile *f)
{
    return f->name[0] != '\0' && f->name[0] != '.' && !strchr(f->name, '/') &&
           strlen(f->name) <= CHECKPOINT_NAME_MAX && checkpoint_content_size(f) <= f->size;
}

/* Returns the bytes of the files up to this one. */
static uint64_t check_file(const Store__Checkpoint *c, size_t at, uint64_t before)
{
    const Store__CheckpointFile *f = c->files[at];
    assert(is_plain(f));
    assert(at == 0 || strcmp(c->files[at - 1]->name, f->name) != 0);
    assert(before + f->size >= before);
    return before + f->size;
}

static void check(const Store__Checkpoint *c)
{
    uint64_t sum = 0;
    assert(c->n_files > 0 && c->n_files <= CHECKPOINT_FILES_MAX);
    for (size_t i = 0; i < c->n_files; i++)
        sum = check_file(c, i, sum);
    assert(checkpoint_size(c) == sum);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct cursor in = cursor_of(bytes, size);
    Store__Checkpoint *c = NULL;
    struct strbuf chunk = {0};
    struct checkpoint_reference reference;
    const uint32_t file = cursor_u32be(&in);
    const uint64_t high = cursor_u32be(&in);
    const uint64_t offset = high << 32 | cursor_u32be(&in);
    const struct span manifest = span_of(in.pos, cursor_left(&in));
    if (checkpoint_parse_reference(manifest, &reference))
        assert(reference.manifest_size <= CHECKPOINT_MANIFEST_MAX &&
               reference.manifest_size <= reference.size);
    if (in.is_short || checkpoint_parse(manifest, &c) < 0)
        return 0;
    check(c);
    struct checkpoint_reader *reader = checkpoint_reader_new("/nowhere", c, manifest);
    const int stream_rc = checkpoint_reader_stream(reader, offset, 100, &chunk);
    assert((stream_rc == ERR_INVALID) == (offset >= manifest.size + checkpoint_size(c)));
    const int rc = checkpoint_reader_file(reader, file, offset, 100, &chunk);
    checkpoint_reader_free(reader);
    const bool is_of_it = file < c->n_files && offset < c->files[file]->size;
    assert(rc == (is_of_it ? ERR_NOT_FOUND : ERR_INVALID));
    strbuf_done(&chunk);
    checkpoint_free(c);
    return 0;
}
