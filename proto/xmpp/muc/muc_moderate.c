/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/muc/muc_moderate.h"

#include "base/util/err.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"
#include "proto/xmpp/muc/muc.h"
#include "proto/xmpp/muc/muc_presence.h"

int muc_moderate_parse(const struct xml_node *payload, struct arena *arena,
                       struct muc_moderate *ret_moderate)
{
    const struct span id = xml_node_attr(payload, "id");

    if (!xml_node_is(payload, "moderate", XMPP_NS_MODERATE) || id.size == 0 ||
        !xml_node_child(payload, "retract", XMPP_NS_RETRACT))
        return ERR_PROTOCOL;
    *ret_moderate = (struct muc_moderate){.id = id, .reason = muc_reason(payload, arena)};
    return 0;
}

/* Adds `<moderated/>` and the reason to a retraction or tombstone element. */
static void muc_moderate_fill(struct arena *arena, struct xml_node *n,
                              const struct muc_moderate *moderate,
                              const struct muc_moderate_by *by)
{
    struct xml_node *moderated = xml_node_add_new(arena, n, "moderated", XMPP_NS_MODERATE);

    xml_node_set(arena, moderated, "by", by->address);
    if (by->occupant_id.size)
        muc_presence_add_id(arena, moderated, by->occupant_id);
    muc_add_reason(arena, n, moderate->reason);
}

void muc_moderate_add(struct arena *arena, struct xml_node *message,
                      const struct muc_moderate *moderate, const struct muc_moderate_by *by)
{
    struct xml_node *retract = xml_node_add_new(arena, message, "retract", XMPP_NS_RETRACT);

    xml_node_set(arena, retract, "id", moderate->id);
    muc_moderate_fill(arena, retract, moderate, by);
}

void muc_moderate_add_tombstone(struct arena *arena, struct xml_node *message,
                                const struct muc_moderate *moderate,
                                const struct muc_moderate_by *by, uint64_t stamp_us)
{
    struct xml_node *gone = xml_node_add_new(arena, message, "retracted", XMPP_NS_RETRACT);
    char stamp[XMPP_TIME_SIZE];

    xmpp_time_format(stamp_us, stamp);
    xml_node_set_copy(arena, gone, "stamp", span_text(stamp));
    muc_moderate_fill(arena, gone, moderate, by);
}
