/* SPDX-License-Identifier: Apache-2.0 */
/* The formats of a file with S3 credentials, and their limits. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "cluster/services/repository/s3_credentials.h"

#define INI  "aws_access_key_id = id\naws_secret_access_key=a/b+c\n"
#define JSON "\"AccessKeyId\": \"id\", \"SecretAccessKey\": \"a\\/b+c\""

static void formats(void **unused)
{
    static const struct {
        const char *name, *text, *token, *error;
    } rows[] = {
        {"permanent", "[default]\n" INI, "", NULL},
        {"temporary", "[default]\n" INI "aws_session_token = t==", "t==", NULL},
        {"from Windows", "\xef\xbb\xbf" INI "AWS_SESSION_TOKEN=t\r\n", "t", NULL},
        {"a comment", INI "# aws_session_token = t\n", "", NULL},
        {"two profiles", "[default]\n" INI "[other]\naws_session_token = t\n", "", NULL},
        {"a process", " {\"Version\": 1, " JSON ", \"SessionToken\": \"t\"}\n", "t", NULL},
        {"a role", "{\"Credentials\": {" JSON ", \"SessionToken\": \"t\"}}", "t", NULL},
        {"JSON without a token", "{" JSON "}", "", NULL},
        {"empty", "", "old", "under [default]"},
        {"another profile", "[other]\n" INI, "old", "under [default]"},
        {"half written", "{" JSON, "old", "malformed"},
        {"no secret key", "{\"AccessKeyId\": \"id\"}", "old", "SecretAccessKey"},
        {"a line break", "{" JSON ", \"SessionToken\": \"t\\r\\nx:y\"}", "old", "ASCII"},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct s3_credentials c = {"old", "old", "old"};
        const char *error = s3_credentials_parse(span_text(rows[i].text), &c);
        if (rows[i].error ? !error || !strstr(error, rows[i].error) : error != NULL)
            fail_msg("%s: %s", rows[i].name, error ? error : "accepted");
        assert_string_equal(c.access_key, error ? "old" : "id");
        assert_string_equal(c.secret_key, error ? "old" : "a/b+c");
        assert_string_equal(c.token, rows[i].token);
    }
}

static void the_longest_token(void **unused)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct s3_credentials c;
    (void)unused;
    strbuf_printf(&text, INI "aws_session_token=%0*d", S3_CREDENTIALS_VALUE_SIZE - 1, 0);
    assert_null(s3_credentials_parse(strbuf_span(&text), &c));
    assert_int_equal(strlen(c.token), S3_CREDENTIALS_VALUE_SIZE - 1);
    strbuf_add_byte(&text, '0');
    assert_non_null(s3_credentials_parse(strbuf_span(&text), &c));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(formats),
                                       cmocka_unit_test(the_longest_token)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
