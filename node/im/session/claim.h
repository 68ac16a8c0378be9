/* SPDX-License-Identifier: Apache-2.0 */
/* Session claim: a bind or resume request, and the SessionClaim command that decides it. The
 * session is not served until the claim is applied on this node. A claim is a
 * compare-and-set on the session's epoch, so an abandoned claim that commits after a newer one
 * has no effect.
 *
 * Internal to binding.c and resumption.c. Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "node/im/session/session.h"
#include "node/im/session/takeover.h"
#include "node/im/sync/live_receive.h"
#include "replication/raft/proposal.h"
#include "replication/raft/read_index.h"

struct user;

struct session_request {
    struct proposal proposal;
    struct message later;               /* defers the answer until after the current callback */
    SLIST_ENTRY(session_request) entry; /* in the user's list */
    struct im_worker *worker;
    struct user *user; /* NULL when resuming a session that is no longer alive */
    char *user_name;
    struct session *session; /* being resumed here, or bound provisionally */
    char id[SESSION_ID_SIZE];
    char *resource;
    const struct frontend *frontend;
    void *arg;
    session_bound_fn bound;
    session_resumed_fn resumed;
    void (*claimed)(struct session_request *r); /* the claim was answered or abandoned */
    uint32_t client_h;                          /* as sent by the client */
    uint64_t h;                                 /* the full count */
    uint64_t epoch;                             /* expected epoch */
    uint64_t known_epoch; /* resume: the newest that this node knew when the request arrived */
    uint64_t safe;        /* takeover: the mirror's safe count, if it is ahead of the log */
    uint64_t seen_index;  /* bind: newer sessions of the resource are not replaced */
    uint64_t login_index; /* bind: of session_options */
    uint64_t device_password; /* likewise */
    uint64_t failed_h;
    unsigned tries, superseded_count, look_count, read_count, ask_count;
    struct wheel_timer leader_wait; /* ends the wait in degraded mode */
    struct live_receive_barrier
        live_barrier;          /* ensures local state is no older than the request */
    struct takeover_sent sent; /* for a session that another node served */
    struct hashmap copies;     /* of a bind: see abandoned_session_end() */
    int rc;
    enum session_resumed outcome;
    struct wheel_timer retry;
    bool is_cancelled;
    bool is_pair_checked;           /* resume: neither node of a pair has pending stanzas */
    bool is_resumable;              /* bind: from session_set_interests */
    bool may_resend;                /* bind: it follows a refused resumption */
    bool is_claim;                  /* the last proposal was the claim */
    struct read_index_read barrier; /* resume: covers all commits before the request */
};

struct session_request *claim_new(struct im_worker *w, struct span user,
                                  const struct frontend *frontend, void *arg);
void claim_attach_user(struct session_request *r, struct user *u);
void claim_free(struct session_request *r);

/* Answer the request and free it. The first two do so at once, from any context;
 * claim_answer_later() does so after the current callback, with the result stored in r. */
void claim_answer_bind(struct session_request *r, int rc, struct session *s);
void claim_answer_resume(struct session_request *r, enum session_resumed outcome,
                         struct session *s, uint64_t h);
void claim_answer_later(struct session_request *r);

/* Proposes the SessionClaim, then calls claimed(). Retries for a limited time if there is no
 * leader or the outcome is unknown. */
void claim_send(struct session_request *r);
/* Proposes another command for the session, then calls claimed(). */
void claim_propose(struct session_request *r, const Store__Command *command);

/* The session row if the claim succeeded, according to its result or, after an unknown outcome,
 * according to the store. The caller frees it. */
Store__SessionRow *claim_row(struct session_request *r);
