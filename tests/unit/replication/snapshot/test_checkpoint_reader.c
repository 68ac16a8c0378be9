/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <openssl/sha.h>

#include "base/util/err.h"
#include "replication/snapshot/checkpoint_reader.h"
#include "tests/support/checkpointworld.h"

static void reads_only_what_the_manifest_names(void **state)
{
    (void)state;
    struct checkpointworld w;
    struct strbuf bytes = {0};
    checkpointworld_open(&w, 5, "x", false);
    const Store__Checkpoint *c = w.checkpoint;
    const uint32_t count = (uint32_t)c->n_files;
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t size = c->files[i]->size;
        assert_int_equal(checkpoint_reader_file(w.reader, i, size, 9, &bytes), ERR_INVALID);
        assert_int_equal(checkpoint_reader_file(w.reader, i, size - 1, 9, &bytes), 0);
        assert_int_equal(bytes.size, 1);
    }
    assert_int_equal(checkpoint_reader_file(w.reader, count, 0, 9, &bytes), ERR_INVALID);
    assert_int_equal(
        checkpoint_reader_stream(w.reader, w.manifest.size + checkpoint_size(c), 9, &bytes),
        ERR_INVALID);
    tempdir_remove_tree(w.copy);
    assert_int_equal(checkpoint_reader_file(w.reader, 0, 0, 9, &bytes), ERR_NOT_FOUND);
    strbuf_done(&bytes);
    checkpointworld_close(&w);
}

/* The stream is the manifest, and then each file followed by its SHA-256. */
static void check_stream(const struct checkpointworld *w, struct span stream)
{
    assert_true(span_has_prefix(stream, strbuf_span(&w->manifest)));
    stream = span_from(stream, w->manifest.size);
    for (size_t i = 0; i < w->checkpoint->n_files; i++) {
        const size_t size = checkpoint_content_size(w->checkpoint->files[i]);
        uint8_t hash[SHA256_DIGEST_LENGTH];
        assert_non_null(SHA256((const uint8_t *)stream.ptr, size, hash));
        assert_memory_equal(stream.ptr + size, hash, sizeof(hash));
        stream = span_from(stream, size + sizeof(hash));
    }
    assert_int_equal(stream.size, 0);
}

static void any_order_gives_the_same_stream(void **state)
{
    (void)state;
    struct checkpointworld w;
    struct strbuf stream = {0}, bytes = {0};
    checkpointworld_open(&w, 5, "x", false);
    checkpointworld_add(&w, "900000.sst", 200000, 'a');
    checkpointworld_list(&w, 1);
    while (checkpoint_reader_stream(w.reader, stream.size, 29, &bytes) == 0)
        strbuf_add(&stream, strbuf_span(&bytes));
    check_stream(&w, strbuf_span(&stream));
    for (size_t offset = stream.size; offset > 1013;) {
        offset -= 1013;
        assert_int_equal(checkpoint_reader_stream(w.reader, offset, 5000, &bytes), 0);
        assert_memory_equal(bytes.data, stream.data + offset, bytes.size);
    }
    strbuf_done(&stream);
    strbuf_done(&bytes);
    checkpointworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_only_what_the_manifest_names),
        cmocka_unit_test(any_order_gives_the_same_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
