/* SPDX-License-Identifier: Apache-2.0 */
/* Pieces made of the input and sealed, then changed as its first eight bytes say: cut, or one
 * byte turned. Whoever reads gets a beginning of what was written, never anything else, and
 * never all of it. Then the input itself as a file. */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "base/sys/file_cipher.h"
#include "base/util/cursor.h"
#include "base/util/err.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

enum { COST = 1, PIECE = 37 };

static const struct span passphrase = {"passphrase", 10};

static void seal(struct span text, struct strbuf *out)
{
    struct file_cipher *s = file_cipher_new(passphrase, COST, out);
    for (; text.size > PIECE; text = span_from(text, PIECE))
        file_cipher_add(s, span_first(text, PIECE), false, out);
    file_cipher_add(s, text, true, out);
    file_cipher_free(s);
}

/* Whether it was whole. */
static bool read_back(struct span sealed, struct strbuf *ret_text)
{
    struct file_cipher *s = NULL;
    struct strbuf piece = {0};
    if (file_cipher_open(passphrase, span_first(sealed, FILE_CIPHER_HEAD_SIZE), &s) < 0)
        return false;
    const struct span rest = span_from(sealed, FILE_CIPHER_HEAD_SIZE);
    struct cursor in = cursor_of(rest.ptr, rest.size);
    int rc = 0;
    while ((rc = file_cipher_next(s, &in, &piece)) == 1)
        strbuf_add(ret_text, strbuf_span(&piece));
    const bool is_whole = rc == 0 && file_cipher_is_over(s);
    file_cipher_free(s);
    strbuf_done(&piece);
    return is_whole;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct cursor in = cursor_of(bytes, size);
    struct strbuf sealed = {0}, back = {0};
    const uint32_t at = cursor_u32be(&in);
    const uint32_t how = cursor_u32be(&in);
    if (in.is_short)
        return 0;
    const struct span text = span_of(in.pos, cursor_left(&in));
    seal(text, &sealed);
    const uint8_t turn = (uint8_t)(how >> 8);
    const size_t place = at % sealed.size;
    const bool is_cut = (how & 1) != 0;
    if (is_cut)
        sealed.size = place;
    else
        sealed.data[place] = (char)((uint8_t)sealed.data[place] ^ turn);
    const bool is_whole = read_back(strbuf_span(&sealed), &back);
    assert(is_whole == (!is_cut && turn == 0));
    assert(span_has_prefix(text, strbuf_span(&back)));
    assert(!is_whole || back.size == text.size);
    assert(!read_back(text, &back)); /* nobody guesses a key */
    strbuf_done(&sealed);
    strbuf_done(&back);
    return 0;
}
