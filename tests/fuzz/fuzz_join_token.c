/* SPDX-License-Identifier: Apache-2.0 */
/* join_token_parse() on any text: refused with a reason; or accepted, and then its canonical
 * form parses to the same token and is refused with any one character changed. */
#include <assert.h>
#include <stdint.h>

#include "cluster/pki/join_token.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct join_token token, again;
    struct strbuf text = {0}, why = {0};

    if (join_token_parse(span_of(data, size), &token, &why) < 0) {
        assert(why.size > 0);
        strbuf_done(&why);
        return 0;
    }
    assert(why.size == 0);
    join_token_format(&token, &text);
    assert(join_token_parse(strbuf_span(&text), &again, &why) == 0);
    assert(memcmp(&token, &again, sizeof(token)) == 0);
    char *changed = &text.data[data[0] % text.size];
    *changed = *changed == '7' ? '8' : '7';
    assert(join_token_parse(strbuf_span(&text), &again, &why) < 0);
    strbuf_done(&text);
    strbuf_done(&why);
    return 0;
}
