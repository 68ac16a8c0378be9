/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/object_secret.h"

#include <stdio.h>

#include "proto/rpc/object/object_rules.h"

bool object_secret_check(struct object_edit *edit, char *const *fields, size_t count)
{
    struct object_rules_reuse reuse;
    char hint[sizeof(edit->error.hint)];

    if (!object_rules_reuses_secret(edit->kind, edit->former, edit->object, fields, count,
                                    edit->arena, &reuse))
        return true;
    const char *name = reuse.secret->name;
    (void)snprintf(hint, sizeof(hint), "--%s-stdin or --%s-file", name, name);
    for (char *c = hint; (c = strchr(c, '_'));)
        *c = '-';
    return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION, hint,
                             "changing %s needs %s again: a stored secret is not sent to a "
                             "new destination",
                             reuse.destination->name, reuse.secret_names);
}
