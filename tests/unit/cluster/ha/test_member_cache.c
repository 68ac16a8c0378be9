/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/ha/member_cache.h"
#include "cluster/pki/node_file.h"
#include "tests/support/tempdir.h"

static const char *const here[] = {"192.0.2.1"};
static const char *const there[] = {"2001:db8::2"};

/* The file format must stay compatible with other versions. */
static const char lines[] = "7 7500 192.0.2.1 n1.example\n"
                            "18446744073709551615 1 2001:db8::2\n";

static void the_file_is_formatted_and_parsed(void **state)
{
    const struct links_peer peers[] = {
        {.id = 7, .port = 7500, .addresses = here, .address_count = 1, .host = "n1.example"},
        {.id = UINT64_MAX, .port = 1, .addresses = there, .address_count = 1}};
    struct links_peer read[LINKS_PEERS_MAX];
    struct strbuf text = {0};
    struct arena arena = {0};
    (void)state;
    member_cache_format(peers, 2, &text);
    assert_string_equal(text.data, lines);
    assert_int_equal(member_cache_parse(strbuf_span(&text), &arena, read), 2);
    assert_true(read[0].id == 7 && read[0].port == 7500 && read[0].address_count == 1);
    assert_string_equal(read[0].host, "n1.example");
    assert_true(read[1].id == UINT64_MAX && read[1].port == 1 && read[1].address_count == 1);
    assert_int_equal(member_cache_parse(
                         SPAN("\n0 1 ::1\n1 0 ::1\n1 65536 ::1\n1 2\n1 2 \nx\n1 2 a\n3 4 ::1"),
                         &arena, read),
                     1);
    assert_int_equal(read[0].id, 3);
    strbuf_done(&text);
    arena_done(&arena);
}

/* All nodes crash before the node table is on any disk. */
static void the_cache_is_used_while_the_table_is_behind(void **state)
{
    struct tempdir dir;
    struct member_cache b;
    struct strbuf text = {0}, why = {0};
    struct links_peer peers[LINKS_PEERS_MAX] = {
        {.id = 2, .port = 7500, .addresses = here, .address_count = 1, .host = "n1.example"},
        {.id = 3, .port = 7500, .addresses = there, .address_count = 1}};
    (void)state;
    tempdir_make(&dir);
    member_cache_open(&b, dir.path, 0);
    assert_int_equal(member_cache_look(&b, 5, peers, 2), 2);
    member_cache_done(&b);

    member_cache_open(&b, dir.path, 9);
    assert_int_equal(member_cache_look(&b, 0, peers, 0), 2);
    assert_true(peers[0].id == 2 && peers[1].id == 3);
    peers[0].host = "";
    assert_int_equal(member_cache_look(&b, 8, peers, 1), 2);
    assert_string_equal(peers[0].host, "n1.example");
    peers[0] = (struct links_peer){.id = 3, .port = 1, .addresses = here, .address_count = 1};
    assert_int_equal(member_cache_look(&b, 8, peers, 1), 2);
    assert_true(peers[0].port == 1 && peers[1].id == 2); /* the table overrides the cache */
    assert_int_equal(member_cache_look(&b, 9, peers, 1), 1);
    member_cache_done(&b);

    assert_int_equal(node_file_read(dir.path, "peers", &text, &why), 1);
    assert_string_equal(text.data, "3 1 192.0.2.1\n");
    strbuf_done(&text);
    strbuf_done(&why);
    tempdir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_file_is_formatted_and_parsed),
        cmocka_unit_test(the_cache_is_used_while_the_table_is_behind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
