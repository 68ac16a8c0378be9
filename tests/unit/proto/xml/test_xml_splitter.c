/* SPDX-License-Identifier: Apache-2.0 */
/* xml_splitter: the events of a document, whole and byte by byte. */
#include "tests/support/xml_text.h"

#include "proto/xml/xml_splitter.h"
#include "proto/xml/xml_writer.h"

static const struct split_case {
    const char *name, *in, *want;
} cases[] = {
    {"containers", "<c><c><a k='v'>t<b/></a></c> x <a/></c>",
     "0( 1( <a k='v'>t<b/></a> ) <a/> ) "},
    {"byte order mark and comments", "\xef\xbb\xbf<!--a--><c><?p i?><a>x<!--b-->y</a></c>",
     "0( <a>xy</a> ) "},
    {"Latin-1", "<?xml version='1.0' encoding='ISO-8859-1'?><c><a>\xe9</a></c>",
     "0( <a>\xc3\xa9</a> ) "},
    {"too large", "<c><a>0123456789012345678901234567890123456789<b/></a><a/></c>",
     "0( cut <a/> <a/> ) "},
    {"truncated", "<c>\n<a/>\n<a", "0( <a/> 3: the file ends early"},
    {"empty", "", "1: the file is empty"},
    {"document type", "<!DOCTYPE c []><c/>", "1: a document type declaration is not allowed"},
};

static bool split_opened(struct xml_node *n, size_t depth, void *arg)
{
    if (xml_node_is(n, "c", NULL))
        strbuf_printf(arg, "%zu( ", depth);
    return xml_node_is(n, "c", NULL);
}

static void split_closed(size_t depth, void *arg)
{
    (void)depth;
    strbuf_add_text(arg, ") ");
}

static void split_element(struct xml_node *n, size_t depth, bool is_cut, void *arg)
{
    (void)depth;
    strbuf_add_text(arg, is_cut ? "cut " : "");
    xml_writer_node(arg, n, SPAN(""));
    strbuf_add_byte(arg, ' ');
}

static void split_case_holds(void **state)
{
    const struct split_case *t = *state;
    for (size_t step = 1; step <= 1000; step *= 1000) {
        struct strbuf got = {0};
        struct xml_splitter *s = xml_splitter_new(
            &(struct xml_splitter_events){split_opened, split_closed, split_element, 32, &got});
        for (struct span rest = span_text(t->in); rest.size > 0; rest = span_from(rest, step))
            (void)xml_splitter_feed(s, span_first(rest, step));
        const char *error = xml_splitter_feed(s, SPAN(""));
        if (error)
            strbuf_printf(&got, "%zu: %s", xml_splitter_line(s), error);
        assert_string_equal(got.data, t->want);
        xml_splitter_free(s);
        strbuf_done(&got);
    }
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases)];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, split_case_holds);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
