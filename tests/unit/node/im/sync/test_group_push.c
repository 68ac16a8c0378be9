/* SPDX-License-Identifier: Apache-2.0 */
/* The roster pushes and the presence that follow a change of a directory group, and the
 * pushes for many new names. */
#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "replication/read/read_feed.h"
#include "replication/read/read_roster.h"
#include "tests/support/imcluster.h"
#include "tests/support/imgroup.h"
#include "tests/support/named_users.h"
#include "tests/support/turnedclock.h"

enum { QUEUE_FULL = 1000 }; /* unconfirmed stanzas at which a session gets no more pushes */

static struct frontend front;
static uint64_t pushed_version; /* roster version of the last push to any client */
static unsigned versioned_pushes;

/* Renders a roster push. Of the pushes for a group change, only the last has a roster
 * version. */
static void render_push(void *arg, struct span contact, const Store__RosterRow *row,
                        uint64_t version, struct strbuf *out)
{
    pushed_version = version;
    versioned_pushes += version != 0;
    imclient_render_roster(arg, contact, row, 1, out);
}

static int setup(void **state)
{
    struct test *t = mem_zeroed(1, sizeof(*t));
    front = imclient_front;
    front.render_roster_item = render_push;
    imcluster_make(&t->c);
    *state = t;
    return 0;
}

static void log_in(struct test *t, struct imclient *c, int node, const char *user)
{
    imcluster_sign_in(&t->c, c, node, user, "x");
    c->session->frontend = &front;
    session_want_roster(c->session);
}

static void resume(struct imclient *c, struct imworld *w, const struct imclient *former,
                   uint64_t h)
{
    c->w = w;
    memcpy(c->user, former->user, sizeof(c->user));
    memcpy(c->id, former->id, sizeof(c->id));
    session_resume(im_worker_of(w->im, span_text(c->user)), span_text(c->user),
                   span_of(c->id, sizeof(c->id)), (uint32_t)h, &front, c, imclient_resumed,
                   &c->request);
    IMWORLD_UNTIL(w, c->is_resumed);
    assert_int_equal(c->resumed, SESSION_RESUMED);
}

static uint64_t mirrored_index(struct imworld *w, const struct imclient *c)
{
    const struct live_session *mirror = hashmap_find(
        &im_worker_of(w->im, span_text(c->user))->mirrors, span_of(c->id, sizeof(c->id)));
    return mirror ? mirror->group_index : 0;
}

static bool is_idle(struct imworld *w)
{
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++) {
        const struct im_worker *worker = w->im->workers[i];
        if (worker->feed.position < replica_applied(w->replica) ||
            hashmap_count(&worker->groups.viewers) + hashmap_count(&worker->groups.members) > 0)
            return false;
    }
    return true;
}

/* Waits until all pushes are sent. Committing a setting wakes all workers. */
static void await_pushes(struct imworld *w)
{
    imworld_set(w, "fence", "");
    IMWORLD_UNTIL(w, is_idle(w));
}

/* Advances the clock, so that a takeover on this node no longer replays the earlier changes as
 * recent ones. */
static void let_time_pass(struct imworld *w)
{
    for (int i = 0; i < 2; i++) {
        turnedclock_add(130000);
        await_pushes(w);
    }
}

static uint64_t roster_version(struct imworld *w, const char *user)
{
    Store__UserRow *row = NULL;
    uint64_t version = 0;
    assert_int_equal(read_user(im_view(w->im), span_text(user), &row), 1);
    assert_int_equal(read_roster_version(im_view(w->im), span_text(user), row, &version), 0);
    store__user_row__free_unpacked(row, NULL);
    return version;
}

/* Returns the number of stanzas sent to bob. */
static uint64_t bob_sees_alice(struct test *t)
{
    log_in(t, &t->a, N1, "alice");
    log_in(t, &t->carol, N1, "carol");
    log_in(t, &t->b, N2, "bob");
    imgroup_change(&t->c.nodes[N1], IMGROUP_SHARED, "ab", "");
    imclient_await(&t->b, "P " ALICE "/x available 0");
    await_pushes(&t->c.nodes[N2]);
    const uint64_t h = session_sent(t->b.session);
    assert_int_equal(session_acked(t->b.session, (uint32_t)h), 0);
    IMWORLD_UNTIL(t->b.w, hashmap_count(&t->b.session->worker->groups.unconfirmed) == 0);
    return h;
}

static void check_old_pushes(struct test *t, int stanzas_ahead)
{
    struct imworld *next = &t->c.nodes[N3];
    const uint64_t h = bob_sees_alice(t);
    for (int i = 0; i < stanzas_ahead; i++)
        session_write(t->b.session, SPAN("W unread"));
    imgroup_change(&t->c.nodes[N1], IMGROUP_SHARED, "c", "a");
    IMWORLD_UNTIL(next, mirrored_index(next, &t->b) > 0);
    let_time_pass(next);
    imcluster_kill(&t->c, N2);
    resume(&t->b2, next, &t->b, h);
    IMWORLD_UNTIL(next, imclient_times(&t->b2, "R " ALICE " removed") &&
                            imclient_times(&t->b2, "P " ALICE " unavailable") &&
                            imclient_times(&t->b2, "R " CAROL " both") &&
                            imclient_times(&t->b2, "P " CAROL "/x available 0"));
    assert_int_equal(pushed_version, roster_version(next, BOB));

    assert_true(mirrored_index(&t->c.nodes[N1], &t->b) > 0);
    assert_int_equal(session_acked(t->b2.session, (uint32_t)session_sent(t->b2.session)), 0);
    IMWORLD_UNTIL(next, mirrored_index(&t->c.nodes[N1], &t->b) == 0);
}

static void takeover_sends_old_pushes_that_waited(void **state)
{
    check_old_pushes(*state, QUEUE_FULL);
}

static void takeover_sends_old_pushes_that_were_unconfirmed(void **state)
{
    check_old_pushes(*state, 0);
}

/* Commits no-op commands until the change feed is trimmed past this index. */
static void trim_feed_past(struct imworld *w, uint64_t index)
{
    Store__ContactGroupChange malformed = STORE__CONTACT_GROUP_CHANGE__INIT;
    for (uint64_t trimmed = 0; trimmed <= index;) {
        for (int i = 0; i < 2000; i++)
            imworld_propose(
                w, STORE_COMMAND(CONTACT_GROUP_CHANGE, contact_group_change, &malformed));
        IMWORLD_UNTIL(w, w->open_count == 0);
        assert_int_equal(read_feed_trimmed(im_view(w->im), &trimmed), 0);
    }
}

/* The client must log in again, and then gets the whole roster. */
static void takeover_ends_a_session_whose_pushes_are_too_old(void **state)
{
    struct test *t = *state;
    struct imworld *next = &t->c.nodes[N3];
    const uint64_t h = bob_sees_alice(t);
    imgroup_change(&t->c.nodes[N1], IMGROUP_SHARED, "c", "a");
    IMWORLD_UNTIL(next, mirrored_index(next, &t->b) > 0);
    trim_feed_past(next, mirrored_index(next, &t->b));
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, next, &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUME_FAILED);
}

static void takeover_withdraws_the_presence_of_a_former_member(void **state)
{
    struct test *t = *state;
    const uint64_t h = bob_sees_alice(t);
    imcluster_kill(&t->c, N2);
    imgroup_change(&t->c.nodes[N1], IMGROUP_SHARED, "", "a");
    await_pushes(&t->c.nodes[N3]);
    resume(&t->b2, &t->c.nodes[N3], &t->b, h);
    imclient_await(&t->b2, "R " ALICE " removed");
    imclient_await(&t->b2, "P " ALICE "/x unavailable");
}

static void takeover_withdraws_the_presence_of_a_former_contact(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N3];
    imworld_befriend(w, ALICE, BOB);
    log_in(t, &t->a, N1, "alice");
    log_in(t, &t->b, N2, "bob");
    IMWORLD_UNTIL(w, imclient_times(&t->b, "P " ALICE "/x available 0"));
    const uint64_t h = session_sent(t->b.session);
    imcluster_kill(&t->c, N2);
    imworld_subscribe(w, ALICE, BOB, STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY);
    session_close(t->a.session);
    IMWORLD_UNTIL(w, !user_find(im_worker_of(w->im, SPAN(ALICE)), SPAN(ALICE)));
    resume(&t->b2, w, &t->b, h);
    imclient_await(&t->b2, "P " ALICE "/x unavailable");
}

/* The client's +notify interests become known only after the roster pushes. */
static void takeover_sends_the_last_items_of_a_new_member(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N3];
    Store__ItemStep step = STORE__ITEM_STEP__INIT, *steps[] = {&step};
    Store__ItemsChange publish = STORE__ITEMS_CHANGE__INIT;
    step.node = step.item = (char *)"tune";
    publish.user = (char *)CAROL;
    publish.steps = steps;
    publish.n_steps = 1;
    imworld_commit(w, STORE_COMMAND(ITEMS_CHANGE, items_change, &publish));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
    log_in(t, &t->b, N2, "bob");
    await_pushes(w);
    const uint64_t h = session_sent(t->b.session);
    imcluster_kill(&t->c, N2);
    imgroup_change(w, IMGROUP_SHARED, "bc", "");
    resume(&t->b2, w, &t->b, h);
    imclient_await(&t->b2, "R " CAROL " both");
    session_set_interests(t->b2.session, span_of("tune", sizeof("tune")));
    assert_memory_equal(t->b2.lines[t->b2.count - 1], "M " CAROL, sizeof(CAROL) + 1);
}

/* When the members leave, the group has no viewer any more. */
static void a_watcher_learns_late_of_a_removed_group(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N3];
    Store__ContactGroupChange removal = STORE__CONTACT_GROUP_CHANGE__INIT;
    imgroup_change(w, IMGROUP_OPEN, "ac", "");
    imgroup_add(w, BOB);
    log_in(t, &t->b, N2, "bob");
    await_pushes(w);
    const uint64_t h = session_sent(t->b.session);
    imcluster_kill(&t->c, N2);
    removal.is_removed = true;
    imgroup_commit(w, &removal);
    imgroup_commit(w, &removal);
    resume(&t->b2, w, &t->b, h);
    IMWORLD_UNTIL(w, imclient_times(&t->b2, "R " ALICE " removed") &&
                         imclient_times(&t->b2, "R " CAROL " removed"));
}

static void watchers_follow_the_options(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    imgroup_change(w, IMGROUP_OPEN, "a", "");
    imgroup_add(w, BOB);
    log_in(t, &t->a, N1, "alice");
    log_in(t, &t->b, N2, "bob");
    imgroup_change(w, IMGROUP_OPEN | IMGROUP_PRESENCE, "", "");
    imclient_await(&t->b, "R " ALICE " to");
    imclient_await(&t->b, "P " ALICE "/x available 0");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 1, NULL);
    imclient_await(&t->b, "P " ALICE "/x available 1");
    imgroup_change(w, IMGROUP_OPEN, "", "");
    IMWORLD_UNTIL(w, imclient_times(&t->b, "R " ALICE " none") &&
                         imclient_times(&t->b, "P " ALICE "/x unavailable"));
    assert_int_equal(pushed_version, roster_version(w, BOB));
}

static void adding_a_group_pushes_only_changed_items(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    imgroup_change(w, IMGROUP_OPEN | IMGROUP_PRESENCE, "ac", "");
    imgroup_add(w, ALICE);
    imgroup_add(w, BOB);
    log_in(t, &t->a, N1, "alice");
    log_in(t, &t->b, N1, "bob");
    imgroup_add(w, CAROL);
    await_pushes(w);
    assert_int_equal(imclient_times(&t->a, "R " CAROL " both"), 1);
    assert_int_equal(pushed_version, roster_version(w, ALICE));
    assert_int_equal(imclient_times(&t->b, "R " CAROL " to"), 0);
}

/* Bob has all contacts that name_contacts() names, and a nickname for c0. */
static void list_contacts(struct imworld *w)
{
    struct named_users n;
    (void)named_users_change(&n, IMWORLD_DOMAIN, APPLY_NAMES_BULK_MIN);
    for (size_t i = 0; i < APPLY_NAMES_BULK_MIN; i++) {
        Store__RosterSet set = STORE__ROSTER_SET__INIT;
        set.user = (char *)BOB;
        set.contact = n.users[i].address;
        set.name = i == 0 ? (char *)"Own" : set.name;
        imworld_commit(w, STORE_COMMAND(ROSTER_SET, roster_set, &set));
    }
}

static void name_contacts(struct imworld *w)
{
    struct named_users n;
    Store__ObjectChange *change = named_users_change(&n, IMWORLD_DOMAIN, APPLY_NAMES_BULK_MIN);
    imworld_commit(w, STORE_COMMAND(OBJECT_CHANGE, object_change, change));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
}

/* Waits for the last contact, and checks that all without a nickname were pushed so often. */
static void await_names(struct imclient *c, unsigned times)
{
    IMWORLD_UNTIL(c->w, imclient_times(c, "R c15@" IMWORLD_DOMAIN " none") == times &&
                            imclient_times(c, "R c9@" IMWORLD_DOMAIN " none") == times);
    for (unsigned i = 0; i < APPLY_NAMES_BULK_MIN; i++) {
        char line[64];
        (void)snprintf(line, sizeof(line), "R c%u@" IMWORLD_DOMAIN " none", i);
        assert_int_equal(imclient_times(c, line), i == 0 ? 0 : times);
    }
}

static void many_names_are_pushed_with_the_version_last(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N2];
    list_contacts(w);
    await_pushes(w);
    log_in(t, &t->b, N2, "bob");
    name_contacts(w);
    await_names(&t->b, 1);
    assert_int_equal(pushed_version, roster_version(w, BOB));
}

static void few_names_are_pushed_with_the_version_last(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N2];
    struct named_users n;
    list_contacts(w);
    await_pushes(w);
    log_in(t, &t->b, N2, "bob");
    versioned_pushes = 0;
    Store__ObjectChange *change = named_users_change(&n, IMWORLD_DOMAIN, 4);
    imworld_commit(w, STORE_COMMAND(OBJECT_CHANGE, object_change, change));
    imclient_await(&t->b, "R c1@" IMWORLD_DOMAIN " none");
    imclient_await(&t->b, "R c3@" IMWORLD_DOMAIN " none");
    assert_int_equal(versioned_pushes, 1);
    assert_int_equal(pushed_version, roster_version(w, BOB));
}

static void takeover_sends_few_names_with_the_version_last(void **state)
{
    struct test *t = *state;
    struct imworld *next = &t->c.nodes[N3];
    struct named_users n;
    list_contacts(&t->c.nodes[N2]);
    await_pushes(&t->c.nodes[N2]);
    log_in(t, &t->b, N2, "bob");
    await_pushes(&t->c.nodes[N2]);
    const uint64_t h = session_sent(t->b.session);
    imcluster_kill(&t->c, N2);
    Store__ObjectChange *change = named_users_change(&n, IMWORLD_DOMAIN, 4);
    imworld_commit(next, STORE_COMMAND(OBJECT_CHANGE, object_change, change));
    versioned_pushes = 0;
    resume(&t->b2, next, &t->b, h);
    imclient_await(&t->b2, "R c1@" IMWORLD_DOMAIN " none");
    imclient_await(&t->b2, "R c3@" IMWORLD_DOMAIN " none");
    await_pushes(next);
    assert_int_equal(versioned_pushes, 1);
    assert_int_equal(pushed_version, roster_version(next, BOB));
}

/* The push of Carol overtakes the names, so it must not have the roster's version. */
static void no_version_is_current_while_names_wait(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N2];
    list_contacts(w);
    await_pushes(w);
    log_in(t, &t->b, N2, "bob");
    for (int i = 0; i < QUEUE_FULL; i++)
        session_write(t->b.session, SPAN("W unread"));
    name_contacts(w);
    name_contacts(w);
    pushed_version = UINT64_MAX;
    imworld_subscribe(w, BOB, CAROL, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    IMWORLD_UNTIL(w, pushed_version != UINT64_MAX);
    assert_int_equal(pushed_version, 0);
}

/* The rename of Carol writes ROSTER rows for Bob before the entry's NAMES row. */
static void a_push_before_the_names_of_its_entry_has_no_version(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N2];
    Store__UserRename rename = STORE__USER_RENAME__INIT;
    Store__ObjectOp *ops[APPLY_NAMES_BULK_MIN + 1];
    struct named_users n, carol;

    list_contacts(w);
    imworld_subscribe(w, BOB, CAROL, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    await_pushes(w);
    log_in(t, &t->b, N2, "bob");
    for (int i = 0; i < QUEUE_FULL; i++)
        session_write(t->b.session, SPAN("W unread"));
    Store__ObjectChange *change = named_users_change(&n, IMWORLD_DOMAIN, APPLY_NAMES_BULK_MIN);
    ops[0] = named_users_change(&carol, IMWORLD_DOMAIN, 1)->ops[0];
    ops[0]->mode = STORE__OBJECT_OP__MODE__REPLACE;
    ops[0]->former_key = (char *)CAROL;
    ops[0]->key = ops[0]->row->name = (char *)"caroline@" IMWORLD_DOMAIN;
    ops[0]->rename = &rename;
    memcpy(ops + 1, n.ops, sizeof(n.ops));
    change->ops = ops;
    change->n_ops = COUNT_OF(ops);
    pushed_version = UINT64_MAX;
    imworld_commit(w, STORE_COMMAND(OBJECT_CHANGE, object_change, change));
    IMWORLD_UNTIL(w, pushed_version != UINT64_MAX);
    assert_int_equal(pushed_version, 0);
}

enum missed_names { NAMES_WAITED, NAMES_UNCONFIRMED, NAMES_AFTER_THE_FAILURE, NAMES_CONFIRMED };

static void check_names_after_takeover(struct test *t, enum missed_names missed)
{
    struct imworld *next = &t->c.nodes[N3];
    list_contacts(next);
    await_pushes(&t->c.nodes[N2]);
    log_in(t, &t->b, N2, "bob");
    uint64_t h = session_sent(t->b.session);
    for (int i = 0; missed == NAMES_WAITED && i < QUEUE_FULL; i++)
        session_write(t->b.session, SPAN("W unread"));
    if (missed != NAMES_AFTER_THE_FAILURE) {
        name_contacts(next);
        IMWORLD_UNTIL(next, mirrored_index(next, &t->b) > 0);
    }
    if (missed == NAMES_CONFIRMED) {
        h = session_sent(t->b.session);
        assert_int_equal(session_acked(t->b.session, (uint32_t)h), 0);
        IMWORLD_UNTIL(next, mirrored_index(next, &t->b) == 0);
    }
    let_time_pass(next);
    imcluster_kill(&t->c, N2);
    if (missed == NAMES_AFTER_THE_FAILURE)
        name_contacts(next);
    resume(&t->b2, next, &t->b, h);
    await_pushes(next);
    await_names(&t->b2, missed != NAMES_CONFIRMED);
}

static void takeover_sends_names_that_waited(void **state)
{
    check_names_after_takeover(*state, NAMES_WAITED);
}

static void takeover_sends_unconfirmed_names(void **state)
{
    check_names_after_takeover(*state, NAMES_UNCONFIRMED);
}

static void takeover_sends_names_from_after_the_failure(void **state)
{
    check_names_after_takeover(*state, NAMES_AFTER_THE_FAILURE);
}

static void takeover_repeats_no_old_confirmed_names(void **state)
{
    check_names_after_takeover(*state, NAMES_CONFIRMED);
}

static unsigned visit_count;

static void count_visit(struct im_worker *w, struct span user, bool has_new_roster)
{
    (void)w;
    (void)user;
    (void)has_new_roster;
    visit_count++;
}

static void a_worker_visits_only_the_users_concerned(void **state)
{
    static const struct {
        const char *name;
        bool is_member, affects_presence;
        unsigned visits;
    } rows[] = {
        {"a new watcher of a large group", false, false, 1},
        {"a new watcher, and the members whom it sees", false, true, 3},
        {"a new member, and the watcher", true, false, 2},
    };
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    char *user = (char *)"dave@" IMWORLD_DOMAIN;
    imgroup_change(w, IMGROUP_OPEN, "ac", "");
    imgroup_add(w, BOB);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Store__ContactGroupEvent event = STORE__CONTACT_GROUP_EVENT__INIT;
        event.id = IMGROUP_ID;
        event.members = event.viewers = &user;
        event.n_members = rows[i].is_member;
        event.n_viewers = !rows[i].is_member;
        event.affects_presence = rows[i].affects_presence;
        visit_count = 0;
        group_backlog_follow(im_worker_of(w->im, SPAN(ALICE)), replica_applied(w->replica),
                             &event, count_visit);
        if (visit_count != rows[i].visits)
            fail_msg("%s: %u visits", rows[i].name, visit_count);
    }
}

#define GROUP_TEST(f) cmocka_unit_test_setup_teardown(f, setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        GROUP_TEST(takeover_sends_old_pushes_that_waited),
        GROUP_TEST(takeover_sends_old_pushes_that_were_unconfirmed),
        GROUP_TEST(takeover_ends_a_session_whose_pushes_are_too_old),
        GROUP_TEST(takeover_withdraws_the_presence_of_a_former_member),
        GROUP_TEST(takeover_withdraws_the_presence_of_a_former_contact),
        GROUP_TEST(takeover_sends_the_last_items_of_a_new_member),
        GROUP_TEST(a_watcher_learns_late_of_a_removed_group),
        GROUP_TEST(watchers_follow_the_options),
        GROUP_TEST(adding_a_group_pushes_only_changed_items),
        GROUP_TEST(many_names_are_pushed_with_the_version_last),
        GROUP_TEST(few_names_are_pushed_with_the_version_last),
        GROUP_TEST(takeover_sends_few_names_with_the_version_last),
        GROUP_TEST(no_version_is_current_while_names_wait),
        GROUP_TEST(a_push_before_the_names_of_its_entry_has_no_version),
        GROUP_TEST(takeover_sends_names_that_waited),
        GROUP_TEST(takeover_sends_unconfirmed_names),
        GROUP_TEST(takeover_sends_names_from_after_the_failure),
        GROUP_TEST(takeover_repeats_no_old_confirmed_names),
        GROUP_TEST(a_worker_visits_only_the_users_concerned),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
