/* SPDX-License-Identifier: Apache-2.0 */
/* What S3 servers answer: listings and their pages, errors, uploads and ranges. */
#include "tests/support/unit.h"

#include <inttypes.h>

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "cluster/services/repository/s3_reply.h"

#define PAGE(truncated, entries)                                                               \
    "<?xml version='1.0'?>\n<ListBucketResult "                                                \
    "xmlns='http://s3.amazonaws.com/doc/2006-03-01/'>"                                         \
    "<Prefix>p/</Prefix><IsTruncated>" truncated "</IsTruncated>" entries                      \
    "</ListBucketResult>"
#define OBJECT(key, size) "<Contents><Key>" key "</Key><Size>" size "</Size></Contents>\n"
#define FOLDER(prefix)    "<CommonPrefixes><Prefix>" prefix "</Prefix></CommonPrefixes>"
#define LAST              "\xf4\x8f\xbf\xbf"

static void listings(void **unused)
{
    static const struct {
        const char *name, *after, *body, *entries, *next; /* entries NULL: refused */
    } rows[] = {
        {"empty", "", PAGE("false", ""), "", NULL},
        {"both kinds", "", PAGE("false", OBJECT("p/a&amp;b", "5000000000") FOLDER("p/c/")),
         "p/a&b=5000000000 p/c/=0 ", NULL},
        {"the folder itself", "", PAGE("true", OBJECT("p/", "0")), "", "p/"},
        {"ends with an object", "", PAGE("true", OBJECT("p/b", "1") FOLDER("p/a/")),
         "p/b=1 p/a/=0 ", "p/b"},
        {"ends with a folder", "", PAGE("true", OBJECT("p/a", "1") FOLDER("p/b/")),
         "p/a=1 p/b/=0 ", "p/b/" LAST},
        {"ends with a plus", "", PAGE("true", OBJECT("p/a+b", "1")), "p/a+b=1 ", "p/a+b"},
        {"repeats the last folder", "p/b/" LAST, PAGE("false", FOLDER("p/b/") FOLDER("p/c/")),
         "p/c/=0 ", NULL},
        {"does not advance", "p/b", PAGE("true", OBJECT("p/a", "1")), NULL, NULL},
        {"truncated and empty", "", PAGE("true", ""), NULL, NULL},
        {"empty, with a token", "p/b",
         PAGE("true", "<NextContinuationToken>t</NextContinuationToken>"), "", "p/b"},
        {"may be incomplete", "", PAGE("", OBJECT("p/a", "1")), NULL, NULL},
        {"another prefix", "", PAGE("false", OBJECT("q/a", "1")), NULL, NULL},
        {"negative size", "", PAGE("false", OBJECT("p/a", "-1")), NULL, NULL},
        {"cut off", "", "<ListBucketResult><IsTruncated>false</IsTruncated>", NULL, NULL},
        {"a web page", "", "<html/>", NULL, NULL},
        {"nothing", "", "", NULL, NULL},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(strbuf_done) struct strbuf found = {0};
        struct s3_reply_page page = {0};
        const int rc = s3_reply_objects(span_text(rows[i].body), SPAN("p/"),
                                        span_text(rows[i].after), &arena, &page);
        for (size_t k = 0; rc == 0 && k < page.count; k++)
            strbuf_printf(&found, "%s=%" PRIu64 " ", page.entries[k].key.ptr,
                          page.entries[k].size);
        if ((rc == 0) != (rows[i].entries != NULL) ||
            (rc == 0 && !(span_is(strbuf_span(&found), rows[i].entries) &&
                          span_is(page.next, rows[i].next))))
            fail_msg("%s: %d %s", rows[i].name, rc, strbuf_span(&found).ptr);
    }
}

static void errors_are_printable(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    (void)unused;
    const struct s3_reply_error e =
        s3_reply_error(SPAN(" \n<?xml version='1.0'?><Error><Code>SlowDown</Code>"
                            "<Message>a\nb</Message><Region>eu</Region></Error>"),
                       &arena);
    assert_string_equal(e.code, "SlowDown");
    assert_string_equal(e.message, "a b");
    assert_string_equal(e.region, "eu");
    assert_string_equal(s3_reply_error(SPAN("Bad Gateway"), &arena).code, "");
}

static void uploads(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct s3_reply_page page = {0};
    const struct span begun = SPAN("<InitiateMultipartUploadResult><UploadId>2~x</UploadId>"
                                   "</InitiateMultipartUploadResult>");
    (void)unused;
    assert_true(span_is(s3_reply_upload_id(begun, &arena), "2~x"));
    assert_int_equal(s3_reply_upload_id(SPAN("<html/>"), &arena).size, 0);
    assert_true(s3_reply_uploads(begun, SPAN("p/"), &arena, &page) < 0);
    assert_int_equal(
        s3_reply_uploads(SPAN("<ListMultipartUploadsResult>"
                              "<Upload><Key>q/a</Key><UploadId>1</UploadId></Upload>"
                              "<Upload><Key>p/a</Key><UploadId>2</UploadId></Upload>"
                              "<Upload><Key>p/b</Key></Upload>"
                              "</ListMultipartUploadsResult>"),
                         SPAN("p/"), &arena, &page),
        0);
    assert_int_equal(page.count, 1);
    assert_string_equal(page.entries[0].upload_id.ptr, "2");
}

static void ranges(void **unused)
{
    static const char *const wrong[] = {"", "bytes 0-4/20", "bytes 10-15/20", "bytes 10-14/*",
                                        "bytes 10-14/14"};
    uint64_t total = 0;
    (void)unused;
    assert_true(s3_reply_range(SPAN("bytes 10-14/15"), 10, 5, &total));
    assert_int_equal(total, 15);
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_false(s3_reply_range(span_text(wrong[i]), 10, 5, &total));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(listings),
                                       cmocka_unit_test(errors_are_printable),
                                       cmocka_unit_test(uploads), cmocka_unit_test(ranges)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
