/* SPDX-License-Identifier: Apache-2.0 */
/* Hubs on three nodes: publications, watchers, messages and replicated records. */
#include "node/im/hub/im_hub.h"

#include "base/util/cleanup.h"
#include "node/im/hub/hub_publish.h"
#include "node/im/hub/hub_read.h"
#include "node/im/hub/hub_receiver.h"
#include "node/im/hub/hub_send.h"
#include "node/im/hub/im_hub_core.h"
#include "node/im/hub/watcher.h"
#include "proto/presence/call_state.h"
#include "tests/support/imcluster.h"

static struct test *test;
static struct im_hub *hubs[IMCLUSTER_NODES];
static struct record_table *tables[IMCLUSTER_NODES];
static unsigned adoptions[IMCLUSTER_NODES], closed_count;
static struct strbuf events;
static struct {
    bool is_done;
    int rc;
    char etag[PUBLICATION_ETAG_SIZE + 1];
} answer;

#define UNTIL(condition) IMWORLD_UNTIL(&test->c.nodes[N3], condition)

static void adopted(void *arg, struct record *r)
{
    (void)r;
    (*(unsigned *)arg)++;
}

static void closed(void *arg)
{
    (void)arg;
    closed_count++;
}

static int setup(void **state)
{
    imcluster_setup(state);
    test = *state;
    for (int i = 0; i < IMCLUSTER_NODES; i++) {
        const struct record_table_config config = {
            .kind = RECORD_TABLE_SIP_SUBSCRIPTIONS, .adopted = adopted, .arg = &adoptions[i]};
        adoptions[i] = 0;
        hubs[i] = im_hub_open(test->c.nodes[i].im, test->c.nodes[i].loops[0]);
        tables[i] = im_hub_open_table(hubs[i], &config);
    }
    return 0;
}

static int teardown(void **state)
{
    closed_count = 0;
    for (int i = 0; i < IMCLUSTER_NODES; i++) {
        if (test->c.is_dead[i])
            imcluster_heal(&test->c, i);
        im_hub_close(hubs[i], closed, NULL);
    }
    UNTIL(closed_count == IMCLUSTER_NODES);
    strbuf_done(&events);
    return imcluster_teardown(state);
}

static void await_event(const char *text)
{
    UNTIL(strstr(strbuf_span(&events).ptr, text));
    strbuf_consume(&events, (size_t)(strstr(events.data, text) - events.data) + strlen(text));
}

/* ---- Publications ----------------------------------------------------------------------- */

static void published(void *arg, int rc, struct span etag)
{
    (void)arg;
    answer.is_done = true;
    answer.rc = rc;
    if (rc == 0)
        (void)snprintf(answer.etag, sizeof(answer.etag), "%.*s", SPAN_ARG(etag));
}

/* Publishes on a node and returns the result. activities < 0: the request's state, if any. */
static int publish(int node, struct publication_request request, int activities)
{
    const struct presence_state_tuple tuple = {.id = SPAN("t"), .is_open = true};
    const struct presence_state fields = {
        .activities = (uint32_t)activities, .tuples = &tuple, .tuple_count = 1};
    request.user = request.user.size ? request.user : SPAN(ALICE);
    request.source = request.source.size ? request.source : SPAN("source");
    if (activities >= 0)
        request.state = presence_state_new(&fields);
    answer.is_done = false;
    hub_publish(hubs[node], &request, published, NULL);
    presence_state_unref(request.state);
    UNTIL(answer.is_done);
    return answer.rc;
}

static int publish_with(int node, const char *etag, int activities, uint32_t lifetime_s)
{
    return publish(
        node, (struct publication_request){.etag = span_text(etag), .lifetime_s = lifetime_s},
        activities);
}

static void watcher_changed(struct watcher *w, unsigned changes)
{
    static const char *const names[] = {"active", "pending", "blocked", "rejected", "no-user"};
    (void)changes;
    if (watcher_state(w))
        strbuf_printf(&events, "%s:%s ", names[w->permission],
                      presence_state_name(watcher_state(w)));
}

static void a_publication_reaches_sessions_and_watchers_on_other_nodes(void **state)
{
    (void)state;
    struct watcher w = {.subscriber = SPAN(BOB), .changed = watcher_changed};
    imcluster_sign_in(&test->c, &test->b, N2, "bob", "y");
    watcher_start(hubs[N3], &w, SPAN(ALICE));
    await_event("active:offline");
    assert_int_equal(publish_with(N1, NULL, PRESENCE_STATE_BUSY, 60), 0);
    await_event("active:busy");
    imclient_await(&test->b, "P " ALICE "/published available -1");
    imcluster_sign_in(&test->c, &test->a2, N3, "bob", "late");
    UNTIL(imclient_times(&test->a2, "P " ALICE "/published available -1") > 0);
    assert_int_equal(publish_with(N2, answer.etag, PRESENCE_STATE_AWAY, 1), 0);
    await_event("active:away");
    await_event("active:offline"); /* the publication expires */
    imclient_await(&test->b, "P " ALICE "/published unavailable");
    watcher_stop(&w);
}

static void entity_tags_follow_rfc_3903(void **state)
{
    (void)state;
    char first[sizeof(answer.etag)];
    assert_int_equal(publish_with(N1, NULL, -1, 60), ERR_INVALID);
    assert_int_equal(publish(N1,
                             (struct publication_request){.user = SPAN("x@" IMWORLD_DOMAIN),
                                                          .lifetime_s = 60},
                             0),
                     ERR_NOT_FOUND);
    assert_int_equal(publish_with(N1, NULL, 0, 60), 0);
    memcpy(first, answer.etag, sizeof(first));
    assert_int_equal(publish(N1,
                             (struct publication_request){.source = SPAN("other"),
                                                          .etag = span_text(first),
                                                          .lifetime_s = 60},
                             -1),
                     ERR_EXISTS);
    assert_int_equal(publish_with(N2, first, -1, 60), 0);
    assert_string_not_equal(answer.etag, first);
    assert_int_equal(publish_with(N3, first, -1, 60), ERR_EXISTS);
    assert_int_equal(publish_with(N3, answer.etag, -1, 0), 0);
    assert_int_equal(publish_with(N3, answer.etag, -1, 60), ERR_EXISTS);
}

static void a_request_is_repeated_after_its_node_failed(void **state)
{
    (void)state;
    char first[sizeof(answer.etag)];
    assert_int_equal(publish_with(N1, NULL, 0, 60), 0);
    memcpy(first, answer.etag, sizeof(first));
    assert_int_equal(publish_with(N1, first, -1, 60), 0); /* the client misses this answer */
    imcluster_kill(&test->c, N1);
    assert_int_equal(publish_with(N2, first, -1, 60), 0);
    memcpy(first, answer.etag, sizeof(first));
    assert_int_equal(publish_with(N2, first, -1, 0), 0); /* this answer is lost too */
    imcluster_kill(&test->c, N2);
    assert_int_equal(publish_with(N3, first, -1, 0), 0);
}

static void the_publication_limit_evicts_only_from_the_same_source(void **state)
{
    (void)state;
    char first[sizeof(answer.etag)];
    assert_int_equal(publish_with(N1, NULL, 0, 60), 0);
    memcpy(first, answer.etag, sizeof(first));
    for (int i = 0; i < PUBLICATION_SHARE_MAX; i++)
        assert_int_equal(publish_with(N1, NULL, 0, 60), 0);
    assert_int_equal(publish_with(N1, first, -1, 60), ERR_EXISTS);
    assert_int_equal(
        publish(N1, (struct publication_request){.source = SPAN("other"), .lifetime_s = 60}, 0),
        ERR_TOO_BIG);
}

static void hub_test_user_changed(void *arg, struct span user, bool is_signed_in, bool is_dnd)
{
    (void)arg;
    strbuf_printf(&events, "%.*s:%d%d ", SPAN_ARG(user), is_signed_in, is_dnd);
}

static void a_phone_shows_while_its_user_is_signed_in(void **state)
{
    (void)state;
    struct watcher w = {.changed = watcher_changed};
    const struct publication_request phone = {
        .origin = COMPOSITION_PHONE, .is_untagged = true, .lifetime_s = 60};
    assert_int_equal(publish(N1, phone, PRESENCE_STATE_BUSY), 0);
    watcher_start(hubs[N2], &w, SPAN(ALICE));
    await_event("active:offline");
    imcluster_sign_in(&test->c, &test->a, N3, "alice", "x");
    await_event("active:on-the-phone");
    assert_int_equal(publish(N2, phone, 0), 0);
    await_event("active:available");
    watcher_stop(&w);
    im_hub_observe(hubs[N1], &(struct im_hub_observer){.user_changed = hub_test_user_changed});
    await_event(ALICE ":10");
    assert_int_equal(publish_with(N2, NULL, PRESENCE_STATE_DND, 60), 0);
    await_event(ALICE ":11");
    assert_int_equal(publish_with(N2, answer.etag, -1, 0), 0);
    session_close(test->a.session);
    await_event(ALICE ":00");
}

static void a_watcher_requests_a_subscription_and_follows_its_state(void **state)
{
    (void)state;
    struct watcher w = {.subscriber = SPAN(CAROL), .changed = watcher_changed};
    test->c.nodes[N1].settings.roster_auto_accept = false;
    imcluster_share_settings(&test->c);
    imworld_set(&test->c.nodes[N1], "roster.auto_accept", "false");
    imcluster_sign_in(&test->c, &test->a, N1, "alice", "x");
    watcher_start(hubs[N2], &w, SPAN(ALICE));
    assert_int_equal(w.permission, WATCHER_PENDING);
    assert_false(presence_state_is_open(watcher_state(&w)));
    imclient_await(&test->a, "P " CAROL " ask");
    imclient_show(&test->a, PRESENCE_UNSUBSCRIBED, 0, CAROL);
    await_event("rejected:offline");
    watcher_stop(&w);
    watcher_start(hubs[N2], &w, SPAN(ALICE));
    imclient_await(&test->a, "P " CAROL " ask");
    imclient_show(&test->a, PRESENCE_SUBSCRIBED, 0, CAROL);
    await_event("active:available");
    const struct session_block_change block = {.add = &w.subscriber, .add_count = 1};
    session_block(test->a.session, session_count(test->a.session), &block, SPAN("b"),
                  imclient_done);
    await_event("blocked:offline");
    watcher_stop(&w);
}

static void note_publication(void *arg, const struct publication_info *info)
{
    strbuf_printf(arg, "%.*s:%u:%s ", SPAN_ARG(info->source), (unsigned)info->device,
                  presence_state_name(info->state));
}

static void note_listed(void *arg)
{
    strbuf_add_byte(arg, '.');
}

/* Alice's publications on N1, oldest first, as SOURCE:DEVICE:STATE. */
static void expect_publications(const char *text)
{
    CLEANUP(strbuf_done) struct strbuf list = {0};
    hub_publish_list(hubs[N1], SPAN(ALICE), note_publication, note_listed, &list);
    UNTIL(list.size && list.data[list.size - 1] == '.');
    assert_string_equal(list.data, text);
}

static void publish_as(const char *source, uint64_t device, int activities)
{
    const struct publication_request request = {
        .source = span_text(source), .device = device, .lifetime_s = 60};
    assert_int_equal(publish(N1, request, activities), 0);
}

/* Waits for the change, because it is scheduled and a listing is not. */
static void set_device(uint64_t device, uint64_t former, enum publication_device_state state)
{
    hub_publish_set_device(hubs[N1], SPAN(ALICE),
                           &(struct publication_device){device, former, state});
    UNTIL(hubs[N1]->publish_count == 0);
}

static void publications_follow_their_device(void **state)
{
    (void)state;
    publish_as("a", 1, PRESENCE_STATE_AWAY);
    publish_as("a", 1, PRESENCE_STATE_BUSY);
    publish_as("b", 1, PRESENCE_STATE_IDLE);
    publish_as("a", 2, PRESENCE_STATE_CHAT);
    publish_as("c", 0, PRESENCE_STATE_DND);
    set_device(1, 0, PUBLICATION_DEVICE_GONE);
    expect_publications("a:2:chat c:0:dnd .");
    set_device(1, 0, PUBLICATION_DEVICE_CONNECTED);
    expect_publications("a:1:away a:1:busy b:1:idle a:2:chat c:0:dnd .");
    set_device(3, 1, PUBLICATION_DEVICE_CONNECTED);
    expect_publications("a:3:away a:3:busy b:3:idle a:2:chat c:0:dnd .");
    set_device(3, 0, PUBLICATION_DEVICE_RESTARTED);
    set_device(2, 0, PUBLICATION_DEVICE_RESTARTED);
    expect_publications("a:3:busy b:3:idle a:2:chat c:0:dnd .");
    publish_as("a", 3, PRESENCE_STATE_AWAY);
    expect_publications("b:3:idle a:2:chat c:0:dnd a:3:away .");
}

static int publish_call(const char *source, const char *id, enum presence_dialog_state state)
{
    const struct presence_dialog dialog = {.id = span_text(id), .state = state};
    return publish(N1,
                   (struct publication_request){.origin = COMPOSITION_PHONE,
                                                .source = span_text(source),
                                                .state = call_state_new(&dialog, 1),
                                                .content = PUBLICATION_DIALOGS_FULL,
                                                .lifetime_s = 60},
                   -1);
}

static void a_dialog_ends_in_the_earlier_publications_of_its_source(void **state)
{
    (void)state;
    assert_int_equal(publish_call("a", "1", PRESENCE_DIALOG_CONFIRMED), 0);
    assert_int_equal(publish_call("b", "1", PRESENCE_DIALOG_CONFIRMED), 0);
    assert_int_equal(publish_call("a", "1", PRESENCE_DIALOG_TERMINATED), 0);
    expect_publications("a:0:available b:0:on-the-phone a:0:available .");
}

static void only_a_call_of_the_same_source_evicts_a_call(void **state)
{
    (void)state;
    for (char id[] = "a"; id[0] <= 'a' + PUBLICATION_SHARE_MAX; id[0]++)
        assert_int_equal(publish_call("a", id, PRESENCE_DIALOG_CONFIRMED), 0);
    assert_int_equal(publish_call("a", "1", PRESENCE_DIALOG_TERMINATED), ERR_TOO_BIG);
    assert_int_equal(publish_call("b", "1", PRESENCE_DIALOG_CONFIRMED), ERR_TOO_BIG);
    publish_as("b", 0, 0); /* other sources have a share of their own */
}

static void change_alice(Store__Verifier *verifier)
{
    Store__UserPut put = STORE__USER_PUT__INIT;
    put.mode = STORE__USER_PUT__MODE__REPLACE;
    put.user = UNCONST(ALICE);
    put.verifiers = &verifier;
    put.n_verifiers = verifier != NULL;
    put.is_disabled = !verifier;
    imworld_commit(&test->c.nodes[N1], STORE_COMMAND(USER_PUT, user_put, &put));
    assert_int_equal(test->c.nodes[N1].outcome, STORE__RESULT__OUTCOME__DONE);
    imcluster_follow(&test->c);
}

static void publications_end_with_their_credentials_or_account(void **state)
{
    (void)state;
    Store__Verifier verifier = STORE__VERIFIER__INIT;
    verifier.kind = STORE__VERIFIER__KIND__SCRAM_SHA_256;
    verifier.iterations = 10000;
    verifier.salt = verifier.stored_key = verifier.server_key =
        (ProtobufCBinaryData){32, (uint8_t[32]){0}};
    struct publication_request device = {.source = SPAN("device"), .lifetime_s = 60};
    change_alice(&verifier);
    READ_OWNED Store__UserRow *row = NULL;
    assert_int_equal(read_user(im_view(test->c.nodes[N1].im), SPAN(ALICE), &row), 1);
    device.stamp.credentials_index = row->credentials_index;
    assert_int_equal(publish(N1, device, PRESENCE_STATE_BUSY), 0);
    publish_as("calendar", 0, PRESENCE_STATE_AWAY);
    publication_check_user(im_worker_of(test->c.nodes[N1].im, SPAN(ALICE)), SPAN(ALICE));
    expect_publications("device:0:busy calendar:0:away .");
    change_alice(&verifier);
    expect_publications("calendar:0:away .");
    change_alice(NULL);
    expect_publications(".");
}

static void note_state(void *arg, struct span user, struct presence_state *state)
{
    (void)arg;
    strbuf_printf(&events, "%.*s:%s ", SPAN_ARG(user), presence_state_name(state));
}

static void note_states(struct hub_read *read)
{
    for (size_t i = 0; i < read->count; i++) {
        note_state(NULL, span_text(read->users[i]), read->states[i]);
        presence_state_unref(read->states[i]);
    }
}

static void the_public_state_is_offline_for_a_blocked_domain(void **state)
{
    (void)state;
    struct presence_state *states[2];
    struct hub_read read = {.users = (const char *[]){ALICE, BOB},
                            .count = COUNT_OF(states),
                            .states = states,
                            .done = note_states};
    im_hub_observe(hubs[N2], &(struct im_hub_observer){.state_changed = note_state});
    imcluster_sign_in(&test->c, &test->a, N1, "alice", "x");
    await_event(ALICE ":available");
    hub_read_start(hubs[N2], &read);
    await_event(ALICE ":available " BOB ":offline");
    imcluster_block(&test->a, IMWORLD_DOMAIN, true);
    await_event(ALICE ":offline");
}

/* ---- Messages --------------------------------------------------------------------------- */

static void sent(void *arg, int rc, const char *reason)
{
    (void)arg;
    strbuf_printf(&events, "sent:%d%s ", rc < 0 ? -1 : rc, reason ? reason : "");
}

static void received(void *arg, const struct packet *p)
{
    (void)arg;
    strbuf_printf(&events, "got:%.*s%s ", SPAN_ARG(p->body), p->stamp_us ? ":late" : "");
}

static void say(const char *to, const char *text)
{
    const struct packet p = {.kind = PACKET_CHAT,
                             .class = PACKET_ARCHIVED,
                             .from = SPAN(ALICE),
                             .to = span_text(to),
                             .body = span_text(text)};
    hub_send_message(hubs[N1], &p, sent, NULL);
}

static void a_message_stays_in_the_inbox_until_it_is_handled(void **state)
{
    (void)state;
    const struct hub_receiver_config config = {.user = SPAN(BOB),
                                               .resource = SPAN("sip-1"),
                                               .protocol = "sip",
                                               .address = SPAN("a"),
                                               .message = received};
    say("x@" IMWORLD_DOMAIN, "lost");
    await_event("sent:-1service-unavailable");
    say(BOB, "one");
    await_event("sent:1");
    say(BOB, "two");
    await_event("sent:1");
    struct hub_receiver *r = hub_receiver_start(hubs[N2], &config);
    await_event("got:one:late");
    hub_receiver_next(r);
    await_event("got:two:late");
    say(BOB, "three");
    await_event("sent:0");
    hub_receiver_stop(r);
    imcluster_sign_in(&test->c, &test->b, N2, "bob", "y");
    UNTIL(imclient_times(&test->b, "M " ALICE " two [late]") == 1);
    assert_int_equal(imclient_times(&test->b, "M " ALICE " one [late]"), 0);
}

static void a_message_that_a_device_refuses_goes_to_another(void **state)
{
    (void)state;
    struct hub_receiver_config config = {.user = SPAN(BOB),
                                         .resource = SPAN("sip-1"),
                                         .protocol = "sip",
                                         .address = SPAN("a"),
                                         .message = received};
    say(BOB, "one");
    await_event("sent:1");
    struct hub_receiver *r = hub_receiver_start(hubs[N2], &config);
    await_event("got:one:late");
    config.resource = SPAN("sip-2");
    struct hub_receiver *other = hub_receiver_start(hubs[N2], &config);
    hub_receiver_refuse(r, true);
    await_event("got:one:late");
    hub_receiver_refuse(other, false);
    hub_receiver_stop(r);
    hub_receiver_stop(other);
    imcluster_sign_in(&test->c, &test->b, N2, "bob", "y");
    UNTIL(imclient_times(&test->b, "M " ALICE " one [late]") == 1);
}

static void a_transient_message_is_not_stored(void **state)
{
    (void)state;
    struct packet p = {.kind = PACKET_ERROR,
                       .class = PACKET_TRANSIENT,
                       .has_no_content = true,
                       .from = SPAN(ALICE),
                       .to = SPAN(BOB "/y"),
                       .body = SPAN("error")};
    hub_send_message(hubs[N1], &p, sent, NULL);
    await_event("sent:-1 ");
    imcluster_sign_in(&test->c, &test->b, N1, "bob", "y");
    hub_send_message(hubs[N1], &p, sent, NULL);
    await_event("sent:0");
    imclient_await(&test->b, "M " ALICE " error");
    p.kind = PACKET_CHAT;
    p.to = SPAN(CAROL);
    hub_send_message(hubs[N1], &p, sent, NULL);
    await_event("sent:0");
}

/* ---- Records ---------------------------------------------------------------------------- */

static bool has_value(int node, const char *key, const char *value)
{
    const struct record *r = record_table_find(tables[node], span_text(key));
    return value ? r && span_is(r->value, value) : !r;
}

static void each_record_of_a_failed_node_gets_one_owner(void **state)
{
    (void)state;
    enum { COUNT = 40 };
    const struct record *r = NULL;
    for (int i = 0; i < COUNT; i++)
        record_table_put(tables[N1], span_of(&i, sizeof(i)), SPAN("v"), 600000);
    UNTIL(record_table_count(tables[N2]) == COUNT && record_table_count(tables[N3]) == COUNT);
    imcluster_kill(&test->c, N1);
    UNTIL(adoptions[N2] + adoptions[N3] >= COUNT);
    for (size_t position = 0; (r = record_table_next(tables[N2], &position));)
        UNTIL(record_table_is_owner(tables[N2], r) !=
              record_table_is_owner(tables[N3], record_table_find(tables[N3], r->key)));
    assert_true(adoptions[N2] > 0 && adoptions[N3] > 0);
}

static void changes_during_a_partition_outrank_adoption(void **state)
{
    (void)state;
    record_table_put(tables[N1], SPAN("kept"), SPAN("old"), 600000);
    struct record *r = record_table_put(tables[N1], SPAN("removed"), SPAN("old"), 600000);
    UNTIL(has_value(N2, "removed", "old") && has_value(N3, "removed", "old"));
    imcluster_kill(&test->c, N1);
    UNTIL(adoptions[N2] + adoptions[N3] >= 2);
    record_table_put(tables[N1], SPAN("kept"), SPAN("new"), 600000);
    record_table_remove(tables[N1], r);
    record_table_put(tables[N2], SPAN("added"), SPAN("new"), 600000);
    imcluster_heal(&test->c, N1);
    for (int i = 0; i < IMCLUSTER_NODES; i++)
        UNTIL(has_value(i, "kept", "new") && has_value(i, "removed", NULL) &&
              has_value(i, "added", "new"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_publication_reaches_sessions_and_watchers_on_other_nodes),
        TEST(entity_tags_follow_rfc_3903),
        TEST(a_request_is_repeated_after_its_node_failed),
        TEST(the_publication_limit_evicts_only_from_the_same_source),
        TEST(a_phone_shows_while_its_user_is_signed_in),
        TEST(a_watcher_requests_a_subscription_and_follows_its_state),
        TEST(publications_follow_their_device),
        TEST(a_dialog_ends_in_the_earlier_publications_of_its_source),
        TEST(only_a_call_of_the_same_source_evicts_a_call),
        TEST(publications_end_with_their_credentials_or_account),
        TEST(the_public_state_is_offline_for_a_blocked_domain),
        TEST(a_message_stays_in_the_inbox_until_it_is_handled),
        TEST(a_message_that_a_device_refuses_goes_to_another),
        TEST(a_transient_message_is_not_stored),
        TEST(each_record_of_a_failed_node_gets_one_owner),
        TEST(changes_during_a_partition_outrank_adoption),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
