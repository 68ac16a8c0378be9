/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "admin/access/audit_summary.h"
#include "admin/access/audit_trail.h"
#include "admin/admin_methods.h"
#include "base/util/cleanup.h"

static void records_read_as_sentences(void **state)
{
    static const struct {
        const char *method, *request, *users, *code, *wanted;
    } rows[] = {
        {"UserService/SetRole", "{\"user\":\"bob\",\"role\":\"admin\"}", "bob@example.com",
         "OK", "set the role of bob@example.com to admin"},
        {"UserService/SetRole", "", "", "PERMISSION_DENIED", "could not set the role"},
        {"UserService/SetDisabled", "{\"user\":\"bob\",\"isDisabled\":false}", "", "OK",
         "enabled the user bob"},
        {"UserService/Import", "{\"rows\":\"(12 items)\",\"isDryRun\":true}", "", "OK",
         "imported a list of 12 users (dry run)"},
        {"NodeService/Order", "{\"name\":\"n2\",\"order\":\"DRAIN\"}", "", "OK",
         "drained the node n2"},
        {"DomainService/Create", "{\"object\":{\"name\":\"example.org\"}}", "", "OK",
         "added the domain example.org"},
        {"DomainService/Update", "{\"name\":\"[a]%\",\"fields\":[\"x\",\"y\"]}", "", "OK",
         "changed the domain [a]%: x, y"},
        {"DomainService/Delete", "{\"name\":\"cut", "", "OK", "removed the domain"},
        {"SettingService/Set", "{\"name\":\"roster.max\"}", "", "OK",
         "reset roster.max to its default"},
        {"LaterService/Do", "", "", "OK", "called LaterService/Do"},
        {"DomainService", "[]", "", "ABORTED", "could not call DomainService"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        Admin__AuditRecord record = ADMIN__AUDIT_RECORD__INIT;
        record.method = arena_text(&arena, span_text(rows[i].method));
        record.request = arena_text(&arena, span_text(rows[i].request));
        record.users = arena_text(&arena, span_text(rows[i].users));
        record.code = arena_text(&arena, span_text(rows[i].code));
        assert_string_equal(audit_summary_of(&record, &arena), rows[i].wanted);
    }
}

static void every_audited_method_has_a_sentence(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct rpc_table table = admin_methods_table(&arena);
    unsigned missing = 0;
    (void)state;
    for (size_t i = 0; i < table.count; i++) {
        const char *method = strrchr(table.methods[i].path, '.') + 1;
        if (audit_trail_covers(&table.methods[i]) && !audit_summary_knows(method)) {
            print_error("add a row for %s to audit_summary.c\n", method);
            missing++;
        }
    }
    assert_int_equal(missing, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(records_read_as_sentences),
                                       cmocka_unit_test(every_audited_method_has_a_sentence)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
