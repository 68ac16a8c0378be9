/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/mem.h"
#include "node/xmpp/c2s/c2s_parser_lru.h"
#include "node/xmpp/c2s/c2s_state.h"

enum { CONNECTIONS = C2S_PARSER_LRU_MAX + 3 };

static struct c2s_service service;
static struct c2s *all;

/* Parses one stanza, which allocates a parser. */
static void speak(struct c2s *c)
{
    struct xml_reader_event event;
    xml_reader_feed(c->reader, SPAN("<x/>"));
    assert_int_equal(xml_reader_next(c->reader, &event), 1);
    assert_int_equal(xml_reader_next(c->reader, &event), 0);
    c2s_parser_lru_up(c);
}

static int warm_setup(void **state)
{
    (void)state;
    struct xml_reader_event event;
    all = mem_zeroed(CONNECTIONS, sizeof(*all));
    for (size_t i = 0; i < CONNECTIONS; i++) {
        all[i].service = &service;
        all[i].reader = xml_reader_new(&xml_reader_limits_standard, 1);
        xml_reader_feed(all[i].reader, SPAN("<s>"));
        assert_int_equal(xml_reader_next(all[i].reader, &event), 1);
        assert_int_equal(xml_reader_next(all[i].reader, &event), 0);
    }
    return 0;
}

static int warm_teardown(void **state)
{
    (void)state;
    for (size_t i = 0; i < CONNECTIONS; i++) {
        c2s_parser_lru_forget(&all[i]);
        xml_reader_free(all[i].reader);
    }
    free(all);
    assert_int_equal(service.warm_count, 0);
    assert_true(TAILQ_EMPTY(&service.warm));
    return 0;
}

static bool has_parser(size_t i)
{
    return !xml_reader_is_parked(all[i].reader);
}

static void the_number_of_parsers_is_limited(void **state)
{
    (void)state;
    for (size_t i = 0; i < C2S_PARSER_LRU_MAX; i++)
        speak(&all[i]);
    assert_int_equal(service.warm_count, C2S_PARSER_LRU_MAX);
    assert_true(has_parser(0));
    speak(&all[C2S_PARSER_LRU_MAX]);
    assert_int_equal(service.warm_count, C2S_PARSER_LRU_MAX);
    assert_false(has_parser(0));
    assert_true(has_parser(1));
    assert_true(has_parser(C2S_PARSER_LRU_MAX));
}

static void the_least_recently_used_parser_is_evicted(void **state)
{
    (void)state;
    for (size_t i = 0; i < C2S_PARSER_LRU_MAX; i++)
        speak(&all[i]);
    speak(&all[0]);
    speak(&all[0]);
    speak(&all[C2S_PARSER_LRU_MAX]);
    assert_true(has_parser(0));
    assert_false(has_parser(1));
    speak(&all[1]); /* gets a parser again */
    assert_true(has_parser(1));
    assert_false(has_parser(2));
}

/* A connection keeps its parser while its element waits for space in the session's mailbox. */
static void a_held_connection_keeps_its_parser(void **state)
{
    (void)state;
    for (size_t i = 0; i < C2S_PARSER_LRU_MAX; i++)
        speak(&all[i]);
    all[0].holds = C2S_HOLD_MAILBOX;
    assert_false(c2s_parser_lru_cool(&all[0]));
    speak(&all[C2S_PARSER_LRU_MAX]);
    assert_true(has_parser(0));
    assert_true(has_parser(1));
    speak(&all[C2S_PARSER_LRU_MAX + 1]);
    assert_true(has_parser(0));
    assert_false(has_parser(1));
    all[0].holds = 0;
    all[0].marks = mem_zeroed(1, sizeof(*all[0].marks));
    all[0].mark_count = 1; /* output not yet acknowledged by TCP */
    assert_true(c2s_parser_lru_cool(&all[0]));
    assert_false(has_parser(0));
    assert_non_null(all[0].marks);
    all[0].mark_count = 0;
    assert_true(c2s_parser_lru_cool(&all[0]));
    assert_null(all[0].marks);
    assert_true(c2s_parser_lru_cool(&all[0]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_number_of_parsers_is_limited, warm_setup,
                                        warm_teardown),
        cmocka_unit_test_setup_teardown(the_least_recently_used_parser_is_evicted, warm_setup,
                                        warm_teardown),
        cmocka_unit_test_setup_teardown(a_held_connection_keeps_its_parser, warm_setup,
                                        warm_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
