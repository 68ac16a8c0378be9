/* SPDX-License-Identifier: Apache-2.0 */
/* State machine of a redundancy group, with the state names of Cisco IM and Presence.
 *
 *   both NORMAL -> one fails or is drained -> the other in BACKUP serves the users of both
 *        ^------------- TAKING_BACK, when the first has been healthy long enough ----/
 *
 * A pair needs no operator. Users fall back automatically after a delay that damps a flapping
 * node, and a failed pair resumes as soon as one node can serve. Administrators' orders
 * override this or make it happen at once.
 *
 * The input is the logged state and the health of two nodes; the output is their next states.
 * The machine keeps nothing, so any leader can continue it. Times are log timestamps in µs.
 * Pure. */
#pragma once

#include <stdint.h>

/* The numbers of NodeCondition, NodeReason and OrderKind in store.proto. */
enum failover_state {
    FAILOVER_UNKNOWN, /* the group has no high availability */
    FAILOVER_INITIALIZING,
    FAILOVER_IDLE,   /* drained or failed over by an administrator */
    FAILOVER_NORMAL, /* serves its own users */
    FAILOVER_BACKUP, /* also serves its partner's users */
    FAILOVER_FAILING_OVER,
    FAILOVER_TAKING_OVER,
    FAILOVER_FAILED_OVER,             /* healthy again; its users have not fallen back */
    FAILOVER_FAILED_OVER_NO_SERVICES, /* running, but cannot serve its users */
    FAILOVER_TAKING_BACK,
    FAILOVER_FALLING_BACK,
    FAILOVER_FAILED_MODE, /* running, cannot serve, and has no backup */
    FAILOVER_BACKUP_ACTIVATED,
    FAILOVER_AFFECTED, /* failed while acting as backup */
    FAILOVER_DOWN,
    FAILOVER_STATES
};

enum failover_reason {
    FAILOVER_NO_REASON,
    FAILOVER_ADMIN_REQUEST,
    FAILOVER_INITIALIZATION,
    FAILOVER_AUTOMATIC_FALLBACK,
    FAILOVER_CRITICAL_SERVICE_DOWN,
    FAILOVER_DATABASE_FAILURE,
    FAILOVER_START_FAILED,
    FAILOVER_PEER_DOWN,
    FAILOVER_PEER_REBOOT,
    FAILOVER_PEER_DOWN_DURING_INITIALIZATION,
    FAILOVER_TAKE_OVER_FAILED,
    FAILOVER_TAKE_BACK_FAILED,
    FAILOVER_UNKNOWN_REASON,
    FAILOVER_AUTO_RECOVER_DATABASE_FAILURE,
    FAILOVER_AUTO_RECOVER_CRITICAL_SERVICE_DOWN,
    FAILOVER_HA_NOT_ENABLED,
    FAILOVER_LOST,
    FAILOVER_STOPPED,
    FAILOVER_REASONS
};

enum failover_order {
    FAILOVER_ORDER_NONE,
    FAILOVER_ORDER_FAILOVER,
    FAILOVER_ORDER_FALLBACK,
    FAILOVER_ORDER_RECOVER,
    FAILOVER_ORDER_DRAIN,
};

enum failover_health {
    FAILOVER_HEALTH_OK,       /* up in the log; all other values mean down */
    FAILOVER_HEALTH_GONE,     /* no heartbeat */
    FAILOVER_HEALTH_STOPPED,  /* the same, after an orderly shutdown */
    FAILOVER_HEALTH_STARTING, /* a new process is running but not up yet */
    FAILOVER_HEALTH_SERVICE,  /* running, but stalled or unreachable */
    FAILOVER_HEALTH_STORE,    /* running, but its store does not work */
};

enum {
    FAILOVER_MOVE_US =
        30 * 1000 * 1000, /* time for users to move; the rest are not waited for */
    FAILOVER_START_US = 10 * 1000 * 1000, /* wait for the second node after both were down */
};

struct failover_node {
    /* As stored in the log; changed by failover_*(). */
    enum failover_state state;
    enum failover_reason reason;
    uint64_t since_us; /* of the state */
    uint64_t epoch;    /* of the node, when the state was set */
    /* Inputs. */
    enum failover_health health;
    uint64_t epoch_now;
    uint64_t up_us; /* since when it has been up */
    enum failover_order order;
    bool has_users; /* sessions have not moved yet, with or without a connection */
    /* The order is fulfilled or no longer applies. */
    bool is_order_done;
};

/* Computes the next states of the two nodes of a group with high availability. fallback_us 0:
 * manual fallback only. Call it until nothing changes, or periodically. */
void failover_step(struct failover_node *one, struct failover_node *other, uint64_t fallback_us,
                   uint64_t now_us);

/* The same for a node without a partner; is_grouped: it is in a group without high
 * availability.
 */
void failover_step_alone(struct failover_node *node, bool is_grouped, uint64_t now_us);

/* Whether users may be served by a node of this state. */
bool failover_is_serving(enum failover_state state);

/* Whether an administrator has drained the node or failed it over, and it is running. */
bool failover_is_taken_out(enum failover_state state);

/* Whether the order RECOVER has an effect on a node of a group in this state. */
bool failover_can_recover(enum failover_state state);

/* Cisco's names: "Running in Backup Mode", "Peer Down"; "" for no reason. */
const char *failover_state_text(enum failover_state state);
const char *failover_reason_text(enum failover_reason reason);
