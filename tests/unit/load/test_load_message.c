/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "tests/bench/load/load_message.h"
#include "tests/bench/load/load_options.h"
#include "tests/bench/load/load_scan.h"

enum { RUN = 0x00ab12cd };

static void comes_back(void **state)
{
    (void)state;
    static const uint32_t sizes[] = {48, 200, 60000};
    for (uint32_t hint = 0; hint < 3; hint++)
        for (size_t i = 0; i < COUNT_OF(sizes); i++) {
            struct load_message_form form;
            struct strbuf out = {0};
            const struct load_message sent = {4000000000U, 4294967295U, 123456789012ULL};
            struct load_message got = {0};
            load_message_form_init(&form, RUN, sizes[i], hint);
            load_message_add(&form, &out, "u1@im.test", sent);
            const struct span stanza = strbuf_span(&out);
            const struct span body = load_scan_text(load_scan_inner(stanza, "body"));
            assert_int_equal(body.size, sizes[i]);
            assert_int_equal(load_message_parse(&form, body, &got), 0);
            assert_memory_equal(&got, &sent, sizeof(sent));
            assert_true(span_is(load_scan_attribute(stanza, "to"), "u1@im.test"));
            assert_int_equal(span_is_none(load_scan_inner(stanza, "no-store")),
                             hint != LOAD_OPTIONS_NO_STORE);
            assert_int_equal(span_is_none(load_scan_inner(stanza, "store")),
                             hint != LOAD_OPTIONS_STORE);
            strbuf_done(&out);
            load_message_form_done(&form);
        }
}

struct foreign_case {
    const char *name, *body;
    int want;
};

static const struct foreign_case cases[] = {
    {"ours", "00ab12cd.1.2.3.", 0},
    {"ours, filled", "00ab12cd.1.2.3.xxx", 0},
    {"empty", "", 1},
    {"text", "hello", 1},
    {"another run", "00ab12ce.1.2.3.", 1},
    {"run too large", "100ab12cd.1.2.3.", 1},
    {"no digits", "00ab12cd..2.3.", 1},
    {"not a digit", "00ab12cd.1.a.3.", 1},
    {"negative", "00ab12cd.-1.2.3.", 1},
    {"flow too large", "00ab12cd.4294967296.2.3.", 1},
    {"cut short", "00ab12cd.1.2.3", 1},
    {"due too large", "00ab12cd.1.2.9999999999999999999.", 1},
    {"endless", "00ab12cd.1.2.99999999999999999999999999.", 1},
};

static void tells_ours_from_others(void **state)
{
    const struct foreign_case *t = *state;
    const struct load_message_form form = {.run = RUN};
    struct load_message got = {0};
    assert_int_equal(load_message_parse(&form, span_text(t->body), &got), t->want);
    assert_int_equal(got.due_us, t->want == 0 ? 3 : 0);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1] = {cmocka_unit_test(comes_back)};
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i + 1] = (struct CMUnitTest){.name = cases[i].name,
                                           .test_func = tells_ours_from_others,
                                           .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
