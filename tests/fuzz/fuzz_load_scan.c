/* SPDX-License-Identifier: Apache-2.0 */
/* load_scan_next() on any bytes: what is found lies within them, in order; the same bytes in
 * two halves give the same; and looking into it stays inside. */
#include <assert.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "tests/bench/load/load_scan.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static bool fuzz_is_within(struct span part, struct span whole)
{
    return span_is_none(part) ||
           (part.ptr >= whole.ptr && part.ptr + part.size <= whole.ptr + whole.size);
}

static void fuzz_look_at(struct span found, const char *name)
{
    const struct span inner = load_scan_inner(found, name);
    assert(fuzz_is_within(load_scan_attribute(found, name), found));
    assert(fuzz_is_within(inner, found));
    if (span_is_none(inner))
        return;
    assert(fuzz_is_within(load_scan_attribute(inner, "jid"), found));
    assert(fuzz_is_within(load_scan_text(inner), found));
}

static void fuzz_look(struct span found)
{
    assert(found.size >= 3 && found.ptr[0] == '<' && found.ptr[found.size - 1] == '>');
    assert(fuzz_is_within(load_scan_name(found), found));
    fuzz_look_at(found, "body");
    fuzz_look_at(found, "item");
    fuzz_look_at(found, "b");
}

/* Scans until more is needed or it fails; what was found goes to out. Returns the last. */
static int fuzz_scan(struct load_scan *scan, struct span *bytes, struct strbuf *out)
{
    struct span found;
    size_t used = 0;
    int kind;
    while ((kind = load_scan_next(scan, *bytes, &found, &used)) > 0) {
        assert(used > 0 && used <= bytes->size && fuzz_is_within(found, *bytes));
        assert(found.ptr + found.size == bytes->ptr + used);
        fuzz_look(found);
        strbuf_printf(out, "%d", kind);
        strbuf_add(out, found);
        *bytes = span_from(*bytes, used);
    }
    return kind;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (size == 0)
        return 0;
    const struct span whole = span_of(bytes + 1, size - 1);
    const size_t half = whole.size * bytes[0] / 256;
    struct strbuf once = {0}, twice = {0}, kept = {0};
    struct load_scan scan = {0};
    struct span left = whole;
    const int rc = fuzz_scan(&scan, &left, &once);

    scan = (struct load_scan){0};
    left = span_first(whole, half);
    int rc_halves = fuzz_scan(&scan, &left, &twice);
    if (rc_halves == 0) {
        strbuf_add(&kept, left);
        strbuf_add(&kept, span_from(whole, half));
        left = strbuf_span(&kept);
        rc_halves = fuzz_scan(&scan, &left, &twice);
    }
    assert(rc == rc_halves);
    assert(span_equal(strbuf_span(&once), strbuf_span(&twice)));
    strbuf_done(&once);
    strbuf_done(&twice);
    strbuf_done(&kept);
    return 0;
}
