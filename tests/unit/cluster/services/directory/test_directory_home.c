/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/store_pair.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_change.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/peering/peer_user.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read_object.h"

#define AT    "@demo.example"
#define GRACE "g.hopper" AT

/* With a line for the last four digits. East lists its entries without IM. */
static void add_person(struct cluster *c, const char *id, const char *address, const char *mail,
                       const char *number)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__EndUser *user = OBJECT_NEW(kinds_directory_user, &c->s.arena);
    Admin__Line *line = OBJECT_NEW(kinds_phone_line, &c->s.arena);
    struct object_edit edit = {.view = view(c),
                               .arena = &c->s.arena,
                               .batch = &batch,
                               .kind = &kinds_directory_user,
                               .object = user,
                               .role = RPC_ROLE_ADMIN};

    user->name = UNCONST(id);
    user->address = UNCONST(address);
    user->im_enabled = c == &west;
    user->mail = UNCONST(mail);
    user->telephone_number = UNCONST(number);
    assert_true(directory_change_stage(&edit));
    line->name = user->name;
    line->number = UNCONST(number + strlen(number) - 4);
    line->users = &user->address;
    line->n_users = 1;
    (void)object_batch_put(&batch, &kinds_phone_line, line, OBJECT_BATCH_CREATE);
    (void)store_apply(&c->s, object_batch_command(&batch));
}

/* East gets the users of west as the link sends them. */
static void send_queued_users(void)
{
    READ_EACH (read_peer_outbox, it, view(&west), PEER, 0, &west.s.arena, NULL) {
        peer_user_describe(view(&west), it.row->item->directory->entries[0], &west.s.arena);
        (void)store_peer_receive(&east.s, PEER, it.row->item, 0);
    }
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
    add_person(&east, "lena", "lena" AT, "", "2001");
    add_person(&east, "guest", "guest" AT, "", "2002");
    exchange_all();
    add_person(&west, "grace", GRACE, "gh@mail.test", "+1 (555) 1001");
    add_person(&west, "o'neil", "lena" AT, "", "555-1002");
    add_person(&west, "alice", "a.other" AT, "", "555-1002");
    send_queued_users();
    return 0;
}

static void every_name_and_number_has_one_home(void **state)
{
    static const struct {
        int (*find)(const struct statedb_view *, struct span, struct arena *,
                    struct directory_home *);
        const char *name;
        int place;
        const char *address;
    } rows[] = {
        {directory_home_find, "alice", DIRECTORY_HOME_HERE, STORE_ALICE},
        {directory_home_find, "guest", DIRECTORY_HOME_HERE, "guest" AT},
        {directory_home_find, "lena", DIRECTORY_HOME_PEER, "lena" AT},
        {directory_home_find, "o\\27neil", DIRECTORY_HOME_PEER, "lena" AT},
        {directory_home_find, "Grace", DIRECTORY_HOME_PEER, GRACE},
        {directory_home_find, "grace" AT, DIRECTORY_HOME_PEER, GRACE},
        {directory_home_find, "g.hopper", DIRECTORY_HOME_PEER, GRACE},
        {directory_home_find, GRACE, DIRECTORY_HOME_PEER, GRACE},
        {directory_home_find, "GH@mail.test", DIRECTORY_HOME_PEER, GRACE},
        {directory_home_find, "gh@mail.test" AT, DIRECTORY_HOME_PEER, GRACE},
        {directory_home_find, "", DIRECTORY_HOME_NOBODY, ""},
        {directory_home_find, "grac", DIRECTORY_HOME_NOBODY, ""},
        {directory_home_find, "grace@other.test", DIRECTORY_HOME_NOBODY, ""},
        {directory_home_find, "TEL 1001", DIRECTORY_HOME_NOBODY, ""},
        {directory_home_find, "demo.example", DIRECTORY_HOME_NOBODY, ""},
        {directory_home_of_address, GRACE, DIRECTORY_HOME_PEER, GRACE},
        {directory_home_of_address, "grace" AT, DIRECTORY_HOME_NOBODY, ""},
        {directory_home_of_number, "+1-555-1001", DIRECTORY_HOME_PEER, GRACE},
        {directory_home_of_number, "1001", DIRECTORY_HOME_PEER, GRACE},
        {directory_home_of_number, "1002", DIRECTORY_HOME_NOBODY, ""},
        {directory_home_of_number, "grace", DIRECTORY_HOME_NOBODY, ""},
    };

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct directory_home home;
        const int place =
            rows[i].find(view(&east), span_text(rows[i].name), &east.s.arena, &home);
        if (place != rows[i].place ||
            strcmp(home.address ? home.address : "", rows[i].address) != 0)
            fail_msg("row %zu, %s: %d", i, rows[i].name, place);
    }
}

static void the_error_for_a_uuid_names_the_home(void **state)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    Admin__EndUser *user = NULL;
    struct object_error error;

    (void)state;
    strbuf_printf(&name, "{%s}", holder(&west, GRACE));
    assert_int_equal(
        directory_home_local(view(&east), strbuf_span(&name), &east.s.arena, &user, &error), 0);
    assert_int_equal(error.status, RPC_STATUS_NOT_FOUND);
    assert_string_equal(error.text,
                        GRACE ": the user's home cluster is other, which is unreachable");
}

static void servers_take_clients_and_offer_the_service(void **state)
{
    Peering__Endpoint *nodes[] = {
        &(Peering__Endpoint){.client_host = UNCONST(""), .xmpp_port = 5222},
        &(Peering__Endpoint){.client_host = UNCONST("a")},
        &(Peering__Endpoint){.client_host = UNCONST("b"), .xmpp_port = 5222}};
    Peering__ClusterInfo cluster = {.endpoints = nodes, .n_endpoints = COUNT_OF(nodes)};
    const struct directory_home home = {.address = GRACE,
                                        .peer = &(Store__PeerRow){.cluster = &cluster}};
    const struct directory_home_servers xmpp =
        directory_home_servers(&home, DIRECTORY_HOME_XMPP);
    const struct directory_home_servers sips =
        directory_home_servers(&home, DIRECTORY_HOME_SIPS);

    (void)state;
    assert_int_equal(xmpp.count, 1);
    assert_string_equal(xmpp.at[0].host, "b");
    assert_int_equal(sips.count, 2);
    assert_int_equal(sips.at[1].port, 5061);
}

static void the_applier_knows_the_shared_kinds_and_fields(void **state)
{
    const Admin__EndUser user = ADMIN__END_USER__INIT;
    const Admin__Line line = ADMIN__LINE__INIT;

    (void)state;
    assert_int_equal(kinds_oauth_revocation.id, READ_OBJECT_REVOCATION);
    assert_int_equal(kinds_phone_line.id, READ_OBJECT_LINE);
    assert_int_equal(object_value_field(&line, "users")->id, READ_OBJECT_LINE_USER);
    assert_int_equal(object_value_field(&user, "ldap_id")->id, READ_OBJECT_USER_LDAP_ID);
    assert_int_equal(object_value_field(&user, "telephone_number")->id,
                     READ_OBJECT_USER_NUMBER);
}

static void set_at_west(const char *name, const char *value)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;

    set.name = UNCONST(name);
    set.value = UNCONST(value);
    (void)store_apply(&west.s, STORE_COMMAND(SETTING_SET, setting_set, &set));
}

static bool east_finds(const char *address)
{
    return peer_user_is_searchable(read_peer_entry(view(&east), PEER,
                                                   PEERING__DIRECTORY_ENTRY__KIND__USER,
                                                   span_text(address), &east.s.arena));
}

static void a_peer_follows_a_setting_that_is_changed_and_reset(void **state)
{
    Store__PeerChange create = STORE_PEER_STEP(IDENTITY, 0);
    Store__PeeringRow identity = STORE__PEERING_ROW__INIT;

    (void)state;
    create.identity = &identity;
    (void)store_peer_apply(&west.s, create);
    exchange_all();
    set_at_west("search.allowed", "");
    set_at_west("xmpp.rate", "100");
    assert_false(comparison(&west)->is_due);

    add_person(&west, "ada", "ada" AT, "", "555-1003");
    set_at_west("search.allowed", "admins");
    assert_true(comparison(&west)->is_due);
    send_queued_users();
    assert_false(east_finds("ada" AT));
    set_at_west("search.allowed", "");
    exchange_all();
    assert_true(east_finds("ada" AT));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(every_name_and_number_has_one_home, set_up),
        cmocka_unit_test_setup(the_error_for_a_uuid_names_the_home, set_up),
        cmocka_unit_test_setup(servers_take_clients_and_offer_the_service, set_up),
        cmocka_unit_test_setup(the_applier_knows_the_shared_kinds_and_fields, set_up),
        cmocka_unit_test_setup(a_peer_follows_a_setting_that_is_changed_and_reset, set_up),
    };
    return cmocka_run_group_tests(tests, open_stores, close_stores);
}
