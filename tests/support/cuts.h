/* SPDX-License-Identifier: Apache-2.0 */
/* For fuzzers of what comes over a connection: cut anywhere, the same comes out. */
#pragma once

#include <assert.h>
#include <stddef.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

/* Feeds the bytes in pieces of step, and writes down what comes out. */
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
