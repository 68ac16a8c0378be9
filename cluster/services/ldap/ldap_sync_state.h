/* SPDX-License-Identifier: Apache-2.0 */
/* What the syncs of a directory remember between their runs. */
#pragma once

#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_ldap.h"

/* The stored state of a directory, or a new one. Any thread. */
Admin__LdapSyncState *ldap_sync_state(const struct statedb_view *view,
                                      const Admin__LdapDirectory *directory,
                                      struct arena *arena);
