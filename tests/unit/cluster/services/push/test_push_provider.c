/* SPDX-License-Identifier: Apache-2.0 */
/* Which Web Push endpoints are permitted. The scenarios push and web_app test the requests. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/push/push_provider.h"

static void only_listed_hosts_are_permitted(void **state)
{
    static const struct {
        const char *endpoint, *origin; /* origin NULL: refused */
    } rows[] = {
        {"https://fcm.googleapis.com/fcm/send/a:b", "https://fcm.googleapis.com"},
        {"https://jmt17.google.com/fcm/send/a:b", "https://jmt17.google.com"},
        {"https://WEB.push.apple.com:443/a", "https://web.push.apple.com"},
        {"https://db5.notify.windows.com/w/?token=a%2b", "https://db5.notify.windows.com"},
        {"http://fcm.googleapis.com:443/a", NULL},
        {"https://fcm.googleapis.com:8443/a", NULL},
        {"https://notpush.apple.com/a", NULL},
        {"https://push.apple.com.a.test/a", NULL},
        {"https://push.apple.com@a.test/a", NULL},
        {"https://a.test#.push.apple.com/a", NULL},
        {"https://a.test?.push.apple.com/a", NULL},
        {"https://a.test\\.push.apple.com/a", NULL},
        {"https://push.apple.com/a\r\nb", NULL},
        {"", NULL},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__PushApp app = ADMIN__PUSH_APP__INIT;
    char own[] = "a.test:8443", *hosts[] = {own};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        if (!push_provider_web_host(&app, span_text(rows[i].endpoint)) != !rows[i].origin)
            fail_msg("%s", rows[i].endpoint);
        if (rows[i].origin)
            assert_string_equal(push_provider_web_origin(rows[i].endpoint, &arena),
                                rows[i].origin);
    }
    app.hosts = hosts;
    app.n_hosts = 1;
    assert_null(push_provider_web_host(&app, span_text(rows[0].endpoint)));
    assert_non_null(push_provider_web_host(&app, SPAN("https://a.test:8443/")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_listed_hosts_are_permitted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
