/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/object_secret.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_notice.h"

static void secret_add_warning(struct rpc_call *call, const struct object_edit *edit,
                               const struct object_rules_reuse *reuse)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    if (call->warning)
        strbuf_printf(&text, "%s; ", call->warning);
    strbuf_printf(&text, "changing %s uses the %s's stored %s for a new destination",
                  reuse->destination->name, edit->kind->title, reuse->secret_names);
    call->warning = arena_text(&call->arena, strbuf_span(&text));
}

static bool secret_refuse(const struct object_rules_reuse *reuse,
                          struct object_error *ret_error)
{
    const char *name = reuse->secret->name;
    char hint[sizeof(ret_error->hint)];

    (void)snprintf(hint, sizeof(hint), "--%s-stdin or --%s-file", name, name);
    for (char *c = hint; (c = strchr(c, '_'));)
        *c = '-';
    return object_value_fail(ret_error, RPC_STATUS_FAILED_PRECONDITION, hint,
                             "changing %s needs %s again: a stored secret is not sent to a "
                             "new destination",
                             reuse->destination->name, name);
}

bool object_secret_check(struct rpc_call *call, struct object_edit *edit, char *const *fields,
                         size_t count)
{
    struct object_rules_reuse reuse;
    struct cluster_settings settings;

    if (!object_rules_reuses_secret(edit->kind, edit->former, edit->object, fields, count,
                                    edit->arena, &reuse))
        return true;
    if (call->caller.role != RPC_ROLE_ADMIN ||
        cluster_settings_load(&settings, edit->view) < 0 ||
        settings.new_destination_needs_secret)
        return secret_refuse(&reuse, &edit->error);
    secret_add_warning(call, edit, &reuse);
    return true;
}

void object_secret_warn(struct rpc_call *call, const struct object_edit *edit)
{
    struct object_rules_reuse reuse;

    if (object_rules_reuses_secret(edit->kind, edit->former, edit->object, NULL, 0, edit->arena,
                                   &reuse))
        secret_add_warning(call, edit, &reuse);
}

char *object_secret_notice(struct rpc_call *call, const char *remark)
{
    const struct rpc_notice notice = {span_text(call->warning ? call->warning : ""),
                                      span_text(remark ? remark : "")};
    return rpc_notice_format(notice, &call->arena);
}
