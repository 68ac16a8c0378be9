/* SPDX-License-Identifier: Apache-2.0 */
/* A checkpoint's manifest from any bytes behind the first 12, which ask for a chunk of it: what
 * is accepted names plain files, and nothing but a file of it can be read. */
#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/util/cursor.h"
#include "base/util/err.h"
#include "replication/snapshot/checkpoint.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static bool is_plain(const Store__CheckpointFile *f)
{
    return f->name[0] != '\0' && f->name[0] != '.' && !strchr(f->name, '/') &&
           strlen(f->name) <= CHECKPOINT_NAME_MAX && f->sha256.len == CHECKPOINT_HASH_SIZE;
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
    uint32_t crc = 0;
    const uint32_t file = cursor_u32be(&in);
    const uint64_t high = cursor_u32be(&in);
    const uint64_t offset = high << 32 | cursor_u32be(&in);
    if (in.is_short || checkpoint_parse(span_of(in.pos, cursor_left(&in)), &c) < 0)
        return 0;
    check(c);
    const int rc = checkpoint_read("/nowhere", c, file, offset, &chunk, &crc);
    const bool is_of_it = file < c->n_files && offset < c->files[file]->size;
    assert(rc == (is_of_it ? ERR_NOT_FOUND : ERR_INVALID));
    strbuf_done(&chunk);
    checkpoint_free(c);
    return 0;
}
