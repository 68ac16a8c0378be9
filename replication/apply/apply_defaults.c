/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_defaults.h"

#include "proto/config/setting_history.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/apply_setting.h"
#include "replication/apply/chat/apply_file.h"
#include "replication/apply/peer/apply_peer.h"
#include "replication/raft/level.h"
#include "replication/read/read_defaults.h"

static bool defaults_is_set(struct apply *a, const char *name)
{
    keyspace_text(&a->key, a->group, span_text(name));
    return apply_has(a, KEYSPACE_SETTINGS);
}

static void defaults_set(struct apply *a, const char *name, const char *value)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;

    set.name = UNCONST(name);
    set.value = UNCONST(value);
    apply_setting_set(a, &set);
}

/* The log index from which files go with their messages. */
static uint64_t defaults_follow_index(struct apply *a)
{
    keyspace_text(&a->key, a->group, SPAN("upload.follow_message"));
    const Store__SettingRow *row = APPLY_GET(a, KEYSPACE_SETTINGS, store__setting_row);

    return row && strcmp(row->value, "true") == 0 ? row->index : a->index;
}

void apply_defaults_switch(struct apply *a)
{
    if (!apply_has_level(a, LEVEL_SAFE_DEFAULTS) || defaults_is_set(a, READ_DEFAULTS_MARK))
        return;
    /* A new cluster's first NodeUp precedes its ClusterInit. */
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_ROW);
    const bool is_upgrade = apply_has(a, KEYSPACE_CLUSTER);
    const uint64_t follow_index = defaults_follow_index(a);
    const struct read_grace former_grace = apply_grace(a);

    for (size_t n = 0; setting_history_at(n); n++) {
        const struct setting_history *row = setting_history_at(n);
        const bool is_set = defaults_is_set(a, row->name);
        if (row->change == SETTING_HISTORY_RETIRED && is_set)
            defaults_set(a, row->name, "");
        else if (row->change == SETTING_HISTORY_KEPT && is_upgrade && !is_set)
            defaults_set(a, row->name, row->former);
    }
    defaults_set(a, READ_DEFAULTS_MARK, "true");
    apply_grace_setting_changed(a, READ_GRACE_SETTING, former_grace);
    apply_peer_policy_changed(a); /* directory entries show two of the changed settings */
    if (is_upgrade)
        apply_file_begin_scan(a, follow_index);
}
