/* SPDX-License-Identifier: Apache-2.0 */
/* What is sealed comes back, and nothing else does. The golden file was written by the first
 * version; what it can read every later one must. GOLDEN_WRITE=1 writes another. */
#include "tests/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/sys/file_cipher.h"
#include "base/util/err.h"

enum { COST = 4, PIECE_OVERHEAD = 20 };

static const struct span passphrase = {"correct horse", 13};
static const struct span pieces[] = {{"first", 5}, {"", 0}, {"and last", 8}};

static struct strbuf seal(void)
{
    struct strbuf out = {0};
    struct file_cipher *s = file_cipher_new(passphrase, COST, &out);
    for (size_t i = 0; i < COUNT_OF(pieces); i++)
        file_cipher_add(s, pieces[i], i + 1 == COUNT_OF(pieces), &out);
    file_cipher_free(s);
    return out;
}

/* Reads all there is. Returns 0 when it was whole, else the first error; a missing end is
 * ERR_CLOSED. */
static int read_all(struct span bytes, struct span secret, struct strbuf *ret_text)
{
    struct file_cipher *s = NULL;
    struct strbuf piece = {0};
    int rc = file_cipher_open(secret, span_first(bytes, FILE_CIPHER_HEAD_SIZE), &s);
    if (rc < 0)
        return rc;
    const struct span rest = span_from(bytes, FILE_CIPHER_HEAD_SIZE);
    struct cursor in = cursor_of(rest.ptr, rest.size);
    while ((rc = file_cipher_next(s, &in, &piece)) == 1) {
        strbuf_add(ret_text, strbuf_span(&piece));
        strbuf_add_byte(ret_text, '|');
    }
    if (rc == 0 && !file_cipher_is_over(s))
        rc = ERR_CLOSED;
    file_cipher_free(s);
    strbuf_done(&piece);
    return rc;
}

static void assert_reads(struct span bytes)
{
    struct strbuf text = {0};
    assert_int_equal(read_all(bytes, passphrase, &text), 0);
    assert_string_equal(text.data, "first||and last|");
    strbuf_done(&text);
}

static void what_was_sealed_comes_back(void **state)
{
    (void)state;
    struct strbuf sealed = seal(), text = {0};
    assert_reads(strbuf_span(&sealed));
    assert_int_equal(read_all(strbuf_span(&sealed), SPAN("correct horsf"), &text), ERR_DENIED);
    assert_int_equal(read_all(strbuf_span(&sealed), SPAN(""), &text), ERR_DENIED);
    struct strbuf again = seal(); /* another salt, another key */
    assert_int_not_equal(
        memcmp(sealed.data + FILE_CIPHER_HEAD_SIZE, again.data + FILE_CIPHER_HEAD_SIZE, 25), 0);
    strbuf_done(&again);
    strbuf_done(&sealed);
    strbuf_done(&text);
}

static void every_changed_byte_is_seen(void **state)
{
    (void)state;
    struct strbuf sealed = seal();
    for (size_t at = 0; at < sealed.size; at++) {
        struct strbuf text = {0};
        sealed.data[at] = (char)(sealed.data[at] ^ 0x10);
        const int rc = read_all(strbuf_span(&sealed), passphrase, &text);
        if (rc >= 0)
            fail_msg("byte %zu may be changed", at);
        sealed.data[at] = (char)(sealed.data[at] ^ 0x10);
        strbuf_done(&text);
    }
    assert_reads(strbuf_span(&sealed));
    strbuf_done(&sealed);
}

static void every_cut_is_seen(void **state)
{
    (void)state;
    struct strbuf sealed = seal();
    for (size_t size = 0; size < sealed.size; size++) {
        struct strbuf text = {0};
        const int rc = read_all(span_of(sealed.data, size), passphrase, &text);
        assert_int_equal(rc, size < FILE_CIPHER_HEAD_SIZE ? ERR_PROTOCOL : ERR_CLOSED);
        strbuf_done(&text);
    }
    strbuf_done(&sealed);
}

/* Takes the piece at `from` and puts it where the one at `to` begins. */
static void pieces_keep_their_places(void **state)
{
    (void)state;
    struct strbuf sealed = seal(), text = {0}, moved = {0};
    const size_t second = FILE_CIPHER_HEAD_SIZE + 5 + PIECE_OVERHEAD;
    const size_t third = second + PIECE_OVERHEAD;
    const struct span all = strbuf_span(&sealed);
    strbuf_add(&moved, span_first(all, second)); /* without the second */
    strbuf_add(&moved, span_from(all, third));
    assert_int_equal(read_all(strbuf_span(&moved), passphrase, &text), ERR_CORRUPT);
    strbuf_clear(&moved);
    strbuf_add(&moved, span_first(all, third)); /* the second twice */
    strbuf_add(&moved, span_from(all, second));
    assert_int_equal(read_all(strbuf_span(&moved), passphrase, &text), ERR_CORRUPT);
    strbuf_clear(&moved);
    strbuf_add(&moved, all); /* something behind the end */
    strbuf_add_byte(&moved, 0);
    assert_int_equal(read_all(strbuf_span(&moved), passphrase, &text), ERR_CORRUPT);
    strbuf_done(&moved);
    strbuf_done(&text);
    strbuf_done(&sealed);
}

struct head_case {
    const char *name;
    size_t at;
    char byte;
    int rc;
};

static const struct head_case heads[] = {
    {"no sealed file", 0, 'Q', ERR_PROTOCOL},
    {"of a later version", 8, 2, ERR_FOREIGN},
    {"no cost", 9, 0, ERR_CORRUPT},
    {"a cost that takes all memory", 9, 30, ERR_CORRUPT},
    {"another salt", 20, 0, ERR_CORRUPT},
};

static void refused_head(void **state)
{
    const struct head_case *c = *state;
    struct strbuf sealed = seal(), text = {0};
    sealed.data[c->at] =
        (char)(c->byte + (sealed.data[c->at] == c->byte)); /* a salt is random */
    assert_int_equal(read_all(strbuf_span(&sealed), passphrase, &text), c->rc);
    strbuf_done(&sealed);
    strbuf_done(&text);
}

static void largest_piece(void **state)
{
    (void)state;
    struct strbuf out = {0}, large = {0}, back = {0};
    struct file_cipher *s = file_cipher_new(passphrase, COST, &out), *reader = NULL;
    memset(strbuf_reserve(&large, FILE_CIPHER_PIECE_MAX), 'x', FILE_CIPHER_PIECE_MAX);
    large.size = FILE_CIPHER_PIECE_MAX;
    file_cipher_add(s, strbuf_span(&large), true, &out);
    assert_int_equal(
        file_cipher_open(passphrase, span_of(out.data, FILE_CIPHER_HEAD_SIZE), &reader), 0);
    struct cursor in =
        cursor_of(out.data + FILE_CIPHER_HEAD_SIZE, out.size - FILE_CIPHER_HEAD_SIZE - 1);
    const uint8_t *begin = in.pos;
    assert_int_equal(file_cipher_next(reader, &in, &back), 0); /* one byte is missing */
    assert_ptr_equal(in.pos, begin);
    in.end++;
    assert_int_equal(file_cipher_next(reader, &in, &back), 1);
    assert_true(span_equal(strbuf_span(&back), strbuf_span(&large)));
    file_cipher_free(s);
    file_cipher_free(reader);
    strbuf_done(&out);
    strbuf_done(&large);
    strbuf_done(&back);
}

static void golden_file_is_read(void **state)
{
    (void)state;
    static const char path[] = GOLDEN_DIR "/sealing.bin";
    char bytes[512];
    if (getenv("GOLDEN_WRITE")) {
        struct strbuf sealed = seal();
        FILE *to = fopen(path, "we");
        assert_non_null(to);
        assert_int_equal(fwrite(sealed.data, 1, sealed.size, to), sealed.size);
        assert_int_equal(fclose(to), 0);
        strbuf_done(&sealed);
    }
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    const size_t size = fread(bytes, 1, sizeof(bytes), file);
    (void)fclose(file);
    assert_reads(span_of(bytes, size));
}

int main(void)
{
    struct CMUnitTest tests[6 + COUNT_OF(heads)] = {
        cmocka_unit_test(what_was_sealed_comes_back),
        cmocka_unit_test(every_changed_byte_is_seen),
        cmocka_unit_test(every_cut_is_seen),
        cmocka_unit_test(pieces_keep_their_places),
        cmocka_unit_test(largest_piece),
        cmocka_unit_test(golden_file_is_read),
    };
    for (size_t i = 0; i < COUNT_OF(heads); i++)
        tests[6 + i] = (struct CMUnitTest){.name = heads[i].name,
                                           .test_func = refused_head,
                                           .initial_state = UNCONST(&heads[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
