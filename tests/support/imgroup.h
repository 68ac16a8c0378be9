/* SPDX-License-Identifier: Apache-2.0 */
/* The directory group "Red" in an imworld. */
#pragma once

#include "replication/raft/command.h"
#include "tests/support/imworld.h"

enum { IMGROUP_ID = 1, IMGROUP_USERS_MAX = 4 };
enum { IMGROUP_PRESENCE = 1, IMGROUP_OPEN = 2, IMGROUP_SHARED = 4 | IMGROUP_PRESENCE };

static inline void imgroup_commit(struct imworld *w, Store__ContactGroupChange *change)
{
    change->id = IMGROUP_ID;
    imworld_commit(w, STORE_COMMAND(CONTACT_GROUP_CHANGE, contact_group_change, change));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
}

/* joining, leaving: the initials of alice, bob and carol. */
static inline void imgroup_change(struct imworld *w, unsigned flags, const char *joining,
                                  const char *leaving)
{
    static const char *const users[] = {"alice@" IMWORLD_DOMAIN, "bob@" IMWORLD_DOMAIN,
                                        "carol@" IMWORLD_DOMAIN};
    Store__ContactGroupChange change = STORE__CONTACT_GROUP_CHANGE__INIT;
    Store__ContactGroupOptions options = STORE__CONTACT_GROUP_OPTIONS__INIT;
    Store__ContactGroupMember members[IMGROUP_USERS_MAX], *list[IMGROUP_USERS_MAX];
    char *gone[IMGROUP_USERS_MAX];
    options.name = (char *)"Red";
    options.has_presence = (flags & IMGROUP_PRESENCE) != 0;
    options.is_open = (flags & IMGROUP_OPEN) != 0;
    options.is_shared = (flags & IMGROUP_SHARED) == IMGROUP_SHARED;
    for (; *joining; joining++, change.n_joining++) {
        list[change.n_joining] = &members[change.n_joining];
        store__contact_group_member__init(list[change.n_joining]);
        list[change.n_joining]->user = (char *)users[*joining - 'a'];
    }
    for (; *leaving; leaving++)
        gone[change.n_leaving++] = (char *)users[*leaving - 'a'];
    change.options = &options;
    change.joining = list;
    change.leaving = gone;
    imgroup_commit(w, &change);
}

/* The user adds the group to the contact list. */
static inline void imgroup_add(struct imworld *w, const char *user)
{
    Store__RosterSet set = STORE__ROSTER_SET__INIT;
    set.user = (char *)user;
    set.contact_group = IMGROUP_ID;
    imworld_commit(w, STORE_COMMAND(ROSTER_SET, roster_set, &set));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
}
