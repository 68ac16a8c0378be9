/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_takeover.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/ldap/ldap_source.h"
#include "replication/read/read.h"

static bool takeover_is_ordered(const Admin__JobCheckpoint *order, const Admin__EndUser *user)
{
    for (size_t i = 0; i < order->n_take_over; i++)
        if (strcmp(order->take_over[i], "*") == 0 ||
            strcmp(order->take_over[i], user->address) == 0)
            return true;
    return false;
}

/* Also true if the account cannot be read. */
static bool takeover_locks_out(const struct statedb_view *view, const Admin__EndUser *user)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    READ_OWNED Store__UserRow *account = NULL;

    return !ldap_source_authentication(view, &arena) &&
           (read_user(view, span_text(user->address), &account) != 1 ||
            account->n_verifiers > 0);
}

bool ldap_takeover_is_allowed(struct ldap_sync *s, const struct ldap_fetch_user *entry,
                              const Admin__EndUser *user)
{
    struct job_run *run = s->run;
    const struct job_item item = {0, entry->dn, NULL};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const char *const *values = entry->values;
    const struct directory_sync_person person = {
        values[LDAP_SCHEMA_FIRST_NAME], values[LDAP_SCHEMA_LAST_NAME],
        values[LDAP_SCHEMA_DISPLAY_NAME], values[LDAP_SCHEMA_MAIL]};

    if (takeover_is_ordered(run->job->checkpoint, user))
        return true;
    if (!directory_sync_find_doubts(run->view, user, person, &why)) {
        job_run_report(run, item, "error", "the user %s cannot be read", user->address);
        return false;
    }
    if (user->scim_source[0])
        strbuf_printf(&why, ", the SCIM source %s", user->scim_source);
    if (why.size > 0) {
        job_run_report(
            run, item, "error",
            "the local user %s has this user ID, and%s. For the same person, sync with "
            "--take-over %s; otherwise rename one of them",
            user->address, why.data + 1, user->name);
        return false;
    }
    if (!takeover_locks_out(run->view, user))
        return true;
    job_run_report(run, item, "error",
                   "the local user %s has this user ID, and a password, which a sync deletes. "
                   "First run ldapauth update --enabled; if the user needs no password, sync "
                   "with --take-over %s",
                   user->address, user->name);
    return false;
}
