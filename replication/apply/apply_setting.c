/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_setting.h"

#include "replication/apply/apply.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/compliance/apply_holds.h"
#include "replication/apply/peer/apply_component.h"
#include "replication/apply/peer/apply_federation.h"
#include "replication/apply/peer/apply_own_entry.h"
#include "replication/apply/peer/apply_peer.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_compliance.h"

enum { SETTING_NAME_MAX = 128, SETTING_VALUE_MAX = 64 * 1024 }; /* bytes */

/* a->key names the setting. */
static bool setting_differs(struct apply *a, const Store__SettingSet *c)
{
    const Store__SettingRow *former = APPLY_GET(a, KEYSPACE_SETTINGS, store__setting_row);

    return strcmp(former ? former->value : "", c->value) != 0;
}

void apply_setting_set(struct apply *a, const Store__SettingSet *c)
{
    const size_t name_size = strlen(c->name);
    if (name_size == 0 || name_size > SETTING_NAME_MAX ||
        strlen(c->value) > SETTING_VALUE_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }

    const bool removes_component =
        !c->value[0] && span_has_prefix(span_text(c->name), SPAN(ROUTING_SETTING));
    const struct span domain =
        removes_component ? span_text(c->name + strlen(ROUTING_SETTING)) : SPAN_NONE;
    if (removes_component) /* while the setting still identifies its occupants */
        apply_federation_drop_component(a, apply_component_queue(domain), true);

    const struct read_grace grace = apply_grace(a);
    Store__SettingRow row = STORE__SETTING_ROW__INIT;
    row.value = c->value;
    row.index = apply_has_level(a, LEVEL_PRECONDITIONS) ? a->index : 0;
    keyspace_text(&a->key, a->group, span_text(c->name));
    const bool changes_entries =
        apply_own_entry_shows_setting(c->name) && setting_differs(a, c);
    if (c->value[0])
        apply_put(a, KEYSPACE_SETTINGS, &row.base);
    else
        apply_delete(a, KEYSPACE_SETTINGS);
    if (removes_component)
        apply_message_taken(a, domain, UINT64_MAX - 1); /* drop the removed component's queue */
    if (strcmp(c->name, READ_COMPLIANCE_SETTING) == 0)
        apply_holds_setting_changed(a);
    apply_grace_setting_changed(a, c->name, grace);
    if (changes_entries)
        apply_peer_policy_changed(a);

    Store__FeedRow feed = STORE__FEED_ROW__INIT;
    feed.kind = STORE__FEED_ROW__KIND__SETTING;
    feed.contact = c->name;
    apply_feed(a, &feed);
}
