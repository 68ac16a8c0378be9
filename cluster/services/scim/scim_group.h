/* SPDX-License-Identifier: Apache-2.0 */
/* SCIM's groups. A group's members are the source's users in its team (scim_team.h). A PATCH
 * that names its members reads only those, so it takes no longer in a large group.
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/scim/scim_request.h"

extern const struct scim_request_type scim_group_type;
