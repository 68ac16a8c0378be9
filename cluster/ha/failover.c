/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/failover.h"

/* ---- Display names ----------------------------------------------------------------------- */

const char *failover_state_text(enum failover_state state)
{
    static const char *const texts[FAILOVER_STATES] = {
        [FAILOVER_UNKNOWN] = "Unknown",
        [FAILOVER_INITIALIZING] = "Initializing",
        [FAILOVER_IDLE] = "Idle",
        [FAILOVER_NORMAL] = "Normal",
        [FAILOVER_BACKUP] = "Running in Backup Mode",
        [FAILOVER_FAILING_OVER] = "Failing Over",
        [FAILOVER_TAKING_OVER] = "Taking Over",
        [FAILOVER_FAILED_OVER] = "Failed Over",
        [FAILOVER_FAILED_OVER_NO_SERVICES] = "Failed Over with Critical Services Not Running",
        [FAILOVER_TAKING_BACK] = "Taking Back",
        [FAILOVER_FALLING_BACK] = "Falling Back",
        [FAILOVER_FAILED_MODE] = "Running in Failed Mode",
        [FAILOVER_BACKUP_ACTIVATED] = "Backup Activated",
        [FAILOVER_AFFECTED] = "Failover Affected Services",
        [FAILOVER_DOWN] = "Down",
    };
    return (unsigned)state < FAILOVER_STATES ? texts[state] : "?";
}

const char *failover_reason_text(enum failover_reason reason)
{
    static const char *const texts[FAILOVER_REASONS] = {
        [FAILOVER_NO_REASON] = "",
        [FAILOVER_ADMIN_REQUEST] = "On Admin Request",
        [FAILOVER_INITIALIZATION] = "Initialization",
        [FAILOVER_AUTOMATIC_FALLBACK] = "Automatic Fallback",
        [FAILOVER_CRITICAL_SERVICE_DOWN] = "Critical Service Down",
        [FAILOVER_DATABASE_FAILURE] = "Database Failure",
        [FAILOVER_START_FAILED] = "Start of Critical Services Failed",
        [FAILOVER_PEER_DOWN] = "Peer Down",
        [FAILOVER_PEER_REBOOT] = "Peer Reboot",
        [FAILOVER_PEER_DOWN_DURING_INITIALIZATION] = "Peer Down During Initialization",
        [FAILOVER_TAKE_OVER_FAILED] = "Take Over Users Failed",
        [FAILOVER_TAKE_BACK_FAILED] = "Take Back Users Failed",
        [FAILOVER_UNKNOWN_REASON] = "Unknown",
        [FAILOVER_AUTO_RECOVER_DATABASE_FAILURE] = "Auto Recover Database Failure",
        [FAILOVER_AUTO_RECOVER_CRITICAL_SERVICE_DOWN] = "Auto Recover Critical Service Down",
        [FAILOVER_HA_NOT_ENABLED] = "High Availability Not Enabled",
        [FAILOVER_LOST] = "No Sign of Life",
        [FAILOVER_STOPPED] = "Stopped",
    };
    return (unsigned)reason < FAILOVER_REASONS ? texts[reason] : "?";
}

bool failover_is_serving(enum failover_state state)
{
    static const bool is_serving[FAILOVER_STATES] = {
        [FAILOVER_UNKNOWN] = true,      [FAILOVER_INITIALIZING] = true,
        [FAILOVER_NORMAL] = true,       [FAILOVER_BACKUP] = true,
        [FAILOVER_TAKING_OVER] = true,  [FAILOVER_TAKING_BACK] = true,
        [FAILOVER_FALLING_BACK] = true, [FAILOVER_BACKUP_ACTIVATED] = true,
    };
    return (unsigned)state < FAILOVER_STATES && is_serving[state];
}

bool failover_is_taken_out(enum failover_state state)
{
    return state == FAILOVER_FAILING_OVER || state == FAILOVER_IDLE;
}

bool failover_can_recover(enum failover_state state)
{
    return state == FAILOVER_INITIALIZING || state == FAILOVER_FAILED_MODE ||
           state == FAILOVER_FAILED_OVER_NO_SERVICES;
}

/* ---- One node --------------------------------------------------------------------------- */

/* A new leader's clock may be behind the previous leader's timestamps. */
static bool failover_has_passed(uint64_t since_us, uint64_t period_us, uint64_t now_us)
{
    return now_us > since_us && now_us - since_us >= period_us;
}

static void failover_become(struct failover_node *n, enum failover_state state,
                            enum failover_reason reason, uint64_t now_us)
{
    if (n->state != state)
        n->since_us = now_us;
    n->state = state;
    n->reason = reason;
    n->epoch = n->epoch_now;
}

static bool failover_is_healthy(const struct failover_node *n)
{
    return n->health == FAILOVER_HEALTH_OK;
}

static bool failover_is_gone(const struct failover_node *n)
{
    return n->health == FAILOVER_HEALTH_GONE || n->health == FAILOVER_HEALTH_STOPPED;
}

/* Whether the node has restarted since its state was set. */
static bool failover_has_restarted(const struct failover_node *n)
{
    return n->epoch != n->epoch_now;
}

static bool failover_is_drained(const struct failover_node *n)
{
    return n->order == FAILOVER_ORDER_FAILOVER || n->order == FAILOVER_ORDER_DRAIN;
}

/* The reason code for a node's failure. failover_peer_reason() gives the one for its backup. */
static enum failover_reason failover_own_reason(const struct failover_node *n)
{
    static const enum failover_reason reasons[] = {
        [FAILOVER_HEALTH_OK] = FAILOVER_CRITICAL_SERVICE_DOWN, /* has since recovered */
        [FAILOVER_HEALTH_GONE] = FAILOVER_LOST,
        [FAILOVER_HEALTH_STOPPED] = FAILOVER_STOPPED,
        [FAILOVER_HEALTH_STARTING] = FAILOVER_INITIALIZATION,
        [FAILOVER_HEALTH_SERVICE] = FAILOVER_CRITICAL_SERVICE_DOWN,
        [FAILOVER_HEALTH_STORE] = FAILOVER_DATABASE_FAILURE,
    };
    return reasons[n->health];
}

static enum failover_reason failover_peer_reason(const struct failover_node *n)
{
    static const enum failover_reason reasons[] = {
        [FAILOVER_HEALTH_OK] = FAILOVER_ADMIN_REQUEST,
        [FAILOVER_HEALTH_GONE] = FAILOVER_PEER_DOWN,
        [FAILOVER_HEALTH_STOPPED] = FAILOVER_PEER_REBOOT,
        [FAILOVER_HEALTH_STARTING] = FAILOVER_PEER_REBOOT,
        [FAILOVER_HEALTH_SERVICE] = FAILOVER_CRITICAL_SERVICE_DOWN,
        [FAILOVER_HEALTH_STORE] = FAILOVER_DATABASE_FAILURE,
    };
    return reasons[n->health];
}

/* ---- Failing over ------------------------------------------------------------------------ */

/* Sets the state of a node whose users are served by its backup. */
static void failover_stay_away(struct failover_node *away, uint64_t now_us)
{
    const bool is_new = failover_has_restarted(away) || away->state == FAILOVER_DOWN ||
                        away->reason == FAILOVER_INITIALIZATION;
    if (failover_is_gone(away))
        failover_become(away, FAILOVER_DOWN, failover_own_reason(away), now_us);
    else if (!failover_is_healthy(away))
        failover_become(away, FAILOVER_FAILED_OVER_NO_SERVICES, failover_own_reason(away),
                        now_us);
    else if (failover_is_drained(away))
        failover_become(away, FAILOVER_IDLE,
                        is_new ? FAILOVER_INITIALIZATION : FAILOVER_ADMIN_REQUEST, now_us);
    else if (is_new)
        failover_become(away, FAILOVER_FAILED_OVER, FAILOVER_INITIALIZATION, now_us);
    else if (away->state != FAILOVER_FAILED_OVER)
        failover_become(away, FAILOVER_FAILED_OVER, FAILOVER_CRITICAL_SERVICE_DOWN, now_us);
}

/* Makes `backup`, which is healthy, serve the users of both nodes. */
static void failover_act_as_backup(struct failover_node *away, struct failover_node *backup,
                                   uint64_t now_us)
{
    backup->is_order_done = true; /* drop its own order: one node must serve */
    failover_become(backup, FAILOVER_BACKUP, failover_peer_reason(away), now_us);
    failover_stay_away(away, now_us);
}

static void failover_fail(struct failover_node *n, enum failover_reason reason, uint64_t now_us)
{
    if (failover_is_gone(n))
        failover_become(n, FAILOVER_DOWN, failover_own_reason(n), now_us);
    else
        failover_become(n, FAILOVER_FAILED_MODE, reason, now_us);
}

/* Handles failures in a pair. If one node is healthy, it becomes the backup. If neither is,
 * both fail with `reason`. Returns false, changing nothing, if both are healthy. */
static bool failover_settle(struct failover_node *one, struct failover_node *other,
                            enum failover_reason reason, uint64_t now_us)
{
    if (failover_is_healthy(one) && failover_is_healthy(other))
        return false;
    if (failover_is_healthy(other)) {
        failover_act_as_backup(one, other, now_us);
    } else if (failover_is_healthy(one)) {
        failover_act_as_backup(other, one, now_us);
    } else {
        failover_fail(one, reason, now_us);
        failover_fail(other, reason, now_us);
    }
    return true;
}

static void failover_be_normal(struct failover_node *one, struct failover_node *other,
                               uint64_t now_us)
{
    one->is_order_done = !failover_is_drained(one); /* a failover or drain stays pending */
    other->is_order_done = !failover_is_drained(other);
    failover_become(one, FAILOVER_NORMAL, FAILOVER_NO_REASON, now_us);
    failover_become(other, FAILOVER_NORMAL, FAILOVER_NO_REASON, now_us);
}

/* ---- The phases of a pair --------------------------------------------------------------- */

static void failover_go(struct failover_node *away, struct failover_node *backup,
                        uint64_t now_us)
{
    failover_become(away, FAILOVER_FAILING_OVER, FAILOVER_ADMIN_REQUEST, now_us);
    failover_become(backup, FAILOVER_TAKING_OVER, FAILOVER_ADMIN_REQUEST, now_us);
    backup->is_order_done = true;
}

static void failover_return(struct failover_node *away, struct failover_node *backup,
                            enum failover_reason reason, uint64_t now_us)
{
    failover_become(away, FAILOVER_TAKING_BACK, reason, now_us);
    failover_become(backup, FAILOVER_FALLING_BACK, reason, now_us);
    away->is_order_done = backup->is_order_done = true;
}

static void failover_step_normal(struct failover_node *one, struct failover_node *other,
                                 uint64_t now_us)
{
    if (failover_settle(one, other, FAILOVER_CRITICAL_SERVICE_DOWN, now_us))
        return;
    if (failover_is_drained(one))
        failover_go(one, other, now_us);
    else if (failover_is_drained(other))
        failover_go(other, one, now_us);
    else
        failover_be_normal(one, other, now_us);
}

static void failover_step_going(struct failover_node *away, struct failover_node *backup,
                                uint64_t now_us)
{
    if (failover_settle(away, backup, FAILOVER_TAKE_OVER_FAILED, now_us))
        return;
    if (failover_has_restarted(backup)) {
        failover_become(backup, FAILOVER_TAKING_OVER, FAILOVER_INITIALIZATION, now_us);
    } else if (!failover_is_drained(away)) {
        failover_return(away, backup, FAILOVER_ADMIN_REQUEST, now_us);
    } else if (!away->has_users ||
               failover_has_passed(away->since_us, FAILOVER_MOVE_US, now_us)) {
        failover_become(backup, FAILOVER_BACKUP, backup->reason, now_us);
        failover_stay_away(away, now_us);
    }
}

/* The backup node has failed too. */
static void failover_lose_backup(struct failover_node *away, struct failover_node *backup,
                                 uint64_t now_us)
{
    const enum failover_reason reason = backup->health == FAILOVER_HEALTH_STORE
                                            ? FAILOVER_AUTO_RECOVER_DATABASE_FAILURE
                                            : FAILOVER_AUTO_RECOVER_CRITICAL_SERVICE_DOWN;
    if (!failover_is_healthy(away) || failover_is_gone(backup)) {
        (void)failover_settle(away, backup, FAILOVER_CRITICAL_SERVICE_DOWN, now_us);
        return;
    }
    away->is_order_done = true;
    failover_become(away, FAILOVER_BACKUP_ACTIVATED, reason, now_us);
    failover_become(backup, FAILOVER_AFFECTED, reason, now_us);
}

static void failover_step_away(struct failover_node *away, struct failover_node *backup,
                               uint64_t fallback_us, uint64_t now_us)
{
    if (!failover_is_healthy(backup)) {
        failover_lose_backup(away, backup, now_us);
        return;
    }
    if (failover_has_restarted(backup))
        failover_become(backup, FAILOVER_BACKUP, FAILOVER_INITIALIZATION, now_us);
    backup->is_order_done = true; /* the backup cannot be drained too */
    failover_stay_away(away, now_us);
    if (!failover_is_healthy(away) || failover_is_drained(away))
        return;
    if (away->order != FAILOVER_ORDER_NONE)
        failover_return(away, backup, FAILOVER_ADMIN_REQUEST, now_us);
    else if (fallback_us > 0 && failover_has_passed(away->up_us, fallback_us, now_us))
        failover_return(away, backup, FAILOVER_AUTOMATIC_FALLBACK, now_us);
}

static void failover_step_returning(struct failover_node *away, struct failover_node *backup,
                                    uint64_t now_us)
{
    const enum failover_reason reason =
        away->health == FAILOVER_HEALTH_STORE || away->health == FAILOVER_HEALTH_GONE
            ? FAILOVER_TAKE_BACK_FAILED
            : FAILOVER_START_FAILED;
    if (failover_settle(away, backup, reason, now_us))
        return;
    if (failover_has_restarted(away))
        failover_become(away, FAILOVER_TAKING_BACK, FAILOVER_INITIALIZATION, now_us);
    else
        failover_be_normal(away, backup, now_us);
}

static void failover_step_affected(struct failover_node *broken, struct failover_node *active,
                                   uint64_t now_us)
{
    if (!failover_settle(broken, active, FAILOVER_CRITICAL_SERVICE_DOWN, now_us))
        failover_be_normal(broken, active, now_us);
}

/* The reason code for a node that is still failed. */
static enum failover_reason failover_failed_reason(const struct failover_node *n)
{
    if (n->state != FAILOVER_FAILED_MODE)
        return failover_own_reason(n);
    return failover_has_restarted(n) ? FAILOVER_UNKNOWN_REASON : n->reason;
}

/* Both nodes had failed, or their state is not known yet. The first healthy node waits briefly
 * for the other, because after a power loss both return at about the same time. */
static void failover_step_failed(struct failover_node *one, struct failover_node *other,
                                 uint64_t now_us)
{
    struct failover_node *healthy = failover_is_healthy(one) ? one : other;
    struct failover_node *ill = failover_is_healthy(one) ? other : one;
    const bool is_asked =
        one->order == FAILOVER_ORDER_RECOVER || other->order == FAILOVER_ORDER_RECOVER;
    if (failover_is_healthy(one) && failover_is_healthy(other)) {
        failover_be_normal(one, other, now_us);
    } else if (!failover_is_healthy(healthy)) {
        failover_fail(one, failover_failed_reason(one), now_us);
        failover_fail(other, failover_failed_reason(other), now_us);
    } else if (is_asked ||
               (healthy->state == FAILOVER_INITIALIZING &&
                failover_has_passed(healthy->since_us, FAILOVER_START_US, now_us))) {
        failover_act_as_backup(ill, healthy, now_us);
        ill->is_order_done = true;
        if (failover_is_gone(ill))
            healthy->reason = FAILOVER_PEER_DOWN_DURING_INITIALIZATION;
    } else {
        failover_become(healthy, FAILOVER_INITIALIZING, FAILOVER_INITIALIZATION, now_us);
        failover_fail(ill, failover_failed_reason(ill), now_us);
    }
}

/* ---- Dispatch by phase ------------------------------------------------------------------- */

static bool failover_is_away(enum failover_state state)
{
    return state == FAILOVER_IDLE || state == FAILOVER_FAILED_OVER ||
           state == FAILOVER_FAILED_OVER_NO_SERVICES || state == FAILOVER_DOWN;
}

/* Steps the asymmetric phases. Returns false if the states do not match these roles. */
static bool failover_step_trouble(struct failover_node *away, struct failover_node *backup,
                                  uint64_t fallback_us, uint64_t now_us)
{
    if (away->state == FAILOVER_FAILING_OVER && backup->state == FAILOVER_TAKING_OVER)
        failover_step_going(away, backup, now_us);
    else if (failover_is_away(away->state) && backup->state == FAILOVER_BACKUP)
        failover_step_away(away, backup, fallback_us, now_us);
    else if (away->state == FAILOVER_TAKING_BACK && backup->state == FAILOVER_FALLING_BACK)
        failover_step_returning(away, backup, now_us);
    else if (away->state == FAILOVER_AFFECTED && backup->state == FAILOVER_BACKUP_ACTIVATED)
        failover_step_affected(away, backup, now_us);
    else
        return false;
    return true;
}

void failover_step(struct failover_node *one, struct failover_node *other, uint64_t fallback_us,
                   uint64_t now_us)
{
    one->is_order_done = other->is_order_done = false;
    if (one->state == FAILOVER_NORMAL && other->state == FAILOVER_NORMAL)
        failover_step_normal(one, other, now_us);
    else if (!failover_step_trouble(one, other, fallback_us, now_us) &&
             !failover_step_trouble(other, one, fallback_us, now_us))
        failover_step_failed(one, other, now_us);
}

/* ---- Without a partner ------------------------------------------------------------------ */

void failover_step_alone(struct failover_node *node, bool is_grouped, uint64_t now_us)
{
    const bool is_going = node->state == FAILOVER_FAILING_OVER && node->has_users &&
                          !failover_has_passed(node->since_us, FAILOVER_MOVE_US, now_us);
    const bool is_back = node->state == FAILOVER_DOWN || node->state == FAILOVER_FAILED_MODE;
    node->is_order_done = false;
    if (!failover_is_healthy(node)) {
        failover_fail(node, failover_own_reason(node), now_us);
    } else if (!failover_is_drained(node)) {
        node->is_order_done = true;
        failover_become(node, is_grouped ? FAILOVER_UNKNOWN : FAILOVER_NORMAL,
                        is_grouped ? FAILOVER_HA_NOT_ENABLED : FAILOVER_NO_REASON, now_us);
    } else if (is_going || failover_is_serving(node->state)) {
        failover_become(node, FAILOVER_FAILING_OVER, FAILOVER_ADMIN_REQUEST, now_us);
    } else {
        failover_become(node, FAILOVER_IDLE,
                        is_back || failover_has_restarted(node) ? FAILOVER_INITIALIZATION
                                                                : node->reason,
                        now_us);
    }
}
