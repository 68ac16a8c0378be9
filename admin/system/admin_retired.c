/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_retired.h"

#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "proto/config/setting_history.h"
#include "proto/rpc/object/object_value.h"
#include "replication/raft/command.h"
#include "replication/read/read_defaults.h"

/* Fails the call unless the value is empty or the present one. */
static bool retired_accepts(struct rpc_call *call, const struct setting_history *row,
                            const char *value)
{
    if (!value[0] || object_value_boolean(span_text(value)) == 1)
        return true;
    rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "remove it from your scripts",
                  "%s is retired, and always %s; otherwise %s", row->name, row->present,
                  row->risk);
    return false;
}

static void retired_answer(struct rpc_call *call, const struct setting_history *row,
                           const char *value)
{
    Admin__Setting setting = ADMIN__SETTING__INIT;

    setting.name = setting.current_name = UNCONST(row->name);
    setting.standard = setting.range = UNCONST(row->present);
    setting.value = UNCONST(value);
    setting.help = UNCONST("This setting is retired.");
    rpc_call_finish(call, &setting.base);
}

void admin_retired_get(struct rpc_call *call, const Admin__GetSettingRequest *request)
{
    const struct setting_history *row = setting_history_retired(request->name);
    CLEANUP(strbuf_done) struct strbuf value = {0};

    if (!retired_accepts(call, row, request->candidate))
        return;
    const int rc = read_defaults_value(services_context_view(call), row->name, &value);
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else
        retired_answer(call, row, request->candidate[0] ? row->present : value.data);
}

static void retired_stored(struct rpc_call *call, const Store__Result *result)
{
    const struct setting_history *row = call->user;

    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        retired_answer(call, row, row->present);
    else
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the store refused it: %s",
                      result->reason);
}

void admin_retired_set(struct rpc_call *call, const Admin__SetSettingRequest *request)
{
    const struct setting_history *row = setting_history_retired(request->name);
    Store__SettingSet body = STORE__SETTING_SET__INIT;

    if (!retired_accepts(call, row, request->value))
        return;
    if (read_defaults_are_present(services_context_view(call)) == 1) {
        retired_answer(call, row, row->present);
        return;
    }
    body.name = UNCONST(row->name);
    body.value = UNCONST(row->present);
    call->user = UNCONST(row);
    services_propose(call, STORE_COMMAND(SETTING_SET, setting_set, &body), retired_stored);
}
