/* SPDX-License-Identifier: Apache-2.0 */
/* Parsing of target locations and of SFTP listing lines. */
#include "tests/support/unit.h"

#include "cluster/services/repository/target_sftp.h"

static void locations(void **unused)
{
    static const struct {
        const char *text, *user, *server, *path; /* path NULL: refused */
    } rows[] = {
        {"/var/backups//", "", "", "/var/backups"},
        {"/", "", "", ""},
        {"sftp://u@host/a b/", "u", "host", "/a b"},
        {"sftp://u@corp@[::1]:2222/~/x", "u@corp", "[::1]:2222", "/~/x"},
        {.text = "backups"},
        {.text = "https://u@host/x"},
        {.text = "sftp://host/x"},
        {.text = "sftp://u@host"},
        {.text = "sftp://u@/x"},
        {.text = "sftp://u:secret@host/x"},
        {.text = "sftp://u@host:0/x"},
        {.text = "sftp://u@host:65536/x"},
        {.text = "sftp://u@host?x/x"},
        {.text = "sftp://u@[::1/x"},
        {.text = "sftp://u@host/x\" \"y"},
        {.text = "/x\ny"},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct target_location l;
        const char *problem = target_parse(rows[i].text, &l);
        if (!problem != (rows[i].path != NULL) ||
            (!problem && !(span_is(l.user, rows[i].user) && span_is(l.server, rows[i].server) &&
                           span_is(l.path, rows[i].path))))
            fail_msg("%s", rows[i].text);
    }
}

static void listing_lines(void **unused)
{
    static const struct {
        const char *line, *name;
        uint64_t size;
    } rows[] = {
        {"-rw-------    1 u  g   5000000000 Jan 31 02:00 ab12", "ab12", 5000000000},
        {"-rw-------    1 a user domain users 84 Mar  1  2026 x.part\r", "x.part", 84},
        {"-rw------- 1 0 0 84 2027-01-31 02:00 other", "other", TARGET_SIZE_UNKNOWN},
        {"bare", "bare", TARGET_SIZE_UNKNOWN},
        {"", "", TARGET_SIZE_UNKNOWN},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct span name;
        uint64_t size = 0;
        target_sftp_parse_entry(span_text(rows[i].line), &name, &size);
        if (!span_is(name, rows[i].name) || size != rows[i].size)
            fail_msg("%s", rows[i].line);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(locations),
                                       cmocka_unit_test(listing_lines)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
