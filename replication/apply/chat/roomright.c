/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/roomright.h"

enum { ROOMRIGHT_AFFILIATIONS = ROOMRIGHT_OWNER + 1 };

Store__RoomRole roomright_role(Store__RoomAffiliation affiliation,
                               const Store__RoomConfig *config)
{
    /* XEP-0045, 5.1.2: without and with moderation */
    static const Store__RoomRole roles[ROOMRIGHT_AFFILIATIONS][2] = {
        [ROOMRIGHT_NONE] = {ROOMRIGHT_PARTICIPANT, ROOMRIGHT_VISITOR},
        [ROOMRIGHT_OUTCAST] = {ROOMRIGHT_OUTSIDE, ROOMRIGHT_OUTSIDE},
        [ROOMRIGHT_MEMBER] = {ROOMRIGHT_PARTICIPANT, ROOMRIGHT_PARTICIPANT},
        [ROOMRIGHT_ADMIN] = {ROOMRIGHT_MODERATOR, ROOMRIGHT_MODERATOR},
        [ROOMRIGHT_OWNER] = {ROOMRIGHT_MODERATOR, ROOMRIGHT_MODERATOR},
    };

    if (affiliation == ROOMRIGHT_NONE && config->is_members_only)
        return ROOMRIGHT_OUTSIDE;
    return roles[affiliation][config->is_moderated];
}

Store__RoomRole roomright_role_after(struct roomright former,
                                     Store__RoomAffiliation affiliation,
                                     const Store__RoomConfig *config)
{
    const Store__RoomRole role = roomright_role(affiliation, config);
    const bool is_rise = affiliation > former.affiliation;

    if (role == ROOMRIGHT_OUTSIDE)
        return ROOMRIGHT_OUTSIDE;
    return is_rise == (role > former.role) ? role : former.role;
}

bool roomright_may_affiliate(struct roomright by, Store__RoomAffiliation from,
                             Store__RoomAffiliation to)
{
    /* 9 and 10: admins decide about members and outcasts, owners about all. */
    return by.affiliation == ROOMRIGHT_OWNER ||
           (by.affiliation == ROOMRIGHT_ADMIN && from < ROOMRIGHT_ADMIN &&
            to < ROOMRIGHT_ADMIN);
}

bool roomright_may_set_role(struct roomright by, struct roomright of, Store__RoomRole role)
{
    /* 8.2: nobody is put out by one of a lower affiliation. */
    if (role == ROOMRIGHT_OUTSIDE)
        return by.role == ROOMRIGHT_MODERATOR && of.affiliation <= by.affiliation;
    /* 8.4 and 9.7: admins and owners keep what comes with their affiliation. */
    if (role < of.role && of.affiliation >= ROOMRIGHT_ADMIN)
        return false;
    /* 9.6 and 9.7: who moderates is the matter of admins. */
    if (role == ROOMRIGHT_MODERATOR || of.role == ROOMRIGHT_MODERATOR)
        return by.affiliation >= ROOMRIGHT_ADMIN;
    return by.role == ROOMRIGHT_MODERATOR &&
           (role > of.role || of.affiliation <= by.affiliation);
}

bool roomright_may_invite(struct roomright by, const Store__RoomConfig *config)
{
    if (!config->is_members_only)
        return by.role != ROOMRIGHT_OUTSIDE;
    return by.affiliation >= (config->is_invite_free ? ROOMRIGHT_MEMBER : ROOMRIGHT_ADMIN);
}

bool roomright_may_set_subject(struct roomright by, const Store__RoomConfig *config)
{
    return by.role >= (config->is_subject_free ? ROOMRIGHT_PARTICIPANT : ROOMRIGHT_MODERATOR);
}

bool roomright_may_whisper(struct roomright by, struct roomright to,
                           const Store__RoomConfig *config)
{
    return !config->is_private_off &&
           (by.role >= config->private_role || to.role == ROOMRIGHT_MODERATOR);
}
