/* SPDX-License-Identifier: Apache-2.0 */
/* The word index for user search follows updates and removals. Announcements last until they
 * are withdrawn. */
#include "tests/support/unit.h"

#include "replication/apply/user/apply_account.h"
#include "replication/read/read_account.h"
#include "tests/support/store.h"

enum {
    DONE = STORE__RESULT__OUTCOME__DONE,
    NOT_FOUND = STORE__RESULT__OUTCOME__NOT_FOUND,
    MALFORMED = STORE__RESULT__OUTCOME__MALFORMED,
};

/* The users in the stored word index, which nodes of release 0.2.0 read: " alice bob". */
static const char *led_to(struct store *s, const char *beginning, size_t max)
{
    struct strbuf out = {0}, lower = {0}, upper = {0};
    struct statedb_scan *scan = NULL;
    struct span key, value;

    keyspace_word(&lower, KEYSPACE_GROUP, span_text(beginning));
    strbuf_add(&upper, strbuf_span(&lower));
    keyspace_after_prefix(&upper);
    assert_int_equal(statedb_scan_open(store_view(s), KEYSPACE_MENTIONS, strbuf_span(&lower),
                                       strbuf_span(&upper), false, &scan),
                     0);
    strbuf_add_text(&out, "");
    for (; max > 0 && statedb_scan_next(scan, &key, &value); max--) {
        const struct span user = span_from(keyspace_text_at(key, 1), 1);
        strbuf_printf(&out, " %.*s", (int)span_index(user, '@'), user.ptr);
    }
    assert_int_equal(statedb_scan_close(scan), 0);
    const char *text = arena_copy(&s->arena, strbuf_span(&out)).ptr;
    strbuf_done(&out);
    strbuf_done(&lower);
    strbuf_done(&upper);
    return text;
}

static int note(struct store *s, const char *user, const char *role, char *word, char *other)
{
    char *words[] = {word, other};
    Store__UserRole user_role = STORE__USER_ROLE__INIT;
    Store__Person person = STORE__PERSON__INIT;
    Store__UserUpdate c = STORE__USER_UPDATE__INIT;

    c.user = store_text(s, user);
    user_role.role = store_text(s, role ? role : "");
    c.role = role ? &user_role : NULL;
    person.words = words;
    person.n_words = other ? 2 : 1;
    c.person = word ? &person : NULL;
    return (int)store_apply(s, STORE_COMMAND(USER_UPDATE, user_update, &c)).outcome;
}

static void the_word_index_finds_users(void **state)
{
    (void)state;
    struct store s;
    char anna[] = "anna", berg[] = "berg", annika[] = "annika", none[] = "";
    store_populate(&s);
    assert_int_equal(note(&s, STORE_ALICE, NULL, anna, berg), DONE);
    assert_int_equal(note(&s, STORE_BOB, NULL, annika, NULL), DONE);
    assert_int_equal(note(&s, "nobody@demo.example", NULL, anna, NULL), NOT_FOUND);
    assert_int_equal(note(&s, STORE_BOB, NULL, none, NULL), MALFORMED);
    assert_string_equal(led_to(&s, "ann", 10), " alice bob");
    assert_string_equal(led_to(&s, "ann", 1), " alice");
    assert_string_equal(led_to(&s, "anna", 10), " alice");
    assert_string_equal(led_to(&s, "bergen", 10), "");

    assert_int_equal(note(&s, STORE_ALICE, NULL, berg, NULL), DONE); /* replaces both words */
    assert_string_equal(led_to(&s, "anna", 10), "");
    assert_string_equal(led_to(&s, "b", 10), " alice");
    Store__UserRemove gone = STORE__USER_REMOVE__INIT;
    gone.user = store_text(&s, STORE_ALICE);
    assert_int_equal(store_apply(&s, STORE_COMMAND(USER_REMOVE, user_remove, &gone)).outcome,
                     DONE);
    assert_string_equal(led_to(&s, "b", 10), "");
    store_close(&s);
}

static void a_profile_update_keeps_the_admin_role(void **state)
{
    (void)state;
    struct store s;
    char word[] = "anna";
    Store__UserRow *row = NULL;
    store_populate(&s);
    assert_int_equal(note(&s, STORE_ALICE, "operator", NULL, NULL), DONE);
    assert_int_equal(note(&s, STORE_ALICE, NULL, word, NULL), DONE);
    assert_int_equal(note(&s, STORE_ALICE, "a word that is too long for any role", NULL, NULL),
                     MALFORMED);
    assert_int_equal(read_user(store_view(&s), span_text(STORE_ALICE), &row), 1);
    assert_string_equal(row->role, "operator");
    assert_string_equal(row->person->words[0], "anna");
    store__user_row__free_unpacked(row, NULL);
    store_close(&s);
}

static const struct announce_case {
    const char *name;
    Store__Announce__Kind kind;
    const char *text;
    bool is_quiet;
    int outcome;
    const char *feed, *kept; /* kept: the stored text of that kind afterwards */
} announce_cases[] = {
    {"to online users", STORE__ANNOUNCE__KIND__NOW, "hear", false, DONE, "announced:", NULL},
    {"empty text", STORE__ANNOUNCE__KIND__NOW, "", false, MALFORMED, "", NULL},
    {"message of the day", STORE__ANNOUNCE__KIND__DAY, "cake", false, DONE,
     "announced:", "cake"},
    {"silent correction", STORE__ANNOUNCE__KIND__DAY, "pie", true, DONE, "", "pie"},
    {"welcome message", STORE__ANNOUNCE__KIND__WELCOME, "hello", false, DONE, "", "hello"},
    {"delete the message of the day", STORE__ANNOUNCE__KIND__DAY, "", false, DONE, "", NULL},
};

static void announcements(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    for (size_t i = 0; i < COUNT_OF(announce_cases); i++) {
        const struct announce_case *c = &announce_cases[i];
        Store__Announce command = STORE__ANNOUNCE__INIT;
        Store__AnnouncementRow *row = NULL;
        command.kind = c->kind;
        command.text = store_text(&s, c->text);
        command.is_quiet = c->is_quiet;
        const int outcome =
            (int)store_apply(&s, STORE_COMMAND(ANNOUNCE, announce, &command)).outcome;
        const int there = read_account_announcement(store_view(&s), c->kind, &row);
        if (outcome != c->outcome || strcmp(store_feed(&s, s.index - 1), c->feed) != 0 ||
            there != (c->kept ? 1 : 0) || (row && strcmp(row->announce->text, c->kept) != 0))
            fail_msg("%s", c->name);
        if (row)
            store__announcement_row__free_unpacked(row, NULL);
    }
    store_close(&s);
}

static void a_code_is_used_once(void **state)
{
    enum { SET, REMOVE, REPLACE, CODE, RECOVERY, REFUSED = STORE__RESULT__OUTCOME__REFUSED };
    static const struct {
        const char *name;
        unsigned kind, number;
        bool is_stale; /* it names the factor before the present one */
        int outcome;
    } rows[] = {
        {"a code without a factor", CODE, 5, false, REFUSED},
        {"the first factor, confirmed by a code", REPLACE, 5, false, DONE},
        {"that code again", CODE, 5, false, REFUSED},
        {"a later code", CODE, 7, false, DONE},
        {"an earlier code", CODE, 6, false, REFUSED},
        {"a recovery code", RECOVERY, 9, false, DONE},
        {"that recovery code again", RECOVERY, 9, false, REFUSED},
        {"another recovery code", RECOVERY, 0, false, DONE},
        {"no such recovery code", RECOVERY, 10, false, MALFORMED},
        {"a replacement that has missed the factor", REPLACE, 8, true, REFUSED},
        {"a reset", SET, 0, true, DONE},
        {"a code of the former factor", CODE, 8, true, REFUSED},
        {"the recovery codes are new", RECOVERY, 9, false, DONE},
        {"an unknown kind", RECOVERY + 1, 0, false, MALFORMED},
        {"a removal", REMOVE, 0, false, DONE},
        {"a code after it", CODE, 9, false, REFUSED},
    };
    uint8_t secret[20] = {1};
    uint64_t present = 0, former = 0;
    struct store s;
    (void)state;
    store_populate(&s);
    (void)store_upgrade(&s);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Store__SecondFactorChange change = STORE__SECOND_FACTOR_CHANGE__INIT;
        Store__UserUpdate body = STORE__USER_UPDATE__INIT;
        change.kind = rows[i].kind;
        change.number = rows[i].number;
        change.factor_index = rows[i].is_stale ? former : present;
        change.secret = (ProtobufCBinaryData){sizeof(secret), secret};
        body.user = UNCONST(STORE_ALICE);
        body.second_factor = &change;
        if ((int)store_apply(&s, STORE_COMMAND(USER_UPDATE, user_update, &body)).outcome !=
            rows[i].outcome)
            fail_msg("%s", rows[i].name);
        if (rows[i].outcome == DONE && rows[i].kind <= REPLACE) {
            former = present;
            present = s.index;
        }
    }
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_word_index_finds_users),
        cmocka_unit_test(a_profile_update_keeps_the_admin_role),
        cmocka_unit_test(announcements),
        cmocka_unit_test(a_code_is_used_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
