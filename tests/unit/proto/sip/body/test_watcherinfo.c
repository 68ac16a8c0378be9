/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/body/watcherinfo.h"

static void watchers_are_listed(void **state)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const struct watcherinfo_watcher watcher = {SPAN("sip:b&c@x"), SPAN("w1"), "pending",
                                                "subscribe"};
    (void)state;
    watcherinfo_render(
        &body, &(struct watcherinfo){SPAN("sip:a@x"), "presence", 2, true, &watcher, 1});
    assert_string_equal(
        body.data,
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?><watcherinfo xmlns=\"" WATCHERINFO_NS
        "\" version=\"2\" state=\"partial\"><watcher-list resource=\"sip:a@x\" "
        "package=\"presence\"><watcher id=\"w1\" status=\"pending\" event=\"subscribe\">"
        "sip:b&amp;c@x</watcher></watcher-list></watcherinfo>");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(watchers_are_listed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
