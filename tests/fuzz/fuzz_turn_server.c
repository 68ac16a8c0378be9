/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as the address of a STUN or TURN server: what is read of it is read again from what
 * we write of it. */
#include <assert.h>

#include "base/util/strbuf.h"
#include "proto/auth/turn_server.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct turn_server s, again;
    struct strbuf text = {0};

    if (turn_server_parse(span_of(bytes, size), &s) < 0)
        return 0;
    strbuf_printf(&text, "%.*s:[%.*s]:%u?transport=%.*s", SPAN_ARG(s.type), SPAN_ARG(s.host),
                  s.port, SPAN_ARG(s.transport));
    /* No bracketed address ends with a bracket, and no name has one. */
    const bool is_plain = span_index(s.host, ']') == s.host.size &&
                          span_index(s.host, '?') == s.host.size &&
                          span_index(s.host, '\0') == s.host.size;
    if (is_plain) {
        const int rc = turn_server_parse(strbuf_span(&text), &again);
        assert(rc == 0 && again.port == s.port && span_equal(again.host, s.host));
        assert(span_equal(again.type, s.type) && span_equal(again.transport, s.transport));
        assert(turn_server_is_restricted(&again) == turn_server_is_restricted(&s));
    }
    strbuf_done(&text);
    return 0;
}
