/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_domain.h"

#include "base/util/cleanup.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/kinds_directory.h"
#include "replication/read/read.h"
#include "replication/read/read_room.h"
#include "replication/read/routing.h"

const char *directory_domain_default(const struct statedb_view *view, struct arena *arena)
{
    READ_OWNED Store__ClusterRow *row = NULL;
    if (read_cluster(view, &row) != 1)
        return NULL;
    const char *domain = arena_text(arena, span_text(row->domain));
    return domain;
}

bool directory_domain_is_served(const struct statedb_view *view, struct span domain)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const char *own = directory_domain_default(view, &arena);
    return own && routing_serves(view, span_text(own), domain) == 1;
}

bool directory_domain_uses_ldap(const struct statedb_view *view, struct span domain)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__Domain *object = NULL;
    return OBJECT_READ(view, kinds_directory_domain, domain, &arena, &object) == 1 &&
           strcmp(object->authentication, "ldap") == 0;
}

struct directory_domain_list directory_domain_all(const struct statedb_view *view,
                                                  struct arena *arena)
{
    struct directory_domain_list list = {0};
    Admin__Domain **objects = NULL;
    size_t count = 0;
    const char *own = directory_domain_default(view, arena);

    if (!own)
        return list;
    (void)OBJECT_ALL(view, kinds_directory_domain, arena, &objects, &count);
    list.names = arena_zeroed(arena, (count + 1) * sizeof(char *));
    list.names[list.count++] = own;
    for (size_t i = 0; i < count; i++)
        if (strcmp(objects[i]->name, own) != 0)
            list.names[list.count++] = objects[i]->name;
    return list;
}

/* Whether the domain is reserved for rooms or for the upload service. */
static bool domain_is_reserved(struct span domain, struct span own)
{
    const struct span label = span_first(domain, span_index(domain, '.') + 1);
    return span_equal(span_from(domain, label.size), own) &&
           (span_is(label, READ_ROOM_SERVICE) || span_is(label, "upload."));
}

bool directory_domain_stage(struct object_edit *edit)
{
    Admin__Domain *domain = edit->object;
    const struct span own = span_text(directory_domain_default(edit->view, edit->arena));
    struct address_part storage;
    struct span prepared;

    if (!domain || edit->former)
        return object_edit_put(edit);
    if (address_domain(span_text(domain->name), &storage, &prepared) < 0)
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "\"%.200s\" is not a domain name", domain->name);
    domain->name = arena_text(edit->arena, prepared);
    if (domain_is_reserved(prepared, own) ||
        routing_of(edit->view, own, prepared) == ROUTING_COMPONENT)
        return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION, NULL,
                                 "%.200s is the domain of a service or an external component",
                                 domain->name);
    return object_edit_put(edit);
}
