/* SPDX-License-Identifier: Apache-2.0 */
/* No failed read lifts a rule for logins, or another protection that is stored as a setting or
 * an object. */
#include "tests/support/unit.h"

#include <arpa/inet.h>

#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/credential/credential_policy.h"
#include "cluster/services/directory/directory_factor.h"
#include "cluster/services/directory/directory_password.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/oauth/oauth_rule.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/outbound_proxy.h"
#include "proto/rpc/object/kinds_proxy.h"
#include "proto/rpc/object/kinds_sso.h"
#include "proto/rpc/object/object_rules.h"
#include "tests/support/failing_reads.h"
#include "tests/support/store.h"

static struct store store;

static int set_up(void **state)
{
    (void)state;
    store_populate(&store);
    return store_upgrade(&store).outcome != STORE__RESULT__OUTCOME__DONE;
}

static int tear_down(void **state)
{
    (void)state;
    store_close(&store);
    return 0;
}

static const struct statedb_view *view(void)
{
    return store_view(&store);
}

/* Also loads the settings, as a node does when it starts. */
static struct cluster_settings set(const char *name, const char *value)
{
    struct cluster_settings settings;
    store_set(&store, name, value);
    cluster_settings_get(&settings, view());
    return settings;
}

static void put(const struct object_kind *kind, void *singleton)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    *object_value_name(singleton) = UNCONST(OBJECT_SINGLETON_NAME);
    (void)object_batch_put(&batch, kind, singleton, OBJECT_BATCH_PUT);
    assert_int_equal(store_apply(&store, object_batch_command(&batch)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
}

static void single_sign_on_stays_the_only_way(void **state)
{
    Admin__SingleSignOn *sso = OBJECT_NEW(kinds_sso_settings, &store.arena);
    (void)state;
    assert_true(credential_policy_allows_chat(view(), CREDENTIAL_PASSWORD, NULL, STORE_BOB));
    sso->only = true;
    put(&kinds_sso_settings, sso);
    FAILING_READS_EACH (nth)
        assert_false(
            credential_policy_allows_chat(view(), CREDENTIAL_PASSWORD, NULL, STORE_BOB));
    FAILING_READS_EACH (nth)
        assert_false(credential_policy_keeps_password_login(view(), SPAN(STORE_BOB)));
}

static void a_connection_from_the_edge_proxy_stays_outside(void **state)
{
    Admin__RemoteAccess *edge = OBJECT_NEW(kinds_sso_edge, &store.arena);
    (void)state;
    edge->proxies = (char *[]){UNCONST("127.0.0.1")};
    edge->n_proxies = 1;
    edge->user_credentials = false;
    put(&kinds_sso_edge, edge);
    FAILING_READS_EACH (nth) {
        struct sockaddr_storage peer = {0};
        *(struct sockaddr_in *)&peer =
            (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
        (void)edge_policy_accept(view(), false, &peer);
        assert_false(credential_policy_allows_chat(view(), CREDENTIAL_PASSWORD, &peer, NULL));
    }
}

static void the_second_factor_stays_required(void **state)
{
    (void)state;
    (void)set("admin.require_second_factor", "true");
    FAILING_READS_EACH (nth)
        assert_true(directory_factor_is_needed(view(), SPAN(STORE_ALICE)));
}

static void the_rule_for_tokens_stays(void **state)
{
    (void)state;
    (void)set("oauth.required_acr", "mfa");
    FAILING_READS_EACH (nth)
        assert_string_equal(oauth_rule_read(view(), &store.arena).acr, "mfa");
}

static void an_unreadable_account_needs_the_longer_password(void **state)
{
    struct cluster_settings settings = set("password.admin_length_min", "20");
    (void)state;
    assert_true(failing_reads_arm(1));
    directory_password_settings(view(), STORE_ALICE, &settings);
    faults_reset();
    assert_int_equal(settings.password_length_min, 20);
    directory_password_settings(view(), STORE_ALICE, &settings);
    assert_true(settings.password_length_min < 20);
}

static void no_request_bypasses_the_outbound_proxy(void **state)
{
    Admin__OutboundProxy *proxy = OBJECT_NEW(kinds_proxy, &store.arena);
    (void)state;
    assert_null(outbound_proxy_read(view(), &store.arena));
    proxy->host = UNCONST("proxy.example");
    put(&kinds_proxy, proxy);
    FAILING_READS_EACH (nth)
        assert_non_null(outbound_proxy_read(view(), &store.arena));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(single_sign_on_stays_the_only_way),
        CASE(a_connection_from_the_edge_proxy_stays_outside),
        CASE(the_second_factor_stays_required),
        CASE(the_rule_for_tokens_stays),
        CASE(an_unreadable_account_needs_the_longer_password),
        CASE(no_request_bypasses_the_outbound_proxy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
