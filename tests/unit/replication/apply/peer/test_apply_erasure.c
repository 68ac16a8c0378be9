/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "replication/read/read_identity.h"
#include "replication/read/read_upload.h"
#include "tests/support/store_peer.h"

enum { PEER = 77, FILE_COUNT = 9 };

static struct store home, other;

static char *file_id(unsigned number)
{
    char id[33];

    (void)snprintf(id, sizeof(id), "%032x", number);
    return store_text(&home, id);
}

static bool is_erased(struct store *s, unsigned number)
{
    return read_upload_state(store_view(s), span_text(file_id(number))) == READ_UPLOAD_ERASED;
}

/* Alice has the odd files, and Bob the even ones. */
static int set_up(void **state)
{
    struct store *stores[] = {&home, &other};
    (void)state;

    for (size_t i = 0; i < COUNT_OF(stores); i++) {
        store_populate(stores[i]);
        (void)store_upgrade(stores[i]);
        (void)store_peer_add(stores[i], PEER, "peer");
    }
    for (unsigned i = 0; i < FILE_COUNT; i++) {
        Store__ComplianceFile file = STORE__COMPLIANCE_FILE__INIT;
        Store__UploadGrant c = STORE__UPLOAD_GRANT__INIT;
        file.id = file_id(i);
        c.user = store_text(&home, i % 2 ? STORE_ALICE : STORE_BOB);
        c.day_max = UINT32_MAX;
        c.file = &file;
        (void)store_apply(&home, STORE_COMMAND(UPLOAD_GRANT, upload_grant, &c));
    }
    Peering__Authorities authorities = PEERING__AUTHORITIES__INIT;
    Peering__Features features = PEERING__FEATURES__INIT;
    Store__PeerChange describe = STORE_PEER_STEP(DESCRIBE, PEER);
    describe.cluster = read_peer(store_view(&home), PEER, &home.arena)->cluster;
    describe.authorities = &authorities;
    describe.features = &features;
    (void)store_peer_apply(&home, describe);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    store_close(&home);
    store_close(&other);
    return 0;
}

static void erase(const char *user)
{
    Store__UserRemove c = STORE__USER_REMOVE__INIT;

    c.user = store_text(&home, user);
    (void)store_apply(&home, STORE_COMMAND(USER_REMOVE, user_remove, &c));
}

/* Queues one file. Returns false if no step was due. */
static bool scan(void)
{
    Store__PeerChange c = STORE_PEER_STEP(SCAN, PEER);

    if (read_peer_comparison(store_view(&home), PEER, &home.arena)->erased ==
        read_upload_erasure(store_view(&home)))
        return false;
    c.is_erasure_scan = true;
    c.bulk_size = 1;
    (void)store_peer_apply(&home, c);
    return true;
}

static void deliver(void)
{
    for (int steps = 0; scan(); steps++)
        assert_true(steps < 3 * FILE_COUNT);
    READ_EACH (read_peer_outbox, it, store_view(&home), PEER, 0, &home.arena, NULL)
        if (it.row->item->body_case == PEERING__ITEM__BODY_ERASURE)
            (void)store_peer_receive(&other, PEER, it.row->item, 0);
}

static void the_peer_erases_only_that_users_files(void **state)
{
    (void)state;
    erase(STORE_ALICE);
    deliver();
    for (unsigned i = 0; i < FILE_COUNT; i++)
        assert_int_equal(is_erased(&other, i), i % 2);
    assert_int_not_equal(read_upload_erasure(store_view(&other)), 0);
}

static void an_erasure_during_a_scan_is_not_missed(void **state)
{
    (void)state;
    erase(STORE_ALICE);
    assert_true(scan());
    erase(STORE_BOB);
    deliver();
    for (unsigned i = 0; i < FILE_COUNT; i++)
        assert_true(is_erased(&other, i));
}

static void a_peer_cannot_erase_a_local_users_files(void **state)
{
    Peering__Erasure erasure = PEERING__ERASURE__INIT;
    Peering__Item item = PEERING__ITEM__INIT;
    char *id = file_id(1);
    (void)state;

    assert_int_equal(
        read_identity(store_view(&home), SPAN(STORE_ALICE), &home.arena, &erasure.account), 1);
    erasure.user = store_text(&home, STORE_ALICE);
    erasure.files = &id;
    erasure.n_files = 1;
    item.position = 1;
    item.body_case = PEERING__ITEM__BODY_ERASURE;
    item.erasure = &erasure;
    assert_int_equal(store_peer_receive(&home, PEER, &item, 0).outcome,
                     STORE__RESULT__OUTCOME__DONE);
    assert_false(is_erased(&home, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_peer_erases_only_that_users_files, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_erasure_during_a_scan_is_not_missed, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_peer_cannot_erase_a_local_users_files, set_up,
                                        tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
