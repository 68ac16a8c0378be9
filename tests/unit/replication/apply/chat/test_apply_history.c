/* SPDX-License-Identifier: Apache-2.0 */
/* Imported history: random imports, chat, deletions and renames, compared with a model. */
#include "tests/support/unit.h"

#include "base/sys/prng.h"
#include "base/util/cleanup.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_history.h"
#include "replication/read/read_purge.h"
#include "tests/support/store.h"

enum { DONE = STORE__RESULT__OUTCOME__DONE, DUPLICATE = STORE__RESULT__OUTCOME__DUPLICATE };
enum { SEEDS = 12, STEPS = 150, USERS = 3, ANYBODY = -1 };

struct message {
    struct read_archive_position at;
    int parties[2]; /* accounts: the sender's and the recipient's */
    bool is_in[2];
    Store__MessagePut put;
    Store__Imported imported;
    uint64_t spooled_us; /* when a spooled message was accepted */
};

static struct model {
    struct store store;
    struct prng prng;
    struct message messages[STEPS];
    size_t count;
    int accounts[USERS], account_count;
    char *addresses[USERS];
    uint64_t begin_us, spooled;
} m;

static struct store *const s = &m.store;

static uint64_t below(uint64_t limit)
{
    return prng_below(&m.prng, limit);
}

/* Few enough values for ties, also with live messages. */
static uint64_t some_time(void)
{
    return m.begin_us +
           below((s->stamp_us - m.begin_us) / STORE_SECOND_US + 1) * STORE_SECOND_US;
}

static char *numbered(const char *suffix, uint64_t number)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_add_text(&text, "u");
    strbuf_add_number(&text, number);
    strbuf_add_text(&text, suffix);
    return store_text(s, text.data);
}

static Store__Result put(Store__MessagePut *c)
{
    return store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, c));
}

/* ---- Steps ------------------------------------------------------------------------------ */

static struct message *new_message(void)
{
    const size_t from = below(USERS), to = (from + 1 + below(USERS - 1)) % USERS;
    struct message *new = &m.messages[m.count++];

    *new = (struct message){.at = {s->index + 1, s->stamp_us, 0},
                            .parties = {m.accounts[from], m.accounts[to]},
                            .is_in = {true, true},
                            .put = STORE__MESSAGE_PUT__INIT,
                            .imported = STORE__IMPORTED__INIT};
    new->put.from = m.addresses[from];
    new->put.to = m.addresses[to];
    new->put.id = numbered("", m.count);
    new->put.class_ = STORE__MESSAGE_CLASS__KEEP;
    new->put.body = store_bytes("<body>ok</body>");
    return new;
}

static void chat(bool is_spooled)
{
    struct message *new = new_message();
    Store__Spooled spooled = STORE__SPOOLED__INIT;

    spooled.node_id = 1;
    spooled.previous = m.spooled;
    spooled.sequence = spooled.n = m.spooled += is_spooled;
    spooled.session_id = store_bytes(store_id(s, 'x'));
    spooled.accepted_us = some_time();
    spooled.applied_index = s->index;
    new->spooled_us = is_spooled ? spooled.accepted_us : 0;
    new->put.spooled = is_spooled ? &spooled : NULL;
    assert_int_equal(put(&new->put).outcome, DONE);
}

static void import(void)
{
    struct message *new = new_message();
    const uint64_t sides = 1 + below(3);

    new->put.original_us = new->at.stamp_us = new->at.placed_us = some_time();
    new->put.imported = &new->imported;
    new->imported.for_sender = new->is_in[0] = sides & 1;
    new->imported.for_recipient = new->is_in[1] = sides & 2;
    assert_int_equal(put(&new->put).outcome, DONE);
}

static void import_again(void)
{
    struct message *former = &m.messages[below(m.count)];
    size_t present = 0; /* the importer checks for an erasure */

    for (size_t i = 0; i < USERS; i++)
        present += former->parties[0] == m.accounts[i] || former->parties[1] == m.accounts[i];
    if (former->at.placed_us && present == 2)
        assert_int_not_equal(put(&former->put).outcome, DONE);
}

static void purge(void)
{
    const size_t user = below(USERS);
    Store__ArchiveTrim c = STORE__ARCHIVE_TRIM__INIT;

    c.user = m.addresses[user];
    c.before_us = some_time();
    c.rows_max = 2;
    while (store_apply(s, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &c)).has_more)
        continue;
    for (size_t i = 0; i < 2 * m.count; i++) {
        struct message *one = &m.messages[i / 2];
        if (one->parties[i % 2] != m.accounts[user] || one->at.stamp_us >= c.before_us)
            continue;
        if (one->is_in[i % 2] && !one->at.placed_us)
            assert_int_equal(read_history_is_deleted(store_view(s), KEYSPACE_DELETION_TRIMMED,
                                                     span_text(c.user), one->at.stamp_us),
                             1);
        one->is_in[i % 2] = false;
    }
}

/* Spooled messages expire by the time at which they were accepted, so they are left out. */
static void expire(uint64_t before_us)
{
    Store__ArchiveTrim c = STORE__ARCHIVE_TRIM__INIT;

    c.before_us = before_us;
    c.rows_max = 2;
    while (store_apply(s, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &c)).has_more)
        continue;
    for (size_t i = 0; i < m.count; i++)
        if (m.messages[i].at.stamp_us < before_us)
            m.messages[i].is_in[0] = m.messages[i].is_in[1] = false;
}

static void rename_user(void)
{
    const size_t user = below(USERS);
    char *address = numbered("@demo.example", 100 + s->index);

    assert_int_equal(store_rename(s, m.addresses[user], address).outcome, DONE);
    m.addresses[user] = address;
}

static void remove_user(size_t user, bool keeps_history)
{
    Store__UserRemove c = STORE__USER_REMOVE__INIT;
    CLEANUP(strbuf_done) struct strbuf pending = {0};

    c.user = m.addresses[user];
    c.rows_max = (uint32_t)below(4);
    c.keeps_history = keeps_history;
    assert_int_equal(store_apply(s, STORE_COMMAND(USER_REMOVE, user_remove, &c)).outcome, DONE);
    for (c.is_purge_step = true; read_purge_pending(store_view(s), &pending) > 0;
         strbuf_clear(&pending)) {
        c.user = pending.data;
        c.rows_max = 1 + (uint32_t)below(6);
        (void)store_apply(s, STORE_COMMAND(USER_REMOVE, user_remove, &c));
    }
    assert_true(keeps_history ||
                read_history_is_deleted(store_view(s), KEYSPACE_DELETION_ERASED,
                                        span_text(m.addresses[user]), s->stamp_us) == 1);
    for (size_t i = 0; i < 2 * m.count; i++) {
        struct message *one = &m.messages[i / 2];
        if (one->parties[i % 2] == m.accounts[user] ||
            (!keeps_history && one->parties[1 - i % 2] == m.accounts[user]))
            one->is_in[i % 2] = false;
    }
}

static void add_user(size_t user)
{
    m.accounts[user] = m.account_count++;
    assert_int_equal(store_user(s, m.addresses[user]).outcome, DONE);
}

static void step(bool has_spool)
{
    const uint64_t what = below(100);
    const size_t user = below(USERS);

    s->stamp_us += below(2) * STORE_SECOND_US;
    if (what < 30) {
        chat(has_spool && below(3) == 0);
    } else if (what < 80 || m.count == 0) {
        import();
    } else if (what < 90) {
        import_again();
    } else if (what < 93) {
        purge();
    } else if (what < 95 && !has_spool) {
        expire(some_time());
    } else if (what < 98) {
        rename_user();
    } else {
        remove_user(user, below(2));
        add_user(user);
    }
}

/* ---- Queries ---------------------------------------------------------------------------- */

struct listing {
    struct read_archive_position rows[STEPS];
    size_t count;
};

/* By time; on a tie, imported ones first; then as they were stored. */
static int in_order(const void *one, const void *other)
{
    const struct read_archive_position *a = one, *b = other;
    if (a->stamp_us != b->stamp_us)
        return a->stamp_us < b->stamp_us ? -1 : 1;
    if (a->placed_us != b->placed_us)
        return a->placed_us ? -1 : 1;
    return (a->index > b->index) - (a->index < b->index);
}

static struct listing expected_rows(size_t user, int with)
{
    struct listing all = {0};

    for (size_t i = 0; i < 2 * m.count; i++) {
        const struct message *one = &m.messages[i / 2];
        if (one->is_in[i % 2] && one->parties[i % 2] == m.accounts[user] &&
            (with == ANYBODY || one->parties[1 - i % 2] == m.accounts[with]))
            all.rows[all.count++] = one->at;
    }
    qsort(all.rows, all.count, sizeof(all.rows[0]), in_order);
    return all;
}

static bool listed(const struct read_archive_row *row, void *arg)
{
    struct listing *got = arg;
    assert_in_range(got->count, 0, STEPS - 1);
    got->rows[got->count++] = (struct read_archive_position){row->index, 0, row->placed_us};
    return true;
}

static struct listing paged(size_t user, struct read_archive_query q)
{
    struct listing got = {0};

    for (bool is_complete = false; !is_complete;) {
        assert_int_equal(read_archive(store_view(s), span_text(m.addresses[user]), &q, listed,
                                      &got, &is_complete),
                         0);
        if (got.count > 0) {
            *(q.is_backwards ? &q.before : &q.after) = got.rows[got.count - 1].index;
            *(q.is_backwards ? &q.before_us : &q.after_us) = got.rows[got.count - 1].placed_us;
        }
    }
    return got;
}

/* One of the user's rows, or none, as a client would name it. */
static struct read_archive_position some_row(size_t user)
{
    const struct listing all = expected_rows(user, ANYBODY);
    struct read_archive_position found = {0};

    if (all.count == 0 || below(2))
        return found;
    const struct read_archive_position at = all.rows[below(all.count)];
    assert_int_equal(
        read_archive_find(store_view(s), span_text(m.addresses[user]), at.index, &found), 1);
    assert_memory_equal(&found, &at, sizeof(at));
    return found;
}

/* Dates apply to the time that a message shows. */
static bool is_in_period(const struct read_archive_position *at,
                         const struct read_archive_query *q)
{
    uint64_t shown_us = at->stamp_us;

    for (size_t i = 0; i < m.count; i++)
        if (m.messages[i].at.index == at->index && m.messages[i].spooled_us)
            shown_us = m.messages[i].spooled_us;
    return shown_us >= q->start_us && (!q->end_us || shown_us <= q->end_us);
}

static void compare(size_t user)
{
    const int with = below(2) ? ANYBODY : (int)((user + 1 + below(USERS - 1)) % USERS);
    const struct read_archive_position after = some_row(user), before = some_row(user);
    const struct read_archive_query q = {.with = with == ANYBODY ? SPAN_NONE
                                                                 : span_text(m.addresses[with]),
                                         .start_us = below(3) ? 0 : some_time(),
                                         .end_us = below(3) ? 0 : some_time(),
                                         .after = after.index,
                                         .after_us = after.placed_us,
                                         .before = before.index,
                                         .before_us = before.placed_us,
                                         .max = 1 + (uint32_t)below(5),
                                         .is_backwards = below(2)};
    const struct listing all = expected_rows(user, with), got = paged(user, q);
    uint64_t count = 0, counted = 0;

    for (size_t i = 0; i < all.count; i++) {
        const struct read_archive_position *at =
            &all.rows[q.is_backwards ? all.count - 1 - i : i];
        assert_true(!after.index ||
                    read_archive_precedes(after, *at) == (in_order(&after, at) < 0));
        if (is_in_period(at, &q) && (!after.index || in_order(&after, at) < 0) &&
            (!before.index || in_order(at, &before) < 0))
            assert_int_equal(got.rows[count++].index, at->index);
    }
    assert_int_equal(got.count, count);
    assert_int_equal(
        read_archive_count(store_view(s), span_text(m.addresses[user]), &q, STEPS, &counted),
        0);
    assert_int_equal(counted, count);
}

static size_t count_rows(enum keyspace_cf cf)
{
    struct statedb_scan *scan = NULL;
    struct span key, value;
    size_t count = 0;

    assert_int_equal(statedb_scan_open(store_view(s), cf, SPAN(""), SPAN_NONE, false, &scan),
                     0);
    while (statedb_scan_next(scan, &key, &value))
        count++;
    assert_int_equal(statedb_scan_close(scan), 0);
    return count;
}

static void begin(uint64_t seed)
{
    m = (struct model){0};
    prng_seed(&m.prng, seed);
    store_open(s);
    (void)store_init(s);
    store_set(s, "deletion.grace_days", "0");
    (void)store_upgrade(s);
    m.begin_us = s->stamp_us - UINT64_C(20) * STORE_SECOND_US;
    for (size_t user = 0; user < USERS; user++) {
        m.addresses[user] = numbered("@demo.example", user);
        add_user(user);
    }
}

static void archives_agree_with_the_model(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t imported = 0;
        begin(seed);
        for (size_t i = 0; i < STEPS; i++) {
            step(seed % 2);
            compare(i % USERS);
        }
        for (size_t user = 0; user < USERS; user++)
            remove_user(user, false);
        expire(s->stamp_us + 1);
        for (size_t i = 0; i < m.count; i++)
            imported += m.messages[i].at.placed_us != 0;
        assert_int_equal(count_rows(KEYSPACE_MESSAGES) + count_rows(KEYSPACE_ARCHIVE) +
                             count_rows(KEYSPACE_ARCHIVE_BOTH),
                         0);
        assert_int_equal(count_rows(KEYSPACE_ARCHIVE_WITH), imported);
        store_close(s);
    }
}

static void an_import_is_stored_once_and_notifies_nobody(void **state)
{
    (void)state;
    begin(1);
    const uint64_t first = s->index;
    struct message *new = new_message();
    new->put.original_us = m.begin_us;
    new->put.imported = &new->imported;
    for (size_t i = 0; i < 3; i++) { /* each run adds a place */
        protobuf_c_boolean *places[] = {&new->imported.for_sender, &new->imported.for_recipient,
                                        &new->imported.for_record};
        *places[i] = true;
        assert_int_equal(put(&new->put).outcome, DONE);
        assert_int_equal(put(&new->put).outcome, DUPLICATE);
    }
    assert_int_equal(count_rows(KEYSPACE_ARCHIVE), 2);
    assert_int_equal(count_rows(KEYSPACE_COMPLIANCE), 1);
    new->imported.ordinal = 1; /* the same was said twice */
    assert_int_equal(put(&new->put).outcome, DONE);
    assert_int_equal(count_rows(KEYSPACE_ARCHIVE), 4);
    assert_int_equal(count_rows(KEYSPACE_INBOX), 0);
    assert_string_equal(store_feed(s, first), "");
    store_close(s);
}

static void the_record_expires_by_original_time_unless_held(void **state)
{
    Store__ArchivePolicy hold = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__ComplianceTrim trim = STORE__COMPLIANCE_TRIM__INIT;
    size_t kept = 0;

    (void)state;
    begin(1);
    hold.kind = STORE__ARCHIVE_POLICY__KIND__HOLD;
    set.policy = &hold;
    set.users = m.addresses;
    set.n_users = 1;
    assert_int_equal(
        store_apply(s, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &set)).outcome,
        DONE);
    trim.before_us = s->stamp_us - UINT64_C(3) * STORE_SECOND_US;
    trim.is_imported = true;
    while (m.count < STEPS) {
        struct message *new = new_message();
        new->put.original_us = some_time();
        new->put.imported = &new->imported;
        new->imported.for_record = true;
        assert_int_equal(put(&new->put).outcome, DONE);
        kept += new->put.original_us >= trim.before_us || new->parties[0] == 0 ||
                new->parties[1] == 0;
    }
    for (bool has_more = true; has_more;) {
        const Store__Result result =
            store_apply(s, STORE_COMMAND(COMPLIANCE_TRIM, compliance_trim, &trim));
        trim.after = result.number;
        has_more = result.has_more;
    }
    assert_int_equal(count_rows(KEYSPACE_COMPLIANCE), kept);
    store_close(s);
}

/* Stored rows have these values in their keys. */
static void fingerprints_do_not_change(void **state)
{
    Store__MessagePut c = STORE__MESSAGE_PUT__INIT;

    (void)state;
    c.from = UNCONST(STORE_ALICE "/a");
    c.to = UNCONST(STORE_BOB);
    c.id = UNCONST("m1");
    c.body = store_bytes("<body>ok</body>");
    assert_int_equal(read_history_fingerprint(&c), UINT64_C(0x9333a87df9abebac));
    c.to = UNCONST(STORE_BOB "/b");
    c.body = store_bytes("<body xml:lang='en'>ok</body><x xmlns='y'/>");
    assert_int_equal(read_history_fingerprint(&c), UINT64_C(0x9333a87df9abebac));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(archives_agree_with_the_model),
        cmocka_unit_test(an_import_is_stored_once_and_notifies_nobody),
        cmocka_unit_test(the_record_expires_by_original_time_unless_held),
        cmocka_unit_test(fingerprints_do_not_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
