/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/lamp_policy.h"

#include "base/sys/failed_read.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_team.h"

bool lamp_policy_approves(const struct statedb_view *view, uint32_t policy, struct span user,
                          struct span subscriber)
{
    CLEANUP(hashmap_done) struct hashmap teams = {0};
    if (policy != CLUSTER_SETTINGS_BLF_TEAM)
        return policy == CLUSTER_SETTINGS_BLF_EVERYONE;
    READ_EACH (read_team_of, it, view, subscriber, NULL)
        (void)hashmap_set(&teams, it.team, &teams);
    READ_EACH (read_team_of, it, view, user, NULL)
        if (hashmap_find(&teams, it.team))
            return true;
    return false;
}

bool lamp_policy_line_blocks(const struct statedb_view *view, struct span user,
                             struct span number, struct span subscriber)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const uint64_t mark = failed_read_mark();
    const struct phone_line_list lines = phone_line_by_user(view, user, &arena);
    for (size_t i = 0; i < lines.count; i++) {
        const Admin__Line *line = lines.at[i];
        const bool is_meant = span_is_none(number) || span_is(number, line->number);
        for (size_t k = 0; is_meant && k < line->n_users; k++)
            if (read_privacy_blocks(view, span_text(line->users[k]), READ_PRIVACY_PRESENCE_OUT,
                                    subscriber) == 1)
                return true;
    }
    return read_privacy_blocks(view, user, READ_PRIVACY_PRESENCE_OUT, subscriber) == 1 ||
           failed_read_since(mark);
}
