/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <unistd.h>

#include "base/sys/faults.h"
#include "base/util/err.h"
#include "replication/log/crc32c.h"
#include "replication/snapshot/checkpoint_receive.h"
#include "replication/snapshot/checkpoint_staging.h"
#include "replication/state/statedb_disk.h"
#include "tests/support/checkpointworld.h"

static struct checkpoint_receive *open_arrival(const struct checkpointworld *w)
{
    struct checkpoint_receive *in = NULL;
    assert_int_equal(checkpoint_receive_open(w->dir.path, strbuf_span(&w->manifest), 1, &in),
                     0);
    return in;
}

/* Transfers chunks of at most size_max bytes, until `until` bytes or all have been received. */
static void carry(const struct checkpointworld *w, struct checkpoint_receive *in,
                  size_t size_max, uint64_t until)
{
    struct strbuf bytes = {0};
    uint32_t file = 0, crc = 0;
    uint64_t offset = 0;
    while (checkpoint_receive_received(in) < until &&
           checkpoint_receive_next(in, &file, &offset)) {
        assert_int_equal(checkpointworld_read(w, file, offset, &bytes, &crc), 0);
        const struct span piece = span_first(strbuf_span(&bytes), size_max);
        assert_int_equal(checkpoint_receive_take(in, piece, crc32c_add(0, piece)), 0);
    }
    strbuf_done(&bytes);
}

static void assert_finishes(struct checkpoint_receive *in, uint64_t index)
{
    struct statedb_disk *base = NULL;
    struct strbuf why = {0};
    uint32_t file = 0;
    uint64_t offset = 0;
    assert_false(checkpoint_receive_next(in, &file, &offset));
    assert_int_equal(checkpoint_receive_finish(in, &base, &why), 0);
    assert_int_equal(base->applied.index, index);
    statedb_disk_close(base);
    strbuf_done(&why);
}

static void an_interrupted_transfer_resumes(void **state)
{
    (void)state;
    struct checkpointworld w;
    checkpointworld_open(&w, 5, "x", false);
    const uint64_t size = checkpoint_size(w.checkpoint);
    for (uint64_t until = 1; until < size; until += size / 7) {
        struct checkpoint_receive *in = open_arrival(&w);
        const uint64_t had = checkpoint_receive_received(in);
        assert_true(had + 1000 > until - size / 7 || until == 1);
        carry(&w, in, 1000, until);
        checkpoint_receive_close(in); /* like a crash, except for buffered data */
    }
    struct checkpoint_receive *in = open_arrival(&w);
    carry(&w, in, 1000, UINT64_MAX);
    assert_int_equal(checkpoint_receive_received(in), size);
    assert_finishes(in, 5);
    checkpoint_receive_close(in);
    checkpointworld_close(&w);
}

static void a_damaged_chunk_is_requested_again(void **state)
{
    (void)state;
    struct checkpointworld w;
    struct strbuf bytes = {0};
    uint32_t file = 0, crc = 0;
    uint64_t offset = 0;
    checkpointworld_open(&w, 5, "x", false);
    struct checkpoint_receive *in = open_arrival(&w);
    assert_true(checkpoint_receive_next(in, &file, &offset));
    assert_int_equal(checkpointworld_read(&w, file, offset, &bytes, &crc), 0);
    assert_int_equal(checkpoint_receive_take(in, strbuf_span(&bytes), crc + 1), ERR_CORRUPT);
    bytes.data[0] ^= 1; /* damaged at the source: the CRC matches, the hash does not */
    crc = crc32c_add(0, strbuf_span(&bytes));
    assert_int_equal(checkpoint_receive_take(in, strbuf_span(&bytes), crc), ERR_CORRUPT);
    assert_int_equal(checkpoint_receive_received(in), 0);
    assert_int_equal(checkpoint_receive_take(in, SPAN(""), 0), ERR_PROTOCOL);
    carry(&w, in, CHECKPOINT_CHUNK_MAX, UINT64_MAX);
    assert_finishes(in, 5);
    checkpoint_receive_close(in);
    strbuf_done(&bytes);
    checkpointworld_close(&w);
}

static void another_checkpoint_restarts_the_transfer(void **state)
{
    (void)state;
    struct checkpointworld w, other;
    checkpointworld_open(&w, 5, "x", false);
    checkpointworld_open(&other, 9, "other", false);
    struct checkpoint_receive *in = open_arrival(&w);
    carry(&w, in, 1000, 5000);
    checkpoint_receive_close(in);
    in = NULL;
    assert_int_equal(checkpoint_receive_open(w.dir.path, strbuf_span(&other.manifest), 1, &in),
                     0);
    assert_int_equal(checkpoint_receive_received(in), 0);
    carry(&other, in, CHECKPOINT_CHUNK_MAX, UINT64_MAX);
    assert_finishes(in, 9);
    checkpoint_receive_close(in);
    checkpointworld_close(&other);
    checkpointworld_close(&w);
}

static void refuses_a_state_that_contradicts_its_manifest(void **state)
{
    (void)state;
    struct checkpointworld w;
    struct statedb_disk *base = NULL;
    struct strbuf why = {0};
    char place[96];
    checkpointworld_open(&w, 5, "x", true);
    struct checkpoint_receive *in = open_arrival(&w);
    carry(&w, in, CHECKPOINT_CHUNK_MAX, UINT64_MAX);
    assert_int_equal(checkpoint_receive_finish(in, &base, &why), ERR_CORRUPT);
    assert_null(base);
    (void)snprintf(place, sizeof(place), "%s/statedb-5", w.dir.path);
    assert_int_not_equal(access(place, F_OK), 0);
    checkpoint_receive_close(in);
    strbuf_done(&why);
    checkpointworld_close(&w);
}

static void does_not_replace_a_state_in_use(void **state)
{
    (void)state;
    struct checkpointworld w;
    struct statedb_disk *base = NULL, *second = NULL;
    struct strbuf why = {0};
    checkpointworld_open(&w, 5, "x", false);
    for (int i = 0; i < 2; i++) {
        struct checkpoint_receive *in = open_arrival(&w);
        carry(&w, in, CHECKPOINT_CHUNK_MAX, UINT64_MAX);
        assert_int_equal(checkpoint_receive_finish(in, i ? &second : &base, &why),
                         i ? ERR_EXISTS : 0);
        checkpoint_receive_close(in);
    }
    statedb_disk_close(base);
    strbuf_done(&why);
    checkpointworld_close(&w);
}

static void reports_disk_errors(void **state)
{
    (void)state;
    struct checkpointworld w;
    struct checkpoint_receive *in = NULL;
    struct strbuf bytes = {0};
    uint32_t crc = 0;
    checkpointworld_open(&w, 5, "x", false);
    assert_int_equal(
        checkpoint_receive_open(w.dir.path, strbuf_span(&w.manifest), UINT64_MAX / 2, &in),
        ERR_NO_SPACE);
    assert_int_equal(checkpoint_receive_open(w.dir.path, SPAN("\1"), 1, &in), ERR_PROTOCOL);
    in = open_arrival(&w);
    assert_int_equal(checkpointworld_read(&w, 0, 0, &bytes, &crc), 0);
    assert_int_equal(faults_arm("arrival.write", 1, 1), 0);
    assert_int_equal(checkpoint_receive_take(in, strbuf_span(&bytes), crc), ERR_STORAGE);
    assert_int_equal(faults_arm("arrival.sync", 1, 1), 0);
    assert_int_equal(checkpoint_receive_take(in, strbuf_span(&bytes), crc), ERR_STORAGE);
    faults_reset();
    checkpoint_receive_close(in);
    strbuf_done(&bytes);
    checkpointworld_close(&w);
}

static void takes_a_hashed_manifest(void **state)
{
    (void)state;
    struct checkpointworld w;
    checkpointworld_open(&w, 5, "x", false);
    checkpointworld_hash(&w);
    struct checkpoint_receive *in = open_arrival(&w);
    carry(&w, in, 1000, UINT64_MAX);
    assert_finishes(in, 5);
    checkpoint_receive_close(in);
    checkpointworld_close(&w);
}

static struct checkpoint_receive *open_stream(const struct checkpointworld *w)
{
    struct checkpoint_receive *in = NULL;
    struct strbuf reference = {0};
    checkpoint_reference(strbuf_span(&w->manifest), checkpoint_size(w->checkpoint), &reference);
    assert_int_equal(checkpoint_receive_open(w->dir.path, strbuf_span(&reference), 1, &in), 0);
    strbuf_done(&reference);
    return in;
}

/* As carry(); returns the bytes that were sent. */
static uint64_t carry_stream(const struct checkpointworld *w, struct checkpoint_receive *in,
                             size_t size_max, uint64_t until)
{
    struct strbuf bytes = {0};
    uint32_t file = 0;
    uint64_t offset = 0, sent = 0;
    while (checkpoint_receive_next(in, &file, &offset) && offset < until) {
        assert_int_equal(file, 0);
        assert_int_equal(checkpoint_reader_stream(w->reader, offset, size_max, &bytes), 0);
        const struct span piece = strbuf_span(&bytes);
        assert_int_equal(checkpoint_receive_take(in, piece, crc32c_add(0, piece)), 0);
        sent += piece.size;
    }
    strbuf_done(&bytes);
    return sent;
}

static void keeps_the_table_files_of_an_older_checkpoint(void **state)
{
    enum { SIZE = 100000, PIECE = 1000 };
    static const char *const names[] = {"0.sst", "00.sst", "000.sst", "0000.sst"};
    (void)state;
    struct checkpointworld w;
    uint64_t node_id = 0, stored = 0;
    checkpointworld_open(&w, 5, "x", false);
    for (size_t i = 0; i < COUNT_OF(names); i++)
        checkpointworld_add(&w, names[i], SIZE, 'a');
    checkpointworld_list(&w, 7);
    struct checkpoint_receive *in = open_stream(&w);
    (void)carry_stream(&w, in, PIECE, w.manifest.size + 3 * (size_t)SIZE + SIZE / 2);
    checkpoint_receive_close(in);
    checkpoint_staging_look(w.dir.path, &node_id, &stored);
    assert_int_equal(node_id, 7);
    assert_in_range(stored, 3 * SIZE + SIZE / 2, 3 * SIZE + SIZE / 2 + PIECE);

    checkpointworld_add(&w, names[1], SIZE + 1, 'b'); /* another file under the same name */
    checkpointworld_list(&w, 7);
    in = open_stream(&w);
    const uint64_t wanted =
        checkpoint_receive_size(in) - (stored - SIZE - CHECKPOINT_HASH_SIZE);
    assert_in_range(carry_stream(&w, in, PIECE, UINT64_MAX), wanted, wanted + PIECE);
    assert_int_equal(checkpoint_receive_missing(in), 0);
    checkpoint_receive_close(in);

    checkpointworld_list(&w, 8); /* nothing is kept from another node */
    in = open_stream(&w);
    assert_int_equal(carry_stream(&w, in, PIECE, UINT64_MAX), checkpoint_receive_size(in));
    checkpoint_receive_close(in);
    checkpointworld_close(&w);
}

static void a_damaged_manifest_is_requested_again(void **state)
{
    (void)state;
    struct checkpointworld w;
    checkpointworld_open(&w, 5, "x", false);
    struct checkpoint_receive *in = open_stream(&w);
    const struct span manifest = strbuf_span(&w.manifest);
    w.manifest.data[1] ^= 1;
    assert_int_equal(checkpoint_receive_take(in, manifest, crc32c_add(0, manifest)),
                     ERR_CORRUPT);
    w.manifest.data[1] ^= 1;
    assert_int_equal(carry_stream(&w, in, 100, UINT64_MAX), checkpoint_receive_size(in));
    assert_finishes(in, 5);
    checkpoint_receive_close(in);
    checkpointworld_close(&w);
}

/* The manifest spans several chunks, and one chunk spans several files. */
static void takes_many_small_files(void **state)
{
    enum { COUNT = 1000 };
    (void)state;
    struct checkpointworld w;
    checkpointworld_open(&w, 5, "x", false);
    for (unsigned i = 0; i < COUNT; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "small-%u.sst", i);
        checkpointworld_add(&w, name, i % 3, 'a');
    }
    checkpointworld_list(&w, 1);
    assert_true(w.manifest.size > 10000);
    struct checkpoint_receive *in = open_stream(&w);
    (void)carry_stream(&w, in, 1000, w.manifest.size);
    checkpoint_receive_close(in);
    /* The files in the middle are already present. */
    for (size_t i = 100; i < w.checkpoint->n_files - 100; i++) {
        struct strbuf from = {0}, to = {0};
        strbuf_printf(&from, "%s/%s", w.copy, w.checkpoint->files[i]->name);
        checkpoint_staging_file_path(w.dir.path, w.checkpoint->files[i]->name, &to);
        assert_int_equal(link(from.data, to.data), 0);
        strbuf_done(&from);
        strbuf_done(&to);
    }
    in = open_stream(&w);
    const uint64_t missing = checkpoint_receive_missing(in);
    assert_true(missing < checkpoint_size(w.checkpoint) - 800 * (uint64_t)CHECKPOINT_HASH_SIZE);
    assert_in_range(carry_stream(&w, in, 1000, UINT64_MAX), missing, missing + 1000);
    assert_finishes(in, 5);
    checkpoint_receive_close(in);
    checkpointworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_interrupted_transfer_resumes),
        cmocka_unit_test(a_damaged_chunk_is_requested_again),
        cmocka_unit_test(another_checkpoint_restarts_the_transfer),
        cmocka_unit_test(refuses_a_state_that_contradicts_its_manifest),
        cmocka_unit_test(does_not_replace_a_state_in_use),
        cmocka_unit_test(reports_disk_errors),
        cmocka_unit_test(takes_a_hashed_manifest),
        cmocka_unit_test(keeps_the_table_files_of_an_older_checkpoint),
        cmocka_unit_test(a_damaged_manifest_is_requested_again),
        cmocka_unit_test(takes_many_small_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
