/* SPDX-License-Identifier: Apache-2.0 */
/* Multi-user chat (XEP-0045): affiliations, roles and status codes. */
#pragma once

#include "proto/xml/xml_node.h"

/* XEP-0045, 5.2: persistent, per bare JID. In order of privilege. */
enum muc_affiliation {
    MUC_OUTCAST,
    MUC_NONE,
    MUC_MEMBER,
    MUC_ADMIN,
    MUC_OWNER,
    MUC_AFFILIATIONS
};

/* XEP-0045, 5.1: per occupant, until it leaves. In order of privilege. */
enum muc_role {
    MUC_OUTSIDE, /* "none" */
    MUC_VISITOR,
    MUC_PARTICIPANT,
    MUC_MODERATOR,
    MUC_ROLES
};

const char *muc_affiliation_name(enum muc_affiliation affiliation);
const char *muc_role_name(enum muc_role role);
/* False for an unknown name. */
bool muc_affiliation_parse(struct span name, enum muc_affiliation *ret_affiliation);
bool muc_role_parse(struct span name, enum muc_role *ret_role);

/* Status codes of a presence or message, as flags (XEP-0045, 15.6.2). */
enum muc_status {
    MUC_STATUS_SHOWS_ADDRESSES = 1 << 0,     /* 100: all occupants see your JID */
    MUC_STATUS_AFFILIATION_CHANGED = 1 << 1, /* 101: of a non-occupant */
    MUC_STATUS_SHOWS_ABSENT = 1 << 2,        /* 102: unavailable members are shown from now */
    MUC_STATUS_HIDES_ABSENT = 1 << 3,        /* 103: they are no longer shown */
    MUC_STATUS_CONFIGURED = 1 << 4,          /* 104: a change unrelated to privacy */
    MUC_STATUS_SELF = 1 << 5,                /* 110: this presence is your own */
    MUC_STATUS_LOGGED = 1 << 6,              /* 170: the room is logged */
    MUC_STATUS_NOT_LOGGED = 1 << 7,          /* 171 */
    MUC_STATUS_NOT_ANONYMOUS = 1 << 8,       /* 172: addresses are shown from now on */
    MUC_STATUS_SEMI_ANONYMOUS = 1 << 9,      /* 173: addresses are shown only to moderators */
    MUC_STATUS_CREATED = 1 << 10,            /* 201: a new room, yours */
    MUC_STATUS_NICK_GIVEN = 1 << 11,         /* 210: the room changed your nick */
    MUC_STATUS_BANNED = 1 << 12,             /* 301 */
    MUC_STATUS_NEW_NICK = 1 << 13,           /* 303 */
    MUC_STATUS_KICKED = 1 << 14,             /* 307 */
    MUC_STATUS_DISMISSED = 1 << 15,          /* 321: removed by an affiliation change */
    MUC_STATUS_MEMBERS_ONLY = 1 << 16,       /* 322: removed: now members-only */
    MUC_STATUS_SHUTDOWN = 1 << 17,           /* 332 */
    MUC_STATUS_FAULT = 1 << 18,              /* 333: removed by a technical error */
};

/* Appends `<status code=''/>` for each flag, in the order of the codes. */
void muc_add_status(struct arena *arena, struct xml_node *x, unsigned status);

/* Get the text of the child `<reason/>` (SPAN_NONE if absent); add one unless it is empty. */
struct span muc_reason(const struct xml_node *parent, struct arena *arena);
void muc_add_reason(struct arena *arena, struct xml_node *parent, struct span reason);
