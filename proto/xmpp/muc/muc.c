/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/muc/muc.h"

#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

static const char *const muc_affiliation_names[] = {
    [MUC_OUTCAST] = "outcast", [MUC_NONE] = "none",   [MUC_MEMBER] = "member",
    [MUC_ADMIN] = "admin",     [MUC_OWNER] = "owner",
};

static const char *const muc_role_names[] = {
    [MUC_OUTSIDE] = "none",
    [MUC_VISITOR] = "visitor",
    [MUC_PARTICIPANT] = "participant",
    [MUC_MODERATOR] = "moderator",
};

/* In order of enum muc_status. */
static const char *const muc_status_codes[] = {"100", "101", "102", "103", "104", "110", "170",
                                               "171", "172", "173", "201", "210", "301", "303",
                                               "307", "321", "322", "332", "333"};
enum { MUC_STATUSES = COUNT_OF(muc_status_codes) };
static_assert(MUC_STATUS_FAULT == 1 << (MUC_STATUSES - 1), "every status has a code");

const char *muc_affiliation_name(enum muc_affiliation affiliation)
{
    return muc_affiliation_names[affiliation];
}

const char *muc_role_name(enum muc_role role)
{
    return muc_role_names[role];
}

bool muc_affiliation_parse(struct span name, enum muc_affiliation *ret_affiliation)
{
    const unsigned word = dataform_choice(name, muc_affiliation_names, MUC_AFFILIATIONS);
    if (word == MUC_AFFILIATIONS)
        return false;
    *ret_affiliation = (enum muc_affiliation)word;
    return true;
}

bool muc_role_parse(struct span name, enum muc_role *ret_role)
{
    const unsigned word = dataform_choice(name, muc_role_names, MUC_ROLES);
    if (word == MUC_ROLES)
        return false;
    *ret_role = (enum muc_role)word;
    return true;
}

void muc_add_status(struct arena *arena, struct xml_node *x, unsigned status)
{
    for (unsigned i = 0; i < MUC_STATUSES; i++)
        if (status & 1U << i)
            xml_node_set(arena, xml_node_add_new(arena, x, "status", XMPP_NS_MUC_USER), "code",
                         span_text(muc_status_codes[i]));
}

struct span muc_reason(const struct xml_node *parent, struct arena *arena)
{
    const struct xml_node *reason = xml_node_child(parent, "reason", NULL);
    return reason ? xml_node_text(reason, arena) : SPAN_NONE;
}

void muc_add_reason(struct arena *arena, struct xml_node *parent, struct span reason)
{
    if (reason.size)
        xml_node_add_leaf(arena, parent, "reason", reason);
}
