/* SPDX-License-Identifier: Apache-2.0 */
/* Hubs on three nodes: publications, watchers, messages and replicated records. */
#include "node/im/hub/im_hub.h"

#include "base/util/cleanup.h"
#include "node/im/hub/hub_publish.h"
#include "node/im/hub/hub_receiver.h"
#include "node/im/hub/hub_send.h"
#include "node/im/hub/watcher.h"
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

/* Publishes on a node and returns the result. activities < 0: no presence state. */
static int publish(int node, struct publication_request request, int activities)
{
    const struct presence_state_tuple tuple = {.id = SPAN("t"), .is_open = true};
    const struct presence_state fields = {
        .activities = (uint32_t)activities, .tuples = &tuple, .tuple_count = 1};
    request.user = request.user.size ? request.user : SPAN(ALICE);
    request.source = request.source.size ? request.source : SPAN("source");
    request.state = activities < 0 ? NULL : presence_state_new(&fields);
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
        TEST(a_message_stays_in_the_inbox_until_it_is_handled),
        TEST(each_record_of_a_failed_node_gets_one_owner),
        TEST(changes_during_a_partition_outrank_adoption),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
