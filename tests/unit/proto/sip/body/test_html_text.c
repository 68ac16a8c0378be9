/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/body/html_text.h"

static void html_becomes_text(void **unused)
{
    static const struct {
        const char *name, *html, *text;
    } rows[] = {
        {"tags", "<B>a</B>  <i title='>'>b</i>\n", "a b"},
        {"blocks", "<p>a </p><p>b<br/>c</p>", "a\nb\nc"},
        {"references", "&lt;&eacute;&yuml;&#8364;&#x1F600;", "<\u00e9\u00ff\u20ac\U0001F600"},
        {"bad references", "&x; &#xd800; &#0; & &", "&x; &#xd800; &#0; & &"},
        {"hidden", "<style>p{}</style><script>a<b</script><!-- > -->c", "c"},
        {"link", "<a href=\"x?a&amp;b\">y</a> <a href=z>z</a>", "y (x?a&b) z"},
        {"preformatted", "<pre>a\n  b</pre>", "a\n  b"},
        {"not a tag", "1 < 2 <b", "1 < 2"},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        html_text_convert(span_text(rows[i].html), &out);
        if (!span_is(strbuf_span(&out), rows[i].text))
            fail_msg("%s: %s", rows[i].name, out.data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(html_becomes_text)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
