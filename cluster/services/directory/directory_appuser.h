/* SPDX-License-Identifier: Apache-2.0 */
/* Application users: accounts for AXL and the SOAP interfaces. Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "proto/auth/scram_verifier.h"
#include "proto/rpc/object/kinds_directory.h"

/* role: "axl", "axl-read-only" or "presence-api". */
bool directory_appuser_has_role(const Admin__AppUser *user, const char *role);

/* The stage hook of the kind. */
bool directory_appuser_stage(struct object_edit *edit);
