/* SPDX-License-Identifier: Apache-2.0 */
/* The comparison between two stores, after restores, full queues and removed peers. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "replication/apply/peer/apply_compare_range.h"
#include "replication/read/read_identity.h"
#include "tests/support/roomcase.h"
#include "tests/support/store_pair.h"

#define KIM "kim@demo.example"
#define LEE "lee@demo.example"
#define MIA "mia@demo.example"

#define STEP(name) PEERING__COMPARISON__STEP__##name
#define KIND(name) PEERING__COMPARISON__KIND__##name

enum { SOUTH = 8, ASK = STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK };
enum { GRANT = STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT };
enum { DENY = STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY };

/* The user of west sees Alice, and is a member of her room. */
static void grant_all(const char *user)
{
    exchange_all();
    subscribe(&west, user, STORE_ALICE);
    affiliate(user, "m");
    assert_string_equal(item(&east, STORE_ALICE, user), "f");
    assert_int_equal(affiliation(user), 'm');
}

static void assert_has_nothing(const char *user)
{
    assert_string_equal(item(&east, STORE_ALICE, user), "-");
    assert_int_equal(affiliation(user), 'n');
}

static uint32_t contacts_of_alice(void)
{
    Store__UserRow *row = NULL;
    uint32_t count = 0;

    assert_int_equal(read_user(view(&east), SPAN(STORE_ALICE), &row), 1);
    assert_int_equal(read_roster_count(view(&east), SPAN(STORE_ALICE), row, &count), 0);
    store__user_row__free_unpacked(row, NULL);
    return count;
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
    add_user(&east, STORE_ALICE);
    (void)roomcase_do(&east.s,
                      &(struct roomcase){.verb = ROOMCASE_CREATE, .what = "p", .value = ""});
    exchange_all();
    return 0;
}

/* ---- Cases ------------------------------------------------------------------------------ */

static void a_namesake_after_a_restore_inherits_nothing(void **state)
{
    (void)state;
    for (int is_listed_first = 0; is_listed_first < 2; is_listed_first++) {
        (void)set_up(NULL);
        back_up(&west, &saved);
        add_user(&west, KIM);
        grant_all(KIM);
        restore(&west, &saved);
        if (!is_listed_first)
            exchange_all();
        add_user(&west, KIM);
        while (strcmp(holder(&east, KIM), holder(&west, KIM)) != 0)
            assert_true(carry_one(&west));
        assert_has_nothing(KIM);
        exchange_all();
        assert_has_nothing(KIM);
        assert_int_equal(contacts_of_alice(), 0);
        assert_nothing_differs();
    }
}

static void an_account_that_returns_with_a_newer_backup_keeps_its_grants(void **state)
{
    struct backup newer = {0};
    (void)state;

    back_up(&west, &saved);
    add_user(&west, KIM);
    grant_all(KIM);
    back_up(&west, &newer);
    restore(&west, &saved);
    exchange_all();
    assert_int_equal(corrected(comparison(&west)->reported_there, KIND(USERS)), 1);
    assert_string_equal(comparison(&east)->reported_here->corrections[0]->examples[0], KIM);
    assert_true(comparison(&west)->reported_here->lost_until_us > saved.stamp_us);
    restore(&west, &newer);
    exchange_all();
    assert_string_equal(item(&east, STORE_ALICE, KIM), "f");
    assert_int_equal(affiliation(KIM), 'm');
    strbuf_done(&newer.log);
}

static void a_missed_removal_ends_the_grants(void **state)
{
    (void)state;
    add_user(&west, KIM);
    grant_all(KIM);
    back_up(&east, &saved);
    (void)store_remove(&west.s, KIM);
    exchange_all();
    restore(&east, &saved);
    exchange_all();
    assert_has_nothing(KIM);
}

static void the_loser_of_a_duplicate_inherits_nothing(void **state)
{
    (void)state;
    for (int is_removed = 0; is_removed < 2; is_removed++) {
        (void)set_up(NULL);
        add_user(&east, KIM);
        add_user(&west, KIM);
        exchange_all();
        (void)store_subscribe(&east.s, KIM, STORE_ALICE, ASK);
        (void)store_subscribe(&east.s, STORE_ALICE, KIM, GRANT);
        affiliate(KIM, "m");
        if (is_removed)
            (void)store_remove(&east.s, KIM);
        else
            set_im(&east, KIM, false);
        assert_int_equal(read_peer_home(view(&east), SPAN(KIM)), PEER);
        assert_has_nothing(KIM);
    }
}

/* Kim is a member and Lee is banned. Each row renames them while east does not hear of it. */
static void grants_follow_the_account_in_any_order(void **state)
{
    static const struct {
        const char *name, *renames[3][2], *kim, *lee;
    } rows[] = {
        {"to a later name", {{KIM, MIA}}, MIA, LEE},
        {"to an earlier name", {{LEE, "ann@demo.example"}}, KIM, "ann@demo.example"},
        {"to the other's name", {{LEE, MIA}, {KIM, LEE}}, LEE, MIA},
        {"a swap", {{KIM, MIA}, {LEE, KIM}, {MIA, LEE}}, LEE, KIM},
    };
    (void)state;

    for (size_t i = 0; i < 4 * COUNT_OF(rows); i++) {
        const bool is_removed = i & 1, is_one_by_one = i & 2;
        (void)set_up(NULL);
        add_user(&west, KIM);
        add_user(&west, LEE);
        grant_all(KIM);
        affiliate(LEE, "O");
        back_up(&east, &saved);
        for (size_t k = 0; k < 3 && rows[i / 4].renames[k][0]; k++)
            rename_user(&west, rows[i / 4].renames[k][0], rows[i / 4].renames[k][1]);
        exchange_all();
        restore(&east, &saved);
        if (is_removed) {
            store_peer_remove(&east.s, PEER);
            add_peer(&east);
        }
        while (is_one_by_one &&
               (carry_one(&east) || carry_one(&west) || scan(&east, 1) || scan(&west, 1)))
            continue;
        exchange_all();
        if (affiliation(rows[i / 4].kim) != 'm' || affiliation(rows[i / 4].lee) != 'O' ||
            strcmp(item(&east, STORE_ALICE, rows[i / 4].kim), "f") != 0 ||
            strcmp(item(&east, STORE_ALICE, rows[i / 4].lee), "-") != 0)
            fail_msg("%s, variant %zu", rows[i / 4].name, i % 4);
        assert_nothing_differs();
    }
}

static void the_grantors_cluster_decides_a_subscription(void **state)
{
    (void)state;
    add_user(&west, KIM);
    add_user(&west, LEE);
    add_user(&west, MIA);
    exchange_all();
    back_up(&west, &saved);
    subscribe(&west, KIM, STORE_ALICE);
    subscribe(&east, STORE_ALICE, KIM);
    (void)store_subscribe(&west.s, LEE, STORE_ALICE, ASK);
    (void)store_subscribe(&east.s, STORE_ALICE, MIA, ASK);
    exchange_all();
    restore(&west, &saved);
    exchange_all();
    assert_string_equal(item(&east, STORE_ALICE, KIM), "f");
    assert_string_equal(item(&west, KIM, STORE_ALICE), "t");
    assert_string_equal(item(&west, LEE, STORE_ALICE), "o");
    assert_string_equal(item(&west, MIA, STORE_ALICE), "i");
    assert_int_equal(corrected(comparison(&west)->reported_here, KIND(SUBSCRIPTIONS)), 2);
    assert_int_equal(corrected(comparison(&west)->reported_there, KIND(SUBSCRIPTIONS)), 1);
    assert_nothing_differs();
}

static void a_full_queue_starts_a_comparison(void **state)
{
    (void)state;
    add_user(&west, KIM);
    grant_all(KIM);
    limit_queue(&east, 1);
    add_user(&east, STORE_BOB);
    add_user(&east, STORE_CAROL);
    (void)store_subscribe(&east.s, STORE_ALICE, KIM, DENY);
    assert_true(comparison(&east)->is_due);
    exchange_all();
    assert_string_equal(item(&west, KIM, STORE_ALICE), "");
}

static void a_contact_that_was_removed_while_it_had_no_home_stays_removed(void **state)
{
    Store__RosterRemove removal = STORE__ROSTER_REMOVE__INIT;
    (void)state;

    add_user(&west, KIM);
    grant_all(KIM);
    subscribe(&east, STORE_ALICE, KIM);
    set_im(&west, KIM, false);
    exchange_all();
    removal.user = UNCONST(STORE_ALICE);
    removal.contact = UNCONST(KIM);
    (void)store_apply(&east.s, STORE_COMMAND(ROSTER_REMOVE, roster_remove, &removal));
    set_im(&west, KIM, true);
    exchange_all();
    assert_string_equal(item(&east, STORE_ALICE, KIM), "-");
    assert_string_equal(item(&west, KIM, STORE_ALICE), "");
}

/* An entry that was stored before the upgrade is in no index of IDs. */
static void a_rename_is_followed_after_an_upgrade(void **state)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    (void)state;

    add_user(&west, KIM);
    grant_all(KIM);
    read_peer_key(&key, KEYSPACE_PEER_ACCOUNT, PEER, span_text(holder(&west, KIM)));
    statedb_delete(east.s.batch, KEYSPACE_MENTIONS, strbuf_span(&key));
    rename_user(&west, KIM, LEE);
    exchange_all();
    assert_string_equal(item(&east, STORE_ALICE, LEE), "f");
    assert_int_equal(affiliation(LEE), 'm');
}

static void add_many(struct cluster *c, int count)
{
    for (int i = 0; i < count; i++) {
        char address[32];
        (void)snprintf(address, sizeof(address), "u%04d@demo.example", i);
        add_user(c, address);
    }
}

static void many_users_take_several_ranges(void **state)
{
    enum { COUNT = 2100 };
    struct backup full_copy = {0};
    (void)state;

    back_up(&west, &saved);
    limit_queue(&west, 1);
    add_many(&west, COUNT);
    exchange_all();
    assert_int_equal(read_peer(view(&east), PEER, &east.s.arena)->user_count, COUNT);
    subscribe(&west, "u0999@demo.example", STORE_ALICE);
    subscribe(&east, STORE_ALICE, "u1000@demo.example");
    const size_t full = west.carried;
    assert_nothing_differs();
    assert_true(west.carried - full < full / 100);
    back_up(&east, &full_copy);
    for (int i = 0; i < COUNT; i += 7) {
        char address[32];
        (void)snprintf(address, sizeof(address), "u%04d@demo.example", i);
        (void)store_remove(&west.s, address);
    }
    exchange_all();
    restore(&east, &full_copy);
    exchange_all();
    assert_int_equal(corrected(comparison(&east)->reported_here, KIND(USERS)), COUNT / 7);
    strbuf_done(&full_copy.log);
    restore(&west, &saved); /* the holder now has far more than the owner */
    exchange_all();
    assert_int_equal(read_peer(view(&east), PEER, &east.s.arena)->user_count, 0);
    assert_int_equal(corrected(comparison(&west)->reported_there, KIND(USERS)),
                     COUNT - COUNT / 7);
}

/* East receives a message of a new comparison, after its first digest. */
static void send_to_east(Peering__Comparison message)
{
    Peering__Comparison first = PEERING__COMPARISON__INIT;
    Peering__Item sent = PEERING__ITEM__INIT;

    pass_time();
    first.is_first = true;
    first.run = message.run = east.s.stamp_us;
    sent.body_case = PEERING__ITEM__BODY_COMPARISON;
    for (int i = 0; i < 2; i++) {
        sent.comparison = i ? &message : &first;
        sent.position = queue_of(&east)->received + 1;
        (void)store_peer_receive(&east.s, PEER, &sent, 0);
    }
}

static void a_bad_message_changes_nothing_and_is_reported(void **state)
{
    const struct {
        const char *name;
        Peering__Comparison__Step step;
        Peering__Comparison__Kind kind;
        struct span key;
        const char *fault;
    } rows[] = {
        {"a wrong digest", STEP(LIST), KIND(USERS), SPAN(KIM "\0"), "digest"},
        {"a key without its end", STEP(LIST), KIND(USERS), SPAN(KIM), "malformed"},
        {"an answer without a question", STEP(WANT), KIND(USERS), SPAN(KIM "\0"),
         "out of place"},
        {"a repair without a page", STEP(REPAIR), KIND(USERS), SPAN(KIM "\0"), "another kind"},
        {"half a pair", STEP(REPAIR), KIND(SUBSCRIPTIONS), SPAN(KIM "\0"), "out of place"},
        {"a grant of a local user", STEP(REPAIR), KIND(SUBSCRIPTIONS),
         SPAN(STORE_BOB "\0" STORE_ALICE "\0"), "not its user's"},
        {"an unknown kind", STEP(DIGEST), (Peering__Comparison__Kind)9, SPAN(""), "malformed"},
    };
    (void)state;

    add_user(&west, KIM);
    add_user(&east, STORE_BOB);
    grant_all(KIM);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Peering__Comparison message = PEERING__COMPARISON__INIT;
        Peering__ComparedItem one = PEERING__COMPARED_ITEM__INIT, *list = &one;
        one.key = apply_compare_range_bytes(rows[i].key);
        one.hash = 2;
        message.step = rows[i].step;
        message.kind = rows[i].kind;
        message.compared = &list;
        message.n_compared = 1;
        send_to_east(message);
        if (!strstr(comparison(&east)->fault, rows[i].fault))
            fail_msg("%s: %s", rows[i].name, comparison(&east)->fault);
    }
    assert_string_equal(item(&east, STORE_ALICE, STORE_BOB), "-");
    assert_nothing_differs();
    assert_string_equal(item(&east, STORE_ALICE, KIM), "f");
}

static void receive_from(uint64_t peer, Peering__Item sent)
{
    sent.position = read_peer_queue(view(&east), peer, &east.s.arena)->received + 1;
    (void)store_peer_receive(&east.s, peer, &sent, 0);
}

/* A third cluster lists an address with the entry that west has sent for Kim. */
static void south_lists(const char *address, bool is_removed)
{
    Peering__DirectoryEntry *entry = read_peer_entry(
        view(&east), PEER, PEERING__DIRECTORY_ENTRY__KIND__USER, SPAN(KIM), &east.s.arena);
    Peering__DirectoryPage page = PEERING__DIRECTORY_PAGE__INIT;
    Peering__Item sent = PEERING__ITEM__INIT;

    if (!read_peer(view(&east), SOUTH, &east.s.arena))
        (void)store_peer_add(&east.s, SOUTH, "south");
    entry->address = UNCONST(address);
    entry->is_removed = is_removed;
    page.entries = &entry;
    page.n_entries = 1;
    sent.body_case = PEERING__ITEM__BODY_DIRECTORY;
    sent.directory = &page;
    receive_from(SOUTH, sent);
}

static void another_peer_gets_nothing_with_a_copied_id(void **state)
{
    (void)state;
    add_user(&west, KIM);
    grant_all(KIM);
    south_lists(LEE, false);
    assert_has_nothing(LEE);
    affiliate(LEE, "O");
    south_lists(LEE, true);
    assert_int_equal(affiliation(KIM), 'm');
    assert_string_equal(item(&east, STORE_ALICE, KIM), "f");
}

static void a_move_may_overtake_the_rename_before_it(void **state)
{
    (void)state;
    add_user(&west, KIM);
    grant_all(KIM);
    south_lists(LEE, false);
    rename_user(&west, KIM, LEE);
    exchange_all();
    assert_has_nothing(KIM);
    assert_int_equal(affiliation(LEE), 'm');
    assert_string_equal(item(&east, STORE_ALICE, LEE), "f");
}

/* Until then, this cluster has refused the user's stanzas from the new home. */
static void a_late_withdrawal_after_a_move_starts_a_comparison(void **state)
{
    (void)state;
    add_user(&west, KIM);
    grant_all(KIM);
    south_lists(KIM, false);
    assert_false(read_peer_comparison(view(&east), SOUTH, &east.s.arena)->is_due);
    set_im(&west, KIM, false);
    exchange_all();
    assert_int_equal(read_peer_home(view(&east), SPAN(KIM)), SOUTH);
    assert_int_equal(affiliation(KIM), 'm');
    assert_true(read_peer_comparison(view(&east), SOUTH, &east.s.arena)->is_due);
}

/* ---- Random sequences ------------------------------------------------------------------- */

static uint64_t seed;

static uint32_t draw(uint32_t limit)
{
    seed = seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(seed >> 33) % limit;
}

static const char *const names[] = {KIM, LEE, MIA, STORE_ALICE, STORE_BOB, STORE_CAROL};
static struct strbuf granted; /* "GRANTOR SUBSCRIBER\n" of IDs; the room is a grantor too */

static size_t compared_grants;

static void note_grant(const char *grantor, const char *id)
{
    strbuf_printf(&granted, "%s %s\n", grantor, id);
}

static bool was_granted(const char *grantor, const char *id)
{
    CLEANUP(strbuf_done) struct strbuf line = {0};

    strbuf_printf(&line, "%s %s\n", grantor, id);
    return strstr(strbuf_span(&granted).ptr, line.data) != NULL;
}

static void random_change(struct cluster *c)
{
    const char *one = names[draw(COUNT_OF(names))], *two = names[draw(COUNT_OF(names))];
    const uint32_t choice = draw(20);

    pass_time();
    if (!holder(c, one)[0]) {
        add_user(c, one);
    } else if (choice < 2 && c == &east) {
        note_grant("room", holder(c, one));
        affiliate(one, "m");
    } else if (!is_local(c, one)) {
        return;
    } else if (choice == 2) {
        (void)store_remove(&c->s, one);
    } else if (!holder(c, two)[0]) {
        rename_user(c, one, two);
    } else {
        const int kind = choice < 10 ? ASK : choice < 17 ? GRANT : ASK + (int)draw(4);
        if (kind == GRANT)
            note_grant(holder(c, one), holder(c, two));
        (void)store_subscribe(&c->s, one, two, kind);
    }
}

static void random_step(struct backup backups[2][2])
{
    const uint32_t side = draw(2), choice = draw(100);
    struct cluster *c = side ? &west : &east;

    if (choice < 50) {
        random_change(c);
    } else if (choice < 78) {
        for (uint32_t n = draw(8); n > 0; n--)
            (void)carry_one(c);
    } else if (choice < 90) {
        (void)scan(c, draw(2));
    } else if (choice < 93) {
        exchange_all();
    } else if (choice < 95) {
        limit_queue(c, draw(2) ? 1 + draw(3) : 1000);
    } else if (choice < 97) {
        back_up(c, &backups[side][draw(2)]);
    } else if (choice < 99) {
        restore(c, &backups[side][draw(2)]);
    } else {
        store_peer_remove(&c->s, PEER);
        add_peer(c);
        add_peer(c->other);
        reconnect();
    }
}

/* Returns what is wrong with the grants of this cluster, or NULL. */
static const char *disagreement(struct cluster *c, const char *one, const char *two)
{
    struct cluster *other = c->other;

    if (!is_local(other, one) && strcmp(holder(c, one), holder(other, one)) != 0 &&
        is_local(c, one) == (holder(c, one)[0] != '\0'))
        return "the directories differ";
    if (c == &east && holder(c, one)[0] && affiliation(one) == 'm' &&
        !was_granted("room", holder(c, one)))
        return "a membership was not granted";
    if (!is_local(c, one) || !holder(c, two)[0])
        return NULL;
    const char *own = item(c, one, two), *theirs = item(other, two, one);
    if (strchr(own, 'f') && !was_granted(holder(c, one), holder(c, two)))
        return "a subscription was not granted";
    if (is_local(c, two) || is_local(other, one))
        return NULL;
    compared_grants += strchr(own, 'f') != NULL;
    return !strchr(own, 'f') != !strchr(theirs, 't') ||
                   !strchr(own, 'i') != !strchr(theirs, 'o')
               ? "the subscriptions differ"
               : NULL;
}

static void random_sequences_end_in_agreement(void **state)
{
    const char *given = getenv("PRESENCED_SEEDS");
    const uint64_t seeds = given ? strtoull(given, NULL, 10) : 30;
    struct backup backups[2][2] = {0};
    (void)state;

    for (uint64_t first = 1; first <= seeds; first++) {
        (void)set_up(NULL);
        seed = first;
        strbuf_clear(&granted);
        for (size_t i = 0; i < 4; i++)
            back_up(i < 2 ? &east : &west, &backups[i / 2][i % 2]);
        for (int step = 0; step < 300; step++)
            random_step(backups);
        exchange_all();
        for (size_t i = 0; i < 2 * COUNT_OF(names) * COUNT_OF(names); i++) {
            const char *one = names[i / 2 % COUNT_OF(names)],
                       *two = names[i / 2 / COUNT_OF(names)];
            const char *why = disagreement(i % 2 ? &west : &east, one, two);
            if (why)
                fail_msg("seed %d, %s: %s for %s and %s", (int)first, i % 2 ? "west" : "east",
                         why, one, two);
        }
    }
    for (size_t i = 0; i < 4; i++)
        strbuf_done(&backups[i / 2][i % 2].log);
    strbuf_done(&granted);
    assert_true(compared_grants > 0);
}

#define TEST(name) cmocka_unit_test_setup(name, set_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_namesake_after_a_restore_inherits_nothing),
        TEST(an_account_that_returns_with_a_newer_backup_keeps_its_grants),
        TEST(a_missed_removal_ends_the_grants),
        TEST(the_loser_of_a_duplicate_inherits_nothing),
        TEST(grants_follow_the_account_in_any_order),
        TEST(the_grantors_cluster_decides_a_subscription),
        TEST(a_full_queue_starts_a_comparison),
        TEST(a_contact_that_was_removed_while_it_had_no_home_stays_removed),
        TEST(a_rename_is_followed_after_an_upgrade),
        TEST(many_users_take_several_ranges),
        TEST(a_bad_message_changes_nothing_and_is_reported),
        TEST(another_peer_gets_nothing_with_a_copied_id),
        TEST(a_move_may_overtake_the_rename_before_it),
        TEST(a_late_withdrawal_after_a_move_starts_a_comparison),
        TEST(random_sequences_end_in_agreement),
    };
    return cmocka_run_group_tests(tests, open_stores, close_stores);
}
