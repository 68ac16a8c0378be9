/* SPDX-License-Identifier: Apache-2.0 */
/* What the administration asks of the running node. The node fills one struct of these
 * (node/presence_node.c); admin/ calls them and knows nothing of who answers.
 *
 * A question about live sessions is a message that comes back: the node passes it from
 * worker to worker (each adds what it has), then calls admin_hooks_answer() on any thread,
 * exactly once. Nothing is locked, and no worker waits. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/loop.h"
#include "base/mailbox.h"
#include "base/span.h"
#include "base/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct arena;
struct statedb_view;

enum {
    ADMIN_HOOKS_ID_SIZE = 16,        /* bytes of a session id */
    ADMIN_HOOKS_SESSIONS_MAX = 2000, /* rows of one answer: < 1 MiB */
    ADMIN_HOOKS_CHECKS_MAX = 32
};

/* One live session, as its worker sees it: of one that another node serves the connection is
 * not known. Texts of a question are borrowed until its answer; admin_hooks_add() copies what
 * it is given. */
struct admin_hooks_session {
    uint8_t id[ADMIN_HOOKS_ID_SIZE];
    char *user; /* bare address */
    char *resource;
    char *protocol; /* "xmpp" */
    char *address;  /* of the client, "192.0.2.1:50000"; "" while it is away */
    char *tls;      /* "TLSv1.3", or "" */
    char *show;     /* "available", "away", …, "" before the first presence */
    int priority;
    uint64_t node_id;  /* that serves it */
    uint64_t since_us; /* sign-in, wall clock */
    uint64_t unacked_count;
    bool is_online; /* false: its client is away and may resume */
};

enum admin_hooks_verb {
    ADMIN_HOOKS_LIST,   /* add a row for each session that matches */
    ADMIN_HOOKS_END,    /* end each: the client may sign in again; count it */
    ADMIN_HOOKS_REVOKE, /* end each with not-authorized; count it */
    ADMIN_HOOKS_COUNT,  /* count the users that match */
};

struct admin_hooks_ask {
    struct message message; /* the callee's to travel with */
    unsigned worker_index;  /* the callee's: which worker has it */
    struct loop *home;      /* where the answer goes */
    enum admin_hooks_verb verb;
    const char *user;     /* bare address; NULL: everybody's */
    const char *resource; /* NULL: any */
    size_t rows_max;
    struct admin_hooks_session *rows; /* filled by admin_hooks_add() */
    size_t row_count, row_capacity;
    bool has_more; /* rows_max was reached */
    uint64_t ended_count;
    uint64_t online_count, active_count; /* users; active: a client of theirs is available */
    int rc;                              /* 0, or why nobody could be asked */
    void (*answered)(struct admin_hooks_ask *ask, void *owner); /* on home */
};

/* Whether a session is meant by the question. */
bool admin_hooks_matches(const struct admin_hooks_ask *ask, const char *user,
                         const char *resource);

/* Adds a copy of a row; false when rows_max was reached before. */
bool admin_hooks_add(struct admin_hooks_ask *ask, const struct admin_hooks_session *row);

/* Hands the question back to who asked. Any thread. */
void admin_hooks_answer(struct admin_hooks_ask *ask);

/* Frees the rows; for who asked. */
void admin_hooks_ask_done(struct admin_hooks_ask *ask);

/* One line of /readyz and of `presencectl check`. */
struct admin_hooks_check {
    const char *name; /* stable word: "workers", "listeners" */
    bool is_ok;
    char text[160]; /* what was seen */
};

/* What the nodes remember of their decisions about messages of a user (node/im/trace.h). */
enum {
    ADMIN_HOOKS_STEPS_MAX = 500,
    ADMIN_HOOKS_ADDRESS_SIZE = 96,
    ADMIN_HOOKS_RESOURCE_SIZE = 48,
};
struct admin_hooks_step {
    uint64_t time_us, node_id;
    uint64_t index;   /* of a stored message; or 0 */
    const char *what; /* static: a sentence */
    char from[ADMIN_HOOKS_ADDRESS_SIZE], to[ADMIN_HOOKS_ADDRESS_SIZE];
    char resource[ADMIN_HOOKS_RESOURCE_SIZE]; /* or "" */
};
struct admin_hooks_trace {
    struct message message; /* the callee's to travel with */
    struct loop *home;      /* where the answer goes */
    const char *user;       /* bare address; borrowed until the answer */
    struct admin_hooks_step steps[ADMIN_HOOKS_STEPS_MAX]; /* in no order */
    size_t step_count;
    size_t silent_count;                                          /* nodes that said nothing */
    void (*answered)(struct admin_hooks_trace *ask, void *owner); /* on home */
};
/* Hands the question back to who asked. Any thread. */
void admin_hooks_trace_answer(struct admin_hooks_trace *ask);

/* Portable data of a user (XEP-0227), out and in: node/xmpp/portable_out.h, portable_in.h. */
struct admin_hooks_piece {
    struct span user, cursor;
    bool is_archive_only;
    struct strbuf xml, next; /* filled; of who asks */
};
struct admin_hooks_restore {
    struct arena *arena;
    const char *user;
    struct span xml;
    Store__Command **commands; /* filled, in the arena */
    size_t command_count;
    const char **refused; /* the same: what cannot be taken, and why */
    size_t refused_count;
};

/* Must not block. Any may be NULL: the node has no such thing. On the admin loop, but
 * session_count() and checks() on the cluster's too. */
struct admin_hooks {
    void *arg;
    /* Takes the question and returns 0, or a negative error: it is not taken. */
    int (*ask)(struct admin_hooks_ask *ask, void *arg);
    /* Live sessions of this node; of these, *ret_clients have a client just now. */
    uint64_t (*session_count)(uint64_t *ret_clients, void *arg);
    /* Fills at most max rows; returns how many. Ready means: all ok. */
    size_t (*checks)(struct admin_hooks_check *rows, size_t max, void *arg);
    /* The default listeners that could not be opened, as a sentence; "" if there are none. */
    const char *(*listener_warning)(void *arg);
    /* 0, or a negative error. */
    int (*write_piece)(struct admin_hooks_piece *piece, const struct statedb_view *view);
    int (*read_piece)(struct admin_hooks_restore *piece);
    /* Takes the question and returns 0, or a negative error: it is not taken. */
    int (*trace)(struct admin_hooks_trace *ask, void *arg);
    /* `cluster init` is applied: the node serves this domain from now on. */
    void (*cluster_initialised)(const char *domain, void *arg);
};
