/* SPDX-License-Identifier: Apache-2.0 */
/* What composition shows: to temporary watchers, in a detached session, and during a call.
 * Carol watches Alice, and is not her contact. */
#include "node/im/presence/presentity.h"

#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "node/im/presence/detached_status.h"
#include "node/im/presence/temporary_presence.h"
#include "proto/presence/stanza_payload.h"
#include "tests/support/imcluster.h"

#define YIELD "<yield xmlns='" DETACHED_STATUS_NS "'/>"

/* ---- Temporary watchers ------------------------------------------------------------------ */

static void allow_watching(struct test *t, bool is_approved)
{
    struct cluster_settings *settings = &t->c.nodes[N1].settings;
    settings->has_temporary_presence = true;
    settings->roster_auto_accept = is_approved;
    settings->temporary_max = 2;
    imcluster_share_settings(&t->c);
}

static void watch_alice(struct test *t, bool is_approved)
{
    allow_watching(t, is_approved);
    imcluster_sign_in(&t->c, &t->a, N2, "alice", "x");
    imcluster_sign_in(&t->c, &t->carol, N2, "carol", "z");
    temporary_presence_subscribe(t->carol.session, SPAN(ALICE));
    imclient_expect(&t->carol,
                    is_approved ? "P " ALICE "/x available 0" : "P " ALICE " unavailable");
}

static void a_watcher_gets_only_the_changes(void **state)
{
    struct test *t = *state;
    watch_alice(t, true);
    imcluster_sign_in(&t->c, &t->a2, N3, "alice", "y");
    imclient_expect(&t->carol, "P " ALICE "/y available 0");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 1, NULL);
    imclient_expect(&t->carol, "P " ALICE "/x available 1");
    session_close(t->a2.session);
    imclient_expect(&t->carol, "P " ALICE "/y unavailable");
    temporary_presence_subscribe(t->carol.session, SPAN(ALICE));
    imclient_expect(&t->carol, "P " ALICE "/x available 1");
    temporary_presence_unsubscribe(t->carol.session, SPAN(ALICE));
    IMWORLD_UNTIL(t->a.w, t->a.session->worker->leases.count == 0);
}

static void a_watcher_follows_approval_blocking_and_the_setting(void **state)
{
    struct test *t = *state;
    watch_alice(t, false);
    imclient_show(&t->a, PRESENCE_SUBSCRIBED, 0, CAROL); /* a pre-approval */
    imclient_expect(&t->carol, "P " ALICE "/x available 0");
    for (struct imclient *c = &t->a; c; c = c == &t->a ? &t->carol : NULL) {
        imcluster_block(c, c == &t->a ? CAROL : ALICE, true);
        imclient_await(&t->carol, "P " ALICE "/x unavailable");
        imcluster_block(c, c == &t->a ? CAROL : ALICE, false);
        imclient_await(&t->carol, "P " ALICE "/x available 0");
    }
    t->c.nodes[N1].settings.has_temporary_presence = false;
    imcluster_share_settings(&t->c);
    imclient_await(&t->carol, "P " ALICE "/x unavailable");
    IMWORLD_UNTIL(t->a.w, hashmap_count(&t->carol.session->live.watched) == 0);
}

static void subscriptions_have_a_limit_and_a_lifetime(void **state)
{
    struct test *t = *state;
    watch_alice(t, true);
    struct session *s = t->carol.session;
    temporary_presence_subscribe(s, SPAN(IMWORLD_DOMAIN));     /* ignored */
    temporary_presence_subscribe(s, SPAN("x@elsewhere.test")); /* ignored */
    temporary_presence_subscribe(s, SPAN(BOB));
    imclient_expect(&t->carol, "P " BOB " unavailable");
    temporary_presence_subscribe(s, SPAN("x@" IMWORLD_DOMAIN));
    imclient_expect(&t->carol, "P x@" IMWORLD_DOMAIN " error resource-constraint");
    s->worker->settings.temporary_lifetime_ms = 50;
    temporary_presence_subscribe(s, SPAN(ALICE)); /* a renewal needs no further place */
    IMWORLD_UNTIL(t->a.w, hashmap_count(&s->live.watched) == 1);
    assert_string_equal(t->carol.lines[t->carol.count - 1], "P " ALICE "/x unavailable");
    temporary_presence_unsubscribe(s, SPAN_NONE);
    assert_int_equal(hashmap_count(&s->live.watched), 0);
}

static void a_subscription_survives_a_change_of_nodes(void **state)
{
    struct test *t = *state;
    watch_alice(t, true);
    struct im_worker *w = im_worker_of(t->c.nodes[N3].im, SPAN(CAROL));
    IMWORLD_UNTIL(t->a.w,
                  user_find(w, SPAN(CAROL)) &&
                      hashmap_count(&user_find(w, SPAN(CAROL))->live_sessions->watched));
    imclient_resume(&t->carol2, &t->c.nodes[N3], &t->carol,
                    (uint32_t)t->carol.seqs[t->carol.count - 1]);
    temporary_presence_resumed(t->carol2.session);
    imclient_await(&t->carol2, "P " ALICE " unavailable");
    imclient_await(&t->carol2, "P " ALICE "/x available 0");
}

/* ---- A detached session ------------------------------------------------------------------ */

static bool shows(const struct imclient *c, const char *show)
{
    return strcmp(stanza_payload_show(session_shown(c->session)->body), show) == 0;
}

static void a_detached_session_yields_to_the_latest_connected_one(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->b, N1, "bob", "sleeping");
    imcluster_sign_in(&t->c, &t->b2, N1, "bob", "phone");
    imcluster_sign_in(&t->c, &t->b3, N2, "bob", "desk");
    imclient_bind(&t->a2, &t->c.nodes[N1], "bob", "without-presence");
    imclient_show_payload(&t->b3, 1, "<show>away</show>");
    imclient_await(&t->b2, "P " BOB "/desk available 1");
    imclient_show_payload(&t->b, 0, "<show>dnd</show>" YIELD);
    session_detach(t->b.session);
    IMWORLD_UNTIL(t->b.w, shows(&t->b, "away"));
    imclient_show_payload(&t->b2, 0, "<show>xa</show>");
    IMWORLD_UNTIL(t->b.w, shows(&t->b, "xa"));
    session_detach(t->b2.session);
    IMWORLD_UNTIL(t->b.w, shows(&t->b, "away"));
    assert_true(shows(&t->b2, "xa")); /* it has not asked to yield */
}

/* ---- A call ------------------------------------------------------------------------------ */

static void note_published(void *arg, int rc, const char *etag)
{
    (void)etag;
    assert_int_equal(rc, 0);
    *(bool *)arg = true;
}

static void set_call(const struct imclient *c, bool is_on)
{
    const struct presence_state_tuple tuple = {.id = SPAN("t"), .is_open = true};
    const struct presence_state fields = {
        .activities = PRESENCE_STATE_ON_THE_PHONE, .tuples = &tuple, .tuple_count = 1};
    const struct publication_request request = {.user = span_text(c->user),
                                                .origin = COMPOSITION_PHONE,
                                                .source = SPAN("phone"),
                                                .is_untagged = true,
                                                .state = presence_state_new(&fields),
                                                .lifetime_s = is_on ? 60 : 0};
    bool *is_done = &(bool){false};
    publication_submit(c->session->worker, &request, note_published, is_done);
    IMWORLD_UNTIL(c->w, *is_done);
    presence_state_unref(request.state);
}

static void a_call_shows_in_broadcast_and_directed_presence(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->carol, N2, "carol", "z");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 5, CAROL);
    imclient_expect(&t->carol, "P " ALICE "/x available 5");
    set_call(&t->a, true);
    imclient_expect(&t->carol, "P " ALICE "/x available 5");
    assert_non_null(strstr(t->a.session->live.composed->body.ptr, "on-the-phone"));
    imclient_show(&t->a, PRESENCE_UNAVAILABLE, 0, CAROL);
    imclient_expect(&t->carol, "P " ALICE "/x unavailable");
    set_call(&t->a, false);
    IMWORLD_UNTIL(t->a.w, !t->a.session->live.composed);
    imclient_say(&t->a, CAROL, "last");
    imclient_expect(&t->carol, "M " ALICE "/x last");
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imcluster_setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_watcher_gets_only_the_changes),
        CASE(a_watcher_follows_approval_blocking_and_the_setting),
        CASE(subscriptions_have_a_limit_and_a_lifetime),
        CASE(a_subscription_survives_a_change_of_nodes),
        CASE(a_detached_session_yields_to_the_latest_connected_one),
        CASE(a_call_shows_in_broadcast_and_directed_presence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
