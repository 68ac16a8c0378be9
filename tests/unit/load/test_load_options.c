/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>
#include <string.h>

#include "tests/bench/load/load_options.h"

static int parse(const char *const *words, struct load_options *ret)
{
    char *argv[16] = {(char *)"xmpp_load"};
    int argc = 1;
    for (; words[argc - 1]; argc++)
        argv[argc] = (char *)words[argc - 1];
    FILE *trouble = fopen("/dev/null", "we");
    assert_non_null(trouble);
    const int rc = load_options_parse(argc, argv, ret, trouble);
    (void)fclose(trouble);
    return rc;
}

static void standard_values(void **state)
{
    (void)state;
    struct load_options o;
    assert_int_equal(parse((const char *const[]){"chat", NULL}, &o), 0);
    assert_string_equal(o.scenario, "chat");
    assert_string_equal(o.address, "127.0.0.1");
    assert_string_equal(o.password, "load-owl-7");
    assert_int_equal(o.port, 5222);
    assert_int_equal(o.warmup_ms, 1000);
    assert_int_equal(o.limit_ms, 300000);
    assert_int_equal(o.is_direct + o.is_plain + o.has_sm + o.has_csi + o.has_carbons, 0);
    assert_int_equal(o.pid_count, 0);
    assert_int_equal(o.place_count, 1);
    assert_null(o.ca);
}

static void values_of_every_kind(void **state)
{
    (void)state;
    struct load_options o;
    assert_int_equal(parse((const char *const[]){"chat", "--tls", "direct", "--seconds", "2.5",
                                                 "--watch", "1,22,333", "--hint", "store",
                                                 "--mechanism", "PLAIN", "--users", "7", NULL},
                           &o),
                     0);
    assert_int_equal(o.is_direct, 1);
    assert_int_equal(o.seconds_ms, 2500);
    assert_int_equal(o.hint, LOAD_OPTIONS_STORE);
    assert_int_equal(o.is_plain, 1);
    assert_int_equal(o.users, 7);
    assert_int_equal(o.pid_count, 3);
    assert_int_equal(o.pids[2], 333);
}

static void several_addresses(void **state)
{
    (void)state;
    struct load_options o;
    assert_int_equal(
        parse((const char *const[]){"refuge", "--address", "127.0.0.1,127.100.100.100", "--sm",
                                    "acks", NULL},
              &o),
        0);
    assert_int_equal(o.place_count, 2);
    assert_string_equal(o.places[0], "127.0.0.1");
    assert_string_equal(o.places[1], "127.100.100.100");
    assert_int_equal(o.has_sm, LOAD_OPTIONS_ACKS);
}

static const char *const wrong[][6] = {
    {NULL},
    {"--users", "2", NULL},
    {"chat", "users", "2", NULL},
    {"chat", "--user", "2", NULL},
    {"chat", "--users", NULL},
    {"chat", "--users", "0", NULL},
    {"chat", "--users", "2x", NULL},
    {"chat", "--users", "", NULL},
    {"chat", "--users", "nan", NULL},
    {"chat", "--users", "1000001", NULL},
    {"chat", "--seconds", "-1", NULL},
    {"chat", "--tls", "none", NULL},
    {"chat", "--watch", "12,", "--port", "0", NULL},
    {"chat", "--watch", "12,x", NULL},
    {"chat", "--watch", "-1", NULL},
    {"chat", "--watch", "99999999999", NULL},
    {"chat", "--window", "1", "--rate", "1", NULL},
    {"chat", "--window", "1", "--total", "1", NULL},
    {"chat", "--address", "", NULL},
    {"chat", "--address", "127.0.0.1,", NULL},
    {"chat", "--address", "1000.1000.1000.1", NULL},
    {"chat", "--address", "1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17", NULL},
};

static void refuses(void **state)
{
    (void)state;
    struct load_options o = {.port = 77};
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_int_equal(parse(wrong[i], &o), 2);
    assert_int_equal(o.port, 77);
}

static void help_names_all(void **state)
{
    (void)state;
    char text[8192] = "";
    FILE *out = fmemopen(text, sizeof(text) - 1, "w");
    assert_non_null(out);
    load_options_help(out);
    (void)fclose(out);
    assert_non_null(strstr(text, "--address"));
    assert_non_null(strstr(text, "--fill"));
    assert_non_null(strstr(text, "none|no-store|store (none)"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(standard_values),   cmocka_unit_test(values_of_every_kind),
        cmocka_unit_test(several_addresses), cmocka_unit_test(refuses),
        cmocka_unit_test(help_names_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
