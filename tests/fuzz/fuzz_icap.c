/* SPDX-License-Identifier: Apache-2.0 */
/* A scanner's answer: its verdict does not depend on how the bytes arrive, and its reason is
 * printable. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/cleanup.h"
#include "proto/http/icap.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static enum icap_verdict fuzz_verdict(struct span answer, size_t step, bool is_options)
{
    CLEANUP(icap_done) struct icap x = {0};
    CLEANUP(strbuf_done) struct strbuf request = {0};
    struct url_place service;

    (void)icap_parse_url(answer, &service);
    (void)icap_parse_url(SPAN("icap://host/av"), &service);
    if (is_options) {
        icap_write_options(&x, &service, &request);
    } else {
        icap_write_scan(&x, &service, SPAN("a.txt"), 4, &request);
        icap_write_body(&x, SPAN("text"), &request);
    }
    for (; answer.size; answer = span_from(answer, step))
        (void)icap_read(&x, span_first(answer, step));
    for (const char *c = x.reason; *c; c++)
        assert(*c >= ' ' && *c <= '~');
    return x.verdict;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const struct span answer = span_of(bytes, size);

    assert(fuzz_verdict(answer, SIZE_MAX, false) == fuzz_verdict(answer, 7, false));
    assert(fuzz_verdict(answer, SIZE_MAX, true) == fuzz_verdict(answer, 7, true));
    return 0;
}
