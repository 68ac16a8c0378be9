/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_sync_state.h"

#include "proto/rpc/rpc_message.h"

Admin__LdapSyncState *ldap_sync_state(const struct statedb_view *view,
                                      const Admin__LdapDirectory *directory,
                                      struct arena *arena)
{
    Admin__LdapSyncState *state = NULL;
    if (OBJECT_READ(view, kinds_ldap_sync_state, span_text(directory->uuid), arena, &state) ==
        1)
        return state;
    state = rpc_message_new(arena, kinds_ldap_sync_state.type);
    state->name = directory->uuid;
    return state;
}
