/* SPDX-License-Identifier: Apache-2.0 */
/* Who gets a spooled message, and how often. Alice writes on N1, which has no quorum. */
#include "node/im/spool/spool.h"

#include "node/im/spool/spool_file.h"
#include "replication/read/read.h"
#include "tests/support/imspool.h"
#include "tests/support/turnedclock.h"

#define MESSAGE "M " ALICE "/x m"

static unsigned times_received(const struct imclient *c)
{
    return imclient_times(c, MESSAGE) + imclient_times(c, MESSAGE " [late]");
}

static uint32_t h_of(const struct imclient *c)
{
    return (uint32_t)c->seqs[c->count - 1];
}

/* Waits until the client has every message that was committed before. */
static void catch_up(struct test *t, struct imclient *c)
{
    imclient_say(&t->a, BOB, "last");
    IMWORLD_UNTIL(c->w, imclient_times(c, "M " ALICE "/x last") > 0);
}

/* Bob's first device, on that node, gets an early copy. */
static void send_copy(struct test *t, int node)
{
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, node, "bob", "y");
    IMWORLD_UNTIL(t->a.w, t->a.safe == 1 && t->b.safe == 1);
    imspool_lose_quorum(t);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, MESSAGE);
}

/* ---- A confirmed copy -------------------------------------------------------------------- */

static void note_delivered(const struct spool_file_record *record, void *arg)
{
    *(bool *)arg |= record->type == SPOOL_FILE_DELIVERED;
}

static bool is_confirmed_on_disk(const struct test *t)
{
    char path[sizeof(t->c.nodes[N1].dir.path) + sizeof("/spool")], bytes[1024];
    bool is_delivered = false;
    (void)snprintf(path, sizeof(path), "%s/spool", t->c.nodes[N1].dir.path);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    const size_t size = fread(bytes, 1, sizeof(bytes), file);
    (void)fclose(file);
    (void)spool_file_parse(span_of(bytes, size), note_delivered, &is_delivered);
    return is_delivered;
}

static void confirm_copy(struct test *t)
{
    assert_int_equal(session_acked(t->b.session, h_of(&t->b)), 0);
    IMWORLD_UNTIL(t->b.w, is_confirmed_on_disk(t));
}

static void a_device_that_missed_the_copy_gets_the_message(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->b2, N3, "bob", "z");
    session_detach(t->b2.session);
    send_copy(t, N2);
    confirm_copy(t);
    imspool_regain_quorum(t);
    imclient_resume(&t->b3, &t->c.nodes[N2], &t->b2, h_of(&t->b2));
    catch_up(t, &t->b3);
    catch_up(t, &t->b);
    assert_int_equal(times_received(&t->b3), 1);
    assert_int_equal(times_received(&t->b), 1);
}

static void a_session_that_confirmed_the_copy_may_change_nodes(void **state)
{
    struct test *t = *state;
    send_copy(t, N2);
    confirm_copy(t);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, h_of(&t->b));
    imspool_regain_quorum(t);
    catch_up(t, &t->b2);
    assert_int_equal(times_received(&t->b2), 0);
}

static void a_later_session_does_not_get_a_confirmed_message(void **state)
{
    struct test *t = *state;
    send_copy(t, N2);
    confirm_copy(t);
    imcluster_sign_in(&t->c, &t->b2, N3, "bob", "y");
    imspool_regain_quorum(t);
    catch_up(t, &t->b2);
    assert_int_equal(times_received(&t->b2), 0);
}

/* ---- A copy that only the h of a refused resumption counts --------------------------------
 */

/* The client of `former` is refused at N1, and c logs in there. */
static void log_in_after_refusal(struct test *t, struct imclient *c,
                                 const struct imclient *former, uint32_t h, bool is_same_stream)
{
    const struct session_options options = {
        .user = SPAN(BOB),
        .resource = SPAN("y"),
        .abandoned_id = is_same_stream ? span_of(former->id, SESSION_ID_SIZE) : SPAN_NONE,
        .abandoned_h = is_same_stream ? h : 0};
    imclient_resume(c, &t->c.nodes[N1], former, h);
    assert_int_equal(c->resumed, SESSION_RESUME_BUSY);
    session_bind(im_worker_of(c->w->im, options.user), &options, &imclient_front, c,
                 imclient_bound, &c->request);
    IMWORLD_UNTIL(c->w, c->is_bound);
    session_enable_acks(c->session, true);
    imclient_show(c, PRESENCE_AVAILABLE, 0, NULL);
}

/* Waits until the client has the copies of all earlier messages. */
static void send_another_copy(struct test *t, struct imclient *c, const char *text)
{
    char line[64], late[64];
    (void)snprintf(line, sizeof(line), "M " ALICE "/x %s", text);
    (void)snprintf(late, sizeof(late), "M " ALICE "/x %s [late]", text);
    imclient_say(&t->a, BOB, text);
    IMWORLD_UNTIL(c->w, imclient_times(c, line) + imclient_times(c, late) > 0);
}

static void check_counted_copy(struct test *t, bool is_same_stream)
{
    send_copy(t, N1);
    session_detach(t->b.session);
    log_in_after_refusal(t, &t->b2, &t->b, h_of(&t->b), is_same_stream);
    send_another_copy(t, &t->b2, "next");
    assert_int_equal(times_received(&t->b2), 0);
    imspool_regain_quorum(t);
    IMWORLD_UNTIL(t->b2.w, session_epoch(t->b2.session) == 1);
    catch_up(t, &t->b2);
    assert_int_equal(times_received(&t->b2), 0);
}

static void a_counted_copy_is_not_repeated_after_a_refusal(void **state)
{
    check_counted_copy(*state, true);
}

static void a_counted_copy_is_not_repeated_on_a_new_stream(void **state)
{
    check_counted_copy(*state, false);
}

static void a_provisional_session_waits_for_its_count(void **state)
{
    struct test *t = *state;
    send_copy(t, N1);
    log_in_after_refusal(t, &t->b2, &t->b, (uint32_t)t->b.seqs[t->b.read - 1] - 1, true);
    imclient_await(&t->b2, MESSAGE " [late]");
    session_detach(t->b2.session);
    log_in_after_refusal(t, &t->b3, &t->b2, h_of(&t->b2), true);
    send_another_copy(t, &t->b3, "next");
    assert_int_equal(times_received(&t->b3), 0);
}

/* Bob's provisional session gets a copy. Then the quorum returns, and his node fails. */
static enum session_resumed move_after_claim(struct test *t, bool is_confirmed)
{
    send_copy(t, N1);
    log_in_after_refusal(t, &t->b2, &t->b, (uint32_t)t->b.seqs[t->b.read - 1] - 1, true);
    imclient_await(&t->b2, MESSAGE " [late]");
    const struct session *s = t->b2.session;
    imspool_regain_quorum(t);
    IMWORLD_UNTIL(t->a.w, s->live.epoch && s->safe_applied == s->inbound.last_n);
    const uint32_t h = is_confirmed ? h_of(&t->b2) : 0;
    assert_int_equal(session_acked(t->b2.session, h), 0);
    live_send_flush(&s->worker->live_send);
    imcluster_kill(&t->c, N1);
    imclient_resume(&t->b3, &t->c.nodes[N2], &t->b2, h);
    imcluster_heal(&t->c, N1);
    return t->b3.resumed;
}

static void a_provisional_session_does_not_move_without_its_messages(void **state)
{
    assert_int_equal(move_after_claim(*state, false), SESSION_RESUME_FAILED);
}

static void a_provisional_session_moves_once_it_has_its_messages(void **state)
{
    assert_int_equal(move_after_claim(*state, true), SESSION_RESUMED);
}

/* Bob missed the copy, and his h counts a stanza of N2 under its number. N1 is cut off, so it
 * does not know that he was there. */
static void the_count_of_another_stream_confirms_no_copy(void **state)
{
    struct test *t = *state;
    send_copy(t, N1);
    const uint32_t seq = (uint32_t)t->b.seqs[t->b.read - 1];
    imcluster_kill(&t->c, N1);
    imclient_resume(&t->b2, &t->c.nodes[N2], &t->b, seq - 1);
    session_write(t->b2.session, SPAN("other"));
    imcluster_heal(&t->c, N1);
    log_in_after_refusal(t, &t->b3, &t->b, seq, true);
    imspool_regain_quorum(t);
    IMWORLD_UNTIL(t->b3.w, times_received(&t->b3) == 1);
}

/* ---- A provisional claim that is committed late ----------------------------------------- */

/* Bob's client b2 has a provisional session at N1, which is cut off. The claim of his session
 * b3 at N2 is committed first. is_earlier: b3 had begun before b2, also without a quorum. */
static void commit_claim_late(struct test *t, bool is_earlier)
{
    send_copy(t, N1);
    log_in_after_refusal(t, &t->b2, &t->b, h_of(&t->b), true);
    const struct live_session *provisional = &t->b2.session->live;
    assert_int_equal(provisional->epoch, 0);
    imcluster_kill(&t->c, N1);
    imcluster_sign_in(&t->c, &t->b3, N2, "bob", "y");
    if (is_earlier) {
        t->b3.session->live.bound_us = provisional->bound_us - 1;
        imclient_show(&t->b3, PRESENCE_AVAILABLE, 1, NULL);
    }
    imcluster_heal(&t->c, N1);
    imspool_regain_quorum(t);
    IMWORLD_UNTIL(t->a.w, (turnedclock_add(50), t->b2.is_ended || t->b3.is_ended));
}

static void a_provisional_claim_does_not_replace_a_later_login(void **state)
{
    struct test *t = *state;
    commit_claim_late(t, false);
    assert_false(t->b3.is_ended);
    catch_up(t, &t->b3);
}

static void a_provisional_claim_replaces_an_earlier_login(void **state)
{
    struct test *t = *state;
    commit_claim_late(t, true);
    assert_false(t->b2.is_ended);
    catch_up(t, &t->b2);
}

/* ---- A resent message -------------------------------------------------------------------- */

static void note_answer(struct spool_request *request)
{
    request->answered = NULL;
}

/* Runs on the spool's thread, so that both requests are part of one sync. */
static void append_both(struct message *message, void *owner)
{
    struct spool_request *requests = CONTAINER_OF(message, struct spool_request, message);
    spool_append(owner, &requests[1]);
    spool_append(owner, &requests[2]);
}

static struct spool_request request_of(const struct test *t, const uint8_t *session_id)
{
    struct spool_request r = {.home = t->c.nodes[N1].loops[0],
                              .answered = note_answer,
                              .put = STORE__MESSAGE_PUT__INIT,
                              .spooled = STORE__SPOOLED__INIT,
                              .size_max = UINT32_MAX};
    r.put.from = UNCONST(ALICE "/x");
    r.put.to = UNCONST(BOB);
    r.put.origin_id = UNCONST("id");
    r.spooled.session_id = (ProtobufCBinaryData){PACKET_SENDER_SIZE, UNCONST(session_id)};
    return r;
}

static void an_original_that_is_not_synced_yet_is_found(void **state)
{
    struct test *t = *state;
    static uint8_t ids[3][PACKET_SENDER_SIZE] = {{0}, {1}, {2}};
    struct spool_request requests[3] = {{.message.deliver = append_both}};
    for (size_t i = 1; i < COUNT_OF(requests); i++) {
        requests[i] = request_of(t, ids[i]);
        requests[i].spooled.may_be_resent = i == 2;
    }
    imspool_lose_quorum(t);
    loop_reply(spool_loop(imspool_of(t)), &requests[0].message);
    IMWORLD_UNTIL(&t->c.nodes[N1], !requests[1].answered && !requests[2].answered);
    assert_false(requests[1].is_duplicate);
    assert_true(requests[2].is_duplicate);
}

/* The survivor of a pair cannot acknowledge a message while an earlier change awaits the log.
 */
static void a_message_that_h_may_omit_is_recorded_for_its_session(void **state)
{
    struct test *t = *state;
    const struct span other = SPAN("carol@d.example");
    READ_OWNED Store__SessionRow *row = NULL;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N1, "bob", "y");
    IMWORLD_UNTIL(t->a.w, t->a.safe == 1 && t->b.safe == 1);
    struct im_worker *w = t->a.session->worker;
    const uint64_t unfinished = session_count(t->a.session);
    session_block(t->a.session, unfinished,
                  &(struct session_block_change){.add = &other, .add_count = 1}, SPAN("block"),
                  imclient_done);
    imspool_lose_quorum(t);
    w->degraded.is_total = true;
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, MESSAGE);
    imspool_regain_quorum(t);
    assert_int_equal(read_session(im_view(w->im), session_info_id(t->a.session), &row), 1);
    assert_int_equal(row->spooled_n, unfinished + 1);
}

/* ---- A restart --------------------------------------------------------------------------- */

static void note_first_replayed(struct packet *p, void *arg)
{
    if (atomic_cell_get(arg) == 0)
        atomic_cell_set(arg, p->spool_sequence);
    packet_unref(p);
}

static void a_message_without_a_copy_gets_none_after_a_restart(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    static uint8_t id[PACKET_SENDER_SIZE];
    struct spool_request refused = request_of(t, id), accepted = request_of(t, id);
    struct atomic_cell first = {0};
    struct spool *restarted = NULL;
    struct strbuf why = {0};
    refused.has_no_copy = true;
    imspool_lose_quorum(t);
    spool_append(imspool_of(t), &refused);
    spool_append(imspool_of(t), &accepted);
    IMWORLD_UNTIL(w, !accepted.answered);
    assert_int_equal(spool_open(w->dir.path, w->replica, &restarted, &why), 0);
    spool_replay(restarted, note_first_replayed, &first);
    IMWORLD_UNTIL(w, atomic_cell_get(&first) != 0);
    spool_free(restarted);
    assert_int_equal(atomic_cell_get(&first), accepted.spooled.sequence);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imspool_setup, imspool_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_device_that_missed_the_copy_gets_the_message),
        CASE(a_session_that_confirmed_the_copy_may_change_nodes),
        CASE(a_later_session_does_not_get_a_confirmed_message),
        CASE(a_counted_copy_is_not_repeated_after_a_refusal),
        CASE(a_counted_copy_is_not_repeated_on_a_new_stream),
        CASE(a_provisional_session_waits_for_its_count),
        CASE(a_provisional_session_does_not_move_without_its_messages),
        CASE(a_provisional_session_moves_once_it_has_its_messages),
        CASE(a_provisional_claim_does_not_replace_a_later_login),
        CASE(a_provisional_claim_replaces_an_earlier_login),
        CASE(the_count_of_another_stream_confirms_no_copy),
        CASE(an_original_that_is_not_synced_yet_is_found),
        CASE(a_message_that_h_may_omit_is_recorded_for_its_session),
        CASE(a_message_without_a_copy_gets_none_after_a_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
