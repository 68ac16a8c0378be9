/* SPDX-License-Identifier: Apache-2.0 */
/* A room whose occupants are on three nodes: statuses and chat states, which bypass the log,
 * and what an occupant gets after a change of nodes. */
#include "node/im/room/room_status.h"

#include "base/sys/log_ring.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "node/im/session/session_teardown.h"
#include "replication/read/read_room.h"
#include "tests/support/imcluster.h"
#include "tests/support/xmppworld.h"

#define ROOM "tea@conference." IMWORLD_DOMAIN
#define MUC  "http://jabber.org/protocol/muc"

#define JOIN(nick)  "<presence to='" ROOM "/" nick "'><x xmlns='" MUC "'/></presence>"
#define LEAVE(nick) "<presence to='" ROOM "/" nick "' type='unavailable'/>"
#define STATUS(nick, text)                                                                     \
    "<presence to='" ROOM "/" nick "'><status>" text "</status></presence>"
#define MESSAGE(payload) "<message to='" ROOM "' type='groupchat'>" payload "</message>"
#define STATE(name)      MESSAGE("<" name " xmlns='http://jabber.org/protocol/chatstates'/>")
#define OWNER(payload)                                                                         \
    "<iq type='set' id='own' to='" ROOM "'><query xmlns='" MUC "#owner'>" payload              \
    "</query></iq>"
#define ROLE(nick, role)                                                                       \
    "<iq type='set' id='role' to='" ROOM "'><query xmlns='" MUC "#admin'><item nick='" nick    \
    "' role='" role "'/></query></iq>"
#define FROM(nick) "<presence from='" ROOM "/" nick "'"
#define GONE(nick) FROM(nick) " type='unavailable'"

static struct test *t;
static struct xmppclient alice, bob, carol, second;

static unsigned times(const struct xmppclient *c, const char *text)
{
    unsigned count = 0;
    for (const char *at = c->wire.data; at && (at = strstr(at, text)); at++)
        count++;
    return count;
}

static void join(struct xmppclient *c, const char *stanza)
{
    xmppclient_send(c, stanza);
    xmppclient_wants(c, "<subject");
}

/* Waits until c has all that the sender has sent to the room. */
static void flush(struct xmppclient *sender, struct xmppclient *c)
{
    static unsigned number;
    char text[256];
    (void)snprintf(text, sizeof(text), MESSAGE("<body>flush %u.</body>"), ++number);
    xmppclient_send(sender, text);
    (void)snprintf(text, sizeof(text), "flush %u.", number);
    xmppclient_wants(c, text);
}

static int setup(void **state)
{
    imcluster_setup(state);
    t = *state;
    xmppclient_sign_in(&alice, &t->c.nodes[N1], "alice", "a");
    xmppclient_sign_in(&bob, &t->c.nodes[N2], "bob", "b");
    xmppclient_sign_in(&carol, &t->c.nodes[N3], "carol", "c");
    join(&alice, JOIN("Al"));
    xmppclient_send(&alice, OWNER("<x xmlns='jabber:x:data' type='submit'/>"));
    xmppclient_wants(&alice, "id='own'");
    xmppclient_send(&bob, "<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
    join(&bob, JOIN("Bo"));
    xmppclient_wants(&alice, FROM("Bo"));
    return 0;
}

static int teardown(void **state)
{
    xmppclient_done(&alice);
    xmppclient_done(&bob);
    xmppclient_done(&carol);
    xmppclient_done(&second);
    return imcluster_teardown(state);
}

static bool is_stored(const char *nick, const char *text)
{
    READ_OWNED Store__RoomOccupantRow *row = NULL;
    assert_int_equal(read_room_nick(im_view(alice.w->im), SPAN(ROOM), span_text(nick), &row),
                     1);
    return row->body.len && memmem(row->body.data, row->body.len, text, strlen(text));
}

static void a_status_reaches_present_and_later_occupants(void **state)
{
    (void)state;
    xmppclient_send(&bob, STATUS("Bo", "first"));
    xmppclient_wants(&alice, ">first<");
    for (int i = 0; i < 2; i++) {
        xmppclient_send(&bob, STATUS("Bo", "second"));
        xmppclient_wants(&bob, ">second<"); /* only the sender gets an unchanged one */
    }
    xmppclient_wants(&alice, ">second<");
    assert_false(is_stored("Bo", "second"));
    join(&carol, JOIN("Ca"));
    flush(&bob, &alice);
    assert_int_equal(times(&alice, ">second<"), 1);
    assert_int_equal(times(&carol, ">second<"), 1);
    xmppclient_send(&bob, LEAVE("Bo"));
    join(&bob, JOIN("Bo"));
    flush(&bob, &alice);
    assert_int_equal(times(&alice, ">second<"), 1);
}

static void a_large_status_goes_through_the_log(void **state)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    (void)state;
    strbuf_printf(&text, STATUS("Bo", "large%0*d"), ROOM_STATUS_SIZE_MAX, 0);
    xmppclient_send(&bob, text.data);
    xmppclient_wants(&alice, ">large0");
    assert_true(is_stored("Bo", "large0"));
}

static void chat_states_need_voice_and_an_active_recipient(void **state)
{
    (void)state;
    join(&carol, JOIN("Ca"));
    xmppclient_send(&carol, "<inactive xmlns='urn:xmpp:csi:0'/>");
    xmppclient_settle(&carol);
    xmppclient_send(&bob, MESSAGE("<body>earlier</body>"));
    xmppclient_send(&bob, STATE("composing"));
    xmppclient_wants(&alice, ">earlier<");
    xmppclient_wants(&alice, "<composing");
    xmppclient_wants(&bob, "<composing");
    xmppclient_send(&alice, ROLE("Bo", "visitor"));
    xmppclient_wants(&bob, "role='visitor'");
    xmppclient_send(&bob, STATE("paused"));
    xmppclient_wants(&bob, "<forbidden");
    xmppclient_send(&carol, "<active xmlns='urn:xmpp:csi:0'/>");
    flush(&alice, &carol);
    assert_int_equal(times(&carol, "<composing") + times(&carol, "<paused"), 0);
}

static void a_nick_stays_while_one_of_its_sessions_does(void **state)
{
    (void)state;
    xmppclient_send(&bob, STATUS("Bo", "desk"));
    xmppclient_wants(&alice, ">desk<");
    xmppclient_sign_in(&second, &t->c.nodes[N3], "bob", "p");
    join(&second, JOIN("Bo"));
    xmppclient_send(&second, STATUS("Bo", "phone"));
    xmppclient_wants(&alice, ">phone<");
    xmppclient_send(&bob, STATUS("Bo", "desk")); /* unchanged, but no longer the nick's */
    xmppclient_wants(&alice, ">desk<");
    xmppclient_send(&bob, LEAVE("Bo"));
    xmppclient_wants(&alice, ">phone<");
    assert_int_equal(times(&alice, GONE("Bo")), 0);
    xmppclient_send(&second, "<presence to='" ROOM "/Rob'/>");
    xmppclient_wants(&alice, GONE("Bo"));
    xmppclient_wants(&alice, "code='303'");
    xmppclient_wants(&alice, FROM("Rob"));
    xmppclient_send(&alice, OWNER("<destroy/>"));
    xmppclient_wants(&second, GONE("Rob"));
    xmppclient_wants(&second, "<destroy");
}

/* ---- A change of nodes ------------------------------------------------------------------- */

/* Bob resumes on N3, with all that he had received. */
static void resume_bob(void)
{
    const struct xmppclient since = {.wire.data = strstr(bob.wire.data, "<enabled ")};
    const char *id = strstr(since.wire.data, " id='") + strlen(" id='");
    const unsigned h = times(&since, "<presence ") + times(&since, "<message ");
    char ack[64];
    xmppclient_open(&second, &t->c.nodes[N3], "bob");
    stream_channel_resume(second.channel, span_of(id, strcspn(id, "'")), h);
    IMWORLD_UNTIL(second.w, second.answer_count > 0);
    assert_int_equal(second.answer, STREAM_CHANNEL_RESUMED);
    (void)snprintf(ack, sizeof(ack), "<a xmlns='urn:xmpp:sm:3' h='%u'/>", h);
    xmppclient_send(&second, ack);
}

static void refuse_error(const struct log_ring_line *line, void *arg)
{
    (void)arg;
    if (line->level == LOG_LEVEL_ERROR)
        fail_msg("%s", line->text);
}

static void an_occupant_gets_what_it_missed(void **state)
{
    (void)state;
    join(&carol, JOIN("Ca"));
    xmppclient_send(&bob, STATUS("Bo", "mine"));
    xmppclient_wants(&bob, ">mine<");
    xmppclient_send(&alice, MESSAGE("<body>before</body>"));
    xmppclient_wants(&bob, ">before<");
    xmppclient_leave(&bob, false);
    xmppclient_send(&alice, MESSAGE("<body>one</body>"));
    xmppclient_send(&alice, MESSAGE("<body>two</body>"));
    xmppclient_send(&alice, STATUS("Al", "changed"));
    xmppclient_wants(&carol, ">changed<");
    xmppclient_send(&carol, LEAVE("Ca"));
    xmppclient_wants(&alice, GONE("Ca"));
    resume_bob();
    xmppclient_wants(&second, ">one<");
    xmppclient_wants(&second, ">two<");
    flush(&alice, &second);
    assert_int_equal(times(&second, ">before<") + times(&second, "<subject"), 0);
    assert_int_equal(times(&second, ">one<"), 1);
    assert_int_equal(times(&second, ">changed<"), 1);
    assert_int_equal(times(&second, GONE("Ca")), 1);
    log_ring_walk(refuse_error, NULL);
    xmppclient_send(&second, STATUS("Bo", "moved"));
    xmppclient_wants(&alice, ">moved<");
}

static void an_occupant_learns_that_it_was_removed(void **state)
{
    (void)state;
    xmppclient_leave(&bob, false);
    xmppclient_send(&alice, ROLE("Bo", "none"));
    xmppclient_wants(&alice, GONE("Bo"));
    resume_bob();
    xmppclient_wants(&second, GONE("Bo"));
    xmppclient_wants(&second, "code='307'");
}

/* ---- Mirrored send marks ----------------------------------------------------------------- */

static void a_mark_that_a_node_misses_goes_to_the_log(void **state)
{
    (void)state;
    const struct session *s =
        user_find(im_worker_of(bob.w->im, SPAN(BOB)), SPAN(BOB))->sessions;
    t->c.is_deaf[N3][N2] = true;
    flush(&alice, &bob);
    assert_true(read_mark(im_view(bob.w->im), session_info_id(s), session_sent(s)) > 0);
    t->c.is_deaf[N3][N2] = false;
}

static void a_session_may_end_before_its_marks_are_sent(void **state)
{
    (void)state;
    struct im_worker *w = im_worker_of(bob.w->im, SPAN(BOB));
    struct session *s = user_find(w, SPAN(BOB))->sessions;
    alice.w->next = NULL; /* only N1 runs */
    flush(&alice, &alice);
    imcluster_ring(&t->c);
    feed_follow(w, UINT64_MAX);
    assert_true(s->has_unsent_marks);
    session_teardown_end(s, SESSION_END_REVOKED);
    xmppclient_wants(&alice, GONE("Bo"));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_status_reaches_present_and_later_occupants),
        CASE(a_large_status_goes_through_the_log),
        CASE(chat_states_need_voice_and_an_active_recipient),
        CASE(a_nick_stays_while_one_of_its_sessions_does),
        CASE(an_occupant_gets_what_it_missed),
        CASE(an_occupant_learns_that_it_was_removed),
        CASE(a_mark_that_a_node_misses_goes_to_the_log),
        CASE(a_session_may_end_before_its_marks_are_sent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
