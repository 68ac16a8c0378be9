/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_takeover.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"

static bool takeover_is_ordered(const Admin__JobCheckpoint *order, const Admin__EndUser *user)
{
    for (size_t i = 0; i < order->n_take_over; i++)
        if (strcmp(order->take_over[i], "*") == 0 ||
            strcmp(order->take_over[i], user->address) == 0)
            return true;
    return false;
}

static void takeover_compare(struct strbuf *why, const char *label, const char *stored,
                             const char *value)
{
    if (stored[0] && value[0] && strcasecmp(stored, value) != 0)
        strbuf_printf(why, ", the %s %.60s instead of %.60s", label, stored, value);
}

/* `person` has the names of an account without a directory entry, and may be NULL. */
static void takeover_compare_names(struct strbuf *why, const struct ldap_fetch_user *entry,
                                   const Admin__EndUser *user, const Store__Person *person)
{
    static const Store__Person nobody = STORE__PERSON__INIT;
    const char *const *values = entry->values;
    CLEANUP(strbuf_done) struct strbuf full = {0};

    person = person ? person : &nobody;
    const char *first = user->first_name[0] ? user->first_name : person->given;
    const char *last = user->last_name[0] ? user->last_name : person->family;
    const char *display = user->display_name[0] ? user->display_name : person->name;
    takeover_compare(why, "first name", first, values[LDAP_SCHEMA_FIRST_NAME]);
    takeover_compare(why, "last name", last, values[LDAP_SCHEMA_LAST_NAME]);
    takeover_compare(why, "mail address", user->mail[0] ? user->mail : person->email,
                     values[LDAP_SCHEMA_MAIL]);
    if (last[0] || strcasecmp(display, values[LDAP_SCHEMA_DISPLAY_NAME]) == 0)
        return;
    strbuf_printf(&full, "%s%s%s", values[LDAP_SCHEMA_FIRST_NAME],
                  values[LDAP_SCHEMA_FIRST_NAME][0] ? " " : "", values[LDAP_SCHEMA_LAST_NAME]);
    takeover_compare(why, "name", display,
                     full.size ? full.data : values[LDAP_SCHEMA_DISPLAY_NAME]);
}

bool ldap_takeover_is_allowed(struct ldap_sync *s, const struct ldap_fetch_user *entry,
                              const Admin__EndUser *user)
{
    struct job_run *run = s->run;
    const struct job_item item = {0, entry->dn, NULL};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    READ_OWNED Store__UserRow *account = NULL;
    Store__ArchivePolicy policy;

    if (takeover_is_ordered(run->job->checkpoint, user))
        return true;
    if (read_account_policy(run->view, span_text(user->address), &policy) < 0 ||
        read_user(run->view, span_text(user->address), &account) != 1) {
        job_run_report(run, item, "error", "the user %s cannot be read", user->address);
        return false;
    }
    if (account->role[0])
        strbuf_printf(&why, ", the role %s", account->role);
    if (policy.kind == STORE__ARCHIVE_POLICY__KIND__HOLD)
        strbuf_add_text(&why, ", a hold");
    takeover_compare_names(&why, entry, user, account->person);
    if (why.size > 0)
        job_run_report(
            run, item, "error",
            "the local user %s has this user ID, and%s. For the same person, sync with "
            "--take-over %s; otherwise rename one of them",
            user->address, why.data + 1, user->name);
    return why.size == 0;
}
