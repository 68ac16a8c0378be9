/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_takeover.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_sync.h"

static bool takeover_is_ordered(const Admin__JobCheckpoint *order, const Admin__EndUser *user)
{
    for (size_t i = 0; i < order->n_take_over; i++)
        if (strcmp(order->take_over[i], "*") == 0 ||
            strcmp(order->take_over[i], user->address) == 0)
            return true;
    return false;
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
    if (why.size > 0)
        job_run_report(
            run, item, "error",
            "the local user %s has this user ID, and%s. For the same person, sync with "
            "--take-over %s; otherwise rename one of them",
            user->address, why.data + 1, user->name);
    return why.size == 0;
}
