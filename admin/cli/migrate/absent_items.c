/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/absent_items.h"

#include "base/util/cleanup.h"
#include "presenced/admin/v1/migration.rpc.h"
#include "proto/rpc/rpc_status.h"

/* By ListAbsentRequest.Kind. */
static const struct absent_kind {
    const char *name, *warning;
} absent_kinds[] = {
    {"users", "only an earlier export has the user, who stays here"},
    {"contacts", "only an earlier export has the contact, which stays here"},
    {"rooms", "only an earlier dump has the room, which stays here"},
};

static void absent_warn(struct migration *m, const struct absent_kind *kind, const char *file,
                        const Admin__AbsentItem *item)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};

    strbuf_printf(&name, "%s%s%s%s%s", item->contact, item->contact[0] ? " of " : "",
                  item->address, item->group[0] ? " in " : "", item->group);
    migration_warn(m, kind->name, (struct migration_place){file, 0}, name.data,
                   item->group[0]
                       ? "only an earlier export has the contact in this group, where it stays"
                       : kind->warning);
}

void absent_items_report(struct migration *m, Admin__ListAbsentRequest__Kind kind,
                         const char *file)
{
    Admin__ListAbsentRequest request = ADMIN__LIST_ABSENT_REQUEST__INIT;

    request.kind = kind;
    request.as_of_us = m->as_of_us;
    bool has_more = !m->is_dry_run && migration_has_read(m, absent_kinds[kind].name);
    while (has_more && m->exit_code == CLI_EXIT_OK) {
        const Admin__AbsentItemList *page =
            CLI_CALL(m->command, MigrationService_ListAbsent, &request);
        m->exit_code = m->command->exit_code;
        if (!page)
            return;
        for (size_t i = 0; i < page->n_items; i++)
            absent_warn(m, &absent_kinds[kind], file, page->items[i]);
        request.page_token = page->next_page_token;
        has_more = page->next_page_token[0] != '\0';
    }
}
