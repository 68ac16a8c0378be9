/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/pubsub_lookup.h"

#include "base/util/cleanup.h"
#include "replication/apply/user/apply_pubsub.h"
#include "replication/apply/user/pubsub_privilege.h"

struct span pubsub_lookup_service(struct apply *a)
{
    CLEANUP(strbuf_done) struct strbuf service = {0};

    strbuf_add_text(&service, APPLY_PUBSUB_SERVICE);
    strbuf_add(&service, apply_default_domain(a));
    return arena_copy(a->arena, strbuf_span(&service));
}

char *pubsub_lookup_other_owner(struct apply *a, const Store__ItemNodeRow *row,
                                const char *user)
{
    for (size_t i = 0; i < row->n_members; i++)
        if (row->members[i]->affiliation == PUBSUB_PRIVILEGE(OWNER) &&
            strcmp(row->members[i]->address, user) != 0 &&
            apply_has_user(a, span_text(row->members[i]->address)))
            return row->members[i]->address;
    return NULL;
}
