/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "tests/support/roomcase.h"

static void imitations_are_refused_from_level_5(void **state)
{
    static const struct roomcase before[] = {
        ROOMCASE_MADE,
        {"an old log's entry", 'b', ROOMCASE_ENTER, "Demo.Example", "", "",
         "entered:Demo.Example:np", "a=Al:oM b=Demo.Example:np"},
        {"it leaves", 'b', ROOMCASE_LEAVE, "", "", "", "left:Demo.Example:n-", "a=Al:oM"},
    };
    static const struct roomcase after[] = {
        {"the server's nick", 'b', ROOMCASE_ENTER, "Dem0.Example ", "", "nick-conflict", "",
         "a=Al:oM"},
        {"a webhook's", 'b', ROOMCASE_ENTER, "CI (w\u0435bhook)", "", "nick-conflict", "",
         "a=Al:oM"},
        {"only the word", 'b', ROOMCASE_ENTER, "webhook", "", "", "entered:webhook:np",
         "a=Al:oM b=webhook:np"},
    };
    struct store s;
    (void)state;
    roomcase_begin(&s, before, COUNT_OF(before));
    store_upgrade(&s);
    roomcase_run(&s, after, COUNT_OF(after));
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(imitations_are_refused_from_level_5)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
