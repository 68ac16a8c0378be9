/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/config/setting_level.h"

#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "base/util/strbuf.h"
#include "proto/config/setting_history.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"

static const struct setting_level setting_levels[] = {
    {"federation.enabled", LEVEL_FEDERATION, "false"},
    {"compliance.record_all", LEVEL_COMPLIANCE, "false"},
    {"replication.leader_site", LEVEL_NODE_SITES, ""},
    {"rooms.default_large_above", LEVEL_LARGE_ROOMS, "0"},
    {"admin.require_second_factor", LEVEL_SECOND_FACTOR, "false"},
    {"auth.device_passwords", LEVEL_DEVICE_PASSWORDS, "0"},
    {"deletion.grace_days", LEVEL_GRACE, "0"},
    {"federation.with_peers", LEVEL_PEER_FEATURES, "false"},
    {"oauth.required_acr", LEVEL_LOGIN_RULES, ""},
    {"oauth.required_amr", LEVEL_LOGIN_RULES, ""},
    {"oauth.login_age_max", LEVEL_LOGIN_RULES, "0s"},
};

const struct setting_level *setting_level_at(size_t n)
{
    return n < COUNT_OF(setting_levels) ? &setting_levels[n] : NULL;
}

/* Completes the sentence with the nodes that lack the level. NULL if there are none. */
static char *level_name_nodes(const struct statedb_view *view, uint32_t level,
                              struct strbuf *sentence, struct arena *arena)
{
    size_t count = 0;

    READ_EACH (read_node_table, it, view, NULL)
        if (!it.row->is_removed && it.row->epoch > 0 && it.row->level < level)
            strbuf_printf(sentence, "%s %s",
                          count++ ? "," : " until the upgrade is finished on", it.row->name);
    return count ? arena_text(arena, strbuf_span(sentence)) : NULL;
}

char *setting_level_explain(const struct statedb_view *view, const char *name,
                            const char *value, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const struct setting_level *row = NULL;

    for (size_t n = 0; (row = setting_level_at(n)) && strcmp(row->name, name) != 0;)
        n++;
    if (!row || strcmp(value, row->idle_value) == 0)
        return NULL;
    strbuf_printf(&text, "%s has no effect", name);
    return level_name_nodes(view, row->level, &text, arena);
}

char *setting_level_explain_default(const struct statedb_view *view, const char *name,
                                    struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const struct setting_history *history = setting_history_find(name);

    if (!history)
        return NULL;
    strbuf_printf(&text, "%s has its former default, %s,", name, history->former);
    return level_name_nodes(view, LEVEL_SAFE_DEFAULTS, &text, arena);
}

char *setting_level_explain_stored(const struct statedb_view *view, const char *name,
                                   struct arena *arena)
{
    READ_OWNED Store__SettingRow *row = NULL;

    return read_setting(view, name, &row) == 1
               ? setting_level_explain(view, name, row->value, arena)
               : NULL;
}
