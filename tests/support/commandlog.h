/* SPDX-License-Identifier: Apache-2.0 */
/* Applies a log that contains every command to a store. The golden files are made from it. Only
 * append to it: the golden files record the existing entries. */
#pragma once

#include "tests/support/store.h"

static void add_directory(struct store *s)
{
    Store__NodeUp up = STORE__NODE_UP__INIT;
    Store__SettingSet setting = STORE__SETTING_SET__INIT;
    Store__UserPut put = STORE__USER_PUT__INIT;
    Store__UserPut *rows[] = {&put};
    Store__UserImport import = STORE__USER_IMPORT__INIT;
    up.node_id = 1;
    up.node_name = store_text(s, "n1");
    up.epoch = 1;
    (void)store_apply(s, STORE_COMMAND(NODE_UP, node_up, &up));
    setting.name = store_text(s, "xmpp.resume_window");
    setting.value = store_text(s, "300s");
    (void)store_apply_from(
        s, STORE_COMMAND(SETTING_SET, setting_set, &setting),
        (struct command_header){
            .proposer_node = 1, .proposer_epoch = 1, .sequence = 2, .oldest_unanswered = 1});
    put.user = store_text(s, "j\xc3\xbcrgen@demo.example");
    import.rows = rows;
    import.n_rows = 1;
    (void)store_apply(s, STORE_COMMAND(USER_IMPORT, user_import, &import));
}

static void add_lists(struct store *s)
{
    char *groups[] = {store_text(s, "friends"), store_text(s, "work")};
    char *never[] = {store_text(s, "x@other.example")};
    Store__RosterSet set = STORE__ROSTER_SET__INIT;
    Store__RosterRemove gone = STORE__ROSTER_REMOVE__INIT;
    Store__ArchivePrefs prefs = STORE__ARCHIVE_PREFS__INIT;
    Store__ArchivePrefsSet prefs_set = STORE__ARCHIVE_PREFS_SET__INIT;
    set.user = gone.user = prefs_set.user = store_text(s, STORE_BOB);
    set.contact = store_text(s, STORE_ALICE);
    set.name = store_text(s, "Alice");
    set.groups = groups;
    set.n_groups = 2;
    (void)store_apply(s, STORE_COMMAND(ROSTER_SET, roster_set, &set));
    set.contact = gone.contact = store_text(s, STORE_CAROL);
    (void)store_apply(s, STORE_COMMAND(ROSTER_SET, roster_set, &set));
    (void)store_apply(s, STORE_COMMAND(ROSTER_REMOVE, roster_remove, &gone));
    prefs.default_mode = STORE__ARCHIVE_PREFS__DEFAULT__ROSTER;
    prefs.never = never;
    prefs.n_never = 1;
    prefs_set.prefs = &prefs;
    (void)store_apply(s, STORE_COMMAND(ARCHIVE_PREFS_SET, archive_prefs_set, &prefs_set));
    (void)store_block(s, STORE_BOB, "spam.example");
}

static void add_nodes(struct store *s)
{
    Store__NodeUp up = STORE__NODE_UP__INIT;
    Store__NodePut put = STORE__NODE_PUT__INIT;
    (void)store_authority(s, "0123456789abcdef0123456789abcdef", "");
    (void)store_token(s, 't', 3600);
    (void)store_token(s, 'u', 3600);
    (void)store_join(s, 't', 2, "n2", STORE__NODE_ROLE__NODE_WITNESS);
    up.node_id = put.node_id = 2;
    up.node_name = store_text(s, "n2");
    up.epoch = 1;
    up.boot_id = 0x0102030405060708;
    (void)store_apply(s, STORE_COMMAND(NODE_UP, node_up, &up));
    put.node = store_node_data(s, "");
    (void)store_apply(s, STORE_COMMAND(NODE_PUT, node_put, &put));
    (void)store_node_remove(s, 0, "n2");
}

static void add_deaths(struct store *s)
{
    Store__NodeUp up = STORE__NODE_UP__INIT;
    Store__NodeDown down = STORE__NODE_DOWN__INIT;
    (void)store_join(s, 'u', 3, "n3", STORE__NODE_ROLE__NODE_FULL);
    up.node_id = down.node_id = 3;
    up.node_name = store_text(s, "n3");
    up.epoch = down.epoch = 1;
    up.boot_id = 7;
    (void)store_apply(s, STORE_COMMAND(NODE_UP, node_up, &up));
    (void)store_apply(s, STORE_COMMAND(NODE_DOWN, node_down, &down));
    (void)store_apply(s, STORE_COMMAND(NODE_UP, node_up, &up)); /* it was only partitioned */
    (void)store_apply(s, STORE_COMMAND(NODE_DOWN, node_down, &down));
}

static void add_groups(struct store *s)
{
    uint64_t ids[] = {1, 3};
    Store__GroupPut put = STORE__GROUP_PUT__INIT;
    Store__GroupRemove gone = STORE__GROUP_REMOVE__INIT;
    Store__NodeOrder order = STORE__NODE_ORDER__INIT;
    Store__NodeStates states = STORE__NODE_STATES__INIT;
    Store__NodeState state = STORE__NODE_STATE__INIT;
    Store__NodeState *list[] = {&state};
    put.name = store_text(s, "pair1");
    put.node_ids = ids;
    put.n_node_ids = 2;
    put.is_ha = true;
    put.assignment = STORE__GROUP_ASSIGNMENT__ASSIGN_ACTIVE_STANDBY;
    put.fallback_s = 300;
    (void)store_apply(s, STORE_COMMAND(GROUP_PUT, group_put, &put));
    order.node_id = state.node_id = 3;
    order.order = STORE__ORDER_KIND__ORDER_FAILOVER;
    order.by = store_text(s, "uid 0");
    (void)store_apply(s, STORE_COMMAND(NODE_ORDER, node_order, &order));
    state.condition = STORE__NODE_CONDITION__CONDITION_FAILING_OVER;
    state.reason = STORE__NODE_REASON__REASON_ADMIN_REQUEST;
    state.epoch = 1;
    states.states = list;
    states.n_states = 1;
    (void)store_apply(s, STORE_COMMAND(NODE_STATES, node_states, &states));
    gone.name = put.name = store_text(s, "pair2");
    put.n_node_ids = 1;
    (void)store_apply(s, STORE_COMMAND(GROUP_PUT, group_put, &put)); /* refused */
    (void)store_apply(s, STORE_COMMAND(GROUP_REMOVE, group_remove, &gone));
}

static void add_tokens(struct store *s)
{
    Store__TokensRevoke revoke = STORE__TOKENS_REVOKE__INIT;
    Store__TicketKeyPut key = STORE__TICKET_KEY_PUT__INIT;
    (void)store_token_put(s, STORE_ALICE, 'a', 30);
    const uint64_t index = store_token_put(s, STORE_BOB, 'b', 30).index;
    (void)store_token_use(s, STORE_BOB, 'b', index, 7, false);
    (void)store_token_put(s, STORE_BOB, 'b', 30);
    revoke.user = store_text(s, STORE_ALICE);
    (void)store_apply(s, STORE_COMMAND(TOKENS_REVOKE, tokens_revoke, &revoke));
    key.secret = store_bytes("0123456789abcdef0123456789abcdef");
    key.replaces = 0;
    key.replaces = store_apply(s, STORE_COMMAND(TICKET_KEY_PUT, ticket_key_put, &key)).index;
    key.secret = store_bytes("fedcba9876543210fedcba9876543210");
    (void)store_apply(s, STORE_COMMAND(TICKET_KEY_PUT, ticket_key_put, &key));
}

static void add_items(struct store *s)
{
    char *groups[] = {store_text(s, "friends")};
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;
    Store__ItemStep publish = STORE__ITEM_STEP__INIT, again, retract = publish;
    Store__ItemStep *steps[] = {&publish, &again, &retract};
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;
    options.fields = 0xffc;
    options.access = STORE__ITEM_ACCESS__ACCESS_ROSTER;
    options.items_max = UINT32_MAX;
    options.last = STORE__ITEM_LAST__LAST_NEVER;
    options.is_retract_quiet = options.is_delete_quiet = options.is_configure_told = true;
    options.groups = groups;
    options.n_groups = 1;
    options.title = store_text(s, "Tune");
    options.type = store_text(s, "urn:tune");
    publish.node = retract.node = store_text(s, "tune");
    publish.item = retract.item = store_text(s, "1");
    publish.payload = store_bytes("<tune xmlns='urn:tune'/>");
    publish.options = &options;
    again = publish;
    again.item = store_text(s, "2");
    retract.kind = STORE__ITEM_STEP__KIND__RETRACT;
    retract.is_told = true;
    change.user = store_text(s, "j\xc3\xbcrgen@demo.example");
    change.steps = steps;
    change.n_steps = 2;
    change.nodes_max = 256;
    change.items_max = 1000;
    change.size_max = 16 << 20;
    (void)store_apply(s, STORE_COMMAND(ITEMS_CHANGE, items_change, &change));
    change.steps = steps + 2;
    change.n_steps = 1;
    (void)store_apply(s, STORE_COMMAND(ITEMS_CHANGE, items_change, &change));
    publish.node = store_text(s, "gone");
    publish.is_silent = true;
    change.steps = steps;
    (void)store_apply(s, STORE_COMMAND(ITEMS_CHANGE, items_change, &change));
    publish.kind = STORE__ITEM_STEP__KIND__DELETE;
    publish.is_silent = false;
    (void)store_apply(s, STORE_COMMAND(ITEMS_CHANGE, items_change, &change));
}

static void add_subscriber(struct store *s)
{
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;
    Store__ItemStep open = STORE__ITEM_STEP__INIT;
    Store__ItemStep *steps[] = {&open};
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;
    Store__ItemSubscribe subscribe = STORE__ITEM_SUBSCRIBE__INIT;
    options.fields = 4;
    options.access = STORE__ITEM_ACCESS__ACCESS_OPEN;
    open.kind = STORE__ITEM_STEP__KIND__CREATE;
    open.node = subscribe.node = store_text(s, "open");
    open.options = &options;
    change.user = subscribe.owner = store_text(s, STORE_ALICE);
    change.steps = steps;
    change.n_steps = 1;
    subscribe.user = store_text(s, STORE_CAROL);
    (void)store_apply(s, STORE_COMMAND(ITEMS_CHANGE, items_change, &change));
    (void)store_apply(s, STORE_COMMAND(ITEM_SUBSCRIBE, item_subscribe, &subscribe));
}

static Store__Origin room_origin(struct store *s, char session, uint64_t n)
{
    Store__Origin o = STORE__ORIGIN__INIT;
    o.session_id = store_bytes(store_id(s, session));
    o.epoch = 1;
    o.n = n;
    o.prev = n - 1;
    return o;
}

static void add_room_config(struct store *s, Store__RoomChange *change)
{
    Store__RoomConfig config = STORE__ROOM_CONFIG__INIT;
    config.name = store_text(s, "Tea");
    config.description = store_text(s, "with milk");
    config.lang = store_text(s, "en");
    config.password = store_text(s, "key");
    config.is_persistent = config.is_hidden = config.is_members_only = true;
    config.is_moderated = config.is_open = config.is_subject_free = true;
    config.is_invite_free = config.is_private_off = true;
    config.private_role = STORE__ROOM_ROLE__ROLE_PARTICIPANT;
    config.occupants_max = 7;
    change->config = &config;
    (void)store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, change));
    change->config = NULL;
}

static void add_room_steps(struct store *s, Store__RoomChange *change, uint64_t message)
{
    Store__RoomStep step = STORE__ROOM_STEP__INIT;
    Store__RoomStep *steps[] = {&step};
    change->steps = steps;
    change->n_steps = 1;
    step.address = store_text(s, STORE_BOB);
    step.affiliation = STORE__ROOM_AFFILIATION__AFFILIATION_ADMIN;
    step.nick = store_text(s, "Bo");
    step.reason = store_text(s, "helps");
    (void)store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, change));
    step.kind = STORE__ROOM_STEP__KIND__SET_ROLE;
    step.nick = store_text(s, "Al");
    step.role = STORE__ROOM_ROLE__ROLE_MODERATOR;
    (void)store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, change));
    step.kind = STORE__ROOM_STEP__KIND__RETRACT;
    step.message = message;
    step.body = store_bytes("<retracted/>");
    step.notice = store_bytes("<retract/>");
    step.notice_kind = 3;
    (void)store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, change));
}

static void add_rooms(struct store *s)
{
    Store__Origin origin = STORE__ORIGIN__INIT;
    Store__RoomEnter enter = STORE__ROOM_ENTER__INIT;
    Store__RoomLeave leave = STORE__ROOM_LEAVE__INIT;
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    (void)store_bind(s, 'r', STORE_ALICE, "rooms", true);
    enter.origin = leave.origin = put.origin = &origin;
    enter.room = leave.room = change.room = put.room = put.to =
        store_text(s, "tea@conference.demo.example");
    enter.nick = store_text(s, "Al");
    enter.body = leave.body = put.body = store_bytes("<x/>");
    enter.password = store_text(s, "key");
    enter.is_joining = enter.may_create = true;
    enter.secret = store_bytes("0123456789abcdef0123456789abcdef");
    enter.rooms_max = enter.occupants_max = enter.entered_max = 9;
    origin = room_origin(s, 'r', 1);
    (void)store_apply(s, STORE_COMMAND(ROOM_ENTER, room_enter, &enter));
    put.from = store_text(s, STORE_ALICE "/rooms");
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.is_subject = true;
    origin = room_origin(s, 'r', 2);
    const uint64_t message =
        store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &put)).index;
    put.is_subject = false;
    put.only_role = STORE__ROOM_ROLE__ROLE_MODERATOR;
    origin = room_origin(s, 'r', 3);
    (void)store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
    add_room_config(s, &change);
    add_room_steps(s, &change, message);
    enter.room = leave.room = change.room = store_text(s, "short@conference.demo.example");
    origin = room_origin(s, 'r', 4);
    (void)store_apply(s, STORE_COMMAND(ROOM_ENTER, room_enter, &enter));
    origin = room_origin(s, 'r', 5);
    (void)store_apply(s, STORE_COMMAND(ROOM_LEAVE, room_leave, &leave));
    Store__RoomConfig config = STORE__ROOM_CONFIG__INIT;
    config.is_persistent = true;
    change.config = &config;
    change.n_steps = 0;
    change.is_created = true;
    change.secret = enter.secret;
    (void)store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, &change));
    change.config = NULL;
    change.is_created = false;
    change.is_destroyed = true;
    change.reason = store_text(s, "over");
    change.alternate = store_text(s, "tea@conference.demo.example");
    (void)store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, &change));
}

#define GOLDEN_ERIN "erin@demo.example"

static void add_notes(struct store *s)
{
    char *words[] = {store_text(s, "erin"), store_text(s, "lee")};
    Store__UserRole user_role = STORE__USER_ROLE__INIT;
    Store__Person person = STORE__PERSON__INIT;
    Store__UserUpdate note = STORE__USER_UPDATE__INIT;
    Store__Announce announce = STORE__ANNOUNCE__INIT;
    (void)store_user(s, GOLDEN_ERIN);
    user_role.role = store_text(s, "operator");
    person.name = store_text(s, "Erin Lee");
    person.given = store_text(s, "Erin");
    person.family = store_text(s, "Lee");
    person.nick = store_text(s, "E");
    person.email = store_text(s, "erin@lee.example");
    person.words = words;
    person.n_words = 2;
    note.user = store_text(s, GOLDEN_ERIN);
    note.role = &user_role;
    note.person = &person;
    (void)store_apply(s, STORE_COMMAND(USER_UPDATE, user_update, &note));
    announce.kind = STORE__ANNOUNCE__KIND__DAY;
    announce.subject = store_text(s, "Today");
    announce.text = store_text(s, "Cake");
    (void)store_apply(s, STORE_COMMAND(ANNOUNCE, announce, &announce));
    announce.is_quiet = true;
    (void)store_apply(s, STORE_COMMAND(ANNOUNCE, announce, &announce));
}

/* Data imported from another server, and its retention policy. */
static void add_history(struct store *s)
{
    char *users[] = {store_text(s, GOLDEN_ERIN)};
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet keep = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__RosterRow row = STORE__ROSTER_ROW__INIT;
    Store__RosterPut roster = STORE__ROSTER_PUT__INIT;
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    policy.kind = STORE__ARCHIVE_POLICY__KIND__DAYS;
    policy.days = 30;
    keep.policy = &policy;
    keep.users = users;
    keep.n_users = 1;
    (void)store_apply(s, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &keep));
    row.is_listed = row.is_to = row.is_from = true;
    row.name = store_text(s, "Romeo");
    roster.user = users[0];
    roster.contact = store_text(s, "romeo@elsewhere.example");
    roster.row = &row;
    roster.items_max = 10;
    (void)store_apply(s, STORE_COMMAND(ROSTER_PUT, roster_put, &roster));
    put.from = store_text(s, "romeo@elsewhere.example/orchard");
    put.to = put.past_of = users[0];
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.body = store_bytes("<body>then</body>");
    put.is_unarchived = put.is_online_only = true;
    (void)store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
}

static void add_team(struct store *s)
{
    char *users[] = {store_text(s, GOLDEN_ERIN), store_text(s, "frank@demo.example")};
    char *teams[] = {store_text(s, "sales")};
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet keep = STORE__ARCHIVE_POLICY_SET__INIT;
    (void)store_user(s, users[1]);
    change.team = teams[0];
    change.joining = users;
    change.n_joining = 2;
    (void)store_apply(s, STORE_COMMAND(TEAM_CHANGE, team_change, &change));
    change = (Store__TeamChange)STORE__TEAM_CHANGE__INIT;
    change.team = teams[0];
    change.leaving = users;
    change.n_leaving = 1;
    (void)store_apply(s, STORE_COMMAND(TEAM_CHANGE, team_change, &change));
    policy.kind = STORE__ARCHIVE_POLICY__KIND__HOLD;
    keep.policy = &policy;
    keep.teams = teams;
    keep.n_teams = 1;
    (void)store_apply(s, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &keep));
    change = (Store__TeamChange)STORE__TEAM_CHANGE__INIT;
    change.team = store_text(s, "gone");
    (void)store_apply(s, STORE_COMMAND(TEAM_CHANGE, team_change, &change));
    change.is_removed = true;
    (void)store_apply(s, STORE_COMMAND(TEAM_CHANGE, team_change, &change));
}

static void add_grant(struct store *s)
{
    Store__UploadGrant grant = STORE__UPLOAD_GRANT__INIT;
    grant.user = store_text(s, STORE_BOB);
    grant.size = 100000;
    grant.day_max = 1 << 20;
    (void)store_apply(s, STORE_COMMAND(UPLOAD_GRANT, upload_grant, &grant));
}

#define GOLDEN_GRACE "grace@demo.example"

static void add_component(struct store *s)
{
    const struct store_message m = {.from = GOLDEN_GRACE, .to = "x@gate.example/y"};
    (void)store_user(s, GOLDEN_GRACE);
    store_component(s, "gate.example");
    (void)store_subscribe(s, GOLDEN_GRACE, "x@gate.example",
                          STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    const Store__Result first = store_message(s, m);
    (void)store_message(s, m);
    (void)store_taken(s, "gate.example", first.index);
}

static void add_probes(struct store *s)
{
    Store__ProbeChange change = STORE__PROBE_CHANGE__INIT;
    change.key = store_text(s, "one");
    change.value = store_bytes("first");
    (void)store_apply(s, STORE_COMMAND(PROBE_CHANGE, probe_change, &change));
    change.kind = STORE__PROBE_CHANGE__KIND__SWAP;
    change.expected = store_bytes("another");
    (void)store_apply(s, STORE_COMMAND(PROBE_CHANGE, probe_change, &change)); /* refused */
    change.kind = STORE__PROBE_CHANGE__KIND__APPEND;
    (void)store_apply(s, STORE_COMMAND(PROBE_CHANGE, probe_change, &change));
    change.kind = STORE__PROBE_CHANGE__KIND__ADD;
    change.amount = 3;
    (void)store_apply(s, STORE_COMMAND(PROBE_CHANGE, probe_change, &change));
    change.key = store_text(s, "two");
    (void)store_apply(s, STORE_COMMAND(PROBE_CHANGE, probe_change, &change));
    change.kind = STORE__PROBE_CHANGE__KIND__REMOVE;
    (void)store_apply(s, STORE_COMMAND(PROBE_CHANGE, probe_change, &change));
}

static void add_verdict(struct store *s)
{
    Store__StateVerdict verdict = STORE__STATE_VERDICT__INIT;
    verdict.index = 4096;
    verdict.hash = 7;
    (void)store_apply(s, STORE_COMMAND(STATE_VERDICT, state_verdict, &verdict));
}

static void add_recovery(struct store *s)
{
    Store__ClusterRecover recover = STORE__CLUSTER_RECOVER__INIT;
    recover.node_id = 2; /* refused: that node was removed */
    (void)store_apply(s, STORE_COMMAND(CLUSTER_RECOVER, cluster_recover, &recover));
}

static void commandlog_write(struct store *s)
{
    Store__ArchiveTrim trim = STORE__ARCHIVE_TRIM__INIT;
    (void)store_init(s);
    (void)store_user(s, STORE_ALICE);
    (void)store_user(s, STORE_BOB);
    (void)store_user(s, STORE_CAROL);
    add_directory(s);
    (void)store_bind(s, 'a', STORE_ALICE, "desk", true);
    (void)store_bind(s, 'b', STORE_BOB, "phone", true);
    (void)store_bind(s, 'c', STORE_CAROL, "gone", true);
    (void)store_subscribe(s, STORE_ALICE, STORE_BOB, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    (void)store_subscribe(s, STORE_BOB, STORE_ALICE, STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT);
    (void)store_subscribe(s, STORE_CAROL, STORE_BOB, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    add_lists(s);
    struct store_message m = {.from = STORE_ALICE "/desk",
                              .to = STORE_BOB,
                              .session = 'a',
                              .n = 2,
                              .safe = 1,
                              .origin_id = "id-1"};
    (void)store_message(s, m);
    trim.before_us = s->stamp_us;
    s->stamp_us += 3600ULL * STORE_SECOND_US;
    m.n = 3;
    m.prev = 2;
    m.origin_id = "id-2";
    const uint64_t second = store_message(s, m).index;
    m.n = 5;
    m.prev = 3;
    m.to = "nobody@demo.example";
    (void)store_message(s, m);
    (void)store_mark(s, 'b', 1, 1, second - 1);
    (void)store_mark(s, 'b', 1, 3, second);
    (void)store_progress(s, 'b', 1, 1, 0, 4);
    (void)store_resume(s, 'a', STORE_ALICE, 1, 7);
    (void)store_end(s, 'c', 1, -1, false);
    trim.rows_max = 100;
    (void)store_apply(s, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &trim));
    (void)store_user(s, "dave@demo.example");
    (void)store_remove(s, "dave@demo.example");
    (void)store_bind(s, 'd', STORE_ALICE, "lost", true);
    m = (struct store_message){.from = STORE_ALICE "/lost",
                               .to = STORE_CAROL,
                               .session = 'd',
                               .n = 1,
                               .origin_id = "id-1"};
    (void)store_message(s, m);
    (void)store_end(s, 'd', 1, 0, true);
    trim.user = store_text(s, STORE_CAROL);
    trim.before_us = UINT64_MAX;
    (void)store_apply(s, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &trim));
    add_nodes(s);
    add_verdict(s);
    add_deaths(s);
    add_tokens(s);
    add_groups(s);
    add_items(s);
    add_subscriber(s);
    add_rooms(s);
    add_grant(s);
    add_notes(s);
    add_history(s);
    add_team(s);
    add_recovery(s);
    add_component(s);
    add_probes(s);
}
