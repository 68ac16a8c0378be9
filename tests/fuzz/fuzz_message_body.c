/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as CPIM, IMDN and HTML, and as a STUN request. Accepted text is UTF-8, and survives
 * being written as CPIM. */
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/sip/body/message_body.h"
#include "proto/sip/sip_stun.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const char *type, struct span bytes)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct message_body first, second;
    const char *cause = NULL;
    if (message_body_read(span_text(type), bytes, &arena, &first, &cause) ||
        first.content.text.size == 0)
        return;
    const struct message_body_envelope envelope = {
        .from = SPAN("sip:a@b"), .to = SPAN("sip:c@d"), .id = first.id, .needs_cpim = true};
    const struct span written = message_body_write(&first.content, &envelope, &out);
    if (!utf8_is_valid(first.content.text) ||
        message_body_read(written, strbuf_span(&out), &arena, &second, &cause) ||
        !span_equal(first.content.text, second.content.text))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct sockaddr_storage source = {.ss_family = size % 8 ? AF_INET : AF_INET6};
    CLEANUP(arena_done) struct arena arena = {0};
    struct cpim cpim;
    struct imdn imdn;
    if (!cpim_parse(span_of(data, size), &cpim) && cpim.content_type.size == 0)
        abort();
    if (!imdn_parse(span_of(data, size), &arena, &imdn) &&
        imdn_id_decode(imdn.message_id, &arena).size > IMDN_ID_MAX)
        abort();
    check(CPIM_TYPE, span_of(data, size));
    check(IMDN_TYPE, span_of(data, size));
    check("text/html", span_of(data, size));
    if (sip_stun_answer(span_of(data, size), &source, &out) && out.size > size + 24)
        abort();
    return 0;
}
