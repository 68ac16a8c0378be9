/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the credentials of leavers (grant_credential.h) in `check credentials`. With
 * admin.end_leaver_credentials, access_caller refuses them at once, and the leader deletes them
 * here. So they also end at a witness, and do not return with the user.
 *
 * Threads: the admin loop; the check runs on the check thread. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module access_leaver_module;
