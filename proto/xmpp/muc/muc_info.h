/* SPDX-License-Identifier: Apache-2.0 */
/* disco#info of the MUC service and its rooms (XEP-0045, 6 and 7.12). */
#pragma once

#include <stdint.h>

#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/muc/muc_config.h"

extern const struct disco_entity muc_info_service;

/* disco#info nodes of a room. */
#define MUC_INFO_NICK_NODE "x-roomuser-item" /* queries the requester's reserved nick */

struct muc_info {
    const struct muc_config *config;
    /* Falls back to the local part, because an empty name crashes Profanity 0.13. */
    struct span name;
    uint64_t occupant_count;
    uint32_t history_max;       /* history messages for a new occupant */
    struct span subject;        /* SPAN_NONE: hidden from the requester */
    char *const *avatar_hashes; /* XEP-0486 */
    size_t avatar_count;
    bool has_decisions; /* the extensions of ROOM_CHANGES_NS */
    bool has_guests;
    bool may_invite_guests; /* the requester; also by an ad-hoc command */
};

/* `<query/>` of disco#info of a room, with the form muc#roominfo. */
struct xml_node *muc_info_room(struct arena *arena, const struct muc_info *info);

/* The answer for MUC_INFO_NICK_NODE; nick SPAN_NONE: none is reserved. */
struct xml_node *muc_info_nick(struct arena *arena, struct span nick);

/* Adds the node, and Cisco's feature of a persistent room, to a room's `<query/>`. */
void muc_info_add_cisco(struct arena *arena, struct xml_node *query, struct span node,
                        const struct muc_config *config);
