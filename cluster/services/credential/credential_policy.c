/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/credential/credential_policy.h"

#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/sso/sso_only.h"
#include "cluster/services/sso/sso_site.h"
#include "replication/read/read_guest.h"

static const char *policy_device_refusal(const struct statedb_view *view,
                                         struct credential_policy_use use)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct cluster_settings settings;

    if (use.place != CREDENTIAL_AT_CHAT)
        return "A device password opens only chat";
    cluster_settings_get(&settings, view);
    if (settings.auth_device_passwords == 0)
        return "Device passwords are turned off";
    if (edge_policy_has(use.peer, EDGE_NO_PASSWORD) &&
        !edge_policy_read(view, &arena)->device_passwords)
        return "Device passwords are not accepted from outside";
    return NULL;
}

/* A guest has only a password, and comes from outside. Once the leader has stored the end of
 * the access, the account is disabled, which the right password then learns. */
static const char *policy_guest_refusal(const Store__UserRow *row,
                                        struct credential_policy_use use)
{
    if (use.kind != CREDENTIAL_PASSWORD || use.place != CREDENTIAL_AT_CHAT)
        return "A guest logs in only to chat, with a password";
    return !row->is_disabled && read_guest_has_ended(row->guest, wallclock_us())
               ? "The guest's access has ended"
               : NULL;
}

/* Whether the client, who has given no name yet, may be a guest. */
static bool policy_may_be_guest(const struct statedb_view *view,
                                struct credential_policy_use use)
{
    if (!use.account && use.place == CREDENTIAL_AT_CHAT)
        READ_EACH (read_guest_all, it, view, SPAN_NONE, NULL)
            return true;
    return false;
}

/* The rules that are the same for all accounts but guests. */
static const char *policy_general_refusal(const struct statedb_view *view,
                                          struct credential_policy_use use)
{
    const enum edge_flag no_password =
        use.place == CREDENTIAL_AT_OAUTH_LOGIN ? EDGE_NO_FORM : EDGE_NO_PASSWORD;

    if (use.kind == CREDENTIAL_DEVICE_PASSWORD)
        return policy_device_refusal(view, use);
    if (use.kind == CREDENTIAL_APPLICATION && edge_policy_has(use.peer, EDGE_OUTSIDE))
        return "Application users cannot log in from outside";
    if (use.kind == CREDENTIAL_PASSWORD && edge_policy_has(use.peer, no_password) &&
        !policy_may_be_guest(view, use))
        return "Passwords are not accepted from outside";
    if (use.kind == CREDENTIAL_ACCESS_TOKEN && edge_policy_has(use.peer, EDGE_NO_TOKEN))
        return "OAuth tokens are not accepted from outside";
    return NULL;
}

static bool policy_needs_sso(const struct statedb_view *view, struct credential_policy_use use)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const bool is_sip = use.kind == CREDENTIAL_SIP_PASSWORD;

    if (!use.account ||
        (use.kind != CREDENTIAL_PASSWORD && use.kind != CREDENTIAL_PASSWORD_TOKEN && !is_sip) ||
        object_store_version(view, &kinds_sso_settings) == 0)
        return false;
    return sso_only_refuses(sso_site_settings(view, &arena), use.account, is_sip);
}

struct credential_policy_refusal credential_policy_check(const struct statedb_view *view,
                                                         struct credential_policy_use use)
{
    const uint64_t mark = failed_read_mark();
    READ_OWNED Store__UserRow *guest = NULL;

    if (use.account)
        (void)read_guest(view, span_text(use.account), &guest);
    const char *text =
        guest ? policy_guest_refusal(guest, use) : policy_general_refusal(view, use);
    const bool needs_sso = !text && !guest && policy_needs_sso(view, use);

    if (failed_read_since(mark))
        return (struct credential_policy_refusal){LOGIN_REASON_UNAVAILABLE, FAILED_READ_TEXT};
    if (text)
        return (struct credential_policy_refusal){LOGIN_REASON_NOT_ALLOWED, text};
    if (needs_sso)
        return (struct credential_policy_refusal){LOGIN_REASON_SSO_ONLY,
                                                  "This account must use single sign-on"};
    return (struct credential_policy_refusal){LOGIN_REASON_NONE, NULL};
}

bool credential_policy_keeps_password_login(const struct statedb_view *view, struct span user)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct credential_policy_use use = {CREDENTIAL_PASSWORD_TOKEN,
                                              .account = arena_text(&arena, user)};
    const uint64_t mark = failed_read_mark();
    return !policy_needs_sso(view, use) && !failed_read_since(mark);
}
