/* SPDX-License-Identifier: Apache-2.0 */
/* Reports in `check credentials` the credentials that are refused or limited because of their
 * owner (grant_credential.h).
 *
 * Once an owner is erased, the leader ends the credentials permanently. They are deleted 14
 * days later, so that the check can name what has stopped working, also after an upgrade.
 *
 * Threads: the admin loop; the check runs on the check thread. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module access_leaver_module;
