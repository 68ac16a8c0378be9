/* SPDX-License-Identifier: Apache-2.0 */
/* Callbacks from the admin layer into the running node. The node provides one struct
 * admin_hooks (node/node_hooks.c), so admin/ does not depend on it.
 *
 * A session query is a message that the node passes from worker to worker, each adding its
 * rows. The node then calls admin_hooks_answer() exactly once, on any thread. There are no
 * locks and no worker blocks. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "base/event/loop.h"
#include "base/event/mailbox.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "cluster/services/grant/grant.h"
#include "presenced/store/v1/store.pb-c.h"

struct admin_migration;
struct arena;
struct calendar_admin_query;
struct ldap_auth;
struct presence_source;
struct pws_admin_query;
struct sip_admin_query;
struct statedb_view;

enum {
    ADMIN_HOOKS_ID_SIZE = 16,        /* bytes of a session id */
    ADMIN_HOOKS_SESSIONS_MAX = 2000, /* rows per answer: < 1 MiB */
    ADMIN_HOOKS_CHECKS_MAX = 32
};

/* One live session as its worker sees it. Connection details are unknown for sessions on other
 * nodes. A query's strings are borrowed until its answer; admin_hooks_add() copies its
 * input. */
struct admin_hooks_session {
    uint8_t id[ADMIN_HOOKS_ID_SIZE];
    char *user; /* bare JID */
    char *resource;
    char *protocol;        /* "xmpp" */
    char *address;         /* of the client, "192.0.2.1:50000"; "" while disconnected */
    char *tls;             /* "TLSv1.3", or "" */
    char *show;            /* "available", "away", …, "" before the first presence */
    const char *transport; /* static: "TCP", "WebSocket", "BOSH"; or NULL */
    int priority;
    uint64_t node_id;  /* the serving node */
    uint64_t since_us; /* login time, wall clock */
    uint64_t unacked_count;
    bool is_online; /* false: disconnected and resumable */
    bool is_stored; /* from the store; a worker's row of the same session replaces it */
    char *key;      /* set by admin_hooks_add(): orders the rows */
};

enum admin_hooks_verb {
    ADMIN_HOOKS_LIST,   /* add a row for each matching session */
    ADMIN_HOOKS_END,    /* end and count each; the client may log in again */
    ADMIN_HOOKS_REVOKE, /* end each with not-authorized, and count it */
    ADMIN_HOOKS_COUNT,  /* count the matching users */
};

struct admin_hooks_ask {
    struct message message; /* for the callee, to pass the query on */
    unsigned worker_index;  /* for the callee: the current worker */
    struct loop *home;      /* the originating loop, which gets the answer */
    enum admin_hooks_verb verb;
    const char *user;     /* bare JID; NULL for all users */
    const char *resource; /* NULL: any */
    const char *after;    /* the key of the previous page's last row, or NULL */
    size_t rows_max;
    struct admin_hooks_session *rows; /* filled by admin_hooks_add() */
    size_t row_count, row_capacity;
    bool has_more; /* rows_max was reached */
    uint64_t ended_count;
    uint64_t online_count, active_count; /* users; active: with an available client */
    int rc;                              /* 0, or why the workers could not be queried */
    void (*answered)(struct admin_hooks_ask *ask, void *owner); /* on home */
};

/* Whether a session matches the query. */
bool admin_hooks_matches(const struct admin_hooks_ask *ask, const char *user,
                         const char *resource);

/* False if admin_hooks_add() would drop every row of this user. */
bool admin_hooks_wants(const struct admin_hooks_ask *ask, struct span user);

/* Adds a copy of a row, if it can be among the first rows_max of the page. */
void admin_hooks_add(struct admin_hooks_ask *ask, const struct admin_hooks_session *row);

/* Sorts the rows by key and keeps the first rows_max. */
void admin_hooks_sort(struct admin_hooks_ask *ask);

/* Returns the query to its originating loop. Any thread. */
void admin_hooks_answer(struct admin_hooks_ask *ask);

/* Frees the rows. Called by the requester. */
void admin_hooks_ask_done(struct admin_hooks_ask *ask);

/* One line of /readyz and of `presencectl check`. */
struct admin_hooks_check {
    const char *name; /* stable name: "workers", "listeners" */
    bool is_ok;
    char text[160]; /* the finding */
};

/* Message trace: the nodes' recent routing decisions for a user (node/im/message/trace.h). */
enum {
    ADMIN_HOOKS_STEPS_MAX = 500,
    ADMIN_HOOKS_ADDRESS_SIZE = 96,
    ADMIN_HOOKS_RESOURCE_SIZE = 48,
};
struct admin_hooks_step {
    uint64_t time_us, node_id;
    uint64_t index;   /* log index of a stored message, or 0 */
    const char *what; /* static description */
    char from[ADMIN_HOOKS_ADDRESS_SIZE], to[ADMIN_HOOKS_ADDRESS_SIZE];
    char resource[ADMIN_HOOKS_RESOURCE_SIZE]; /* or "" */
};
struct admin_hooks_trace {
    struct message message; /* for the callee, to pass the query on */
    struct loop *home;      /* the originating loop, which gets the answer */
    const char *user;       /* bare JID; borrowed until the answer */
    struct admin_hooks_step steps[ADMIN_HOOKS_STEPS_MAX]; /* unordered */
    size_t step_count;
    size_t silent_count;                                          /* nodes that did not reply */
    void (*answered)(struct admin_hooks_trace *ask, void *owner); /* on home */
};
/* Returns the query to its originating loop. Any thread. */
void admin_hooks_trace_answer(struct admin_hooks_trace *ask);

/* XEP-0227 export and import of a user: node/xmpp/xep0227_export.h, xep0227_import.h. */
struct admin_hooks_piece {
    struct span user, cursor;
    bool is_archive_only;
    struct strbuf xml, next; /* output; owned by the requester */
};
struct admin_hooks_restore {
    struct arena *arena;
    const char *user;
    struct span xml;
    const struct statedb_view *view;
    bool is_new;   /* the first command creates the user */
    bool is_merge; /* leave out what the user already has */
    bool is_dry_run;
    bool with_deleted;
    Store__Command **commands; /* output, in the arena */
    size_t command_count;
    const char **refused; /* output, in the arena: what cannot be imported, and why */
    size_t refused_count;
    const char **warnings; /* output, in the arena */
    size_t warning_count;
    size_t skipped, deleted; /* output: items that a merge found present, or deleted */
};

/* A check of a user's password, throttled by the peer's address. */
struct admin_hooks_login {
    const char *user, *password; /* borrowed for the hook */
    bool is_sso; /* user and password hold the PKCE verifier and the code of an SSO login */
    struct sockaddr_storage peer;
    uint64_t credentials_index; /* set for checked(): of the credentials that were accepted */
    struct grant_login sso;     /* likewise: the login at the identity provider, if any */
    /* Called once, on the admin loop. With status 200, text is the user's address; with 401,
     * 429 or 503, the error message. */
    void (*checked)(struct admin_hooks_login *login, unsigned status, const char *text);
};

/* The delay of one account's logins from one address (node/auth/auth_penalty.h). */
struct admin_hooks_throttle {
    uint8_t address[16]; /* as cidr_address() */
    unsigned failures;
    uint64_t wait_ms;
    bool is_whole_address;
};
enum { ADMIN_HOOKS_THROTTLES_MAX = 32 };
struct admin_hooks_throttles {
    const char *account;
    bool lifts; /* also ends them */
    /* Input: further addresses from which the account was tried. Output: the throttles. */
    struct admin_hooks_throttle rows[ADMIN_HOOKS_THROTTLES_MAX];
    size_t count;
};

/* Hooks must not block. Any may be NULL if the node lacks the feature. They run on the admin
 * loop; session_count() and checks() also run on the cluster loop. */
struct admin_hooks {
    void *arg;
    /* Accepts the query and returns 0, or rejects it with a negative error. */
    int (*ask)(struct admin_hooks_ask *ask, void *arg);
    /* Delivers done on this loop once all workers have followed the change feed up to what is
     * applied now. Returns false, and does nothing, if the workers are not serving. */
    bool (*await_workers)(struct message *done, void *arg);
    /* Counts this node's live sessions; *ret_clients of them are connected. */
    uint64_t (*session_count)(uint64_t *ret_clients, void *arg);
    /* Fills in at most max rows and returns their count. The node is ready if all are ok. */
    size_t (*checks)(struct admin_hooks_check *rows, size_t max, void *arg);
    /* A sentence naming the default listeners that could not be opened; "" if none. */
    const char *(*listener_warning)(void *arg);
    /* 0, or a negative error. */
    int (*write_piece)(struct admin_hooks_piece *piece, const struct statedb_view *view);
    int (*read_piece)(struct admin_hooks_restore *piece);
    void (*convert_migrated)(struct admin_migration *call); /* admin/users/admin_migration.h */
    /* Accepts the query and returns 0, or rejects it with a negative error. */
    int (*trace)(struct admin_hooks_trace *ask, void *arg);
    /* Likewise (admin/features/sip_admin.h); ERR_NOT_FOUND if the node has no SIP server. */
    int (*list_sip)(struct sip_admin_query *query, void *arg);
    /* Likewise (admin/features/pws_admin.h); ERR_NOT_FOUND on a node of a telephony cluster. */
    int (*ask_pws)(struct pws_admin_query *query, void *arg);
    /* Likewise (admin/features/calendar_admin.h). */
    int (*ask_calendar)(struct calendar_admin_query *query, void *arg);
    /* admin/events/presence_source.h; NULL while the node is starting or stopping. */
    struct presence_source *(*presence)(void *arg);
    void (*login)(struct admin_hooks_login *login, void *arg);
    struct ldap_auth *(*ldap)(void *arg); /* NULL while the node is starting or stopping */
    void (*throttles)(struct admin_hooks_throttles *query, void *arg);
    /* `cluster init` has been applied: the node starts serving this domain. */
    void (*cluster_initialised)(const char *domain, void *arg);
};
