/* SPDX-License-Identifier: Apache-2.0 */
/* The server on port 7500: authentication and method dispatch.
 *
 * A caller with a node certificate first sends Hello (link_hello.h) and may then call all
 * methods. A caller without one (a joining node) may call only RPC_ROLE_ANYONE methods (Join).
 * A flood of unauthenticated connections displaces only other unauthenticated ones.
 *
 * A node has one connection at a time. The newer one wins, unless it is from an earlier
 * incarnation than one that is still alive. Of two processes with one identity (a copied data
 * directory), the first therefore stays and the second is refused with the reason.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "cluster/link/link_batch.h"
#include "cluster/link/link_hello.h"
#include "proto/rpc/rpc_table.h"

struct link_server; /* opaque */

/* Membership status of a node that sends Hello. */
enum link_server_verdict {
    LINK_SERVER_WELCOME,
    LINK_SERVER_REMOVED,   /* by an administrator: LINK_HELLO_REMOVED makes it stop */
    LINK_SERVER_UNDECIDED, /* removed, but the Raft group may still need its vote */
    LINK_SERVER_LOST,      /* declared lost by a recovery: ABORTED makes it stop */
    LINK_SERVER_REPLACED,  /* it has joined again since: DATA_LOSS makes this old copy do so too
                            */
    LINK_SERVER_REPLACEABLE, /* it was taken over, or had diverged: compare() decides */
    LINK_SERVER_DIVERGED,    /* LINK_HELLO_DIVERGED makes it report that */
};
struct tls_context;

enum {
    LINK_SERVER_CONNECTIONS_MAX = 256,
    LINK_SERVER_ACCEPTS_MAX = 100,         /* per second; handshakes cost CPU */
    LINK_SERVER_UNAUTHENTICATED_MAX = 128, /* concurrent connections without Hello */
    LINK_SERVER_JOINERS_MAX = 16,          /* of those, without a certificate */
    LINK_SERVER_JOINER_BODY_MAX = 16384,   /* request size without a certificate */
    LINK_SERVER_SILENT_PINGS = 8,          /* pings that a caller may miss */
    LINK_SERVER_DOUBTFUL_PINGS = 3,        /* missed: its host may have restarted */
    LINK_SERVER_RUNNING_MS = 1500,  /* a node that sent something this recently is running */
    LINK_SERVER_REFUSED_MS = 12000, /* a refused node calls again within this time */
    LINK_SERVER_JOINER_PINGS = 30,  /* lifetime without a certificate: a minute */
};

/* The meaning of a method's role on this port. */
enum {
    LINK_SERVER_ROLE_JOINER = RPC_ROLE_ANYONE,
    LINK_SERVER_ROLE_UNGREETED =
        RPC_ROLE_VIEWER, /* a node certificate, but no accepted Hello */
    LINK_SERVER_ROLE_NODE = RPC_ROLE_OPERATOR,
};

/* All are required, except compare(). */
struct link_server_events {
    enum link_server_verdict (*judge)(uint64_t node_id, void *arg);
    /* Turns LINK_SERVER_REPLACEABLE into the verdict on this Hello. */
    enum link_server_verdict (*compare)(const Link__Hello *hello, void *arg);
    /* A node was accepted; source is the IP address of its connection. */
    void (*accepted)(const Link__Hello *hello, const char *source, void *arg);
    /* One message that a node sent; borrowed for the call. */
    void (*received)(uint64_t from, enum link_batch_channel channel, struct span message,
                     void *arg);
    void (*closed)(void *arg); /* after link_server_close(); the server is freed */
};

struct link_server_config {
    struct loop *loop;
    const char *address; /* IP literal */
    uint16_t port;       /* 0: the kernel's choice */
    const struct link_hello_self *self;
    const struct rpc_table *table; /* additional methods; handlers see caller.node_id */
    void *context;                 /* for those handlers */
    uint32_t ping_ms;              /* how often callers ping; 0: NODE_CLIENT_PING_MS */
    const struct link_server_events *events;
    void *arg;
};

/* Everything is borrowed until closed(), except table's array and address. Refuses all callers
 * until it has credentials. Returns 0 or a negative error (listener_open()). */
int link_server_open(const struct link_server_config *config, struct link_server **ret_server);

/* Sets the TLS context for new connections; borrowed. */
void link_server_set_tls(struct link_server *s, struct tls_context *tls);

uint16_t link_server_port(const struct link_server *s);

/* Whether the node has an accepted connection to us. */
bool link_server_is_called_by(const struct link_server *s, uint64_t node_id);

/* If that node is running and connected to us, the caller is its duplicate: fails the call with
 * ALREADY_EXISTS and returns true. address: the caller's own. */
bool link_server_refuse_duplicate(struct rpc_call *call, uint64_t node_id, const char *address);

/* Whether the caller has proved the formation secret (tls_psk.h). If not, the call has failed.
 */
bool link_server_requires_secret(struct rpc_call *call);

/* "NAME at ADDRESS" of a duplicate that was refused and may still run; or "". */
const char *link_server_duplicate(const struct link_server *s);
/* The same for a removed node that calls repeatedly. */
const char *link_server_removed(const struct link_server *s);

/* Closes the connections of nodes that are no longer accepted. */
void link_server_review(struct link_server *s);

/* Ends all connections. */
void link_server_cut(struct link_server *s);

/* Closes everything; closed() follows in a later loop iteration, after the last handler has
 * finished its call. */
void link_server_close(struct link_server *s);
