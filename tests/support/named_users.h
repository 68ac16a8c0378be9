/* SPDX-License-Identifier: Apache-2.0 */
/* A command that gives the users c0, c1, ... a new name, as a step of an LDAP sync does. */
#pragma once

#include <stdio.h>

#include "replication/apply/user/apply_names.h"
#include "replication/read/read_object.h"

struct named_user {
    char address[64];
    Store__ObjectRow row;
    Store__Person person;
    Store__ObjectAccount account;
    Store__ObjectOp op;
};

struct named_users {
    struct named_user users[APPLY_NAMES_BULK_MIN];
    Store__ObjectOp *ops[APPLY_NAMES_BULK_MIN];
    Store__ObjectChange change;
};

/* The change also creates the users that do not exist. */
static inline Store__ObjectChange *named_users_change(struct named_users *n, const char *domain,
                                                      size_t count)
{
    store__object_change__init(&n->change);
    for (size_t i = 0; i < count; i++) {
        struct named_user *u = &n->users[i];
        *u = (struct named_user){.row = STORE__OBJECT_ROW__INIT,
                                 .person = STORE__PERSON__INIT,
                                 .account = STORE__OBJECT_ACCOUNT__INIT,
                                 .op = STORE__OBJECT_OP__INIT};
        (void)snprintf(u->address, sizeof(u->address), "c%zu@%s", i, domain);
        u->account.person = &u->person;
        u->op.mode = STORE__OBJECT_OP__MODE__PUT;
        u->op.kind = READ_OBJECT_USER;
        u->op.key = u->row.name = u->address;
        u->op.row = &u->row;
        u->op.account = &u->account;
        n->ops[i] = &u->op;
    }
    n->change.ops = n->ops;
    n->change.n_ops = count;
    return &n->change;
}
