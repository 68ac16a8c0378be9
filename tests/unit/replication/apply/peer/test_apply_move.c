/* SPDX-License-Identifier: Apache-2.0 */
/* Bob moves from east to west. */
#include "tests/support/store_pair.h"

#include "replication/read/read_archive.h"
#include "replication/read/read_archive_id.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_purge.h"

#define GRACE        "grace@demo.example"
#define ROBERT       "robert@demo.example"
#define STATE(name)  STORE__PEER_MOVE_ROW__STATE__##name
#define ACTION(name) STORE__PEER_CHANGE__MOVE_ACTION__##name

enum { DONE = STORE__RESULT__OUTCOME__DONE, ARCHIVED = 12, STEP_SIZE = 256 };

static Store__Result act(struct cluster *c, const char *user,
                         Store__PeerChange__MoveAction action)
{
    pass_time();
    return store_peer_move(&c->s, PEER, user, action, STEP_SIZE);
}

static Store__PeerMoveRow *row_of(struct cluster *c, const char *user)
{
    return read_peer_move(view(c), span_text(user), &c->s.arena);
}

static bool is_lost(const char *user)
{
    const Store__PeerMoveRow *row = row_of(&east, user);
    return row && read_move_is_lost(view(&east), span_text(user), row);
}

static bool is_home(struct cluster *c, const char *user)
{
    Store__UserRow *row = NULL;
    const bool is_enabled =
        read_user(view(c), span_text(user), &row) == 1 && !row->is_im_disabled;
    store__user_row__free_unpacked(row, NULL);
    return is_enabled;
}

static char *id_of(struct cluster *c)
{
    char *id = NULL;
    (void)read_identity(view(c), SPAN(STORE_BOB), &c->s.arena, &id);
    return id;
}

static uint64_t archived(struct cluster *c, const char *user)
{
    const struct read_archive_query all = {.with = SPAN_NONE};
    uint64_t count = 0;
    assert_int_equal(read_archive_count(view(c), span_text(user), &all, UINT64_MAX, &count), 0);
    return count;
}

static size_t waiting(struct cluster *c, const char *user)
{
    const char *indexes = store_inbox(&c->s, user);
    size_t count = indexes[0] != '\0';
    for (; *indexes; indexes++)
        count += *indexes == ' ';
    return count;
}

static Store__Result write_to(struct cluster *c, const char *from, const char *to)
{
    pass_time();
    return store_message(&c->s, (struct store_message){.from = from, .to = to});
}

/* One step of whatever the links would do. */
static bool step(void)
{
    return carry_one(&east) || carry_one(&west) || scan(&east, 0) || scan(&west, 0) ||
           store_peer_continue_move(&east.s, PEER, STEP_SIZE);
}

/* Also repeats the requests that have no answer. */
static void run_to_end(void)
{
    for (int round = 0; round < 2; round++) {
        for (size_t steps = 0; step(); steps++)
            assert_true(steps < 10000);
        (void)act(&east, STORE_BOB, ACTION(CONTINUE));
        (void)act(&west, STORE_BOB, ACTION(CONTINUE));
    }
    exchange_all();
}

static void run_until(Store__PeerMoveRow__State state, uint64_t number)
{
    assert_int_equal(act(&east, STORE_BOB, ACTION(OFFER)).outcome, DONE);
    while (row_of(&east, STORE_BOB)->state != state ||
           row_of(&east, STORE_BOB)->number < number)
        assert_true(step());
}

static int set_up(void **state)
{
    (void)state;
    for (struct cluster *c = &east; c; c = c == &east ? &west : NULL) {
        empty(c);
        (void)store_init(&c->s);
        (void)store_upgrade(&c->s);
        add_peer(c);
    }
    (void)store_user(&east.s, STORE_ALICE);
    (void)store_user(&east.s, STORE_BOB);
    (void)store_user(&west.s, GRACE);
    for (size_t i = 0; i < ARCHIVED; i++)
        (void)write_to(&east, STORE_BOB, STORE_ALICE);
    exchange_all();
    return 0;
}

static void assert_only_at(struct cluster *c, uint64_t messages)
{
    assert_true(is_home(c, STORE_BOB));
    assert_false(is_home(c->other, STORE_BOB));
    assert_int_equal(read_peer_home(view(c->other), SPAN(STORE_BOB)), PEER);
    assert_int_equal(archived(c, STORE_BOB), messages);
    assert_int_equal(archived(c->other, STORE_BOB), 0);
    assert_int_equal(waiting(c->other, STORE_BOB), 0);
}

static void steps_are_small_and_take_no_room_in_the_queue(void **state)
{
    (void)state;
    const char *id = id_of(&east);
    limit_queue(&east, 1);
    run_until(STATE(COPYING), 0);
    for (int i = 1; i <= 2; i++) {
        (void)act(&east, STORE_BOB, ACTION(CONTINUE));
        assert_in_range(queue_of(&east)->count, i, 3 * i);
    }
    assert_int_equal(write_to(&east, STORE_ALICE, GRACE).outcome, DONE);
    assert_string_equal(write_to(&east, STORE_ALICE, GRACE).reason, "queue-full");
    run_to_end();
    assert_only_at(&west, ARCHIVED);
    assert_string_equal(id_of(&west), id);
    assert_int_equal(archived(&east, STORE_ALICE), ARCHIVED + 1);
    assert_int_equal(queue_of(&east)->bulk_count + queue_of(&east)->bulk_size, 0);
    assert_int_not_equal(read_archive_id_tag(view(&west), SPAN(STORE_BOB)), 0);
}

static void a_message_that_was_delivered_after_its_copy_waits_no_more(void **state)
{
    Store__SessionProgress one = STORE__SESSION_PROGRESS__INIT, *all = &one;
    Store__Progress progress = STORE__PROGRESS__INIT;
    (void)state;

    uint64_t delivered = write_to(&east, STORE_ALICE, STORE_BOB).index;
    for (size_t i = 0; i < ARCHIVED; i++)
        (void)write_to(&east, STORE_ALICE, STORE_BOB);
    (void)store_bind(&east.s, 'b', STORE_BOB, "desk", false);
    run_until(STATE(COPYING), ARCHIVED + 1);
    one.session_id = store_bytes(store_id(&east.s, 'b'));
    one.epoch = 1;
    one.delivered = &delivered;
    one.n_delivered = progress.n_sessions = 1;
    progress.sessions = &all;
    (void)store_apply(&east.s, STORE_COMMAND(PROGRESS, progress, &progress));
    assert_int_equal(waiting(&east, STORE_BOB), ARCHIVED);
    run_to_end();
    assert_only_at(&west, 2 * ARCHIVED + 1);
    assert_int_equal(waiting(&west, STORE_BOB), ARCHIVED);
}

static void an_archive_under_former_addresses_moves_too(void **state)
{
    (void)state;
    (void)store_rename_with_id(&east.s, STORE_BOB, ROBERT, false, id_of(&east));
    (void)write_to(&east, STORE_ALICE, ROBERT);
    (void)store_rename(&east.s, ROBERT, STORE_BOB);
    (void)write_to(&east, STORE_BOB, STORE_ALICE);
    exchange_all();
    run_until(STATE(DONE), 0);
    assert_only_at(&west, ARCHIVED + 2);
    assert_int_equal(waiting(&west, STORE_BOB), 1);
}

static void the_account_stays_unchanged_until_the_peer_confirms(void **state)
{
    (void)state;
    run_until(STATE(SENT), 0);
    assert_int_equal(archived(&east, STORE_BOB), ARCHIVED);
    assert_string_equal(act(&east, STORE_BOB, ACTION(CANCEL)).reason, "handed-over");
    assert_string_equal(store_remove(&east.s, STORE_BOB).reason, "homed-at-peer");
    (void)store_rename(&east.s, STORE_BOB, ROBERT);
    assert_false(is_home(&east, ROBERT));
    store_peer_remove(&east.s, PEER);
    assert_true(is_home(&east, STORE_BOB));
    assert_int_equal(archived(&east, STORE_BOB), ARCHIVED);
}

static void an_error_follows_its_sender(void **state)
{
    (void)state;
    run_until(STATE(COPYING), ARCHIVED - 3);
    (void)store_remove(&west.s, GRACE);
    (void)write_to(&east, STORE_BOB, GRACE);
    while (row_of(&east, STORE_BOB)->state != STATE(SENT))
        (void)act(&east, STORE_BOB, ACTION(CONTINUE));
    run_to_end();
    assert_int_equal(waiting(&west, STORE_BOB), 1);
}

static void either_side_can_cancel_the_copy(void **state)
{
    (void)state;
    for (struct cluster *c = &east; c; c = c == &east ? &west : NULL) {
        run_until(STATE(COPYING), ARCHIVED / 2);
        assert_int_equal(act(c, STORE_BOB, ACTION(CANCEL)).outcome, DONE);
        run_to_end();
        assert_only_at(&east, ARCHIVED);
    }
}

static void an_erasure_ends_the_copy(void **state)
{
    (void)state;
    run_until(STATE(COPYING), ARCHIVED / 2);
    (void)store_remove(&east.s, STORE_ALICE);
    run_to_end();
    assert_only_at(&east, 0);
}

static ProtobufCBinaryData large_payload(void)
{
    enum { SIZE = 950 << 10 };
    return (ProtobufCBinaryData){SIZE, arena_zeroed(&east.s.arena, SIZE)};
}

static void add_large_message(void)
{
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;

    put.from = store_text(&east.s, STORE_ALICE);
    put.to = store_text(&east.s, STORE_BOB);
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.body = large_payload();
    (void)store_apply(&east.s, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
}

static void change_items(Store__ItemStep step, Store__PubsubChange *pubsub)
{
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;
    Store__ItemStep *steps[] = {&step};

    step.node = store_text(&east.s, "news");
    step.options = &options;
    change.user = store_text(&east.s, STORE_BOB);
    change.pubsub = pubsub;
    change.steps = steps;
    change.n_steps = change.nodes_max = change.items_max = 1;
    change.size_max = 1 << 20;
    assert_int_equal(
        store_apply(&east.s, STORE_COMMAND(ITEMS_CHANGE, items_change, &change)).outcome, DONE);
}

static void add_large_item(void)
{
    Store__ItemStep step = STORE__ITEM_STEP__INIT;

    step.item = store_text(&east.s, "1");
    step.payload = large_payload();
    change_items(step, NULL);
}

/* A large block list grows into such a list. A move stores one without a quota. */
static void add_large_privacy_list(void)
{
    enum { ITEMS = 1000, LOCAL_PART_SIZE = 950 };
    Store__PrivacyItem *items[ITEMS];
    Store__PrivacyList list = STORE__PRIVACY_LIST__INIT;
    Store__PrivacyChange change = STORE__PRIVACY_CHANGE__INIT;
    Store__BlockSet set = STORE__BLOCK_SET__INIT;
    char address[LOCAL_PART_SIZE + sizeof("@far.example")];

    for (unsigned i = 0; i < ITEMS; i++) {
        (void)snprintf(address, sizeof(address), "%0*u@far.example", LOCAL_PART_SIZE, i);
        items[i] = read_privacy_new_block(&east.s.arena, store_text(&east.s, address));
        items[i]->order = i + 1;
    }
    list.name = store_text(&east.s, "large");
    list.items = items;
    list.n_items = ITEMS;
    change.list = &list;
    set.user = store_text(&east.s, STORE_BOB);
    set.privacy = &change;
    set.items_max = UINT32_MAX;
    assert_int_equal(store_apply(&east.s, STORE_COMMAND(BLOCK_SET, block_set, &set)).outcome,
                     DONE);
}

static void add_pubsub_node(void)
{
    Store__ItemStep step = STORE__ITEM_STEP__INIT;
    Store__PubsubChange pubsub = STORE__PUBSUB_CHANGE__INIT;

    step.kind = STORE__ITEM_STEP__KIND__CREATE;
    pubsub.node = store_text(&east.s, "news");
    pubsub.nodes_max = 1;
    change_items(step, &pubsub);
}

static void a_move_loses_data_only_on_request(void **state)
{
    static const struct {
        void (*add)(void);
        const char *reason;
        bool is_offered; /* the next offer is not refused at once */
        uint32_t messages, oversized;
    } rows[] = {
        {add_large_message, "too-large", true, ARCHIVED + 1, 1},
        {add_large_item, "too-large", false, ARCHIVED, 1},
        {add_large_privacy_list, "too-large", false, ARCHIVED, 1},
        {add_pubsub_node, "last-owner", false, ARCHIVED, 0},
    };

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Store__PeerChange forced = STORE_PEER_STEP(MOVE, PEER);
        (void)set_up(state);
        run_until(STATE(COPYING), ARCHIVED / 2);
        rows[i].add();
        run_to_end();
        assert_string_equal(row_of(&east, STORE_BOB)->reason, rows[i].reason);
        assert_only_at(&east, rows[i].messages);

        assert_string_equal(act(&east, STORE_BOB, ACTION(OFFER)).reason,
                            rows[i].is_offered ? "" : rows[i].reason);
        run_to_end();
        assert_only_at(&east, rows[i].messages);

        forced.name = store_text(&east.s, STORE_BOB);
        forced.accepts_loss = true;
        assert_int_equal(store_peer_apply(&east.s, forced).outcome, DONE);
        run_to_end();
        assert_int_equal(row_of(&east, STORE_BOB)->oversized, rows[i].oversized);
        assert_only_at(&west, ARCHIVED);
    }
}

static void lose_bob(void)
{
    back_up(&west, &saved);
    run_until(STATE(DONE), 0);
    restore(&west, &saved);
    run_to_end();
    assert_true(is_lost(STORE_BOB));
}

static void a_lost_user_returns_with_the_same_id_and_blocks(void **state)
{
    (void)state;
    const char *id = id_of(&east);
    (void)store_block(&east.s, STORE_BOB, GRACE);
    lose_bob();
    rename_user(&west, GRACE, ROBERT);
    exchange_all();
    assert_int_equal(act(&east, STORE_BOB, ACTION(CANCEL)).outcome, DONE);
    run_to_end();
    assert_only_at(&east, 0);
    assert_string_equal(id_of(&east), id);
    assert_string_equal(write_to(&east, STORE_BOB, ROBERT).reason, "blocked-by-sender");
}

static void a_namesake_does_not_hide_a_lost_user(void **state)
{
    (void)state;
    lose_bob();
    (void)store_user(&west.s, STORE_BOB);
    store_peer_remove(&east.s, PEER);
    add_peer(&east);
    run_to_end();
    assert_string_equal(act(&east, STORE_BOB, ACTION(CANCEL)).reason, "not-recoverable");
    (void)store_remove(&west.s, STORE_BOB);
    run_to_end();
    assert_true(is_lost(STORE_BOB));
    (void)act(&east, STORE_BOB, ACTION(FORGET));
    assert_false(is_lost(STORE_BOB));
}

static void a_user_who_left_the_peer_on_purpose_is_not_lost(void **state)
{
    (void)state;
    run_until(STATE(DONE), 0);
    const char *id = store_text(&east.s, id_of(&west)); /* outlasts the restore */
    back_up(&west, &saved);
    (void)store_rename_with_id(&west.s, STORE_BOB, ROBERT, false, id);
    run_to_end();
    restore(&west, &saved);
    run_to_end();
    assert_false(is_lost(STORE_BOB) || is_lost(ROBERT));
    (void)store_rename_with_id(&west.s, STORE_BOB, ROBERT, false, id);
    run_to_end();
    (void)store_remove(&west.s, ROBERT);
    run_to_end();
    assert_false(is_lost(STORE_BOB) || is_lost(ROBERT));
}

static void restore_during_move(struct cluster *c, int backup_at, int restore_at)
{
    (void)set_up(NULL);
    back_up(c, &saved);
    (void)act(&east, STORE_BOB, ACTION(OFFER));
    for (int i = 1; i <= restore_at; i++) {
        (void)step();
        if (i == backup_at)
            back_up(c, &saved);
    }
    const bool was_confirmed = row_of(&east, STORE_BOB)->state == STATE(DONE);
    restore(c, &saved);
    run_to_end();
    bool is_whole = false;
    for (struct cluster *side = &east; side; side = side == &east ? &west : NULL) {
        const Store__PeerMoveRow *row = row_of(side, STORE_BOB);
        const uint64_t count = archived(side, STORE_BOB);
        if ((row && read_move_is_pending(row)) ||
            count != (is_home(side, STORE_BOB) ? ARCHIVED : 0))
            fail_msg("steps %d and %d: a move is pending, or a copy is wrong", backup_at,
                     restore_at);
        is_whole |= count > 0;
    }
    if (!is_whole && !(c == &west && was_confirmed && is_lost(STORE_BOB)))
        fail_msg("steps %d and %d: the user is lost", backup_at, restore_at);
}

/* Only a restore of the destination after its confirmation loses the user, who is then named.
 */
static void a_restore_at_any_step_loses_nothing_in_silence(void **state)
{
    enum { STEPS = 30 };
    (void)state;
    for (struct cluster *c = &east; c; c = c == &east ? &west : NULL)
        for (int restore_at = 0; restore_at <= STEPS; restore_at++)
            for (int backup_at = restore_at % 3; backup_at <= restore_at; backup_at += 3)
                restore_during_move(c, backup_at, restore_at);
    assert_int_equal(row_of(&east, STORE_BOB)->state, STATE(DONE));
}

static void a_return_does_not_double_an_archive_that_is_still_being_deleted(void **state)
{
    enum { MANY = 400 };
    struct strbuf user = {0};
    (void)state;

    for (size_t i = ARCHIVED; i < MANY; i++)
        (void)write_to(&east, STORE_BOB, STORE_ALICE);
    run_until(STATE(DONE), 0);
    assert_int_equal(read_purge_pending(view(&east), &user), 1);
    strbuf_done(&user);
    exchange_all();
    (void)act(&west, STORE_BOB, ACTION(OFFER));
    while (step() || store_peer_continue_move(&west.s, PEER, 0))
        continue;
    assert_true(is_home(&east, STORE_BOB));
    assert_int_equal(archived(&east, STORE_BOB), MANY);
}

static void the_archive_of_a_removed_duplicate_is_deleted_in_steps(void **state)
{
    enum { MANY = 400 };
    Store__UserRemove step = STORE__USER_REMOVE__INIT;
    CLEANUP(strbuf_done) struct strbuf user = {0};
    (void)state;

    for (size_t i = ARCHIVED; i < MANY; i++)
        (void)write_to(&east, STORE_BOB, STORE_ALICE);
    (void)store_user(&west.s, ROBERT); /* before either knows of the other's */
    (void)store_rename(&east.s, STORE_BOB, ROBERT);
    run_to_end();
    assert_int_equal(store_remove(&east.s, ROBERT).outcome, DONE);
    step.is_purge_step = true;
    step.rows_max = 100;
    size_t count = 0;
    for (; read_purge_pending(view(&east), &user) > 0; count++) {
        step.user = user.data;
        (void)store_apply(&east.s, STORE_COMMAND(USER_REMOVE, user_remove, &step));
        strbuf_clear(&user);
    }
    assert_true(count > 1);
    assert_int_equal(archived(&east, ROBERT) + archived(&east, STORE_BOB), 0);
    assert_int_equal(archived(&east, STORE_ALICE), MANY);
    run_to_end();
    assert_true(is_home(&west, ROBERT));
}

static void a_subscription_change_that_crosses_the_move_takes_effect(void **state)
{
    static const struct {
        int kind;
        const char *of_bob, *of_grace;
    } cases[] = {{STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY, "f", "t"},
                 {STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL, "t", "f"}};
    (void)state;

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        (void)set_up(NULL);
        subscribe(&east, STORE_BOB, GRACE);
        subscribe(&west, GRACE, STORE_BOB);
        run_until(STATE(SENT), 0);
        (void)store_subscribe(&west.s, GRACE, STORE_BOB, cases[i].kind);
        run_to_end();
        assert_string_equal(item(&west, STORE_BOB, GRACE), cases[i].of_bob);
        assert_string_equal(item(&west, GRACE, STORE_BOB), cases[i].of_grace);
    }
}

/* West has lost Robert in a restore. His namesake is added before or after Bob's arrival. */
static void a_moved_contact_list_grants_nothing_to_a_namesake(void **state)
{
    (void)state;
    for (int is_after = 0; is_after < 2; is_after++) {
        (void)set_up(NULL);
        back_up(&west, &saved);
        add_user(&west, ROBERT);
        exchange_all();
        subscribe(&west, ROBERT, STORE_BOB);
        restore(&west, &saved);
        exchange_all();
        run_until(STATE(SENT), 0);
        assert_string_equal(item(&east, STORE_BOB, ROBERT), "f");
        if (is_after)
            run_to_end();
        add_user(&west, ROBERT);
        while (row_of(&west, STORE_BOB)->state != STATE(DONE)) {
            assert_true(step());
            assert_string_equal(item(&west, STORE_BOB, ROBERT), "-");
        }
        assert_string_equal(item(&west, STORE_BOB, ROBERT), "-");
    }
}

static void the_record_follows_a_rename_to_the_address_of_a_cancelled_move(void **state)
{
    (void)state;
    add_user(&east, ROBERT);
    (void)act(&east, ROBERT, ACTION(OFFER));
    (void)act(&east, ROBERT, ACTION(CANCEL));
    (void)store_remove(&east.s, ROBERT);
    run_to_end();
    back_up(&west, &saved);
    run_until(STATE(DONE), 0);
    rename_user(&west, STORE_BOB, ROBERT);
    run_to_end();
    assert_false(is_lost(ROBERT));
    restore(&west, &saved);
    run_to_end();
    assert_true(is_lost(ROBERT));
}

static void a_recovered_user_inherits_nothing_from_a_namesake_without_im(void **state)
{
    (void)state;
    lose_bob();
    add_user(&west, STORE_BOB);
    exchange_all();
    subscribe(&west, STORE_BOB, STORE_ALICE);
    set_im(&west, STORE_BOB, false);
    exchange_all();
    assert_string_equal(item(&east, STORE_ALICE, STORE_BOB), "f");
    assert_int_equal(act(&east, STORE_BOB, ACTION(CANCEL)).outcome, DONE);
    assert_string_equal(item(&east, STORE_ALICE, STORE_BOB), "-");

    (void)set_up(NULL);
    lose_bob();
    add_user(&east, STORE_BOB);
    set_im(&east, STORE_BOB, false);
    assert_string_equal(act(&east, STORE_BOB, ACTION(CANCEL)).reason, "not-recoverable");
}

static void a_user_who_is_taken_back_loses_what_was_revoked_meanwhile(void **state)
{
    (void)state;
    (void)store_subscribe(&east.s, STORE_BOB, STORE_ALICE,
                          STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    (void)store_subscribe(&east.s, STORE_ALICE, STORE_BOB,
                          STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT);
    run_until(STATE(SENT), 0);
    (void)store_subscribe(&east.s, STORE_ALICE, STORE_BOB,
                          STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY);
    store_peer_remove(&east.s, PEER);
    assert_true(is_home(&east, STORE_BOB));
    assert_string_equal(item(&east, STORE_BOB, STORE_ALICE), "");
}

/* Bob is from before level 3, so his ID is derived from his address. */
static void removing_the_restored_copy_keeps_the_contacts(void **state)
{
    (void)state;
    empty(&west);
    (void)store_init(&west.s);
    (void)store_upgrade(&west.s);
    add_peer(&west);
    empty(&east);
    (void)store_init(&east.s);
    (void)store_user(&east.s, STORE_ALICE);
    (void)store_user(&east.s, STORE_BOB);
    (void)store_upgrade(&east.s);
    add_peer(&east);
    assert_string_equal(id_of(&east), read_identity_make(SPAN(STORE_BOB), &east.s.arena));
    (void)store_subscribe(&east.s, STORE_BOB, STORE_ALICE,
                          STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    (void)store_subscribe(&east.s, STORE_ALICE, STORE_BOB,
                          STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT);
    exchange_all();
    back_up(&east, &saved);
    run_until(STATE(DONE), 0);
    run_to_end();
    restore(&east, &saved);
    run_to_end();
    (void)store_remove(&east.s, STORE_BOB);
    run_to_end();
    assert_string_equal(item(&east, STORE_ALICE, STORE_BOB), "f");
    assert_string_equal(item(&west, STORE_BOB, STORE_ALICE), "t");
}

#define TEST(name) cmocka_unit_test_setup(name, set_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(steps_are_small_and_take_no_room_in_the_queue),
        TEST(a_message_that_was_delivered_after_its_copy_waits_no_more),
        TEST(an_archive_under_former_addresses_moves_too),
        TEST(the_account_stays_unchanged_until_the_peer_confirms),
        TEST(an_error_follows_its_sender),
        TEST(a_subscription_change_that_crosses_the_move_takes_effect),
        TEST(a_moved_contact_list_grants_nothing_to_a_namesake),
        TEST(the_record_follows_a_rename_to_the_address_of_a_cancelled_move),
        TEST(a_recovered_user_inherits_nothing_from_a_namesake_without_im),
        TEST(a_user_who_is_taken_back_loses_what_was_revoked_meanwhile),
        TEST(removing_the_restored_copy_keeps_the_contacts),
        TEST(either_side_can_cancel_the_copy),
        TEST(an_erasure_ends_the_copy),
        TEST(a_move_loses_data_only_on_request),
        TEST(a_lost_user_returns_with_the_same_id_and_blocks),
        TEST(a_namesake_does_not_hide_a_lost_user),
        TEST(a_user_who_left_the_peer_on_purpose_is_not_lost),
        TEST(a_restore_at_any_step_loses_nothing_in_silence),
        TEST(a_return_does_not_double_an_archive_that_is_still_being_deleted),
        TEST(the_archive_of_a_removed_duplicate_is_deleted_in_steps),
    };
    return cmocka_run_group_tests(tests, open_stores, close_stores);
}
