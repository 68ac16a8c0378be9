/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/services/repository/sftp_packet.h"

#define NAMES "\0\0\0\3a b\0\0\0\1-"

static void entries_are_read_whole_or_not_at_all(void **unused)
{
    const struct {
        const char *name;
        struct span bytes;
        uint64_t size;
    } rows[] = {
        {"no attributes", SPAN(NAMES "\0\0\0\0"), UINT64_MAX},
        {"a size above 4 GiB", SPAN(NAMES "\0\0\0\1\0\0\0\1\0\0\0\2"), 0x100000002},
        {"permissions only", SPAN(NAMES "\0\0\0\4mode"), UINT64_MAX},
        {"every attribute",
         SPAN(NAMES "\x80\0\0\x0f\0\0\0\0\0\0\0\7uid.gid.modeatimmtim"
                    "\0\0\0\1\0\0\0\1k\0\0\0\1v"),
         7},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        for (size_t cut = 0; cut <= rows[i].bytes.size; cut++) {
            struct sftp_packet_cursor c = {.rest = span_first(rows[i].bytes, cut)};
            uint64_t size = 0;
            const struct span name = sftp_packet_take_entry(&c, &size);
            const bool is_read =
                !c.is_short && c.rest.size == 0 && span_is(name, "a b") && size == rows[i].size;
            if (cut < rows[i].bytes.size ? !c.is_short : !is_read)
                fail_msg("%s, %zu bytes", rows[i].name, cut);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(entries_are_read_whole_or_not_at_all)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
