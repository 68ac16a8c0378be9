/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/hub/hub_grants.h"

#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/grant/grant_revocation.h"
#include "node/im/core/im_worker.h"
#include "node/im/hub/im_hub_core.h"
#include "node/im/presence/publication.h"

struct hub_grants_call {
    struct hub_link_call call;
    char user[];
};

void hub_grants_add(struct im_hub *hub, struct span user)
{
    im_hub_add_grant_user(hub, user);
}

static void hub_grants_revoked(struct span user, void *arg)
{
    hub_grants_add(arg, user);
}

struct hashmap hub_grants_take(struct im_hub *hub)
{
    hub->collects_grant_users = true;
    grant_revocation_poll(im_view(hub->im), &hub->revocation_index, hub_grants_revoked, hub);
    const struct hashmap users = hub->grant_users;
    hub->grant_users = (struct hashmap){0};
    return users;
}

static void hub_grants_run(struct hub_link_call *call)
{
    publication_check_user(call->link->worker,
                           span_text(CONTAINER_OF(call, struct hub_grants_call, call)->user));
}

static void hub_grants_release(struct hub_link_call *call)
{
    free(CONTAINER_OF(call, struct hub_grants_call, call));
}

void hub_grants_check_publications(struct im_hub *hub, struct span user)
{
    struct hub_grants_call *c = mem_zeroed(1, sizeof(*c) + user.size + 1);
    c->call.run = hub_grants_run;
    c->call.release = hub_grants_release;
    memcpy(c->user, user.ptr, user.size);
    hub_link_post(im_hub_link(hub, user), &c->call);
}
