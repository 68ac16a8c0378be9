/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_change.h"
#include "cluster/services/directory/directory_name.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "tests/support/store.h"

#define AT "@demo.example"

static struct store store;

static int setup(void **state)
{
    (void)state;
    store_populate(&store);
    (void)store_upgrade(&store);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    store_close(&store);
    return 0;
}

/* NULL: empty. */
struct names {
    const char *id, *address, *uri, *upn, *mail;
};

static Admin__EndUser *user_of(struct names names)
{
    Admin__EndUser *user = object_rules_new(&kinds_directory_user, &store.arena);
    user->name = store_text(&store, names.id);
    user->address = store_text(&store, names.address ? names.address : "");
    user->directory_uri = store_text(&store, names.uri ? names.uri : "");
    user->user_principal_name = store_text(&store, names.upn ? names.upn : "");
    user->mail = store_text(&store, names.mail ? names.mail : "");
    return user;
}

static bool stage(struct object_batch *batch, const void *former, void *user)
{
    struct object_edit edit = {.view = store_view(&store),
                               .arena = &store.arena,
                               .batch = batch,
                               .kind = &kinds_directory_user,
                               .former = former,
                               .object = user,
                               .role = RPC_ROLE_ADMIN};
    return directory_change_stage(&edit);
}

static bool commit(struct object_batch *batch)
{
    return store_apply(&store, object_batch_command(batch)).outcome ==
           STORE__RESULT__OUTCOME__DONE;
}

static bool change(const void *former, void *user)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    return stage(&batch, former, user) && commit(&batch);
}

/* Adds a user as older releases did, which checked for duplicates only within the same
 * field. */
static void add_unchecked(struct names names)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Store__ObjectOp *op =
        object_batch_put(&batch, &kinds_directory_user, user_of(names), OBJECT_BATCH_CREATE);
    op->key = store_text(&store, names.address);
    op->account = RPC_MESSAGE_NEW(&store.arena, store__object_account);
    object_batch_index(&batch, op, 1, directory_user_fold_id(span_text(names.id), &store.arena),
                       true);
    assert_true(commit(&batch));
}

static const char *found(const char *name)
{
    Admin__EndUser *user = NULL;
    const int rc =
        directory_user_find(store_view(&store), span_text(name), &store.arena, &user);
    assert_true(rc >= 0);
    return rc == 1 ? user->address : "";
}

static Admin__EndUser *resolved(const char *name, struct object_error *error)
{
    Admin__EndUser *user = NULL;
    (void)directory_user_resolve(store_view(&store), span_text(name), &store.arena, &user,
                                 error);
    return user;
}

static const struct names yuna = {"Y O'Lim", "yuna" AT, "yuna.lim@corp.example",
                                  "ylim@ad.example", "Y.Lim@mail.example"};

static void every_name_finds_its_user(void **state)
{
    static const char *const names[] = {"y o'lim",
                                        "y\\20o\\27lim",
                                        "Y O'Lim" AT,
                                        "yuna",
                                        "YUNA@Demo.Example",
                                        "Yuna.Lim@corp.example",
                                        "ylim@ad.example",
                                        "ylim\\40ad.example" AT,
                                        "y.lim@mail.example" AT};
    static const char *const others[] = {"", "@", "ylim", "yuna@corp.example",
                                         "yuna@demo.example/r"};
    struct object_error error;
    (void)state;
    assert_true(change(NULL, user_of(yuna)));
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        assert_string_equal(found(names[i]), "yuna" AT);
        assert_string_equal(resolved(names[i], &error)->address, "yuna" AT);
        assert_false(
            directory_name_is_free(store_view(&store), span_text(names[i]), NULL, &error));
        assert_true(
            directory_name_is_free(store_view(&store), span_text(names[i]), "yuna" AT, &error));
    }
    for (size_t i = 0; i < COUNT_OF(others); i++)
        assert_string_equal(found(others[i]), "");
}

static void a_taken_name_is_refused_in_every_field(void **state)
{
    static const struct names refused[] = {
        {.id = "alice", .address = "x" AT},
        {.id = "alice" AT, .address = "x" AT},
        {.id = "yuna", .address = "x" AT},
        {.id = "ylim@ad.example"},
        {.id = "x", .address = "y\\20o\\27lim" AT},
        {.id = "x", .uri = "y.lim@mail.example"},
        {.id = "x", .upn = "bob" AT},
        {.id = "x", .mail = "y.lim@MAIL.example"},
        {.id = "x", .mail = "yuna.lim@corp.example"},
    };
    (void)state;
    assert_true(change(NULL, user_of(yuna)));
    for (size_t i = 0; i < COUNT_OF(refused); i++) {
        CLEANUP(object_batch_done) struct object_batch batch = {0};
        assert_false(stage(&batch, NULL, user_of(refused[i])));
    }
    assert_true(change(NULL, user_of((struct names){.id = "x", .mail = "n/a"})));
    assert_true(change(NULL, user_of((struct names){.id = "z", .mail = "n/a"})));
}

static void the_later_of_two_concurrent_changes_is_refused(void **state)
{
    CLEANUP(object_batch_done) struct object_batch first = {0};
    CLEANUP(object_batch_done) struct object_batch second = {0};
    CLEANUP(object_batch_done) struct object_batch third = {0};
    struct object_error error;
    (void)state;
    assert_true(
        stage(&first, NULL,
              user_of((struct names){.id = "a", .address = "b" AT, .mail = "x@y.example"})));
    assert_true(stage(&second, NULL, user_of((struct names){.id = "c", .uri = "X@y.example"})));
    assert_true(stage(&third, NULL, user_of((struct names){.id = "d", .mail = "e" AT})));
    assert_true(commit(&first));
    const void *former = resolved("a", &error);
    assert_true(
        change(former, object_value_clone(former, &store.arena))); /* keeps its claims */
    assert_false(commit(&second));
    assert_int_equal(store_user(&store, "a" AT).outcome, STORE__RESULT__OUTCOME__EXISTS);
    assert_int_equal(store_user(&store, "e" AT).outcome, STORE__RESULT__OUTCOME__DONE);
    assert_false(commit(&third));
}

static void a_shared_name_of_old_data_can_be_repaired(void **state)
{
    struct object_error error;
    char uuid[64];
    (void)state;
    add_unchecked((struct names){.id = STORE_ALICE, .address = "temp" AT});
    assert_string_equal(found(STORE_ALICE), STORE_ALICE);
    assert_null(resolved(STORE_ALICE, &error));
    assert_int_equal(error.status, RPC_STATUS_FAILED_PRECONDITION);
    assert_non_null(strstr(error.text, "IM address of " STORE_ALICE));
    assert_non_null(strstr(error.text, "user ID of temp" AT));

    (void)snprintf(uuid, sizeof(uuid), "%.38s", strrchr(error.hint, '{'));
    Admin__EndUser *former = resolved(uuid, &error);
    Admin__EndUser *user = object_value_clone(former, &store.arena);
    user->title = store_text(&store, "Temp");
    assert_true(change(former, user));
    former = resolved(uuid, &error);
    user = object_value_clone(former, &store.arena);
    user->name = store_text(&store, "temp");
    assert_true(change(former, user));
    assert_string_equal(resolved(STORE_ALICE, &error)->address, STORE_ALICE);
}

static void a_shared_mail_address_yields_to_other_names(void **state)
{
    struct object_error error;
    (void)state;
    add_unchecked((struct names){.id = "a", .address = "a" AT, .mail = STORE_BOB});
    add_unchecked((struct names){.id = "b", .address = "b" AT, .mail = "desk@mail.example"});
    add_unchecked((struct names){.id = "c", .address = "c" AT, .mail = "desk@mail.example"});
    add_unchecked((struct names){.id = "carol", .address = "d" AT});
    assert_string_equal(found(STORE_BOB), STORE_BOB);
    assert_string_equal(resolved(STORE_BOB, &error)->address, STORE_BOB);
    assert_string_equal(found("desk@mail.example"), "");
    assert_string_equal(found("carol"), "");
    assert_string_equal(resolved(STORE_CAROL, &error)->address, STORE_CAROL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(every_name_finds_its_user),
                                       TEST(a_taken_name_is_refused_in_every_field),
                                       TEST(the_later_of_two_concurrent_changes_is_refused),
                                       TEST(a_shared_name_of_old_data_can_be_repaired),
                                       TEST(a_shared_mail_address_yields_to_other_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
