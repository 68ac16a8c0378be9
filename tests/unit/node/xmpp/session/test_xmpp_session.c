/* SPDX-License-Identifier: Apache-2.0 */
/* The session side of an XMPP stream: bind, resume, acknowledgements and termination. */
#include "node/xmpp/session/xmpp_session.h"

#include "node/im/core/user.h"
#include "node/im/session/session_teardown.h"
#include "proto/xmpp/core/stanza_error.h"
#include "tests/support/xmppworld.h"

#define BOB "bob@" IMWORLD_DOMAIN
#define SM  "xmlns='urn:xmpp:sm:3'"

static struct imworld world;
static struct xmppclient a, b, c;

static int xmpp_session_setup(void **state)
{
    (void)state;
    imworld_make(&world);
    return 0;
}

static int xmpp_session_teardown(void **state)
{
    (void)state;
    xmppclient_done(&a);
    xmppclient_done(&b);
    xmppclient_done(&c);
    imworld_remove(&world);
    return 0;
}

/* Logs in and enables resumption; the resumption ID is written to `id`. */
static void enable(struct xmppclient *client, const char *user, char id[40])
{
    xmppclient_sign_in(client, &world, user, "x");
    xmppclient_send(client, "<enable " SM " resume='true'/>");
    xmppclient_wants(client, "<enabled " SM);
    xmppclient_wants(client, "id='");
    (void)snprintf(id, 40, "%.32s", client->wire.data + client->read);
    xmppclient_settle(client);
    xmppclient_forget(client);
}

static void bind_makes_a_resource(void **state)
{
    (void)state;
    xmppclient_open(&a, &world, "alice");
    xmppclient_bind(&a, "");
    assert_int_equal(a.answer, STREAM_CHANNEL_BOUND);
    assert_true(strlen(a.address) > strlen("alice@" IMWORLD_DOMAIN "/"));
    xmppclient_bind(&a, "again");
    assert_int_equal(a.answer, STREAM_CHANNEL_BIND_REFUSED);
    assert_int_equal(a.condition, STANZA_ERROR_NOT_ALLOWED);
    xmppclient_open(&b, &world, "alice");
    xmppclient_bind(&b, "a\tb");
    assert_int_equal(b.answer, STREAM_CHANNEL_BIND_REFUSED);
    assert_int_equal(b.condition, STANZA_ERROR_BAD_REQUEST);
    xmppclient_bind(&b, "good");
    assert_int_equal(b.answer, STREAM_CHANNEL_BOUND);
    assert_string_equal(b.address, "alice@" IMWORLD_DOMAIN "/good");
    xmppclient_open(&c, &world, "nobody");
    xmppclient_bind(&c, "x");
    assert_int_equal(c.answer, STREAM_CHANNEL_BIND_REFUSED);
    assert_int_equal(c.condition, STANZA_ERROR_NOT_ALLOWED);
}

static void a_newer_stream_replaces_the_resource(void **state)
{
    (void)state;
    xmppclient_sign_in(&a, &world, "alice", "x");
    xmppclient_sign_in(&b, &world, "alice", "x");
    IMWORLD_UNTIL(&world, a.is_shut);
    assert_non_null(strstr(a.wire.data, "<conflict "));
    xmppclient_settle(&b);
}

static void acknowledgements_count_everything(void **state)
{
    char id[40];
    (void)state;
    xmppclient_sign_in(&b, &world, "bob", "y");
    enable(&a, "alice", id); /* counts one stanza: a ping */
    xmppclient_send(&a, "<message to='" BOB "'><body>1</body></message>");
    xmppclient_send(&a, "<message to='@'/>");
    xmppclient_send(&a, "<presence/>");
    xmppclient_send(&a, "<r " SM "/>");
    xmppclient_wants(&a, "<a " SM " h='4'/>");
    xmppclient_wants(&b, "<body>1</body>");
    xmppclient_send(&a, "<enable " SM "/>");
    xmppclient_wants(&a, "<failed " SM);
    xmppclient_wants(&a, "unexpected-request");
    xmppclient_send(&a, "<resume " SM " previd='x' h='0'/>");
    xmppclient_wants(&a, "unexpected-request");
    xmppclient_send(&a, "<a " SM " h='99'/>"); /* more than the server has sent */
    IMWORLD_UNTIL(&world, a.is_shut);
    xmppclient_wants(&a, "<undefined-condition ");
    /* The server has sent the ping result, the error and the client's own presence. */
    xmppclient_wants(&a, "<handled-count-too-high " SM " h='99' send-count='3'/>");
}

static void a_resume_with_an_impossible_count_ends_the_stream(void **state)
{
    char id[40];
    (void)state;
    enable(&a, "alice", id); /* the server sends one stanza: a ping result */
    xmppclient_send(&a, "<a " SM " h='1'/>");
    xmppclient_settle(&a); /* a second ping result */

    xmppclient_open(&b, &world, "alice");
    stream_channel_resume(b.channel, span_text(id), 3);
    IMWORLD_UNTIL(&world, b.is_shut);
    xmppclient_wants(&b, "<undefined-condition ");
    xmppclient_wants(&b, "<handled-count-too-high " SM " h='3' send-count='2'/>");

    xmppclient_open(&c, &world, "alice");
    stream_channel_resume(c.channel, span_text(id), 0); /* below the last ack */
    IMWORLD_UNTIL(&world, c.is_shut);
    xmppclient_wants(&c, "<undefined-condition ");
    assert_null(strstr(c.wire.data, "handled-count-too-high"));
    xmppclient_settle(&a); /* the session remains */
}

static void a_stream_resumes(void **state)
{
    char id[40];
    (void)state;
    xmppclient_sign_in(&b, &world, "bob", "y");
    enable(&a, "alice", id);
    xmppclient_send(&a, "<message to='" BOB "'><body>before</body></message>");
    xmppclient_wants(&b, "<body>before</body>");
    xmppclient_leave(&a, false);
    xmppclient_send(&b, "<message to='alice@" IMWORLD_DOMAIN "'><body>away</body></message>");
    xmppclient_settle(&b);

    xmppclient_open(&c, &world, "alice");
    stream_channel_resume(c.channel, span_text(id), 1); /* h covers the ping result */
    IMWORLD_UNTIL(&world, c.answer_count == 1);
    assert_int_equal(c.answer, STREAM_CHANNEL_RESUMED);
    assert_int_equal(c.h, 2); /* a ping and a message */
    assert_string_equal(c.address, "alice@" IMWORLD_DOMAIN "/x");
    xmppclient_wants(&c, "<body>away</body>");
    xmppclient_send(&c, "<message to='" BOB "'><body>after</body></message>");
    xmppclient_wants(&b, "<body>after</body>");
    xmppclient_send(&c, "<r " SM "/>");
    xmppclient_wants(&c, "h='3'/>");
    assert_null(strstr(b.wire.data, "unavailable")); /* Bob saw no disconnect */
}

static void a_foreign_or_unknown_id_cannot_be_resumed(void **state)
{
    char id[40];
    (void)state;
    enable(&a, "alice", id);
    xmppclient_leave(&a, false);
    xmppclient_open(&b, &world, "bob");
    const char *const ids[] = {id, "", "short", "0123456789abcdef0123456789abcdef",
                               "zz23456789abcdef0123456789abcdef"};
    for (unsigned i = 0; i < COUNT_OF(ids); i++) {
        stream_channel_resume(b.channel, span_text(ids[i]), 0);
        IMWORLD_UNTIL(&world, b.answer_count == i + 1);
        assert_int_equal(b.answer, STREAM_CHANNEL_RESUME_REFUSED);
        assert_int_equal(b.condition, STANZA_ERROR_ITEM_NOT_FOUND);
        assert_false(b.has_h);
    }
    xmppclient_bind(&b, "y"); /* the client can still bind */
    assert_int_equal(b.answer, STREAM_CHANNEL_BOUND);
    xmppclient_open(&c, &world, "alice"); /* the owner can still resume */
    stream_channel_resume(c.channel, span_text(id), 1);
    IMWORLD_UNTIL(&world, c.answer_count == 1);
    assert_int_equal(c.answer, STREAM_CHANNEL_RESUMED);
}

static void closing_a_stream_ends_its_session(void **state)
{
    (void)state;
    imworld_befriend(&world, "alice@" IMWORLD_DOMAIN, BOB);
    xmppclient_sign_in(&b, &world, "bob", "y");
    xmppclient_sign_in(&a, &world, "alice", "x");
    xmppclient_leave(&a, true);
    xmppclient_wants(&b, "type='unavailable'");
    xmppclient_sign_in(&c, &world, "alice", "x");
    xmppclient_send(&c, "<message from='x@y' to='z'/>");
    IMWORLD_UNTIL(&world, c.is_shut);
    xmppclient_send(&c, "<message to='" BOB "'><body>too late</body></message>");
    xmppclient_wants(&b, "type='unavailable'");
    xmppclient_settle(&b);
    assert_null(strstr(b.wire.data, "too late"));
    /* The connection closes while its bind is in progress. */
    xmppclient_done(&a);
    xmppclient_open(&a, &world, "carol");
    stream_channel_bind(a.channel, SPAN("x"), 0);
    xmppclient_leave(&a, false);
}

/* XEP-0352: a chat state waits while the client is inactive, a message does not. */
static void chat_states_wait_for_an_inactive_client(void **state)
{
    (void)state;
    xmppclient_sign_in(&a, &world, "alice", "x");
    xmppclient_sign_in(&b, &world, "bob", "y");
    xmppclient_send(&b, "<inactive xmlns='urn:xmpp:csi:0'/>");
    xmppclient_settle(&b);
    xmppclient_send(&a, "<message type='chat' to='" BOB "'><composing "
                        "xmlns='http://jabber.org/protocol/chatstates'/></message>");
    xmppclient_settle(&a);
    for (int i = 0; i < 20; i++)
        imworld_turn(&world);
    xmppclient_lacks(&b, "composing");
    xmppclient_send(&a, "<message type='chat' to='" BOB "'><body>b</body></message>");
    xmppclient_wants(&b, "composing");
    xmppclient_wants(&b, "<body>b</body>");
    xmppclient_send(&b, "<active xmlns='urn:xmpp:csi:0'/>");
    xmppclient_settle(&b);
}

/* XEP-0386: a Bind 2 client reads the archive, so it gets only the offline messages that are
 * not archived. Inline features apply from the first stanza. */
static void bind2_skips_archived_offline_messages(void **state)
{
    (void)state;
    xmppclient_sign_in(&b, &world, "bob", "y");
    xmppclient_send(&b, "<message type='chat' to='alice@" IMWORLD_DOMAIN
                        "'><body>archived</body></message>");
    xmppclient_send(&b, "<message type='chat' to='alice@" IMWORLD_DOMAIN
                        "'><body>passing</body><no-permanent-store xmlns='urn:xmpp:hints'/>"
                        "</message>");
    xmppclient_settle(&b);

    xmppclient_open(&a, &world, "alice");
    stream_channel_bind(a.channel, SPAN("t/1"),
                        STREAM_CHANNEL_OPTION_BIND2 | STREAM_CHANNEL_OPTION_ACKS |
                            STREAM_CHANNEL_OPTION_RESUMABLE | STREAM_CHANNEL_OPTION_CARBONS);
    IMWORLD_UNTIL(&world, a.answer_count > 0);
    assert_string_equal(a.address, "alice@" IMWORLD_DOMAIN "/t/1");
    assert_non_null(strstr(a.enabled, "<metadata xmlns='urn:xmpp:mam:2'><start id='"));
    assert_non_null(strstr(a.enabled, "<enabled " SM " id='"));
    xmppclient_send(&a, "<presence/>");
    xmppclient_wants(&a, "<body>passing</body>");
    xmppclient_settle(&a);
    assert_null(strstr(a.wire.data, "archived"));
    xmppclient_send(&a, "<r " SM "/>");
    xmppclient_wants(&a, "<a " SM " h='2'/>");

    xmppclient_sign_in(&c, &world, "alice", "z"); /* Bind 2 has enabled carbons */
    xmppclient_send(&c, "<message type='chat' to='" BOB "'><body>copied</body></message>");
    xmppclient_wants(&a, "<sent xmlns='urn:xmpp:carbons:2'>");
}

static void bind2_gets_offline_messages_while_archiving_is_off(void **state)
{
    (void)state;
    world.settings.has_archive = false;
    imworld_set(&world, "archive.enabled", "false");
    xmppclient_sign_in(&b, &world, "bob", "y");
    xmppclient_send(&b, "<message type='chat' to='alice@" IMWORLD_DOMAIN
                        "'><body>only copy</body></message>");
    xmppclient_settle(&b);

    xmppclient_open(&a, &world, "alice");
    stream_channel_bind(a.channel, SPAN("t/1"), STREAM_CHANNEL_OPTION_BIND2);
    IMWORLD_UNTIL(&world, a.answer_count > 0);
    xmppclient_send(&a, "<presence/>");
    xmppclient_wants(&a, "<body>only copy</body>");
    assert_null(strstr(a.wire.data, "stanza-id"));
}

static void bind2_gets_the_messages_of_a_lost_session(void **state)
{
    char id[40];
    (void)state;
    xmppclient_sign_in(&b, &world, "bob", "y");
    enable(&a, "alice", id);
    xmppclient_send(&b, "<message type='chat' to='alice@" IMWORLD_DOMAIN
                        "/x'><body>lost</body></message>");
    xmppclient_wants(&a, "<body>lost</body>");
    const struct user *u = user_find(im_worker_of(world.im, SPAN("alice@" IMWORLD_DOMAIN)),
                                     SPAN("alice@" IMWORLD_DOMAIN));
    session_teardown_end(u->sessions, SESSION_END_EXPIRED);

    xmppclient_open(&c, &world, "alice");
    stream_channel_resume(c.channel, span_text(id), 0);
    IMWORLD_UNTIL(&world, c.answer_count == 1);
    stream_channel_bind(c.channel, SPAN("t/1"), STREAM_CHANNEL_OPTION_BIND2);
    IMWORLD_UNTIL(&world, c.answer_count == 2);
    xmppclient_send(&c, "<presence/>");
    xmppclient_wants(&c, "<body>lost</body>");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(bind_makes_a_resource, xmpp_session_setup,
                                        xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(a_newer_stream_replaces_the_resource,
                                        xmpp_session_setup, xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(acknowledgements_count_everything, xmpp_session_setup,
                                        xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(a_resume_with_an_impossible_count_ends_the_stream,
                                        xmpp_session_setup, xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(bind2_gets_the_messages_of_a_lost_session,
                                        xmpp_session_setup, xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(a_stream_resumes, xmpp_session_setup,
                                        xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(a_foreign_or_unknown_id_cannot_be_resumed,
                                        xmpp_session_setup, xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(closing_a_stream_ends_its_session, xmpp_session_setup,
                                        xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(bind2_skips_archived_offline_messages,
                                        xmpp_session_setup, xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(bind2_gets_offline_messages_while_archiving_is_off,
                                        xmpp_session_setup, xmpp_session_teardown),
        cmocka_unit_test_setup_teardown(chat_states_wait_for_an_inactive_client,
                                        xmpp_session_setup, xmpp_session_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
