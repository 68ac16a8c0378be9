/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/config/setting_level.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "proto/config/setting_history.h"
#include "replication/raft/level.h"
#include "replication/read/read_node.h"

char *setting_level_explain_default(const struct statedb_view *view, const char *name,
                                    struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const struct setting_history *history = setting_history_find(name);
    size_t count = 0;

    if (!history)
        return NULL;
    strbuf_printf(&text, "%s has its former default, %s,", name, history->former);
    READ_EACH (read_node_table, it, view, NULL)
        if (!it.row->is_removed && it.row->epoch > 0 && it.row->level < LEVEL_SAFE_DEFAULTS)
            strbuf_printf(&text, "%s %s", count++ ? "," : " until the upgrade is finished on",
                          it.row->name);
    return count ? arena_text(arena, strbuf_span(&text)) : NULL;
}
