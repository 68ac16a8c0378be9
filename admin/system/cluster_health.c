/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/cluster_health.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/net/name_lookup.h"
#include "base/util/err.h"
#include "cluster/ha/observed_state.h"
#include "cluster/link/link.h"
#include "cluster/link/node_client.h"
#include "cluster/services/core/services_propose.h"

static void word_set(char *buffer, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void word_set(char *buffer, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(buffer, CLUSTER_HEALTH_TEXT_SIZE, format, arguments);
    va_end(arguments);
}

/* "12 s", "3 min", "2 h", "5 days". */
static const char *duration_format(char buffer[32], uint64_t ms)
{
    static const struct {
        uint64_t ms;
        const char *name;
    } units[] = {{86400000, "days"}, {3600000, "h"}, {60000, "min"}, {1000, "s"}};
    size_t i = 0;
    while (i < 3 && ms < 2 * units[i].ms)
        i++;
    (void)snprintf(buffer, 32, "%" PRIu64 " %s", ms / units[i].ms, units[i].name);
    return buffer;
}

/* ---- One node --------------------------------------------------------------------------- */

/* The node has sent no heartbeat for too long. */
static void judge_silent(const struct cluster_node *node, struct cluster_health_node *ret)
{
    char buffer[32];
    ret->state = CLUSTER_HEALTH_DOWN;
    if (node->silent_ms == UINT64_MAX)
        word_set(ret->why.text, "no heartbeat yet");
    else
        word_set(ret->why.text, "no heartbeat for %s",
                 duration_format(buffer, MAX(node->silent_ms, 1000)));
    if (node->why[0] && !node->is_up) {
        const size_t size = strlen(ret->why.text);
        (void)snprintf(ret->why.text + size, CLUSTER_HEALTH_TEXT_SIZE - size, ": %s",
                       node->why);
    }
    word_set(ret->why.hint, "restart %s; if it is permanently lost: presencectl node remove %s",
             node->name, node->name);
}

/* The node is marked down in the log but sends heartbeats: it is stalled, or has just
 * returned. */
static void judge_declared(const struct cluster_node *node, struct cluster_health_node *ret)
{
    const struct cluster_report *report = &node->report;
    ret->state = CLUSTER_HEALTH_DOWN;
    word_set(ret->why.text, "%s",
             report->trouble[0] ? report->trouble : "still marked as down");
    word_set(ret->why.hint, "%s", report->trouble[0] ? report->hint : "wait a moment");
}

static bool judge_has_diverged(const struct cluster_node *node)
{
    return node->has_diverged || (node->has_other_state && observed_state_answers(node));
}

static void judge_diverged(const struct cluster_node *node, struct cluster_health_node *ret)
{
    ret->state = node->is_self ? CLUSTER_HEALTH_DEGRADED : CLUSTER_HEALTH_DOWN;
    word_set(ret->why.text, "diverged from %s; %s",
             node->is_self ? "a node that it does not know" : "this node",
             node->has_diverged ? "both keep their data"
                                : "their states have different hashes");
    word_set(ret->why.hint,
             "choose the node to keep, back up the other, and follow \"Diverged nodes\" in the "
             "manual's pair.md");
}

/* After a takeover by this node. */
static void judge_taken_over(const struct cluster_node *node, struct cluster_health_node *ret)
{
    ret->state = CLUSTER_HEALTH_DOWN;
    word_set(ret->why.text, "its partner has taken over");
    word_set(
        ret->why.hint,
        "start %s, which joins again by itself; with a new disk, join it under the same name",
        node->name);
}

static bool judge_is_impaired(const struct cluster_node *node)
{
    return node->report.impairment && node->silent_ms <= CLUSTER_HEALTH_SILENT_MS;
}

/* up_ms: the uptime of this node, which bounds how long it can have waited for a heartbeat. */
static void judge_node(const struct cluster_node *node, uint64_t up_ms,
                       struct cluster_health_node *ret)
{
    const bool is_unheard = node->silent_ms == UINT64_MAX;
    const struct cluster_report *report = &node->report;
    const int64_t apart_ms = imaxabs(node->clock_ahead_ms);

    if (node->is_removed && !node->is_self) {
        ret->state = CLUSTER_HEALTH_DEGRADED;
        word_set(ret->why.text, "removed, but still in the Raft configuration");
        word_set(ret->why.hint, "wait a moment");
        return;
    }
    if (judge_is_impaired(node)) {
        judge_declared(node, ret);
        if (!node->is_down && !report->is_releasing)
            ret->state = CLUSTER_HEALTH_DEGRADED;
        return;
    }
    if (!node->is_self && ((is_unheard ? up_ms : node->silent_ms) > CLUSTER_HEALTH_SILENT_MS ||
                           (node->is_down && !node->is_up))) {
        judge_silent(node, ret);
        return;
    }
    if (node->is_down) {
        judge_declared(node, ret);
        return;
    }
    ret->state = CLUSTER_HEALTH_DEGRADED;
    if (!node->is_up && !node->is_self) {
        word_set(ret->why.text, "no link%s%s", node->why[0] ? ": " : "", node->why);
        word_set(ret->why.hint, "check whether %s is running", node->name);
    } else if (is_unheard && !node->is_self) {
        word_set(ret->why.text, "no heartbeat yet");
        word_set(ret->why.hint, "wait a moment");
    } else if (report->trouble[0]) {
        word_set(ret->why.text, "%s", report->trouble);
        word_set(ret->why.hint, "%s", report->hint);
    } else if (!node->is_member) {
        word_set(ret->why.text, "joining: not yet in the Raft configuration");
        word_set(ret->why.hint, "wait a moment");
    } else if (ret->trails_by > CLUSTER_HEALTH_BEHIND_MAX) {
        word_set(ret->why.text, "%" PRIu64 " log entries behind", ret->trails_by);
        word_set(ret->why.hint,
                 "wait for it to catch up; if it never does, its disk is too slow");
    } else if (apart_ms > CLUSTER_HEALTH_CLOCK_MS) {
        word_set(ret->why.text, "its clock is %.1f s %s", (double)apart_ms / 1000,
                 node->clock_ahead_ms < 0 ? "late" : "ahead");
        word_set(ret->why.hint, "run a time service such as chrony on every node");
    } else {
        ret->state = CLUSTER_HEALTH_OK;
    }
}

/* ---- The cluster ------------------------------------------------------------------------- */

static bool judge_has_quorum(const struct cluster_health *h)
{
    return h->voters_up * 2 > h->voter_count || h->voter_count == 0;
}

static void judge_votes(const struct cluster_node *nodes, size_t count,
                        struct cluster_health *h)
{
    for (size_t i = 0; i < count; i++) {
        h->voter_count += nodes[i].is_voter;
        h->voters_up += nodes[i].is_voter && observed_state_answers(&nodes[i]);
    }
}

/* The only voter waits for its partner, or one of the two was set back. */
static void judge_wait(const struct cluster_node *self, const struct cluster_node *partner,
                       struct cluster_health_word *ret)
{
    const bool is_ahead = self->report.pair_wait == PAIR_WAIT_AHEAD;
    const char *old = is_ahead ? partner->name : self->name;
    const char *newer = is_ahead ? self->name : partner->name;
    if (self->report.pair_wait == PAIR_WAIT_PARTNER) {
        word_set(ret->text,
                 "no quorum: %s has the only vote, but refuses changes until it knows that %s "
                 "has no newer data",
                 self->name, partner->name);
        word_set(ret->hint, "start %s; if it stays off: presencectl node takeover %s",
                 partner->name, partner->name);
        return;
    }
    word_set(ret->text, "no quorum: %s was set back to an old copy, and %s has newer data", old,
             newer);
    word_set(ret->hint, "on %s, run: presencectl node takeover %s", newer, old);
}

/* Returns false if this node does not wait. A third node may be about to join. */
static bool judge_waiting(const struct cluster_node *nodes, size_t count,
                          struct cluster_health *h)
{
    const struct cluster_node *self = NULL, *partner = NULL;
    for (const struct cluster_node *node = nodes; node < nodes + count; node++)
        if (node->is_self)
            self = node;
        else if (node->is_member)
            partner = node;
    if (!self || !partner || self->report.pair_wait == PAIR_WAIT_NONE)
        return false;
    judge_wait(self, partner, &h->worst);
    h->nodes[partner - nodes].can_take_over = self->report.pair_wait != PAIR_WAIT_BEHIND;
    word_set(h->nodes[partner - nodes].why.hint, "%s", h->worst.hint);
    return true;
}

/* A pair without a quorum has remedies of its own. Returns false if none applies. */
static bool judge_partner(const struct cluster_node nodes[2], struct cluster_health *h)
{
    const size_t at = nodes[0].is_self;
    const struct cluster_node *partner = &nodes[at], *self = &nodes[1 - at];
    if (self->is_witness || observed_state_answers(partner) || judge_is_impaired(partner))
        return false;
    h->nodes[at].can_take_over = self->is_voter;
    if (self->is_voter)
        word_set(h->worst.hint,
                 "restart %s; if it stays off: presencectl node takeover %s. If that is "
                 "refused: " SERVICES_PROPOSE_RECOVERY_HINT,
                 partner->name, partner->name);
    else
        word_set(h->worst.hint,
                 "start %s, which has the only vote and may have newer "
                 "data; " SERVICES_PROPOSE_RECOVERY_HINT,
                 partner->name);
    word_set(h->nodes[at].why.hint, "%s", h->worst.hint);
    return true;
}

/* Without a leader, the worst problem is which voters are missing. */
static void judge_no_leader(const struct cluster_node *nodes, size_t count,
                            struct cluster_health *h)
{
    char names[CLUSTER_HEALTH_TEXT_SIZE / 2] = "";
    size_t size = 0;
    h->is_degraded = true;
    h->is_quorum_lost = observed_state_lacks_quorum(nodes, count);
    if (!h->is_quorum_lost) {
        word_set(h->worst.text, "no leader: changes are refused");
        word_set(h->worst.hint, "wait a moment; presencectl check shows what is missing");
        return;
    }
    for (size_t i = 0; i < count && size < sizeof(names); i++)
        if (nodes[i].is_voter && !observed_state_answers(&nodes[i]))
            size += (size_t)snprintf(names + size, sizeof(names) - size, "%s%s",
                                     size ? " " : "", nodes[i].name);
    word_set(h->worst.text, "no quorum: %zu of %zu voters %s up, changes are refused",
             h->voters_up, h->voter_count, h->voters_up == 1 ? "is" : "are");
    if (judge_waiting(nodes, count, h) || (count == 2 && judge_partner(nodes, h)))
        return;
    word_set(h->worst.hint,
             "restart: %s; " SERVICES_PROPOSE_RECOVERY_HINT
             ". If they log \"waiting to join again\", do that on a full node, even a waiting "
             "one, then run node join on the others",
             names);
    for (size_t i = 0; i < count; i++) /* node remove needs a quorum */
        if (!observed_state_answers(&nodes[i]) && !judge_is_impaired(&nodes[i]))
            word_set(h->nodes[i].why.hint, "restart %s; " SERVICES_PROPOSE_RECOVERY_HINT,
                     nodes[i].name);
}

/* An impaired node is the likely cause of a missing leader. */
static void judge_cause(const struct cluster_node *nodes, size_t count,
                        struct cluster_health *h)
{
    for (size_t i = 0; i < count; i++)
        if (judge_is_impaired(&nodes[i])) {
            const size_t size = strlen(h->worst.text);
            (void)snprintf(h->worst.text + size, CLUSTER_HEALTH_TEXT_SIZE - size, "; %s: %s",
                           nodes[i].name, nodes[i].report.trouble);
            word_set(h->worst.hint, "%s: %s", nodes[i].name, nodes[i].report.hint);
            return;
        }
}

/* A node that cannot be found needs neither a restart nor a removal, so the hint begins with
 * its address where that may be the cause. Returns whether it does. */
static bool judge_address(const struct cluster_node *node, struct cluster_health_word *word)
{
    const struct cluster_health_word former = *word;
    const struct span why = span_text(node->why);
    const bool is_absent = span_equal(why, SPAN(NODE_CLIENT_NO_RESPONSE)) ||
                           span_equal(why, span_text(err_name(UV_EHOSTUNREACH))) ||
                           span_equal(why, span_text(err_name(UV_ENETUNREACH))) ||
                           span_has_prefix(why, SPAN(NODE_CLIENT_UNTRUSTED)) ||
                           span_has_prefix(why, SPAN(LINK_OTHER_NODE));
    if (node->is_up || node->is_removed || judge_is_impaired(node))
        return false;
    if (node->name_trouble[0])
        word_set(word->hint, "if %s runs, correct its host name, which%s; otherwise %s",
                 node->name, node->name_trouble + strcspn(node->name_trouble, " "),
                 former.hint);
    else if (is_absent && (!node->host[0] || name_lookup_is_literal(node->host)))
        word_set(word->hint,
                 "if addresses have changed, list a current one under `seeds` in each "
                 "node file; otherwise %s",
                 former.hint);
    return strcmp(word->hint, former.hint) != 0;
}

/* A node below the floor outranks the member that is down, because its hint has the remedy. */
static int judge_rank(const struct cluster_node *node, const struct cluster_health_node *health)
{
    return judge_is_impaired(node) && node->report.impairment == IMPAIRMENT_OLD_LEVEL
               ? CLUSTER_HEALTH_DOWN + 1
               : (int)health->state;
}

static void judge_worst(const struct cluster_node *nodes, size_t count,
                        struct cluster_health *h)
{
    size_t worst = 0;
    for (size_t i = 1; i < count; i++)
        if (judge_rank(&nodes[i], &h->nodes[i]) > judge_rank(&nodes[worst], &h->nodes[worst]))
            worst = i;
    if (count == 0 || h->nodes[worst].state == CLUSTER_HEALTH_OK)
        return;
    const struct cluster_health_node *node = &h->nodes[worst];
    h->is_degraded = true;
    if (count == 1)
        h->worst = node->why;
    else
        word_set(h->worst.text, "%s%s: %.300s", nodes[worst].name,
                 node->state == CLUSTER_HEALTH_DOWN ? " is down" : "", node->why.text);
    word_set(h->worst.hint, "%s", node->why.hint);
}

/* A divergence outranks the lost quorum or the missing node that follows from it. */
static void judge_divergence(const struct cluster_node *nodes, size_t count,
                             struct cluster_health *h)
{
    for (size_t i = 0; i < count; i++)
        if (judge_has_diverged(&nodes[i])) {
            judge_diverged(&nodes[i], &h->nodes[i]);
            h->is_degraded = true;
            word_set(h->worst.text, "%s%s: %.300s", h->is_quorum_lost ? "no quorum: " : "",
                     nodes[i].name, h->nodes[i].why.text);
            word_set(h->worst.hint, "%s", h->nodes[i].why.hint);
        }
}

/* A replaced node joins under a new ID, so it is no longer in its group. */
static bool judge_groups(const struct cluster_node *nodes, size_t count,
                         struct cluster_health_word *ret)
{
    const struct cluster_node *single = NULL, *outside = NULL;
    for (size_t i = 0; i < count; i++) {
        size_t group_size = 0;
        if (nodes[i].is_removed || nodes[i].is_witness)
            continue;
        for (size_t k = 0; k < count; k++)
            group_size += !nodes[k].is_removed && strcmp(nodes[k].group, nodes[i].group) == 0;
        if (!nodes[i].group[0])
            outside = &nodes[i];
        else if (group_size == 1)
            single = &nodes[i];
    }
    if (!single || !outside)
        return false;
    word_set(ret->text, "%s is in no redundancy group, and %s has no backup in group %s",
             outside->name, single->name, single->group);
    word_set(ret->hint, "presencectl group set %s %s %s", single->group, outside->name,
             single->name);
    return true;
}

/* Returns whether the second node of a pair is away, and has no vote. */
static bool judge_copies(const struct cluster_node *nodes, size_t count,
                         struct cluster_health *h)
{
    if (count != 2 || h->voter_count != 1 || nodes[0].is_removed || nodes[1].is_removed ||
        nodes[0].has_diverged || nodes[1].has_diverged)
        return false;
    const size_t at = nodes[0].is_voter;
    const bool is_away = !observed_state_answers(&nodes[at]);
    word_set(h->one_copy.text, "new data has one copy: only %s votes", nodes[1 - at].name);
    word_set(h->one_copy.hint, "%s gets its vote when it %shas caught up", nodes[at].name,
             is_away ? "runs and " : "");
    h->notes[h->note_count++] = h->one_copy;
    return is_away;
}

static void judge_build(const struct cluster_node *nodes, size_t count,
                        struct cluster_health *h)
{
    size_t left = 0;
    for (size_t i = 0; i < count; i++)
        left += !nodes[i].is_removed;
    if (!judge_copies(nodes, count, h) && left == 2) {
        struct cluster_health_word *note = &h->notes[h->note_count++];
        word_set(note->text, CLUSTER_HEALTH_PAIR_TEXT);
        word_set(note->hint, "%sadd a third node, or a witness%s",
                 judge_has_quorum(h) ? "" : "when both are up, ",
                 judge_has_quorum(h) ? ": presencectl node token" : "");
    }
    if (judge_has_quorum(h) && judge_groups(nodes, count, &h->ungrouped))
        h->notes[h->note_count++] = h->ungrouped;
    for (size_t i = 0; i < count && h->note_count < CLUSTER_HEALTH_NOTES_MAX; i++)
        if (nodes[i].is_witness) {
            struct cluster_health_word *note = &h->notes[h->note_count++];
            word_set(note->text, "%s is a witness: it %s", nodes[i].name,
                     nodes[i].is_voter ? "votes but serves no clients"
                                       : "serves no clients, and does not vote at present");
            return;
        }
}

static void judge_spools(const struct cluster_node *nodes, size_t count,
                         struct cluster_health *h)
{
    for (size_t i = 0; i < count && h->note_count < CLUSTER_HEALTH_NOTES_MAX; i++) {
        if (nodes[i].report.spooled_count == 0 ||
            nodes[i].silent_ms <= CLUSTER_HEALTH_SILENT_MS)
            continue;
        struct cluster_health_word *note = &h->notes[h->note_count++];
        word_set(note->text,
                 "%s last reported %" PRIu64 " spooled messages, which no other node has",
                 nodes[i].name, nodes[i].report.spooled_count);
        word_set(note->hint, "start it with its data_dir as it is, or they are lost");
    }
}

static void judge_restart(const struct cluster_node *nodes, size_t count,
                          struct cluster_health *h)
{
    word_set(h->restart_blocker, "%s", h->worst.text[0] ? h->worst.text : h->one_copy.text);
    for (size_t i = 0; i < count && !h->restart_blocker[0]; i++) {
        if (failover_is_taken_out(nodes[i].state))
            word_set(h->restart_blocker, "%s is drained", nodes[i].name);
        else if (nodes[i].state != FAILOVER_NORMAL && nodes[i].state != FAILOVER_UNKNOWN &&
                 nodes[i].state != FAILOVER_BACKUP && nodes[i].state != FAILOVER_TAKING_OVER)
            word_set(h->restart_blocker, "%s is in the state %s", nodes[i].name,
                     failover_state_text(nodes[i].state));
    }
}

void cluster_health_judge(const struct cluster_node *nodes, size_t count, bool has_leader,
                          struct cluster_health *ret_health)
{
    uint64_t commit = 0, up_ms = 0;
    memset(ret_health, 0, sizeof(*ret_health));
    for (size_t i = 0; i < count; i++) {
        if (nodes[i].report.commit_index > commit)
            commit = nodes[i].report.commit_index;
        if (nodes[i].is_self)
            up_ms = nodes[i].report.up_seconds * 1000;
    }
    for (size_t i = 0; i < count; i++) {
        const uint64_t applied = nodes[i].report.applied_index;
        /* Reports are up to a second old, and much is committed in a second. So use the node's
         * own lag figure, unless the node is silent. */
        ret_health->nodes[i].trails_by = nodes[i].report.behind;
        if (nodes[i].silent_ms > CLUSTER_HEALTH_SILENT_MS && nodes[i].silent_ms != UINT64_MAX &&
            commit > applied)
            ret_health->nodes[i].trails_by = commit - applied;
        if (nodes[i].is_replaceable)
            judge_taken_over(&nodes[i], &ret_health->nodes[i]);
        else
            judge_node(&nodes[i], up_ms, &ret_health->nodes[i]);
    }
    judge_votes(nodes, count, ret_health);
    const bool lacks_leader = !has_leader && count >= 2;
    bool has_cause = false;
    if (lacks_leader)
        judge_no_leader(nodes, count, ret_health);
    for (size_t i = 0; i < count; i++) {
        (void)judge_address(&nodes[i], &ret_health->nodes[i].why);
        if (ret_health->is_quorum_lost && nodes[i].is_voter && !has_cause)
            has_cause = judge_address(&nodes[i], &ret_health->worst);
    }
    if (lacks_leader)
        judge_cause(nodes, count, ret_health);
    else
        judge_worst(nodes, count, ret_health);
    judge_divergence(nodes, count, ret_health);
    judge_build(nodes, count, ret_health);
    judge_spools(nodes, count, ret_health);
    judge_restart(nodes, count, ret_health);
}

bool cluster_health_can_spare(const struct cluster_node *nodes, size_t count, const char *name)
{
    size_t voter_count = 0, voters_up = 0;
    for (size_t i = 0; i < count; i++) {
        if (!nodes[i].is_voter || strcmp(nodes[i].name, name) == 0)
            continue;
        voter_count++;
        voters_up += observed_state_answers(&nodes[i]);
    }
    return voters_up * 2 > voter_count;
}

const char *cluster_health_vote(const struct cluster_node *node)
{
    if (node->is_removed)
        return "leaving";
    return node->is_voter ? "voter" : node->is_member ? "standby" : "joining";
}
