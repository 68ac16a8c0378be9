/* SPDX-License-Identifier: Apache-2.0 */
/* Login to the console and the API by a user's local or LDAP password, with the user's second
 * factor if there is one (AuthService). It is throttled with the user's other logins, and needs
 * no quorum.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module access_login_module;
