/* SPDX-License-Identifier: Apache-2.0 */
/* The grace period (read_grace.h), and the marks of what has expired (read_expiry.h). */
#pragma once

#include "replication/apply/apply.h"
#include "replication/read/read_expiry.h"

enum {
    APPLY_GRACE_STEP_ARCHIVES = 32, /* per GraceMark */
    APPLY_GRACE_MARKS = 28,         /* per period, while a horizon moves with the time */
    APPLY_GRACE_MARKS_MAX = 64,     /* of a scope; a further one replaces the last */
};

static inline struct read_grace apply_grace(struct apply *a)
{
    const struct read_grace grace = read_grace(a->view);
    (void)apply_checked(a, grace.rc);
    return grace;
}

/* GraceMark, GraceEnd and ArchivePurge. */
void apply_grace_command(struct apply *a, const Store__Command *c);

/* Call after a setting has changed. former: apply_grace() before that. */
void apply_grace_setting_changed(struct apply *a, const char *name, struct read_grace former);

/* Asks for a round at once, because a policy has changed. */
void apply_grace_changed(struct apply *a);

/* Takes the archive of an existing user or room out of the general trim, so that a whole period
 * passes before any of it is erased. It writes the CountersRow or the RoomRow. */
void apply_grace_separate(struct apply *a, struct span owner);

/* Move or delete the marks of an archive whose address is given up. */
void apply_grace_rename(struct apply *a, struct span from, struct span to);
void apply_grace_forget(struct apply *a, struct span owner);

/* Hides the older messages of an existing archive, until the grace period ends and they are
 * erased. */
void apply_grace_hide(struct apply *a, struct span owner, uint64_t before_us);

/* Call when an archive has no message left that is older than before_us. */
void apply_grace_trimmed(struct apply *a, struct span owner, uint64_t before_us);

/* For the row of an audit record whose expires_us has passed. Returns false if
 * the record is to be erased. Otherwise sets the row's expires_us and hidden_us. */
bool apply_grace_keeps_audit(struct apply *a, Store__ObjectRow *row);
