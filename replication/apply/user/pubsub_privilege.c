/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/pubsub_privilege.h"

#include "replication/apply/apply.h"

Store__PubsubAffiliation pubsub_privilege_of(const Store__ItemNodeRow *node, struct span user)
{
    for (size_t i = 0; i < node->n_members; i++)
        if (span_is(user, node->members[i]->address))
            return node->members[i]->affiliation;
    return PUBSUB_PRIVILEGE(NONE);
}

size_t pubsub_privilege_subscriptions(const Store__ItemNodeRow *node, struct span user)
{
    size_t count = 0;

    for (size_t i = 0; i < node->options->n_subscribers; i++)
        count += span_equal(address_bare_of(span_text(node->options->subscribers[i])), user);
    return count;
}

enum refusal pubsub_privilege_read_refusal(const Store__ItemNodeRow *node, struct span user)
{
    const Store__PubsubAffiliation affiliation = pubsub_privilege_of(node, user);

    if (affiliation >= PUBSUB_PRIVILEGE(MEMBER))
        return REFUSAL_NONE;
    if (affiliation != PUBSUB_PRIVILEGE(NONE))
        return REFUSAL_FORBIDDEN;
    return node->options->access == STORE__ITEM_ACCESS__ACCESS_OPEN ? REFUSAL_NONE
                                                                    : REFUSAL_CLOSED_NODE;
}

bool pubsub_privilege_may_publish(const Store__ItemNodeRow *node, struct span user)
{
    const Store__PubsubAffiliation affiliation = pubsub_privilege_of(node, user);

    if (affiliation != PUBSUB_PRIVILEGE(NONE) && affiliation != PUBSUB_PRIVILEGE(MEMBER))
        return affiliation != PUBSUB_PRIVILEGE(OUTCAST);
    return node->publish_model == STORE__PUBSUB_PUBLISH_MODEL__PUBLISH_OPEN ||
           (node->publish_model == STORE__PUBSUB_PUBLISH_MODEL__PUBLISH_SUBSCRIBERS &&
            pubsub_privilege_subscriptions(node, user) > 0);
}
