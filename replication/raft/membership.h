/* SPDX-License-Identifier: Apache-2.0 */
/* Raft membership as stored in the log (payload of a CHANGE entry).
 *
 * The format is libraft's configuration encoding, adopted as ours: 1 byte format, u64 LE count,
 * then {u64 LE id, NUL-terminated address, 1 byte role} per member, zero padded to 8. libraft
 * does not validate what it decodes, so this module does first. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum { MEMBERSHIP_MAX = 16, MEMBERSHIP_ADDRESS_MAX = 31 };

enum membership_role {
    MEMBERSHIP_STANDBY = 0, /* receives the log, has no vote */
    MEMBERSHIP_VOTER = 1,
    MEMBERSHIP_SPARE = 2, /* receives nothing */
};

struct membership_member {
    uint64_t id;
    char address[MEMBERSHIP_ADDRESS_MAX + 1]; /* the id as text; opaque to the core */
    enum membership_role role;
};

struct membership {
    struct membership_member members[MEMBERSHIP_MAX];
    size_t count;
};

/* Returns 0, or ERR_PROTOCOL for bytes that are not a membership, ERR_TOO_BIG for one of
 * more than MEMBERSHIP_MAX members or longer addresses. */
int membership_parse(struct span bytes, struct membership *ret_membership);
void membership_format(const struct membership *m, struct strbuf *out);

const struct membership_member *membership_find(const struct membership *m, uint64_t id);
size_t membership_voter_count(const struct membership *m);

static inline bool membership_is_voter(const struct membership *m, uint64_t id)
{
    const struct membership_member *member = membership_find(m, id);
    return member && member->role == MEMBERSHIP_VOTER;
}

/* Sets a member's role, adding the member if need be. ERR_FULL when there is no room. */
int membership_set(struct membership *m, uint64_t id, enum membership_role role);
/* ERR_NOT_FOUND if it is not a member. */
int membership_remove(struct membership *m, uint64_t id);

/* Whether exactly one member was added, removed or given another role, with the order of the
 * others unchanged. Only such a step guarantees overlapping majorities (Raft dissertation,
 * 4.1). */
bool membership_is_one_step(const struct membership *from, const struct membership *to);
