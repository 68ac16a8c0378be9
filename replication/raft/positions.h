/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a member whose log was set back, for example to an old copy of its data directory. Raft
 * assumes that a member never forgets a term or a synced entry, and libraft does not notice.
 *
 * Every message carries two marks of its sender: where its log stood at the start of its
 * process, and where it stands now. It also carries the highest mark that the sender has seen
 * of the recipient. A recipient that is behind that mark must not process the message, or any
 * other. So it neither votes for nor acknowledges to a member that knows better.
 *
 * Pure; plain data, zeroed is ready. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "replication/raft/history.h"
#include "replication/raft/membership.h"

/* A member's term and log never fall below its marks. */
struct positions_mark {
    uint64_t boot_id; /* of the process that reported it; 0: no mark */
    uint64_t term, index;
};

/* Position in raft.proto. */
struct positions_report {
    struct positions_mark start, now, yours;
    uint64_t acknowledged;
    bool offers_vote;
    struct history_report history;
};

struct positions_member {
    uint64_t id;
    struct positions_mark highest;
    uint64_t sent_ms; /* of our last report to it */
    struct history_member history;
};

struct positions {
    struct positions_mark start; /* this node's; index: the end of its log */
    struct positions_member members[MEMBERSHIP_MAX];
    size_t count;
    uint64_t committed; /* the highest commit index that this node has known */
    bool is_changed;    /* since positions_save() */
};

/* Finds or adds a member. If there is no room, it replaces one that is not in `current`; NULL
 * if it is not in there itself. */
struct positions_member *positions_member(struct positions *p, uint64_t id,
                                          const struct membership *current);

/* Whether a report shows that this node was set back. term, last_index: as they are now. */
bool positions_is_behind(const struct positions *p, const struct positions_report *report,
                         uint64_t term, uint64_t last_index);

/* Records a member's report. Returns false if the member was set back. */
bool positions_take(struct positions *p, struct positions_member *member,
                    const struct positions_report *report);

/* Lowers the mark of a member that was set back, when nothing depends on what it has lost. */
void positions_forgive(struct positions *p, struct positions_member *member,
                       const struct positions_report *report);

/* The stored form: be64 id, boot id, term and index of each member; then be64 `committed`. */
void positions_save(struct positions *p, struct strbuf *out);
void positions_load(struct positions *p, struct span bytes);
