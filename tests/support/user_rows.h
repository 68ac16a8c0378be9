/* SPDX-License-Identifier: Apache-2.0 */
/* Gives Alice a row of every kind that holds a user's data, by commands alone. A feature that
 * adds such a kind adds its command here; test_keyspace_tag.c fails until it does. */
#pragma once

#include "replication/apply/user/apply_item.h"
#include "replication/read/read_grace.h"
#include "replication/read/read_identity.h"
#include "tests/support/roomcase.h"

#define USER_ROWS_FILE "0123456789abcdef0123456789abcdef"

enum { USER_ROWS_SESSION = 'a', USER_ROWS_ENDED_SESSION = 'e', USER_ROWS_PROFILE_KIND = 999 };

#define USER_ROWS_DONE(result) assert_int_equal((result).outcome, STORE__RESULT__OUTCOME__DONE)
#define USER_ROWS_APPLY(s, tag, member, command)                                               \
    USER_ROWS_DONE(store_apply(s, STORE_COMMAND(tag, member, command)))

static inline void user_rows_set(struct store *s, const char *name, const char *value)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;

    set.name = UNCONST(name);
    set.value = UNCONST(value);
    USER_ROWS_APPLY(s, SETTING_SET, setting_set, &set);
}

/* The object to which Alice's directory entry refers. */
static inline void user_rows_add_profile(struct store *s)
{
    Store__ObjectRow row = STORE__OBJECT_ROW__INIT;
    Store__ObjectOp op = STORE__OBJECT_OP__INIT;
    Store__ObjectChange change = STORE__OBJECT_CHANGE__INIT;

    op.mode = STORE__OBJECT_OP__MODE__PUT;
    op.kind = USER_ROWS_PROFILE_KIND;
    op.key = row.name = UNCONST("profile");
    op.row = &row;
    change.ops = (Store__ObjectOp *[]){&op};
    change.n_ops = 1;
    USER_ROWS_APPLY(s, OBJECT_CHANGE, object_change, &change);
}

/* Stores the directory entry under the address `to`. If that differs, it renames the user. */
static inline void user_rows_put_entry(struct store *s, const char *from, const char *to)
{
    Store__ObjectKey unique = STORE__OBJECT_KEY__INIT, indexed = STORE__OBJECT_KEY__INIT;
    Store__ObjectRow row = STORE__OBJECT_ROW__INIT;
    Store__ObjectReference profile = STORE__OBJECT_REFERENCE__INIT;
    Store__Person person = STORE__PERSON__INIT;
    Store__ObjectAccount account = STORE__OBJECT_ACCOUNT__INIT;
    Store__UserRename rename = STORE__USER_RENAME__INIT;
    Store__ObjectOp op = STORE__OBJECT_OP__INIT;
    Store__ObjectChange change = STORE__OBJECT_CHANGE__INIT;

    (void)read_identity(store_view(s), span_text(from), &s->arena, &row.uuid);
    unique.index = READ_OBJECT_USER_LDAP_ID;
    unique.is_unique = true;
    indexed.index = READ_OBJECT_USER_LDAP_ID + 1;
    unique.value = indexed.value = person.name = UNCONST("liddell");
    row.keys = (Store__ObjectKey *[]){&unique, &indexed};
    row.n_keys = 2;
    profile.kind = USER_ROWS_PROFILE_KIND;
    profile.key = UNCONST("profile");
    row.references = (Store__ObjectReference *[]){&profile};
    row.n_references = 1;
    person.words = &person.name;
    person.n_words = 1;
    account.person = &person;
    op.mode = STORE__OBJECT_OP__MODE__PUT;
    op.kind = READ_OBJECT_USER;
    op.key = row.name = UNCONST(to);
    op.row = &row;
    op.account = &account;
    op.is_required = true;
    if (strcmp(from, to) != 0) {
        op.mode = STORE__OBJECT_OP__MODE__REPLACE;
        op.former_key = UNCONST(from);
        op.rename = &rename;
    }
    change.ops = (Store__ObjectOp *[]){&op};
    change.n_ops = 1;
    USER_ROWS_APPLY(s, OBJECT_CHANGE, object_change, &change);
}

static inline void user_rows_add_contacts(struct store *s)
{
    const char *const users[] = {STORE_ALICE, STORE_BOB};
    Store__ContactGroupChange group = STORE__CONTACT_GROUP_CHANGE__INIT;
    Store__ContactGroupOptions options = STORE__CONTACT_GROUP_OPTIONS__INIT;
    Store__ContactGroupMember member = STORE__CONTACT_GROUP_MEMBER__INIT;
    Store__RosterSet add = STORE__ROSTER_SET__INIT;

    for (int i = 0; i < 2; i++) {
        USER_ROWS_DONE(
            store_subscribe(s, users[i], users[1 - i], STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK));
        USER_ROWS_DONE(
            store_subscribe(s, users[1 - i], users[i], STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT));
    }
    options.name = UNCONST("Sales");
    options.directory = UNCONST("corporate");
    member.user = add.user = UNCONST(STORE_ALICE);
    group.id = add.contact_group = 7;
    group.options = &options;
    group.joining = (Store__ContactGroupMember *[]){&member};
    group.n_joining = 1;
    USER_ROWS_APPLY(s, CONTACT_GROUP_CHANGE, contact_group_change, &group);
    USER_ROWS_APPLY(s, ROSTER_SET, roster_set, &add);
    USER_ROWS_DONE(store_block(s, STORE_ALICE, "spam.example"));
    USER_ROWS_DONE(store_block(s, STORE_CAROL, STORE_ALICE "/old"));
    USER_ROWS_DONE(store_team(s, "Traders", STORE_ALICE, false));
}

/* Archives everything except the messages with one address. */
static inline void user_rows_never_archive(struct store *s, const char *user, const char *with)
{
    Store__ArchivePrefsSet set = STORE__ARCHIVE_PREFS_SET__INIT;
    Store__ArchivePrefs prefs = STORE__ARCHIVE_PREFS__INIT;

    prefs.never = (char *[]){UNCONST(with)};
    prefs.n_never = 1;
    set.user = UNCONST(user);
    set.prefs = &prefs;
    USER_ROWS_APPLY(s, ARCHIVE_PREFS_SET, archive_prefs_set, &set);
}

static inline void user_rows_add_messages(struct store *s)
{
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePurge purge = STORE__ARCHIVE_PURGE__INIT;

    policy.kind = STORE__ARCHIVE_POLICY__KIND__DAYS;
    policy.days = 3650;
    set.policy = &policy;
    set.users = (char *[]){UNCONST(STORE_ALICE)};
    set.n_users = 1;
    USER_ROWS_APPLY(s, ARCHIVE_POLICY_SET, archive_policy_set, &set);
    purge.owner = UNCONST(STORE_ALICE);
    purge.before_us = 1;
    USER_ROWS_APPLY(s, ARCHIVE_PURGE, archive_purge, &purge);
    user_rows_never_archive(s, STORE_ALICE, "spam.example");
    user_rows_never_archive(s, STORE_CAROL, STORE_ALICE);

    const struct store_message sent = {.from = STORE_ALICE "/desk", .to = STORE_BOB};
    const struct store_message in_one_archive = {.from = STORE_CAROL "/desk",
                                                 .to = STORE_ALICE};
    const struct store_message in_no_archive = {.from = STORE_ALICE "/desk",
                                                .to = STORE_BOB,
                                                .session = USER_ROWS_SESSION,
                                                .n = 1,
                                                .origin_id = "o",
                                                .is_queue = true};
    USER_ROWS_DONE(store_message(s, sent));
    USER_ROWS_DONE(store_message(s, in_no_archive));
    USER_ROWS_DONE(store_message(s, in_one_archive));
    USER_ROWS_DONE(store_mark(s, USER_ROWS_SESSION, 1, 1, s->index));
}

/* A PEP item with a subscriber, and a node of the publish-subscribe service. */
static inline void user_rows_add_items(struct store *s)
{
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;
    Store__ItemStep step = STORE__ITEM_STEP__INIT;
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;
    Store__PubsubChange pubsub = STORE__PUBSUB_CHANGE__INIT;
    Store__ItemOptions open = STORE__ITEM_OPTIONS__INIT;
    Store__ItemSubscribe subscribe = STORE__ITEM_SUBSCRIBE__INIT;

    step.node = step.item = pubsub.node = UNCONST("news");
    step.payload = store_bytes("<entry/>");
    change.user = UNCONST(STORE_ALICE);
    change.steps = (Store__ItemStep *[]){&step};
    change.n_steps = 1;
    open.fields = APPLY_ITEM_ACCESS;
    open.access = STORE__ITEM_ACCESS__ACCESS_OPEN;
    step.options = &open;
    USER_ROWS_APPLY(s, ITEMS_CHANGE, items_change, &change);
    subscribe.user = UNCONST(STORE_CAROL);
    subscribe.owner = change.user;
    subscribe.node = step.node;
    USER_ROWS_APPLY(s, ITEM_SUBSCRIBE, item_subscribe, &subscribe);
    change.pubsub = &pubsub;
    step.kind = STORE__ITEM_STEP__KIND__CREATE;
    step.options = &options;
    USER_ROWS_APPLY(s, ITEMS_CHANGE, items_change, &change);
}

static inline void user_rows_add_room(struct store *s)
{
    const struct roomcase steps[] = {
        {.session = USER_ROWS_SESSION, .verb = ROOMCASE_CONFIGURE, .what = "p", .value = ""},
        {.session = USER_ROWS_SESSION, .verb = ROOMCASE_REGISTER, .what = "Al", .value = ""},
    };
    Store__RoomEnter enter = STORE__ROOM_ENTER__INIT;

    enter.origin = roomcase_origin(s, USER_ROWS_SESSION);
    enter.room = UNCONST(ROOMCASE_TEA);
    enter.nick = UNCONST("Al");
    enter.secret = store_bytes("0123456789abcdef0123456789abcdef");
    enter.is_joining = enter.may_create = true;
    enter.rooms_max = enter.occupants_max = enter.entered_max = enter.made_max = 10;
    USER_ROWS_APPLY(s, ROOM_ENTER, room_enter, &enter);
    for (size_t i = 0; i < COUNT_OF(steps); i++)
        USER_ROWS_DONE(roomcase_do(s, &steps[i]));
}

static inline void user_rows_add_upload(struct store *s)
{
    Store__ComplianceFile file = STORE__COMPLIANCE_FILE__INIT;
    Store__UploadGrant grant = STORE__UPLOAD_GRANT__INIT;

    file.id = UNCONST(USER_ROWS_FILE);
    grant.user = UNCONST(STORE_ALICE);
    grant.day_max = UINT32_MAX;
    grant.file = &file;
    grant.keep_days = 30;
    USER_ROWS_APPLY(s, UPLOAD_GRANT, upload_grant, &grant);
}

/* The store must be at the current command level, with Alice, Bob, Carol and the profile. */
static inline void user_rows_fill(struct store *s)
{
    user_rows_set(s, READ_GRACE_SETTING, "7");
    user_rows_set(s, "compliance.record_all", "true");
    user_rows_put_entry(s, STORE_ALICE, STORE_ALICE);
    USER_ROWS_DONE(store_token_put(s, STORE_ALICE, 't', 30));
    USER_ROWS_DONE(store_bind(s, USER_ROWS_ENDED_SESSION, STORE_ALICE, "phone", true));
    USER_ROWS_DONE(store_end(s, USER_ROWS_ENDED_SESSION, 1, -1, false));
    USER_ROWS_DONE(store_bind(s, USER_ROWS_SESSION, STORE_ALICE, "desk", true));
    user_rows_add_contacts(s);
    user_rows_add_messages(s);
    user_rows_add_items(s);
    user_rows_add_room(s);
    user_rows_add_upload(s);
}
