/* SPDX-License-Identifier: Apache-2.0 */
/* The formats of PostgreSQL's COPY, and its timestamps. */
#include "tests/support/unit.h"

#include "base/table/pgcopy.h"

static void records_are_split(void **state)
{
    static const struct {
        const char *name, *in;
        const char *want; /* "field|field;" a record, "!;" a malformed one */
    } cases[] = {
        {"text", "a\tb\nc\td\n", "a|b;c|d;"},
        {"text: NULL and empty", "a\t\\N\t\t\\\\N\n", "a|||\\N;"},
        {"text: escapes", "a\t1\\t2\\n3\\\\\\101\\x42\\q\n", "a|1\t2\n3\\ABq;"},
        {"text: quotes and commas are data", "a\t\"b,c\nd\te\n", "a|\"b,c;d|e;"},
        {"text: end marker", "a\tb\n\\.\n", "a|b;;"},
        {"text: final backslash", "a\tb\\\nc\td\n", "!;c|d;"},
        {"CSV", "a,b\r\nc,d", "a|b;c|d;"},
        {"CSV: spaces and backslashes are data", "a, b\\n \n", "a| b\\n ;"},
        {"CSV: quotes", "a,\"b,\"\"c\"\"\r\nd\",\"\"\n", "a|b,\"c\"\r\nd|;"},
        {"CSV: unclosed quote", "a,\"b\nc,d\n", "!;"},
        {"CSV: semicolons", "a;b,c\n", "a|b,c;"},
        {"CSV: tabs", "a\t\"\"\tb\\n\n", "a||b\\n;"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct span rest = span_text(cases[i].in);
        const struct pgcopy_format format = pgcopy_detect(rest);
        struct pgcopy_record record = {0};
        struct strbuf seen = {0};
        while (rest.size > 0) {
            const size_t size = pgcopy_record_size(format, rest);
            const struct span line = size ? span_first(rest, size) : rest;
            const int rc = pgcopy_split(format, line, &record);
            for (size_t k = 0; rc == 0 && k < record.count; k++)
                strbuf_printf(&seen, "%s%s", k ? "|" : "", record.fields[k].ptr);
            strbuf_add_text(&seen, rc < 0 ? "!;" : ";");
            rest = span_from(rest, line.size);
        }
        if (strcmp(seen.data, cases[i].want) != 0)
            fail_msg("%s: %s", cases[i].name, seen.data);
        strbuf_done(&seen);
        strbuf_done(&record.text);
    }
}

static void times_are_utc_unless_they_say_otherwise(void **state)
{
    static const struct {
        const char *text;
        uint64_t us; /* 0: invalid */
    } cases[] = {
        {"2020-01-01 00:00:00", UINT64_C(1577836800000000)},
        {"2020-01-01 00:00:00.25", UINT64_C(1577836800250000)},
        {"2020-01-01T00:00:00.1234567Z", UINT64_C(1577836800123456)},
        {"2020-01-01 09:00:00+09", UINT64_C(1577836800000000)},
        {"2019-12-31 20:30:00-03:30", UINT64_C(1577836800000000)},
        {"2020-02-30 00:00:00", 0},
        {"2020-00-10 00:00:00", 0},
        {"1969-12-31 23:59:59", 0},
        {"01/02/2020 00:00:00", 0},
        {"2020-01-01 00:00", 0},
        {"2020-01-01 01:00:00 PM", 0},
        {"", 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        uint64_t us = 0;
        const int rc = pgcopy_time(span_text(cases[i].text), &us);
        if ((rc == 0) != (cases[i].us != 0) || us != cases[i].us)
            fail_msg("%s", cases[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_are_split),
        cmocka_unit_test(times_are_utc_unless_they_say_otherwise),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
