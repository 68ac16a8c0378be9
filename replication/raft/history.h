/* SPDX-License-Identifier: Apache-2.0 */
/* Compares two members' logs before any Raft message passes between them.
 *
 * Every message reports its sender's last committed entry and the end of its log, each with its
 * generation (generations.h). It also has the sender's verdict on the last report of the
 * recipient, and that report's stamp. A message passes only if both verdicts allow it.
 *
 * A machine that was set back with its memory goes on in its generation. Its verdicts then have
 * an outdated stamp, so it must compare again. A pair's only voter can commit meanwhile, so a
 * pair also compares a digest of the last entry.
 *
 * A copy from before command level 5 has no generations. It cannot get them without the other
 * members, so it lacks every entry that has one.
 *
 * Pure; plain data. */
#pragma once

#include <stdint.h>

#include "replication/raft/generations.h"

/* The sender's part in a cluster of two members. The numbers are those of raft.proto. */
enum history_role {
    HISTORY_NO_PAIR,
    HISTORY_VOTER,
    HISTORY_OFFERED, /* a voter with the mark of a handover (pair.h) */
    HISTORY_STANDBY,
    HISTORY_ONLY_VOTER,
    HISTORY_SINGLE, /* the only member, and so in no pair */
};

/* What a node says of itself after reading another's report. The same numbers. */
enum history_verdict {
    HISTORY_NONE,
    HISTORY_AGREES,   /* as far as it can tell, one history contains the other */
    HISTORY_LAGS,     /* the same, and its log lacks the other's committed entries */
    HISTORY_SET_BACK, /* the other has seen it with more (positions.h): it must join again */
    HISTORY_BEHIND,   /* it was set back, and only its partner's takeover gives a quorum */
    HISTORY_DIVERGED,
};

/* History in raft.proto. */
struct history_report {
    uint64_t stamp; /* a random number of the sender's process, plus its clock; 0: no report */
    uint64_t commit_index, commit_generation; /* generation 0: the log has no identity yet */
    uint64_t last_index, last_term, last_generation;
    uint32_t last_digest; /* 0: not stated */
    enum history_role role;
    uint64_t heard; /* the stamp of the report that the verdict is about */
    enum history_verdict verdict;
    uint64_t members_term; /* not sent: of the last applied membership change; 0: not known */
    uint64_t early_index;  /* not sent: an applied entry before command level 5; 0: not known */
};

/* What is known of one member in this process. */
struct history_member {
    struct history_report report; /* its last */
    enum history_verdict verdict; /* on that report */
    uint64_t heard;               /* the highest own stamp that it has returned */
    uint64_t boot_id;             /* of the process that sent it */
    uint64_t diverged_ms;         /* when either verdict last said so; 0: never */
};

/* Whether the first log is more up to date (Raft paper, section 5.4.1). */
bool history_is_ahead(const struct history_report *a, const struct history_report *b);

/* Whether the log has generations. */
bool history_has_identity(const struct history_report *report);

/* Whether both are in a pair whose log has an identity. */
bool history_is_pair(const struct history_report *a, const struct history_report *b);

/* Whether only the sender votes in a log that has an identity. No other node then depends on
 * what it has promised. */
bool history_votes_alone(const struct history_report *report);

/* This node's verdict, which is never HISTORY_LAGS.
 * digest: of the own entry at theirs->last_index; 0: not known.
 * is_marked: the sender has seen this node with more than it has. */
enum history_verdict history_compare(const struct generations *g,
                                     const struct history_report *own,
                                     const struct history_report *theirs, uint32_t digest,
                                     bool is_marked);

/* Whether the member's last verdict is about this process, and no step back. first, now: the
 * range of this process's stamps. */
bool history_take_verdict(struct history_member *member, uint64_t first, uint64_t now);
