/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/auth_account.h"

#include "base/sys/failed_read.h"
#include "base/util/err.h"
#include "cluster/services/directory/directory_appuser.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/grant/grant.h"
#include "cluster/services/login/login_event.h"
#include "cluster/services/oauth/oauth_sharing.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "replication/read/read.h"

static void account_add_verifier(struct auth_account *account, const Store__Verifier *record)
{
    struct scram_verifier verifier;
    if (verifier_record_read(record, &verifier) < 0)
        return;
    account->verifiers[verifier.kind - 1] = verifier;
    account->verifier_kinds |= SCRAM_VERIFIER_BIT(verifier.kind);
}

static int account_of_user(const struct statedb_view *view, const Admin__EndUser *user,
                           struct auth_account *ret_account)
{
    READ_OWNED Store__UserRow *row = NULL;
    const uint64_t mark = failed_read_mark();
    const int rc = read_user(view, span_text(user->address), &row);
    if (rc <= 0)
        return rc;
    *ret_account = (struct auth_account){
        .name = user->address,
        .id = user->uuid,
        .directory_uri = user->directory_uri,
        .directory = {user->name, user->ldap_directory, user->ldap_id},
        .credentials_index = row->credentials_index,
        .blocker = login_reason_of_entry(user),
        .is_disabled = grant_is_disabled(view, span_text(user->address), row),
        .has_device_passwords = row->device_passwords.len > 0,
        .is_im_enabled = user->home_cluster && user->im_enabled,
        .uses_ldap =
            user->ldap_directory[0] && ldap_auth_is_enabled(view, user->ldap_directory)};
    if (failed_read_since(mark)) /* a former local password would replace the LDAP bind */
        return ERR_STORAGE;
    for (size_t i = 0; !ret_account->uses_ldap && i < row->n_verifiers; i++)
        account_add_verifier(ret_account, row->verifiers[i]);
    return 1;
}

/* The account of an object with one packed verifier. Its random salt serves as the credentials
 * index. */
static struct auth_account account_of_object(const char *name, ProtobufCBinaryData packed)
{
    enum { INDEX_BYTES = 6 }; /* exact as a JSON number */
    struct auth_account account = {.name = name};
    Store__Verifier *record =
        packed.len ? store__verifier__unpack(NULL, packed.len, packed.data) : NULL;
    if (!record)
        return account;
    account_add_verifier(&account, record);
    for (size_t i = 0; i < INDEX_BYTES && i < record->salt.len; i++)
        account.credentials_index = account.credentials_index << 8U | record->salt.data[i];
    store__verifier__free_unpacked(record, NULL);
    return account;
}

int auth_account_find(const struct statedb_view *view, enum auth_account_key key,
                      struct span name, struct arena *arena, struct auth_account *ret_account)
{
    Admin__EndUser *user = NULL;
    const Admin__AppUser *application = NULL;
    const Admin__OauthClient *client = NULL;
    int rc = 0;
    *ret_account = (struct auth_account){0};
    if (name.size == 0 || span_index(name, '\0') < name.size)
        return 0;
    switch (key) {
    case AUTH_ACCOUNT_ADDRESS:
    case AUTH_ACCOUNT_LOGIN:
        rc = (key == AUTH_ACCOUNT_LOGIN ? directory_user_find
                                        : directory_user_by_address)(view, name, arena, &user);
        return rc == 1 ? account_of_user(view, user, ret_account) : rc;
    case AUTH_ACCOUNT_APPLICATION:
        rc = OBJECT_READ(view, kinds_directory_app_user, name, arena, &application);
        if (rc != 1)
            break;
        *ret_account = account_of_object(application->name, application->verifier);
        ret_account->is_im_enabled = directory_appuser_has_role(application, "presence-api");
        ret_account->has_axl_role = directory_appuser_has_role(application, "axl");
        break;
    case AUTH_ACCOUNT_CLIENT:
        rc = OBJECT_READ(view, kinds_oauth_client, name, arena, &client);
        if (rc == 1)
            *ret_account = account_of_object(client->name, client->verifier);
        break;
    }
    return rc;
}

int auth_account_map(const struct statedb_view *view, const struct oauth_sharing_user *foreign,
                     struct arena *arena, struct auth_account *ret_account)
{
    Admin__EndUser *user = NULL;
    const int rc = oauth_sharing_find_user(view, foreign, arena, &user);
    return rc == 1 ? account_of_user(view, user, ret_account) : rc;
}

const struct scram_verifier *auth_account_verifier(const struct auth_account *account,
                                                   enum scram_verifier_kind kind)
{
    static const enum scram_verifier_kind cheapest_first[] = {
        SCRAM_VERIFIER_SHA_256, SCRAM_VERIFIER_SHA_1, SCRAM_VERIFIER_SHA_512};
    for (size_t i = 0; i < SCRAM_VERIFIER_KINDS; i++) {
        const enum scram_verifier_kind next = cheapest_first[i];
        if ((!kind || kind == next) && (account->verifier_kinds & SCRAM_VERIFIER_BIT(next)))
            return &account->verifiers[next - 1];
    }
    return NULL;
}

enum login_reason auth_account_password_failure(const struct auth_account *account,
                                                enum scram_verifier_kind kind)
{
    if (!account)
        return LOGIN_REASON_UNKNOWN_USER;
    if (account->blocker == LOGIN_REASON_LDAP_MISSING ||
        account->blocker == LOGIN_REASON_LDAP_EXPIRED)
        return account->blocker;
    if (!account->uses_ldap && !account->verifier_kinds)
        return LOGIN_REASON_NO_PASSWORD;
    return kind && !auth_account_verifier(account, kind) ? LOGIN_REASON_MECHANISM
                                                         : LOGIN_REASON_WRONG_PASSWORD;
}

void auth_account_report_delegated(struct login_event *event,
                                   const struct auth_account *account)
{
    event->account = account ? account->name : NULL;
    event->mechanism = "application";
    login_event_report_as(event, account ? account->blocker : LOGIN_REASON_UNKNOWN_SUBJECT);
}
