/* SPDX-License-Identifier: Apache-2.0 */
/* The settings that `presencectl setup --secure` gives a new cluster, and about which `check`
 * has a note while they are weaker. Each is a switch, a limit, or a number that is a minimum.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/util/macros.h"

#define SECURE_VALUES_ADMIN_LENGTH "15"

struct secure_value {
    const char *setting, *value;
    const char *check; /* the ID of the finding */
    const char *risk;  /* of a weaker value */
    bool is_limit;     /* only 0, which is no limit, is weaker */
};

/* The nth value; NULL after the last. */
static inline const struct secure_value *secure_values_at(size_t n)
{
    static const struct secure_value all[] = {
        {.setting = "password.length_min",
         "8",
         "passwords.length",
         "a user's password may have fewer than 8 characters"},
        {.setting = "password.admin_length_min",
         SECURE_VALUES_ADMIN_LENGTH,
         "passwords.admin_length",
         "an administrator's password may have fewer than " SECURE_VALUES_ADMIN_LENGTH
         " characters"},
        {.setting = "password.reject_name",
         "true",
         "passwords.name",
         "a password may contain the user's name"},
        {.setting = "uds.require_authentication",
         "true",
         "security.directory",
         "UDS lists users and their numbers without a login"},
        {.setting = "admin.new_destination_needs_secret",
         "true",
         "security.destinations",
         "an administrator can have a stored secret sent to a new server"},
        {.setting = "messages.sender_per_minute",
         "600",
         "security.senders",
         "a sender token can fill inboxes without a limit",
         .is_limit = true},
        {.setting = "directory.lock_synced_fields",
         "true",
         "security.synced_fields",
         "an operator can change the fields that come from LDAP"},
        {.setting = "directory.override_vcard",
         "true",
         "security.vcard",
         "a user's vCard can replace the name and mail address of the directory"},
        {.setting = "oauth.follow_ldap_password",
         "true",
         "security.refresh",
         "a refresh token outlasts a change of the user's LDAP password"},
    };
    return n < COUNT_OF(all) ? &all[n] : NULL;
}
