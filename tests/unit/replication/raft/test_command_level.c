/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "base/util/strbuf.h"
#include "replication/raft/command.h"
#include "replication/raft/command_level.h"

/* golden/levels.txt has a line "LEVEL Message.field" for every field and enum value that a
 * command can hold. A line is never changed once its level is released. */
static struct strbuf listed;

/* Fields that were renamed after their release. The file lists the released name. */
static const struct {
    const char *current, *released;
} renamed[] = {
    {" Command.user_update\n", " Command.user_note\n"},
    {" UserUpdate.user\n", " UserNote.user\n"},
    {" UserUpdate.role\n", " UserNote.office\n"},
    {" UserUpdate.person\n", " UserNote.person\n"},
    {" UserRole.role\n", " UserOffice.role\n"},
};

static int listed_level(const char *type, const char *name)
{
    char line[256];
    (void)snprintf(line, sizeof(line), " %s.%s\n", strstr(type, ".v1.") + 4, name);
    const char *wanted = line;
    for (size_t i = 0; i < COUNT_OF(renamed); i++)
        if (strcmp(line, renamed[i].current) == 0)
            wanted = renamed[i].released;
    const char *found = strstr(listed.data, wanted);
    if (!found)
        print_error("not in golden/levels.txt: %d%s", COMMAND_LEVEL, wanted);
    return found ? found[-1] - '0' : -1;
}

static bool has_rule(uint32_t body, const ProtobufCMessageDescriptor *type, const char *field,
                     int level)
{
    for (size_t i = 0; i < command_level_rules.count; i++) {
        const struct command_level_rule *rule = &command_level_rules.rules[i];
        if ((rule->body == body || !rule->body) && rule->message == type &&
            rule->level == level && strcmp(rule->field, field) == 0)
            return true;
    }
    return false;
}

/* A rule cannot detect a new enum value, so the value needs a new field alongside it. */
static int enum_faults(const ProtobufCEnumDescriptor *type, int level)
{
    int faults = 0;
    for (unsigned i = 0; i < type->n_values; i++) {
        const int own = listed_level(type->name, type->values[i].name);
        faults += own < 0 || own > level;
    }
    return faults;
}

/* outer: the level that a command already has if it contains this message. */
static int message_faults(const ProtobufCMessageDescriptor *type, uint32_t body, int outer,
                          bool is_from_peer)
{
    int faults = 0;
    is_from_peer = is_from_peer || strstr(type->name, ".peering.");
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        const uint32_t in = body ? body : field->id;
        const int own = listed_level(type->name, field->name);
        const int level = MAX(own, outer);
        const bool is_passed_on = own >= 5 && is_from_peer;
        if (own > outer && has_rule(in, type, field->name, own) == is_passed_on) {
            print_error("command_level.c must have %s rule for %s.%s in body %u\n",
                        is_passed_on ? "no" : "a", type->name, field->name, in);
            faults++;
        }
        faults += own < 0 || own > COMMAND_LEVEL;
        if (field->type == PROTOBUF_C_TYPE_MESSAGE)
            faults += message_faults(field->descriptor, in, level, is_from_peer);
        if (field->type == PROTOBUF_C_TYPE_ENUM)
            faults += enum_faults(field->descriptor, level);
    }
    return faults;
}

static void every_field_has_a_level(void **state)
{
    (void)state;
    FILE *file = fopen(GOLDEN_DIR "/levels.txt", "re");
    assert_non_null(file);
    for (int c; (c = getc(file)) != EOF;)
        strbuf_add_byte(&listed, (char)c);
    (void)fclose(file);
    assert_int_equal(message_faults(&store__command__descriptor, 0, 0, false), 0);
    strbuf_done(&listed);
}

static void a_new_command_has_its_level(void **state)
{
    (void)state;
    Store__ObjectChange change = STORE__OBJECT_CHANGE__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    assert_int_equal(command_level(&command), 0);
    command = *STORE_COMMAND(OBJECT_CHANGE, object_change, &change);
    assert_int_equal(command_level(&command), 1);
    Store__SourceRow source = STORE__SOURCE_ROW__INIT, *sources = &source;
    command.sources = &sources;
    command.n_sources = 1;
    assert_int_equal(command_level(&command), 3);
}

static void pins_and_the_limit_on_mentions_need_level_5(void **state)
{
    (void)state;
    Store__RoomConfig config = STORE__ROOM_CONFIG__INIT;
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;
    const Store__Command *command = STORE_COMMAND(ROOM_CHANGE, room_change, &change);
    change.config = &config;
    assert_true(command_level(command) < 5);
    config.limits_mentions = true;
    assert_int_equal(command_level(command), 5);
    change.config = NULL;
    change.pin = 1;
    assert_int_equal(command_level(command), 5);
    change.pin = 0;
    change.unpin = 1;
    assert_int_equal(command_level(command), 5);
}

static void a_nested_field_counts_only_when_set(void **state)
{
    (void)state;
    static const struct command_level_rule rules[] = {
        {STORE__COMMAND__BODY_USER_IMPORT, &store__user_put__descriptor, "is_disabled", 2},
        {STORE__COMMAND__BODY_USER_IMPORT, &store__user_put__descriptor, "user", 1},
    };
    const struct command_level_table table = {rules, COUNT_OF(rules)};
    Store__UserPut first = STORE__USER_PUT__INIT, second = STORE__USER_PUT__INIT;
    Store__UserPut *rows[] = {&first, &second};
    Store__UserImport import = STORE__USER_IMPORT__INIT;
    char name[] = "a@b";
    import.rows = rows;
    import.n_rows = 2;
    const Store__Command *command = STORE_COMMAND(USER_IMPORT, user_import, &import);
    assert_int_equal(command_level_by(&table, command), 0);
    first.user = name;
    assert_int_equal(command_level_by(&table, command), 1);
    second.is_disabled = true;
    assert_int_equal(command_level_by(&table, command), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_field_has_a_level),
        cmocka_unit_test(a_new_command_has_its_level),
        cmocka_unit_test(pins_and_the_limit_on_mentions_need_level_5),
        cmocka_unit_test(a_nested_field_counts_only_when_set),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
