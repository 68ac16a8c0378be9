/* SPDX-License-Identifier: Apache-2.0 */
/* Archives while users are added, renamed and removed. Random histories over a few addresses
 * are compared with a model in which messages belong to persons, not addresses. */
#include "tests/support/unit.h"

#include "base/sys/prng.h"
#include "base/util/cleanup.h"
#include "replication/apply/user/apply_address.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_purge.h"
#include "tests/support/store.h"

#define DONE STORE__RESULT__OUTCOME__DONE

enum {
    ADDRESSES = 5,
    RETIRED = ADDRESSES, /* stands for the address of a leaver whose own was reused */
    STEPS = 150,
    SEEDS = 12,
    NOBODY = -1
};

static const char *const addresses[ADDRESSES + 1] = {
    STORE_ALICE, STORE_BOB, STORE_CAROL, "dave@demo.example", "erin@demo.example", "retired"};

struct person {
    int address; /* current or last address */
    bool is_held, is_erased;
    bool is_purged; /* erased, except for what a hold keeps */
};

struct sent {
    uint64_t index;
    int people[2]; /* sender, recipient */
    bool is_kept[2];
};

static struct model {
    struct store store;
    struct prng prng;
    int holders[ADDRESSES];
    struct person people[STEPS + ADDRESSES];
    struct sent messages[STEPS];
    int person_count, message_count;
    bool is_erasing; /* other archives still have messages of an erased user */
} m;

static int pick(int count)
{
    return (int)prng_below(&m.prng, (uint64_t)count);
}

static Store__Result removal(const char *user, bool keeps_history, bool is_step)
{
    Store__UserRemove c = STORE__USER_REMOVE__INIT;
    c.user = store_text(&m.store, user);
    c.rows_max = 2;
    c.keeps_history = keeps_history;
    c.is_purge_step = is_step;
    return store_apply(&m.store, STORE_COMMAND(USER_REMOVE, user_remove, &c));
}

static bool purge_step(void)
{
    CLEANUP(strbuf_done) struct strbuf user = {0};
    if (read_purge_pending(store_view(&m.store), &user) == 0)
        return m.is_erasing = false;
    assert_int_equal(removal(user.data, false, true).outcome, DONE);
    return true;
}

static void purge_all(void)
{
    while (purge_step())
        continue;
}

static void retire_leavers(int address)
{
    for (int person = 0; person < m.person_count; person++)
        if (m.people[person].address == address)
            m.people[person].address = RETIRED;
}

static void hire(int address)
{
    retire_leavers(address);
    (void)store_user(&m.store, addresses[address]);
    m.people[m.person_count] = (struct person){.address = address};
    m.holders[address] = m.person_count++;
}

static void hold(int address, bool is_held)
{
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet c = STORE__ARCHIVE_POLICY_SET__INIT;
    char *name = store_text(&m.store, addresses[address]);

    if (m.is_erasing)
        purge_all(); /* otherwise the result depends on the purge's progress */
    policy.kind = is_held ? STORE__ARCHIVE_POLICY__KIND__HOLD : policy.kind;
    c.policy = &policy;
    c.users = &name;
    c.n_users = 1;
    (void)store_apply(&m.store, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &c));
    m.people[m.holders[address]].is_held = is_held;
}

static void drop_messages(int person, bool is_erased)
{
    m.people[person].is_purged = is_erased;
    for (struct sent *sent = m.messages; sent < m.messages + m.message_count; sent++)
        for (int side = 0; side < 2; side++) {
            if (sent->people[side] != person)
                continue;
            sent->is_kept[side] = false;
            if (is_erased && !m.people[sent->people[1 - side]].is_held)
                sent->is_kept[1 - side] = false;
        }
}

static bool has_messages(int person)
{
    for (const struct sent *sent = m.messages; sent < m.messages + m.message_count; sent++)
        for (int side = 0; side < 2; side++)
            if (sent->people[side] == person && sent->is_kept[1 - side])
                return true;
    return false;
}

/* A person of whom a hold keeps messages stays known as a leaver. */
static void leave(int address, bool is_erased)
{
    const int person = m.holders[address];
    const Store__Result result = removal(addresses[address], !is_erased, false);

    assert_int_equal(result.outcome == DONE, !m.people[person].is_held);
    if (result.outcome != DONE)
        return;
    drop_messages(person, is_erased);
    m.people[person].is_erased = is_erased && !has_messages(person);
    m.is_erasing |= is_erased;
    m.holders[address] = NOBODY;
}

static void erase_leavers(int address)
{
    bool has_leaver = false, is_held = false;
    for (int person = 0; person < m.person_count; person++)
        if (m.people[person].address == address && !m.people[person].is_erased) {
            drop_messages(person, true);
            m.is_erasing = has_leaver = true;
            is_held |= has_messages(person);
        }
    for (int person = 0; !is_held && person < m.person_count; person++)
        m.people[person].is_erased |= m.people[person].address == address;
    assert_int_equal(removal(addresses[address], false, false).outcome == DONE, has_leaver);
}

static void say(int from, int to)
{
    const Store__Result result = store_message(
        &m.store, (struct store_message){.from = addresses[from], .to = addresses[to]});
    assert_int_equal(result.outcome, DONE);
    m.messages[m.message_count++] =
        (struct sent){result.index, {m.holders[from], m.holders[to]}, {true, from != to}};
}

/* Trims all messages of a user, as retention would. */
static void trim(int address)
{
    Store__ArchiveTrim c = STORE__ARCHIVE_TRIM__INIT;
    c.before_us = m.store.stamp_us + 1;
    c.user = store_text(&m.store, addresses[address]);
    (void)store_apply(&m.store, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &c));
    if (!m.people[m.holders[address]].is_held)
        drop_messages(m.holders[address], false);
}

static void step(void)
{
    const int one = pick(ADDRESSES), other = pick(ADDRESSES), what = pick(20);

    if (m.holders[one] == NOBODY) {
        (what < 5 ? erase_leavers : hire)(one);
    } else if (m.holders[other] == NOBODY) {
        assert_int_equal(store_rename(&m.store, addresses[one], addresses[other]).outcome,
                         DONE);
        retire_leavers(other);
        m.holders[other] = m.holders[one];
        m.holders[one] = NOBODY;
        m.people[m.holders[other]].address = other;
    } else if (what < 3) {
        leave(one, what == 0);
    } else if (what == 3) {
        hold(one, pick(2));
    } else if (what == 4) {
        trim(one);
    } else if (what < 7) {
        (void)purge_step();
    } else {
        say(one, other);
    }
}

/* Returns the model's message, or NULL if a party's erasure may be under way. */
static const struct sent *message_at(uint64_t index)
{
    for (const struct sent *sent = m.messages; sent < m.messages + m.message_count; sent++)
        if (sent->index == index)
            return m.is_erasing && (m.people[sent->people[0]].is_purged ||
                                    m.people[sent->people[1]].is_purged)
                       ? NULL
                       : sent;
    fail();
    return NULL;
}

struct listing {
    struct strbuf text;
};

static void listing_add(struct listing *listing, uint64_t index, const char *from,
                        const char *to)
{
    if (message_at(index))
        strbuf_printf(&listing->text, "%d:%s>%s ", (int)index, from, to);
}

static const char *listing_address(const char *address)
{
    return strstr(address, ".removed-") ? addresses[RETIRED] : address;
}

static bool listing_found(const struct read_archive_row *row, void *arg)
{
    listing_add(arg, row->index, listing_address(row->message->from),
                listing_address(row->message->to));
    return true;
}

static void compare(int address, int with)
{
    const struct read_archive_query query = {
        .with = with == NOBODY ? SPAN_NONE : span_text(addresses[with]), .max = STEPS};
    struct listing is = {0}, should = is;
    bool is_complete = false;

    strbuf_add_text(&is.text, "> ");
    strbuf_add_text(&should.text, "> ");
    assert_int_equal(read_archive(store_view(&m.store), span_text(addresses[address]), &query,
                                  listing_found, &is, &is_complete),
                     0);
    for (const struct sent *sent = m.messages; sent < m.messages + m.message_count; sent++)
        for (int side = 0; side < 2; side++)
            if (sent->people[side] == m.holders[address] && sent->is_kept[side] &&
                (with == NOBODY || m.people[sent->people[1 - side]].address == with))
                listing_add(&should, sent->index, addresses[m.people[sent->people[0]].address],
                            addresses[m.people[sent->people[1]].address]);
    assert_string_equal(is.text.data, should.text.data);
    strbuf_done(&is.text);
    strbuf_done(&should.text);
}

static void compare_all(void)
{
    for (int address = 0; address < ADDRESSES; address++)
        for (int with = NOBODY; m.holders[address] != NOBODY && with < ADDRESSES; with++)
            compare(address, with);
}

static size_t row_count(enum keyspace_cf cf)
{
    struct statedb_scan *scan = NULL;
    struct span key, value;
    size_t count = 0;

    assert_int_equal(
        statedb_scan_open(store_view(&m.store), cf, SPAN(""), SPAN_NONE, false, &scan), 0);
    while (statedb_scan_next(scan, &key, &value))
        count++;
    assert_int_equal(statedb_scan_close(scan), 0);
    return count;
}

static void archives_follow_users_across_renames(void **state)
{
    (void)state;
    static const enum keyspace_cf families[] = {KEYSPACE_MESSAGES, KEYSPACE_ARCHIVE,
                                                KEYSPACE_INBOX, KEYSPACE_ARCHIVE_BOTH,
                                                KEYSPACE_ARCHIVE_WITH};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        m = (struct model){0};
        prng_seed(&m.prng, seed);
        store_open(&m.store);
        (void)store_init(&m.store);
        store_set(&m.store, "deletion.grace_days", "0");
        (void)store_upgrade(&m.store);
        for (int address = 0; address < ADDRESSES; address++)
            hire(address);
        for (int i = 0; i < STEPS; i++) {
            step();
            if (i % 3 == 0)
                compare_all();
        }
        purge_all();
        compare_all();

        /* After all users are removed, no message is stored. */
        for (int address = 0; address < ADDRESSES; address++)
            if (m.holders[address] != NOBODY) {
                hold(address, false);
                leave(address, false);
            }
        purge_all();
        for (size_t i = 0; i < COUNT_OF(families); i++)
            assert_int_equal(row_count(families[i]), 0);
        store_close(&m.store);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(archives_follow_users_across_renames)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
