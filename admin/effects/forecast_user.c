/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/effects/forecast_user.h"

#include "admin/effects/forecast_archive.h"
#include "admin/effects/forecast_team.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/guest/guest_list.h"
#include "cluster/services/object/object_edit.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "presenced/admin/v1/directory.rpc.h"
#include "presenced/admin/v1/peering_admin.rpc.h"
#include "presenced/admin/v1/second_factor.rpc.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/object_value.h"
#include "replication/read/read.h"
#include "replication/read/read_device_password.h"

enum { ACCOUNT_GUESTS_NAMED = 5 };

size_t forecast_user_guests(const struct forecast *f, const char *user, struct strbuf *names)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct guest_list_guest *guests = NULL;
    const int count = guest_list_guests(f->view, &(struct guest_list_filter){.sponsor = user},
                                        &arena, &guests);

    for (int i = 0; names && i < MIN(count, ACCOUNT_GUESTS_NAMED); i++)
        strbuf_printf(names, "%s%s", i ? ", " : "", guests[i].row->guest->name);
    if (names && count > ACCOUNT_GUESTS_NAMED)
        strbuf_add_text(names, ", ...");
    return (size_t)MAX(count, 0);
}

size_t forecast_user_devices(const struct forecast *f, const char *user, bool is_sip)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Store__DevicePasswords *list = NULL;
    size_t count = 0;

    if (read_device_password_load(f->view, span_text(user), &arena, &list) < 0 || !list)
        return 0;
    for (size_t i = 0; i < list->n_items; i++)
        count += read_device_password_is_active(list->items[i], wallclock_us()) &&
                 (!is_sip || list->items[i]->is_sip);
    return count;
}

/* The handler refuses a change of a user with a higher role, so there is nothing to confirm. */
static bool account_is_within_role(const struct forecast *f, const char *user)
{
    return rpc_table_includes(f->call->caller.role,
                              directory_user_role(f->view, span_text(user)));
}

static void account_ends_devices(struct forecast *f, const char *user)
{
    const size_t count = forecast_user_devices(f, user, false);

    if (count > 0 && account_is_within_role(f, user))
        (void)RPC_EFFECT(f->call, WARNING, NULL,
                         "this ends the device passwords of %s (%zu) permanently", user, count);
}

static void account_ends_guests(struct forecast *f, const char *user)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    const size_t count = forecast_user_guests(f, user, &names);

    if (count > 0 && account_is_within_role(f, user))
        (void)RPC_EFFECT(f->call, WARNING, "presencectl guest update GUEST --sponsor USER",
                         "this ends the access of the guests of %s (%zu): %s", user, count,
                         names.data);
}

static void account_ends_access(struct forecast *f, const char *user)
{
    account_ends_guests(f, user);
    account_ends_devices(f, user);
    if (account_is_within_role(f, user))
        lockout_set_role(&f->lockout, span_text(user), RPC_ROLE_UNSET);
}

static void account_is_removed(struct forecast *f, const char *user)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Admin__EndUser *entry = NULL;

    account_ends_access(f, user);
    if (directory_user_by_address(f->view, span_text(user), &arena, &entry) == 1 &&
        entry->ldap_directory[0] && !entry->ldap_missing)
        (void)RPC_EFFECT(f->call, WARNING, NULL,
                         "the next LDAP sync creates the user again, unless the entry is gone");
}

/* ---- Accounts --------------------------------------------------------------------------- */

static bool account_set_password(struct forecast *f)
{
    const char *user = directory_account_jid(
        f->call, RPC_CALL_REQUEST(f->call, Admin__SetPasswordRequest)->user);

    if (user)
        account_ends_devices(f, user);
    return user != NULL;
}

static bool account_set_disabled(struct forecast *f)
{
    const Admin__SetUserDisabledRequest *request =
        RPC_CALL_REQUEST(f->call, Admin__SetUserDisabledRequest);
    const char *user = directory_account_jid(f->call, request->user);

    if (user && request->is_disabled)
        account_ends_access(f, user);
    return user != NULL;
}

static bool account_set_role(struct forecast *f)
{
    const Admin__SetUserRoleRequest *request =
        RPC_CALL_REQUEST(f->call, Admin__SetUserRoleRequest);
    READ_OWNED Store__UserRow *row = NULL;

    if (!directory_account_accepts_role(f->call, request->role))
        return false;
    const char *user = directory_account_jid(f->call, request->user);
    if (!user)
        return false;
    if (strcmp(request->role, "none") != 0)
        lockout_set_role(&f->lockout, span_text(user),
                         rpc_table_role_parse(span_text(request->role)));
    else if (read_user(f->view, span_text(user), &row) == 1 && !row->is_team_role)
        lockout_set_role(&f->lockout, span_text(user),
                         forecast_team_role(f, span_text(user), ""));
    return true;
}

static bool account_remove_user(struct forecast *f)
{
    const Admin__RemoveUserRequest *request =
        RPC_CALL_REQUEST(f->call, Admin__RemoveUserRequest);
    const char *user = directory_account_to_remove(f->call, request->user, request->erase);

    if (!user)
        return false;
    account_is_removed(f, user);
    if (request->erase)
        forecast_archive_add_erasure(f);
    return true;
}

static bool account_end_sessions(struct forecast *f)
{
    const Admin__EndSessionsRequest *request =
        RPC_CALL_REQUEST(f->call, Admin__EndSessionsRequest);
    const char *user = directory_account_jid(f->call, request->user);

    if (user && request->revoke && !request->resource[0])
        account_ends_devices(f, user);
    return user != NULL;
}

static bool account_move(struct forecast *f)
{
    Admin__EndUser *entry = NULL;

    if (directory_user_find(f->view,
                            span_text(RPC_CALL_REQUEST(f->call, Admin__MoveUserRequest)->user),
                            &f->call->arena, &entry) == 1 &&
        account_is_within_role(f, entry->address)) {
        account_ends_guests(f, entry->address);
        lockout_set_role(&f->lockout, span_text(entry->address), RPC_ROLE_UNSET);
    }
    return true;
}

static bool account_cancel_move(struct forecast *f)
{
    if (RPC_CALL_REQUEST(f->call, Admin__CancelMoveRequest)->force)
        (void)RPC_EFFECT(
            f->call, WARNING, "presencectl check peers names duplicates",
            "the peer may get the account all the same; if so, remove one of the two");
    return true;
}

static bool account_remove_factor(struct forecast *f)
{
    const char *user = directory_account_jid(
        f->call, RPC_CALL_REQUEST(f->call, Admin__SecondFactorRequest)->user);

    if (user)
        lockout_change_rules(&f->lockout)->factorless = user;
    return user != NULL;
}

/* ---- Directory entries ------------------------------------------------------------------ */

static const Admin__EndUser *account_entry(struct forecast *f, const char *name)
{
    Admin__EndUser *entry = NULL;

    return OBJECT_EDIT_READ(f->view, kinds_directory_user, span_text(name), &f->call->arena,
                            &entry) == 1
               ? entry
               : NULL;
}

/* An update may take away what single sign-on finds the user by, or the LDAP password. */
static void account_changes_login(struct forecast *f, const Admin__EndUser *user,
                                  const Admin__EndUserRequest *r)
{
    if (directory_user_role(f->view, span_text(user->address)) == RPC_ROLE_UNSET ||
        !account_is_within_role(f, user->address))
        return;
    Admin__EndUser *next = object_value_clone(user, &f->call->arena);
    if (forecast_names(r->fields, r->n_fields, "mail"))
        next->mail = r->object->mail;
    if (forecast_names(r->fields, r->n_fields, "directory_uri"))
        next->directory_uri = r->object->directory_uri;
    if (forecast_names(r->fields, r->n_fields, "user_principal_name"))
        next->user_principal_name = r->object->user_principal_name;
    if (forecast_names(r->fields, r->n_fields, "password"))
        next->password = r->object->password;
    if (forecast_names(r->fields, r->n_fields, "convert_to_local") &&
        r->object->convert_to_local)
        object_value_clear(next, "ldap_directory");
    if (!object_value_equal(user, next, "mail") ||
        !object_value_equal(user, next, "directory_uri") ||
        !object_value_equal(user, next, "user_principal_name") ||
        !object_value_equal(user, next, "ldap_directory"))
        lockout_change_rules(&f->lockout)->entry = next;
}

static bool account_update_entry(struct forecast *f)
{
    const Admin__EndUserRequest *r = RPC_CALL_REQUEST(f->call, Admin__EndUserRequest);
    const Admin__EndUser *next = r->object;
    const Admin__EndUser *user =
        next ? account_entry(f, r->name[0] ? r->name : next->name) : NULL;

    if (!user)
        return true;
    account_changes_login(f, user, r);
    const size_t phone_count = forecast_user_devices(f, user->address, true);
    const bool is_disabled =
        forecast_names(r->fields, r->n_fields, "disabled") && next->disabled;
    const bool loses_im =
        (forecast_names(r->fields, r->n_fields, "im_enabled") && !next->im_enabled) ||
        (forecast_names(r->fields, r->n_fields, "home_cluster") && !next->home_cluster);
    if (loses_im && !is_disabled)
        account_ends_guests(f, user->address);
    if (is_disabled)
        account_ends_access(f, user->address);
    else if (loses_im ||
             (forecast_names(r->fields, r->n_fields, "password") && next->password[0]))
        account_ends_devices(f, user->address);
    else if (phone_count > 0 && forecast_names(r->fields, r->n_fields, "address") &&
             strcmp(next->address, user->address) != 0)
        (void)RPC_EFFECT(
            f->call, WARNING, NULL,
            "this ends the device passwords of %s for softphones (%zu) permanently",
            user->address, phone_count);
    return true;
}

static bool account_delete_entry(struct forecast *f)
{
    const Admin__EndUser *user =
        account_entry(f, RPC_CALL_REQUEST(f->call, Admin__ObjectRequest)->name);

    if (user)
        account_is_removed(f, user->address);
    return true;
}

const struct forecast_rule forecast_user_rules[] = {
    {RPC_PATH(UserService_SetPassword), account_set_password},
    {RPC_PATH(UserService_SetDisabled), account_set_disabled},
    {RPC_PATH(UserService_SetRole), account_set_role},
    {RPC_PATH(UserService_Remove), account_remove_user},
    {RPC_PATH(SessionService_End), account_end_sessions},
    {RPC_PATH(PeerService_MoveUser), account_move},
    {RPC_PATH(PeerService_CancelMove), account_cancel_move},
    {RPC_PATH(SecondFactorService_Disable), account_remove_factor},
    {RPC_PATH(EndUserService_Update), account_update_entry},
    {RPC_PATH(EndUserService_Delete), account_delete_entry},
    {0},
};
