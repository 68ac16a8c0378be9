/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <unistd.h>

#include "base/util/err.h"
#include "replication/snapshot/checkpoint.h"
#include "tests/support/checkpointworld.h"

static void add_file(Store__Checkpoint *c, char *name, uint64_t size)
{
    static uint8_t hash[CHECKPOINT_HASH_SIZE] = {1, 2, 3};
    Store__CheckpointFile *file = mem_zeroed(1, sizeof(*file));
    store__checkpoint_file__init(file);
    file->name = name;
    file->size = size;
    file->sha256 = (ProtobufCBinaryData){.len = sizeof(hash), .data = hash};
    c->files = mem_resized(c->files, c->n_files + 1, sizeof(Store__CheckpointFile *));
    c->files[c->n_files++] = file;
}

/* Builds a valid manifest of two files. */
static void fill(Store__Checkpoint *c, struct strbuf *configuration)
{
    struct membership m = {.count = 0};
    (void)membership_set(&m, 1, MEMBERSHIP_VOTER);
    membership_format(&m, configuration);
    store__checkpoint__init(c);
    c->index = 900;
    c->term = 9;
    c->configuration_index = 3;
    c->stamp_us = 1700000000000000;
    c->hash = 0x0102030405060708;
    c->configuration = (ProtobufCBinaryData){.len = configuration->size,
                                             .data = (uint8_t *)configuration->data};
    add_file(c, (char *)"000010.sst", 70000);
    add_file(c, (char *)"CURRENT", 16);
}

static void release(Store__Checkpoint *c, struct strbuf *configuration)
{
    for (size_t i = 0; i < c->n_files; i++)
        free(c->files[i]);
    free(c->files);
    strbuf_done(configuration);
}

static int parse(const Store__Checkpoint *c)
{
    struct strbuf bytes = {0};
    Store__Checkpoint *back = NULL;
    const size_t size = store__checkpoint__get_packed_size(c);
    bytes.size = store__checkpoint__pack(c, (uint8_t *)strbuf_reserve(&bytes, size));
    const int rc = checkpoint_parse(strbuf_span(&bytes), &back);
    checkpoint_free(back);
    strbuf_done(&bytes);
    return rc;
}

/* Nodes of different versions exchange this encoding. */
static void the_manifest_does_not_change(void **state)
{
    (void)state;
    Store__Checkpoint c;
    struct strbuf configuration = {0}, text = {0};
    char golden[1024] = "";
    fill(&c, &configuration);
    uint8_t bytes[512];
    assert_in_range(store__checkpoint__get_packed_size(&c), 1, sizeof(bytes));
    const size_t size = store__checkpoint__pack(&c, bytes);
    for (size_t i = 0; i < size; i++)
        strbuf_printf(&text, "%02x", bytes[i]);
    strbuf_add_byte(&text, '\n');
    FILE *file = fopen(GOLDEN_DIR "/checkpoint.hex", "re");
    assert_non_null(file);
    assert_non_null(fgets(golden, sizeof(golden), file));
    (void)fclose(file);
    assert_string_equal(text.data, golden);
    assert_int_equal(parse(&c), 0);
    strbuf_done(&text);
    release(&c, &configuration);
}

static void refuses_unsafe_file_names(void **state)
{
    static const char *const names[] = {"",        ".",    "..",
                                        ".hidden", "a/b",  "/etc/passwd",
                                        "a b",     "a\\b", "000010.sst" /* a duplicate */};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        Store__Checkpoint c;
        struct strbuf configuration = {0};
        fill(&c, &configuration);
        c.files[1]->name = UNCONST(names[i]);
        if (parse(&c) != ERR_PROTOCOL)
            fail_msg("took \"%s\"", names[i]);
        release(&c, &configuration);
    }
}

static void refuses_invalid_manifests(void **state)
{
    (void)state;
    for (int fault = 0; fault < 9; fault++) {
        Store__Checkpoint c;
        struct strbuf configuration = {0};
        fill(&c, &configuration);
        if (fault == 0)
            c.index = 0;
        if (fault == 1)
            c.term = 0;
        if (fault == 2)
            c.configuration_index = 901;
        if (fault == 3)
            c.configuration.len--;
        if (fault == 4)
            c.files[0]->sha256.len = 31;
        if (fault == 5)
            c.files[0]->size = UINT64_MAX;
        if (fault == 7) /* no room for the hash after the content */
            c.files[1]->sha256.len = 0;
        if (fault == 8)
            c.files[0]->identity = c.files[0]->sha256;
        const size_t count = c.n_files;
        if (fault == 6)
            c.n_files = 0;
        if (parse(&c) == 0)
            fail_msg("took fault %d", fault);
        c.n_files = count;
        release(&c, &configuration);
    }
}

static const Store__CheckpointFile *find(const struct checkpointworld *w, const char *name)
{
    for (size_t i = 0; i < w->checkpoint->n_files; i++)
        if (strcmp(w->checkpoint->files[i]->name, name) == 0)
            return w->checkpoint->files[i];
    abort();
}

static void identities_tell_table_files_apart(void **state)
{
    (void)state;
    struct checkpointworld w;
    uint8_t first[CHECKPOINT_IDENTITY_SIZE];
    checkpointworld_open(&w, 5, "x", false);
    checkpointworld_add(&w, "900000.sst", 10, 'a');
    checkpointworld_list(&w, 1);
    assert_int_equal(find(&w, "CURRENT")->identity.len, 0);
    assert_int_equal(checkpoint_content_size(find(&w, "900000.sst")), 10);
    memcpy(first, find(&w, "900000.sst")->identity.data, sizeof(first));
    checkpointworld_list(&w, 1);
    assert_memory_equal(find(&w, "900000.sst")->identity.data, first, sizeof(first));
    checkpointworld_list(&w, 2);
    assert_memory_not_equal(find(&w, "900000.sst")->identity.data, first, sizeof(first));
    checkpointworld_close(&w);
}

static void a_reference_stands_for_a_million_files(void **state)
{
    enum { COUNT = 1000001, NAME_SIZE = 16 };
    (void)state;
    Store__Checkpoint c, *back = NULL;
    struct strbuf configuration = {0}, manifest = {0}, bytes = {0};
    struct checkpoint_reference reference;
    fill(&c, &configuration);
    Store__Checkpoint large = c;
    Store__CheckpointFile *files = mem_zeroed(COUNT, sizeof(*files));
    char *names = mem_zeroed(COUNT, NAME_SIZE);
    large.files = mem_zeroed(COUNT, sizeof(Store__CheckpointFile *));
    for (large.n_files = 0; large.n_files < COUNT; large.n_files++) {
        Store__CheckpointFile *f = large.files[large.n_files] = &files[large.n_files];
        *f = *c.files[0];
        f->name = names + large.n_files * NAME_SIZE;
        f->size = 6 << 20;
        (void)snprintf(f->name, NAME_SIZE, "%07u.sst", (unsigned)large.n_files);
    }
    checkpoint_format(&large, &manifest);
    assert_int_equal(checkpoint_parse(strbuf_span(&manifest), &back), 0);
    checkpoint_reference(strbuf_span(&manifest), checkpoint_size(back), &bytes);
    checkpoint_free(back);
    assert_true(checkpoint_parse_reference(strbuf_span(&bytes), &reference));
    assert_int_equal(reference.size, manifest.size + COUNT * (UINT64_C(6) << 20));
    assert_int_equal(checkpoint_parse(strbuf_span(&bytes), &back), ERR_PROTOCOL);
    assert_true(checkpoint_is_referenced(&reference, strbuf_span(&manifest)));
    manifest.data[manifest.size - 1] ^= 1;
    assert_false(checkpoint_is_referenced(&reference, strbuf_span(&manifest)));
    assert_false(checkpoint_parse_reference(strbuf_span(&manifest), &reference));
    free(large.files);
    free(files);
    free(names);
    strbuf_done(&manifest);
    strbuf_done(&bytes);
    release(&c, &configuration);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_manifest_does_not_change),
        cmocka_unit_test(refuses_unsafe_file_names),
        cmocka_unit_test(refuses_invalid_manifests),
        cmocka_unit_test(identities_tell_table_files_apart),
        cmocka_unit_test(a_reference_stands_for_a_million_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
