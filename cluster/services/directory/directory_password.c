/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_password.h"

#include <openssl/crypto.h>
#include <strings.h>

#include "cluster/services/config/cluster_settings.h"
#include "proto/auth/common_password.h"
#include "proto/auth/device_secret.h"
#include "proto/auth/saslprep.h"
#include "replication/read/read.h"

/* Shorter names occur in passwords by chance, so only a password that equals one is refused. */
enum { PASSWORD_NAME_MIN = 3 };

void directory_password_settings(const struct statedb_view *view, const char *address,
                                 struct cluster_settings *ret_settings)
{
    READ_OWNED Store__UserRow *account = NULL;
    const int rc = address ? read_user(view, span_text(address), &account) : 0;
    const bool is_privileged = !address || rc < 0 || (rc == 1 && account->role[0]);

    cluster_settings_get(ret_settings, view);
    if (is_privileged &&
        ret_settings->password_admin_length_min > ret_settings->password_length_min)
        ret_settings->password_length_min = ret_settings->password_admin_length_min;
}

static size_t password_characters(struct span text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.size; i++)
        count += ((unsigned char)text.ptr[i] & 0xc0U) != 0x80U;
    return count;
}

/* Whether the password has the part of a name before its '@', in any case of ASCII letters. */
static bool password_has_name(struct span password, const char *whole)
{
    const struct span name = span_of(whole, strcspn(whole, "@"));

    if (name.size == 0 || (name.size < PASSWORD_NAME_MIN && name.size != password.size))
        return false;
    for (size_t i = 0; i + name.size <= password.size; i++)
        if (strncasecmp(password.ptr + i, name.ptr, name.size) == 0)
            return true;
    return false;
}

bool directory_password_check(const struct cluster_settings *settings, struct span password,
                              const char *user_id, const char *address,
                              struct object_error *ret_error)
{
    struct saslprep_text prepared;
    const bool is_valid = saslprep_apply(password, &prepared) == 0;
    const struct span text = is_valid ? span_of(prepared.bytes, prepared.size) : SPAN("");
    const bool is_short = is_valid && password_characters(text) < settings->password_length_min;
    const bool has_name =
        settings->password_rejects_name &&
        (password_has_name(text, user_id) || password_has_name(text, address));
    const bool is_common =
        is_valid && settings->password_rejects_common && common_password_matches(text);

    OPENSSL_cleanse(&prepared, sizeof(prepared));
    if (device_secret_has_prefix(password))
        return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT,
                                 "choose another password",
                                 "only device passwords begin with " DEVICE_SECRET_PREFIX);
    if (is_short)
        return object_value_fail(
            ret_error, RPC_STATUS_INVALID_ARGUMENT, "choose another password",
            "the password must have at least %u characters", settings->password_length_min);
    if (is_common && !has_name)
        return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT,
                                 "choose another password, such as several unrelated words",
                                 "the password is too common or too easy to guess");
    return !has_name ||
           object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT, "choose another password",
                             "the password must not contain the user's name");
}
