/* SPDX-License-Identifier: Apache-2.0 */
/* For fuzzers of stream parsers: checks that the output is the same whether the input arrives
 * at once or byte by byte. */
#pragma once

#include <assert.h>
#include <stddef.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

/* Feeds the input in chunks of `step` bytes and appends the parser's output to log. */
typedef void (*cuts_run_fn)(struct span in, size_t step, struct strbuf *log);

static inline void cuts_check(struct span in, cuts_run_fn run)
{
    struct strbuf whole = {0}, cut = {0};
    run(in, in.size ? in.size : 1, &whole);
    run(in, 1, &cut);
    assert(span_equal(strbuf_span(&whole), strbuf_span(&cut)));
    strbuf_done(&whole);
    strbuf_done(&cut);
}
