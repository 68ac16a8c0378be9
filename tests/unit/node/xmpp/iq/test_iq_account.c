/* SPDX-License-Identifier: Apache-2.0 */
/* In-band password change (XEP-0077), with the real IM core, store and thread pool. */
#include "node/xmpp/iq/iq_account.h"

#include "proto/auth/verifier_record.h"
#include "replication/raft/command.h"
#include "tests/support/poolplug.h"
#include "tests/support/xmppworld.h"

#define ALICE    "alice@" IMWORLD_DOMAIN
#define REGISTER "<query xmlns='jabber:iq:register'"
#define CHANGE(user, password)                                                                 \
    REGISTER "><username>" user "</username><password>" password "</password></query>"

static struct imworld world;
static struct xmppclient phone, desk;

static struct poolplug plug;

static int account_setup(void **state)
{
    (void)state;
    imworld_make(&world);
    assert_int_equal(pool_new(1, 1, &xmppclient_pool), 0);
    return 0;
}

static int account_teardown(void **state)
{
    (void)state;
    xmppclient_done(&phone);
    xmppclient_done(&desk);
    pool_free(xmppclient_pool);
    xmppclient_pool = NULL;
    imworld_remove(&world);
    return 0;
}

/* Checks a password against alice's verifiers. Returns their iteration count, or 0 if she has
 * none. */
static uint32_t stored_iterations(const char *password, bool *ret_matches)
{
    Store__UserRow *row = NULL;
    struct scram_verifier v = {0};
    uint32_t iterations = 0;

    *ret_matches = true;
    assert_int_equal(read_user(replica_view(world.replica), SPAN(ALICE), &row), 1);
    for (enum scram_verifier_kind kind = SCRAM_VERIFIER_SHA_1; kind <= SCRAM_VERIFIER_SHA_512;
         kind++) {
        if (verifier_record_find(row->verifiers, row->n_verifiers, kind, &v) == 1)
            iterations = v.iterations;
        *ret_matches &= iterations && scram_verifier_matches(&v, span_text(password));
    }
    store__user_row__free_unpacked(row, NULL);
    return iterations;
}

static void assert_password(const char *password)
{
    bool is_it;
    (void)stored_iterations(password, &is_it);
    if (!is_it)
        fail_msg("not stored: %s", password);
}

static void set_iterations(const char *value)
{
    imworld_set(&world, "auth.iterations", value);
    assert_int_equal(world.outcome, STORE__RESULT__OUTCOME__DONE);
}

struct account_case {
    const char *name, *type, *to, *payload;
    const char *wanted; /* expected in the response */
};

static const struct account_case account_cases[] = {
    {"form", "get", NULL, REGISTER "/>", "<registered/><username>alice</username><password/>"},
    {"form, to the server", "get", IMWORLD_DOMAIN, REGISTER "/>", "<registered/>"},
    {"form, to another user", "get", "bob@" IMWORLD_DOMAIN, REGISTER "/>",
     "service-unavailable"},
    {"removal", "set", NULL, REGISTER "><remove/></query>", "not-allowed"},
    {"removal, to the server", "set", IMWORLD_DOMAIN, REGISTER "><remove/></query>",
     "not-allowed"},
    {"empty query", "set", NULL, REGISTER "/>", "bad-request"},
    {"no password", "set", NULL, REGISTER "><username>alice</username></query>", "bad-request"},
    {"empty password", "set", NULL, CHANGE("alice", ""), "bad-request"},
    {"another username", "set", NULL, CHANGE("bob", "x"), "not-allowed"},
    {"invalid username", "set", NULL, CHANGE("a@b", "x"), "not-allowed"},
    {"somebody else's account", "set", "bob@" IMWORLD_DOMAIN, CHANGE("bob", "x"),
     "service-unavailable"},
    {"a password with a control character", "set", NULL, CHANGE("alice", "a&#9;b"),
     "not-acceptable"},
    {"form, after the refusals", "get", NULL, REGISTER "/>", "<registered/>"},
};

static void each_request_gets_the_expected_response(void **state)
{
    bool is_it;
    (void)state;
    xmppclient_sign_in(&phone, &world, "alice", "phone");
    for (size_t i = 0; i < COUNT_OF(account_cases); i++) {
        const struct account_case *c = &account_cases[i];
        char text[1024], id[32];
        (void)snprintf(text, sizeof(text), "<iq type='%s' id='r%zu'%s%s%s>%s</iq>", c->type, i,
                       c->to ? " to='" : "", c->to ? c->to : "", c->to ? "'" : "", c->payload);
        (void)snprintf(id, sizeof(id), "id='r%zu'", i);
        xmppclient_forget(&phone);
        const size_t start = phone.read;
        xmppclient_send(&phone, text);
        xmppclient_wants(&phone, id);
        xmppclient_settle(&phone);
        if (!strstr(phone.wire.data + start, c->wanted))
            fail_msg("%s: wanted %s in %s", c->name, c->wanted, phone.wire.data + start);
    }
    assert_int_equal(stored_iterations("x", &is_it), 0);
}

static void a_token_login_sets_no_password(void **state)
{
    bool is_it;
    (void)state;
    xmppclient_uses_token = true;
    xmppclient_sign_in(&phone, &world, "alice", "phone");
    xmppclient_uses_token = false;
    xmppclient_send(&phone,
                    "<iq type='set' id='p'>" CHANGE("alice", "first quiet harbour") "</iq>");
    xmppclient_wants(&phone, "<not-authorized ");
    xmppclient_settle(&phone);
    assert_int_equal(stored_iterations("first quiet harbour", &is_it), 0);
}

/* The requesting stream stays open; the user's other streams are closed. */
static void a_new_password_closes_other_streams(void **state)
{
    bool is_it;
    (void)state;
    set_iterations("4097");
    xmppclient_sign_in(&phone, &world, "alice", "phone");
    xmppclient_sign_in(&desk, &world, "alice", "desk");
    xmppclient_send(&phone, "<iq type='set' id='p' to='" IMWORLD_DOMAIN
                            "'>" CHANGE("Alice", "n&#xE9;w &amp; long") "</iq>");
    xmppclient_wants(&phone, "id='p' type='result'");
    IMWORLD_UNTIL(&world, desk.is_shut);
    xmppclient_wants(&desk, "<not-authorized ");
    xmppclient_settle(&phone);
    assert_int_equal(stored_iterations("n\xc3\xa9w & long", &is_it), 4097);
    assert_true(is_it);
}

/* Later stanzas that write to the store wait for the password change; other requests do not. */
static void later_writes_wait_for_the_password_change(void **state)
{
    (void)state;
    xmppclient_sign_in(&phone, &world, "alice", "phone");
    poolplug_hold(&plug, &world, xmppclient_pool);
    xmppclient_send(&phone,
                    "<iq type='set' id='p'>" CHANGE("alice", "new quiet harbour") "</iq>");
    xmppclient_send(&phone, "<iq type='set' id='i'><query xmlns='jabber:iq:roster'><item "
                            "jid='e@e.example'/></query></iq>");
    xmppclient_send(&phone,
                    "<iq type='set' id='q'>" CHANGE("alice", "newer quiet harbour") "</iq>");
    xmppclient_wants(&phone,
                     "id='q' type='error'><error type='wait' code='500'><resource-constraint ");
    xmppclient_settle(&phone);
    poolplug_release(&plug, &world);
    xmppclient_wants(&phone, "id='p' type='result'");
    xmppclient_wants(&phone, "id='i' type='result'");
    assert_password("new quiet harbour");
}

/* The pool's queue is full, so the client gets resource-constraint and retries. */
static void a_busy_pool_refuses(void **state)
{
    (void)state;
    xmppclient_sign_in(&phone, &world, "alice", "phone");
    xmppclient_sign_in(&desk, &world, "bob", "desk");
    poolplug_hold(&plug, &world, xmppclient_pool);
    xmppclient_send(&desk, "<iq type='set' id='b'>" CHANGE("bob", "new quiet harbour") "</iq>");
    xmppclient_settle(&desk);
    xmppclient_send(&phone,
                    "<iq type='set' id='p'>" CHANGE("alice", "new quiet harbour") "</iq>");
    xmppclient_wants(&phone,
                     "id='p' type='error'><error type='wait' code='500'><resource-constraint ");
    poolplug_release(&plug, &world);
    xmppclient_wants(&desk, "id='b' type='result'");
    xmppclient_send(&phone,
                    "<iq type='set' id='p2'>" CHANGE("alice", "new quiet harbour") "</iq>");
    xmppclient_wants(&phone, "id='p2' type='result'");
    assert_password("new quiet harbour");
}

/* The stream is lost before the verifiers are derived. The password is unchanged, and the
 * client gets an error when it resumes. */
static void a_lost_stream_changes_nothing(void **state)
{
    bool is_it;
    char id[40];
    (void)state;
    xmppclient_sign_in(&phone, &world, "alice", "phone");
    xmppclient_send(&phone, "<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
    xmppclient_wants(&phone, "id='");
    (void)snprintf(id, sizeof(id), "%.32s", phone.wire.data + phone.read);
    poolplug_hold(&plug, &world, xmppclient_pool);
    xmppclient_send(&phone,
                    "<iq type='set' id='p'>" CHANGE("alice", "new quiet harbour") "</iq>");
    xmppclient_settle(&phone);
    xmppclient_leave(&phone, false);
    poolplug_release(&plug, &world);

    xmppclient_open(&desk, &world, "alice");
    stream_channel_resume(desk.channel, span_text(id), 1); /* h covers the ping result */
    IMWORLD_UNTIL(&world, desk.answer_count == 1);
    assert_int_equal(desk.answer, STREAM_CHANNEL_RESUMED);
    assert_int_equal(desk.h, 2);
    xmppclient_wants(&desk,
                     "id='p' type='error'><error type='wait' code='500'><resource-constraint ");
    assert_int_equal(stored_iterations("new quiet harbour", &is_it), 0);
}

/* The account is removed while the new verifiers are being derived. */
static void an_ended_session_changes_nothing(void **state)
{
    Store__UserRemove removal = STORE__USER_REMOVE__INIT;
    (void)state;
    xmppclient_sign_in(&phone, &world, "alice", "phone");
    poolplug_hold(&plug, &world, xmppclient_pool);
    xmppclient_send(&phone,
                    "<iq type='set' id='p'>" CHANGE("alice", "new quiet harbour") "</iq>");
    xmppclient_settle(&phone);
    removal.user = (char *)ALICE;
    imworld_commit(&world, STORE_COMMAND(USER_REMOVE, user_remove, &removal));
    IMWORLD_UNTIL(&world, phone.is_shut);
    xmppclient_wants(&phone, "<not-authorized ");
    poolplug_release(&plug, &world);
    xmppclient_lacks(&phone, "id='p' type='result'");
}

int main(void)
{
#define ROW(f) cmocka_unit_test_setup_teardown(f, account_setup, account_teardown)
    const struct CMUnitTest tests[] = {
        ROW(each_request_gets_the_expected_response),
        ROW(a_token_login_sets_no_password),
        ROW(a_new_password_closes_other_streams),
        ROW(later_writes_wait_for_the_password_change),
        ROW(a_busy_pool_refuses),
        ROW(a_lost_stream_changes_nothing),
        ROW(an_ended_session_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
