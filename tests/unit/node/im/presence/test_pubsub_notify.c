/* SPDX-License-Identifier: Apache-2.0 */
/* Which sessions get the events of the publish-subscribe service (XEP-0060, 7.1.2). */
#include "node/im/presence/pubsub_notify.h"

#include "tests/support/imcluster.h"
#include "tests/support/xmppworld.h"

#define SERVICE "pubsub." IMWORLD_DOMAIN
#define IQ(ns, payload)                                                                        \
    "<iq type='set' id='q' to='" SERVICE                                                       \
    "'><pubsub xmlns='http://jabber.org/protocol/pubsub" ns "'>" payload "</pubsub></iq>"
#define SUBSCRIBE(jid) IQ("", "<subscribe node='n' jid='" jid "'/>")
#define PUBLISH(text)                                                                          \
    IQ("",                                                                                     \
       "<publish node='n'><item id='" text "'><t xmlns='urn:t'>" text "</t></item></publish>")

static void expect_result(struct xmppclient *c, const char *text)
{
    xmppclient_send(c, text);
    xmppclient_wants(c, "id='q' type='result'");
}

static void each_subscribed_session_gets_one_event(void **state)
{
    struct test *t = *state;
    struct xmppclient alice, bob, hidden;
    xmppclient_sign_in(&alice, &t->c.nodes[N1], "alice", "a");
    xmppclient_sign_in(&bob, &t->c.nodes[N2], "bob", "b");
    xmppclient_open(&hidden, &t->c.nodes[N2], "bob");
    xmppclient_bind(&hidden, "hidden");
    expect_result(&alice, IQ("", "<create node='n'/>"));
    expect_result(&bob, SUBSCRIBE(BOB));
    expect_result(&bob, SUBSCRIBE(BOB "/b"));
    expect_result(&alice, PUBLISH("one"));
    xmppclient_wants(&bob, ">one<");
    xmppclient_settle(&hidden);
    assert_null(strstr(hidden.wire.data, ">one<"));
    expect_result(&hidden, SUBSCRIBE(BOB "/hidden"));
    expect_result(&alice, PUBLISH("two"));
    xmppclient_wants(&hidden, ">two<");
    expect_result(&alice, IQ("#owner", "<delete node='n'/>"));
    xmppclient_wants(&bob, "<delete ");
    assert_null(strstr(strstr(bob.wire.data, ">two<") + 1, ">two<"));
    xmppclient_done(&alice);
    xmppclient_done(&bob);
    xmppclient_done(&hidden);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(
        each_subscribed_session_gets_one_event, imcluster_setup, imcluster_teardown)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
