/* SPDX-License-Identifier: Apache-2.0 */
/* Private to replicator*.c. */
#pragma once

#include "replication/commit_batch.h"
#include "replication/raft/positions.h"
#include "replication/raft/proposal_dedupe.h"
#include "replication/raft/proposer.h"
#include "replication/raft/read_index.h"
#include "replication/raft/round_trip.h"
#include "replication/raft/running_time.h"
#include "replication/raft/trusted_time.h"
#include "replication/replicator.h"

/* replicator_install.c */
enum install_stage { INSTALL_NONE, INSTALL_READY, INSTALL_LOGGING, INSTALL_LOGGED };

struct replicator_install {
    enum install_stage stage;
    struct statedb_disk *base;
    Store__Checkpoint *about;
    uint64_t generation; /* of the log that starts after the snapshot */
};

/* replicator_repair.c */
struct replicator_repair {
    uint64_t source;      /* the member to fetch from; 0: none */
    bool is_blocked;      /* applying cannot go on with this state */
    bool is_staged;       /* the new state waits for the log to reach it */
    bool is_log_behind;   /* the leader has compacted entries that this log lacks */
    uint64_t since_ms;    /* when it was blocked, or last had a source */
    uint64_t handover_ms; /* next attempt to transfer leadership */
};

/* replicator_log.c */
struct replicator_unwritten {
    struct log_writer_request *request; /* deferred entries; NULL: none */
    size_t count, size;
    uint64_t due_ms, eager_until_ms;
    bool is_flush_wanted;
    uint64_t generation;   /* of the log */
    uint64_t positions_ms; /* when the members' positions were last written or unchanged */
};

/* replicator_progress.c */
struct replicator_progress {
    uint64_t looked_ms, commit, applied;
    uint64_t commit_wait_ms, answer_wait_ms; /* time without a commit; without an answer */
    bool is_stuck;
};

/* replicator_group.c */
struct replicator_group {
    struct strbuf bytes;  /* accepted proposals that are not in the log yet */
    struct span *entries; /* their sizes; pointers are set on append */
    size_t count, capacity;
    uint64_t term;
    uint64_t due_ms; /* they wait no longer for a running commit */
};

/* replicator_time.c */
struct replicator_time {
    struct trusted_time trusted;
    struct running_time running;
    struct round_trip round_trips;
    uint64_t round_trip_ms; /* the longest */
    uint64_t doubt_us;      /* of the TimeRow */
    bool is_recorded;       /* that row exists */
    bool is_redating;       /* it has a period whose dates the next TimeSet moves forward */
    uint64_t due_ms, ask_ms;
    uint64_t leader;  /* at the last update */
    bool was_up;      /* the same */
    bool is_decided;  /* most clocks have been heard since the start, or waited for */
    uint64_t wait_ms; /* until then; 0: the wait has not begun */
    uint64_t transfer_ms;
    bool is_confirming; /* an operator has confirmed the clock since the last update */
    /* The end of the leader's own log, which may not be applied yet. */
    struct replicator_time_end {
        uint64_t term, stamp_us, doubt_us;
        int64_t offset_us;         /* of the time that stamped it; 0: another leader did */
        uint64_t running_due_us;   /* monotonic time of the next record of the running time */
        int64_t running_offset_us; /* offset_us at the last one */
        bool is_recorded;
        bool is_held; /* at stamp_us, because the log cannot record a guess yet */
    } end;
};

/* replicator_history.c */
struct replicator_history {
    struct generations generations; /* up to the end of the log */
    uint64_t first_stamp;           /* of this process */
    uint64_t digest_index;          /* 0: none is cached */
    uint32_t digest;
};

/* replicator_pair.c */
struct replicator_pair {
    bool is_marked;            /* the log database has RAFTDB_OFFERED */
    bool is_offering;          /* this process */
    uint64_t stopping_boot_id; /* the process whose offer this node has accepted */
    uint64_t outdated;         /* that member, until its next catch-up begins */
    bool is_behind;            /* its last verdict was HISTORY_BEHIND */
    uint64_t ahead_index;      /* the log's end when the partner said that; or 0 */
    uint64_t change_index;     /* its last configuration as a pair's leader or a sole voter */
    /* The messages that wait for a sync, each after the be64 index and the be32 size. */
    struct strbuf held;
    uint64_t held_to, held_term;
};

struct raft_rpc_clock;

struct replicator {
    const struct replica_config *config;
    struct replicator_io io;
    struct raftdb *raftdb;
    struct statedb *statedb;
    struct replicator_shared *shared;
    struct consensus *consensus;

    struct commit_batch run;
    uint64_t apply_to, first_index;
    uint64_t pinned_index; /* UINT64_MAX: none */
    struct replicator_install install;
    struct replicator_repair repair;
    struct replicator_pair pair;
    struct replicator_history history;
    struct replicator_unwritten unwritten;

    struct replicator_progress progress;
    struct positions positions;
    uint64_t spread_ms; /* when they were last sent to the members that get nothing else */

    struct proposer own;
    struct proposal_dedupe filter;
    struct replicator_group group;
    struct replicator_time time;
    struct read_index reads;
    uint64_t boot_id;     /* of this incarnation; NodeUp stores it in the state */
    bool is_up;           /* the state has this boot_id */
    bool has_floor;       /* the state has reached LEVEL_FLOOR, which it never leaves */
    uint64_t up_asked_ms; /* when NodeUp was last proposed */

    uint64_t sent_leader, sent_term; /* the leader that was sent everything in flight */
    bool is_sent_taken;              /* it had committed an entry of its term by then */
    uint64_t moved_ms;               /* when a proposal was last resent or answered */
    uint64_t timeout_ms;             /* resend timeout */
    uint64_t submit_by_ms;           /* all waiting proposals may wait until then */
    uint64_t leader_seen_ms;         /* last time that a leader was known */
    uint64_t asked_leader, asked_ms; /* node and time of the last ReadIndex request */

    uint64_t wake_ms, close_by_ms;
    bool is_turn_asked;
    bool is_open; /* startup is over: failures are events, not return codes */
    bool is_failed, is_closing, is_closed;
    struct strbuf wire; /* the outgoing message */
    struct arena arena; /* the incoming message */
};

/* ---- replicator.c ----------------------------------------------------------------------- */

/* Stops the store at the first write error; nothing more is acknowledged. */
void replicator_fail(struct replicator *r, int rc, const char *why);
/* After an error of the state database: halts applying if a repair may help, else fails. */
void replicator_fail_state(struct replicator *r, int rc, const char *what);
/* Passes one event to the core and executes its update. Returns the result of
 * consensus_step(). */
int replicator_step(struct replicator *r, const struct consensus_event *event);
void replicator_carry_out(struct replicator *r, const struct consensus_update *u);
void replicator_answer_all(struct replicator *r, struct proposal_queue *q, int rc);
/* See applier_concerns_cluster(). */
bool replicator_concerns_cluster(struct replicator *r, const struct proposal *p);

/* Schedules replicator_turn() after a change. */
static inline void replicator_ask_turn(struct replicator *r)
{
    if (!r->is_turn_asked)
        r->io.turn(r->io.arg);
    r->is_turn_asked = true;
}

/* ---- replicator_boot.c: starting the core ------------------------------------------------ */

/* Starts from the disk, or bootstraps a cluster. On failure a sentence is added to why. */
int replicator_boot(struct replicator *r, struct strbuf *why);
/* Writes the first entry to an empty log and restarts the core with it. */
int replicator_boot_found(struct replicator *r, struct strbuf *why);
/* The same, starting after an existing state; takes ownership of base. */
int replicator_boot_behind(struct replicator *r, const Store__Checkpoint *about,
                           struct statedb_disk *base, struct strbuf *why);

/* ---- replicator_log.c: writing entries to disk ------------------------------------------- */

/* Writes the update's entries, now or later. */
void replicator_log_append(struct replicator *r, const struct consensus_update *u);
/* Writes the deferred entries now. */
void replicator_log_write(struct replicator *r);
/* The highest index that may be applied now. */
uint64_t replicator_log_apply_to(const struct replicator *r);
/* Whether applied entries are not on disk yet. */
bool replicator_log_is_behind(const struct replicator *r);
/* Call after applying: writes the entries that are due, and allows or forbids state flushes. */
void replicator_log_turn(struct replicator *r);
uint64_t replicator_log_wake_ms(const struct replicator *r);

/* ---- replicator_submit.c: submitting proposals ------------------------------------------- */

/* Sends proposals to the local core or the leader; refuses those that waited too long. */
void replicator_submit_turn(struct replicator *r);
/* Next deadline of replicator_submit_turn(); UINT64_MAX: none. */
uint64_t replicator_submit_wake_ms(const struct replicator *r);
/* Whether this node is a leader that accepts proposals. */
bool replicator_submit_can_take(const struct replicator *r);
/* Accepts another node's proposals for the log, if this node is the leader. */
void replicator_submit_take(struct replicator *r, uint64_t from, const struct span *entries,
                            size_t count);
/* Records that some of our proposals were answered, which restarts the resend timeout. */
void replicator_submit_moved(struct replicator *r);
/* After applying entries: checks whether this node is now up. */
void replicator_submit_look_up(struct replicator *r);

/* ---- replicator_progress.c: a leader that cannot commit --------------------------------- */

/* Updates progress.is_stuck; returns whether it has changed. */
bool replicator_progress_turn(struct replicator *r);

/* ---- replicator_group.c: group commit on the leader ------------------------------------- */

/* Copies an entry for the log. */
void replicator_group_add(struct replicator *r, struct span entry);
/* Appends the added entries when they are due. */
void replicator_group_turn(struct replicator *r);
uint64_t replicator_group_wake_ms(const struct replicator *r);
void replicator_group_done(struct replicator *r);

/* ---- replicator_time.c: the trusted time, and the timestamps of entries ------------------ */

/* Decides the time at the start, without sending anything. */
void replicator_time_open(struct replicator *r);
/* Updates the time when that is due. True if the leader must now call the next two. */
bool replicator_time_turn(struct replicator *r, bool is_leading);
/* Returns a consensus block with a TimeSet `entry`, or NULL if none is due. The caller stores
 * `next` as the log's end once the entry is appended. */
char *replicator_time_record(struct replicator *r, struct span *entry,
                             struct replicator_time_end *next);
/* The voter that should lead because this node's clock is wrong, or 0. */
uint64_t replicator_time_hand_over(struct replicator *r);
uint64_t replicator_time_wake_ms(const struct replicator *r);
void replicator_time_received(struct replicator *r, uint64_t from,
                              const struct raft_rpc_clock *m);
/* Whether the leader must not append yet, because it waits for the other nodes' clocks. */
bool replicator_time_is_awaited(const struct replicator *r);
/* The timestamp for the leader's next entries. */
uint64_t replicator_time_stamp(struct replicator *r);

/* ---- replicator_peer.c: messages, reads ------------------------------------------------- */

void replicator_peer_received(struct replicator *r, uint64_t from, struct span message);
void replicator_peer_read(struct replicator *r, struct read_index_read *read);
/* Sends a formatted message with this node's position, which it adds only for the call. */
void replicator_peer_send_wire(struct replicator *r, uint64_t to, struct strbuf *wire);
void replicator_peer_send(struct replicator *r, const struct consensus_update *u);
/* Requests read indexes, confirms the term if this node is the leader, and answers ready
 * reads. */
void replicator_peer_turn(struct replicator *r);
/* Next retry deadline; UINT64_MAX: none. */
uint64_t replicator_peer_wake_ms(const struct replicator *r);
void replicator_peer_refuse_reads(struct replicator *r, int rc);

/* ---- replicator_history.c: comparing logs (history.h) ------------------------------------ */

/* Reads the generations from the state, and from the entries that are not applied. */
void replicator_history_load(struct replicator *r);
/* Call before an update's messages are sent. */
void replicator_history_update(struct replicator *r, const struct consensus_update *u);
/* Without digest and verdict. */
struct history_report replicator_history_own(const struct replicator *r);
/* member may be NULL. */
struct history_report replicator_history_report(struct replicator *r,
                                                const struct history_member *member);
/* Takes a member's report. Its message may pass after HISTORY_AGREES, and after HISTORY_LAGS,
 * which is about the member. HISTORY_SET_BACK is about this node. ret_own and ret_theirs are
 * for replicator_pair_compared(). */
enum history_verdict replicator_history_received(struct replicator *r,
                                                 struct positions_member *member,
                                                 const struct positions_report *p,
                                                 enum history_verdict *ret_own,
                                                 enum history_verdict *ret_theirs);

/* ---- replicator_pair.c: handover and takeover (pair.h) ----------------------------------- */

/* Call after the core has accepted an event, before its update is executed. */
void replicator_pair_stepped(struct replicator *r, const struct consensus_event *event);
void replicator_pair_turn(struct replicator *r);
/* Takes a message with the entries up to `last`, and returns true, if it must wait for a sync.
 */
bool replicator_pair_hold(struct replicator *r, uint64_t to, uint64_t last,
                          struct span message);
/* Whether the cluster has two members, and only this one votes. */
static inline bool replicator_pair_is_only_voter(const struct replicator *r)
{
    const struct membership *members = consensus_membership(r->consensus);
    return members->count == 2 && membership_voter_count(members) == 1 &&
           membership_is_voter(members, r->config->node_id);
}
enum pair_wait replicator_pair_wait(const struct replicator *r);
/* Acts on the verdicts after a member's report. */
void replicator_pair_compared(struct replicator *r, uint64_t member, enum history_verdict own,
                              enum history_verdict theirs);
/* A member's process offers its vote. */
void replicator_pair_offered(struct replicator *r, uint64_t from, uint64_t boot_id);
/* Whether the member has handed its vote to this node, and has not started again. */
bool replicator_pair_is_stopping(const struct replicator *r, uint64_t member);
/* Whether the message shows that the leader of a pair lacks entries that this node has
 * committed. That leader ran alone on an old copy of its data. For logs without generations. */
bool replicator_pair_is_conflict(const struct replicator *r, const struct consensus_message *m);
/* Whether a takeover has excluded that node. No message may pass either way: with a later
 * position of this node, it would count as diverged. */
bool replicator_pair_is_excluded(const struct replicator *r, uint64_t node);

/* ---- replicator_install.c: snapshot installation --------------------------------------- */

/* The core accepted the snapshot: restarts the log after it. */
void replicator_install_log(struct replicator *r, const struct consensus_update *u);
/* The log's snapshot record for a staged state; borrows about. */
struct log_record_snapshot replicator_install_record(const Store__Checkpoint *about);
void replicator_install_logged(struct replicator *r, uint64_t generation);
void replicator_install_turn(struct replicator *r);
/* While true, the current log has nothing to apply. */
static inline bool replicator_install_is_under_way(const struct replicator *r)
{
    return r->install.stage > INSTALL_READY;
}

/* ---- replicator_repair.c: replacing a damaged state -------------------------------------- */

/* After the core has started. ERR_CORRUPT if there is neither a state nor another member. */
int replicator_repair_start(struct replicator *r, struct strbuf *why);
/* Halts applying until the state is repaired. False, with `why`, if there is no other member.
 */
bool replicator_repair_await(struct replicator *r, const char *what, struct strbuf *why);
bool replicator_repair_is_needed(const struct replicator *r);
/* While true, nothing is applied, flushed, compacted or submitted. */
bool replicator_repair_is_halted(const struct replicator *r);
/* Whether a halted leader must pass `transfer` to the core now. */
bool replicator_repair_hand_over(struct replicator *r, struct consensus_event *transfer);
/* Whether the node has been halted for so long that it refuses requests. */
bool replicator_repair_is_overdue(const struct replicator *r);

/* ---- replicator_compact.c: flushes and compaction ---------------------------------------- */

void replicator_compact_turn(struct replicator *r);
void replicator_compact_compact(struct replicator *r);
/* Whether flushes have fallen behind, so that applying must pause. */
bool replicator_compact_is_behind(const struct replicator *r);
