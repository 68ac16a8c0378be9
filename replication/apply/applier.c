/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/applier.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_authority.h"
#include "replication/apply/apply_defaults.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/apply_group.h"
#include "replication/apply/apply_node.h"
#include "replication/apply/apply_object.h"
#include "replication/apply/apply_probe.h"
#include "replication/apply/apply_setting.h"
#include "replication/apply/apply_source.h"
#include "replication/apply/apply_ticket.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/apply_trim.h"
#include "replication/apply/chat/apply_archive.h"
#include "replication/apply/chat/apply_backup.h"
#include "replication/apply/chat/apply_conversation.h"
#include "replication/apply/chat/apply_file.h"
#include "replication/apply/chat/apply_groupchat.h"
#include "replication/apply/chat/apply_import.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_prefs.h"
#include "replication/apply/chat/apply_retraction.h"
#include "replication/apply/chat/apply_room.h"
#include "replication/apply/chat/apply_room_team.h"
#include "replication/apply/chat/apply_server_message.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/apply/chat/apply_spool.h"
#include "replication/apply/compliance/apply_compliance.h"
#include "replication/apply/compliance/apply_crossing.h"
#include "replication/apply/compliance/apply_expiry.h"
#include "replication/apply/compliance/apply_holds.h"
#include "replication/apply/compliance/apply_review.h"
#include "replication/apply/compliance/apply_transient.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/apply/compliance/apply_wall_follow.h"
#include "replication/apply/compliance/apply_wall_leaver.h"
#include "replication/apply/peer/apply_move.h"
#include "replication/apply/peer/apply_peer.h"
#include "replication/apply/peer/apply_peer_accounts.h"
#include "replication/apply/peer/apply_shared_object.h"
#include "replication/apply/removal/apply_removal.h"
#include "replication/apply/user/apply_account.h"
#include "replication/apply/user/apply_block.h"
#include "replication/apply/user/apply_contact_group.h"
#include "replication/apply/user/apply_device_password.h"
#include "replication/apply/user/apply_guest.h"
#include "replication/apply/user/apply_guest_access.h"
#include "replication/apply/user/apply_item.h"
#include "replication/apply/user/apply_manager.h"
#include "replication/apply/user/apply_member_rows.h"
#include "replication/apply/user/apply_names.h"
#include "replication/apply/user/apply_policy.h"
#include "replication/apply/user/apply_roster.h"
#include "replication/apply/user/apply_team.h"
#include "replication/apply/user/apply_token.h"
#include "replication/apply/user/apply_upload.h"
#include "replication/apply/user/apply_users.h"
#include "replication/raft/command_level.h"
#include "replication/raft/level.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_version.h"
#include "replication/state/statedb.h"

/* The maximum number of stored results per proposer. A header that asks for a larger window has
 * its start moved up. Far above the number of proposals that a replica has in flight. */
enum { APPLIER_WINDOW_MAX = 1 << 20, APPLIER_FORGET_MAX = 1024 };

/* Initial buffer sizes. Most keys and rows fit, which avoids reallocations for each entry. */
enum { APPLIER_KEY_SIZE = 255, APPLIER_VALUE_SIZE = 1023 };

/* ---- Exactly once ----------------------------------------------------------------------- */

/* Deletes the results with from <= sequence < to. */
static void applier_forget(struct apply *a, const struct command_header *h, uint64_t epoch,
                           uint64_t from, uint64_t to)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    if (to > from && to - from <= APPLIER_FORGET_MAX) {
        for (uint64_t sequence = from; sequence < to; sequence++) {
            keyspace_proposal(&a->key, a->group, h->proposer_node, epoch, sequence);
            apply_delete(a, KEYSPACE_PROPOSALS);
        }
        return;
    }
    keyspace_proposal(&a->key, a->group, h->proposer_node, epoch, from);
    keyspace_proposal(&upper, a->group, h->proposer_node, epoch, to);
    statedb_delete_range(a->batch, KEYSPACE_PROPOSALS, strbuf_span(&a->key),
                         strbuf_span(&upper));
}

/* Advances the proposer's window to the header's oldest unanswered sequence. */
static void applier_move_window(struct apply *a, const struct command_header *h,
                                Store__ProposerRow *row, bool exists)
{
    uint64_t oldest = h->oldest_unanswered;

    if (oldest > h->sequence)
        oldest = h->sequence;
    if (h->sequence - oldest > APPLIER_WINDOW_MAX)
        oldest = h->sequence - APPLIER_WINDOW_MAX;
    const bool is_new_epoch = h->proposer_epoch > row->epoch;
    if (exists && !is_new_epoch && oldest <= row->oldest)
        return;
    if (exists && is_new_epoch)
        applier_forget(a, h, row->epoch, 0, UINT64_MAX);
    else if (exists)
        applier_forget(a, h, row->epoch, row->oldest, oldest);
    row->epoch = h->proposer_epoch;
    row->oldest = oldest;
    keyspace_number(&a->key, a->group, h->proposer_node);
    apply_put(a, KEYSPACE_PROPOSERS, &row->base);
}

/* Returns true if the entry must be applied. Otherwise sets the result: the stored one for a
 * duplicate, or STALE or DUPLICATE. */
static bool applier_is_first(struct apply *a, const struct command_header *h)
{
    if (h->proposer_node == 0)
        return true;
    keyspace_number(&a->key, a->group, h->proposer_node);
    Store__ProposerRow *row = APPLY_GET(a, KEYSPACE_PROPOSERS, store__proposer_row);
    Store__ProposerRow fresh = STORE__PROPOSER_ROW__INIT;
    const bool exists = row != NULL;
    if (!row)
        row = &fresh;

    if (h->proposer_epoch < row->epoch) {
        apply_outcome(a, STORE__RESULT__OUTCOME__STALE);
        return false;
    }
    if (h->proposer_epoch == row->epoch && exists) {
        if (h->sequence < row->oldest) {
            apply_outcome(a, STORE__RESULT__OUTCOME__DUPLICATE);
            a->result->reason = apply_text(a, span_text(refusal_text(REFUSAL_ALREADY_APPLIED)));
            return false;
        }
        keyspace_proposal(&a->key, a->group, h->proposer_node, h->proposer_epoch, h->sequence);
        const Store__Result *former = APPLY_GET(a, KEYSPACE_PROPOSALS, store__result);
        if (former) {
            *a->result = *former;
            return false;
        }
    }
    applier_move_window(a, h, row, exists);
    return true;
}

/* Starts the node's new epoch, so that proposals of its previous incarnation that are still in
 * flight become STALE. Skipped for entries of builds without boot ids, whose logs must replay
 * to the same state as before. */
static void applier_begin_incarnation(struct apply *a, const Store__NodeUp *up)
{
    const struct command_header first = {.proposer_node = up->node_id,
                                         .proposer_epoch = up->epoch,
                                         .sequence = 1,
                                         .oldest_unanswered = 1};
    Store__ProposerRow fresh = STORE__PROPOSER_ROW__INIT;

    if (up->boot_id == 0 || a->result->outcome != STORE__RESULT__OUTCOME__DONE)
        return;
    keyspace_number(&a->key, a->group, up->node_id);
    Store__ProposerRow *row = APPLY_GET(a, KEYSPACE_PROPOSERS, store__proposer_row);
    if (!row || row->epoch < up->epoch)
        applier_move_window(a, &first, row ? row : &fresh, row != NULL);
}

static void applier_keep_result(struct apply *a, const struct command_header *h)
{
    if (h->proposer_node == 0)
        return;
    keyspace_proposal(&a->key, a->group, h->proposer_node, h->proposer_epoch, h->sequence);
    apply_put_new(a, KEYSPACE_PROPOSALS, &a->result->base);
}

/* ---- Mixed versions ---------------------------------------------------------------------- */

/* Whether all nodes support the entry's level. If one does not, none may apply the entry, or
 * their states would diverge. If the cluster supports the level and this program does not, the
 * entry must not be skipped: ERR_FOREIGN. */
static bool applier_is_known(struct apply *a, const struct command_header *h)
{
    const bool is_supported = h->level == 0 || apply_has_level(a, h->level);

    if (is_supported && h->level > COMMAND_LEVEL)
        a->rc = ERR_FOREIGN;
    return is_supported;
}

/* ---- Dispatch --------------------------------------------------------------------------- */

static const Store__Origin *applier_room_origin(const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_ROOM_ENTER)
        return c->room_enter->origin;
    return c->body_case == STORE__COMMAND__BODY_ROOM_LEAVE ? c->room_leave->origin
                                                           : c->room_change->origin;
}

/* The session that requested the command, or NULL. */
/* NOLINTNEXTLINE(readability-function-size): it names each command, so that none is missed */
static const Store__Origin *applier_origin(const Store__Command *c)
{
    switch (c->body_case) {
    case STORE__COMMAND__BODY_USER_PUT:
        return c->user_put->origin;
    case STORE__COMMAND__BODY_MESSAGE_PUT:
        return c->message_put->origin;
    case STORE__COMMAND__BODY_ROSTER_SET:
        return c->roster_set->origin;
    case STORE__COMMAND__BODY_ROSTER_REMOVE:
        return c->roster_remove->origin;
    case STORE__COMMAND__BODY_SUBSCRIBE:
        return c->subscribe->origin;
    case STORE__COMMAND__BODY_BLOCK_SET:
        return c->block_set->origin;
    case STORE__COMMAND__BODY_ARCHIVE_PREFS_SET:
        return c->archive_prefs_set->origin;
    case STORE__COMMAND__BODY_ITEMS_CHANGE:
        return c->items_change->origin;
    case STORE__COMMAND__BODY_ITEM_SUBSCRIBE:
        return c->item_subscribe->origin;
    case STORE__COMMAND__BODY_ROOM_ENTER:
    case STORE__COMMAND__BODY_ROOM_LEAVE:
    case STORE__COMMAND__BODY_ROOM_CHANGE:
        return applier_room_origin(c);
    case STORE__COMMAND__BODY_UPLOAD_GRANT:
        return c->upload_grant->origin;
    case STORE__COMMAND__BODY_REVIEW_CHANGE:
        return c->review_change->origin;
    case STORE__COMMAND__BODY_GUEST_CHANGE:
        return c->guest_change->origin;
    case STORE__COMMAND__BODY__NOT_SET:
    case STORE__COMMAND__BODY_CLUSTER_INIT:
    case STORE__COMMAND__BODY_NODE_UP:
    case STORE__COMMAND__BODY_NODE_DOWN:
    case STORE__COMMAND__BODY_USER_REMOVE:
    case STORE__COMMAND__BODY_REMOVAL_CHANGE:
    case STORE__COMMAND__BODY_USER_IMPORT:
    case STORE__COMMAND__BODY_SETTING_SET:
    case STORE__COMMAND__BODY_SESSION_CLAIM:
    case STORE__COMMAND__BODY_SESSION_END:
    case STORE__COMMAND__BODY_SEND_MARKS:
    case STORE__COMMAND__BODY_PROGRESS:
    case STORE__COMMAND__BODY_GRACE_MARK:
    case STORE__COMMAND__BODY_GRACE_END:
    case STORE__COMMAND__BODY_ARCHIVE_PURGE:
    case STORE__COMMAND__BODY_ARCHIVE_TRIM:
    case STORE__COMMAND__BODY_AUTHORITY_PUT:
    case STORE__COMMAND__BODY_JOIN_TOKEN_PUT:
    case STORE__COMMAND__BODY_NODE_JOIN:
    case STORE__COMMAND__BODY_NODE_PUT:
    case STORE__COMMAND__BODY_NODE_REMOVE:
    case STORE__COMMAND__BODY_CLUSTER_RECOVER:
    case STORE__COMMAND__BODY_STATE_VERDICT:
    case STORE__COMMAND__BODY_GROUP_PUT:
    case STORE__COMMAND__BODY_GROUP_REMOVE:
    case STORE__COMMAND__BODY_NODE_ORDER:
    case STORE__COMMAND__BODY_NODE_STATES:
    case STORE__COMMAND__BODY_TOKEN_PUT:
    case STORE__COMMAND__BODY_TOKEN_USE:
    case STORE__COMMAND__BODY_TOKENS_REVOKE:
    case STORE__COMMAND__BODY_TICKET_KEY_PUT:
    case STORE__COMMAND__BODY_DEVICE_PASSWORD_CHANGE:
    case STORE__COMMAND__BODY_USER_UPDATE:
    case STORE__COMMAND__BODY_ANNOUNCE:
    case STORE__COMMAND__BODY_ARCHIVE_POLICY_SET:
    case STORE__COMMAND__BODY_ROSTER_PUT:
    case STORE__COMMAND__BODY_TEAM_CHANGE:
    case STORE__COMMAND__BODY_CONTACT_GROUP_CHANGE:
    case STORE__COMMAND__BODY_HISTORY_RESTORE:
    case STORE__COMMAND__BODY_RETRACTION_STEP:
    case STORE__COMMAND__BODY_UPLOAD_CHANGE:
    case STORE__COMMAND__BODY_WALL_CHANGE:
    case STORE__COMMAND__BODY_PROBE_CHANGE:
    case STORE__COMMAND__BODY_OBJECT_CHANGE:
    case STORE__COMMAND__BODY_PEER_CHANGE:
    case STORE__COMMAND__BODY_COMPLIANCE_TRIM:
    case STORE__COMMAND__BODY_COMPLIANCE_DOWNLOAD:
    case STORE__COMMAND__BODY_TIME_SET:
    case STORE__COMMAND__BODY_TIME_REPAIR:
    case _STORE__COMMAND__BODY__CASE_IS_INT_SIZE:
        break;
    }
    return NULL;
}

static void applier_dispatch_contact_group(struct apply *a, const Store__ContactGroupChange *c)
{
    if (c->migrated_user[0])
        apply_member_rows_migrate(a, span_text(c->migrated_user));
    else if (c->team[0])
        apply_team_share(a, c);
    else
        apply_contact_group_change(a, c);
}

static void applier_put_user(struct apply *a, const Store__UserPut *c)
{
    for (size_t i = 0; i < c->n_contacts; i++)
        if (c->mode != STORE__USER_PUT__MODE__CREATE ||
            !apply_roster_is_good_put(c->user, c->contacts[i])) {
            apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
            return;
        }
    apply_users_put(a, c);
    if (a->result->outcome == STORE__RESULT__OUTCOME__DONE)
        apply_roster_fill(a, c);
}

static void applier_dispatch_directory(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_USER_PUT)
        applier_put_user(a, c->user_put);
    else if (c->body_case == STORE__COMMAND__BODY_USER_REMOVE)
        apply_removal_remove_user(a, c->user_remove);
    else if (c->body_case == STORE__COMMAND__BODY_REMOVAL_CHANGE)
        apply_removal_change(a, c->removal_change);
    else if (c->body_case == STORE__COMMAND__BODY_USER_UPDATE)
        apply_account_user(a, c->user_update);
    else if (c->body_case == STORE__COMMAND__BODY_GUEST_CHANGE)
        apply_guest_change(a, c->guest_change);
    else if (c->body_case == STORE__COMMAND__BODY_TEAM_CHANGE)
        apply_room_team_change_team(a, c->team_change);
    else if (c->body_case == STORE__COMMAND__BODY_CONTACT_GROUP_CHANGE)
        applier_dispatch_contact_group(a, c->contact_group_change);
    else
        apply_users_import(a, c->user_import);
}

static void applier_dispatch_roster(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_ROSTER_SET)
        apply_roster_set(a, c->roster_set);
    else if (c->body_case == STORE__COMMAND__BODY_ROSTER_REMOVE)
        apply_roster_remove(a, c->roster_remove);
    else if (c->body_case == STORE__COMMAND__BODY_ROSTER_PUT)
        apply_roster_put(a, c->roster_put);
    else
        apply_roster_subscribe(a, c->subscribe);
}

static void applier_dispatch_session(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_SESSION_CLAIM)
        apply_session_claim(a, c->session_claim);
    else if (c->body_case == STORE__COMMAND__BODY_SESSION_END)
        apply_session_end(a, c->session_end);
    else if (c->body_case == STORE__COMMAND__BODY_SEND_MARKS)
        apply_session_marks(a, c->send_marks);
    else
        apply_session_progress(a, c->progress);
}

static void applier_dispatch_message(struct apply *a, const Store__MessagePut *c)
{
    if (c->imported)
        apply_import_put(a, c);
    else if (c->is_transient && !c->spooled)
        apply_transient_put(a, c);
    else if (c->is_from_server)
        apply_server_message_put(a, c);
    else if (c->spooled)
        apply_spool_put(a, c);
    else if (c->room[0])
        apply_groupchat_put(a, c);
    else
        apply_message_put(a, c);
}

/* A content rule's flag is taken out of the command, so that no peer gets it. */
static void applier_dispatch_put(struct apply *a, const Store__MessagePut *c)
{
    if (!c->flagged_by[0]) {
        applier_dispatch_message(a, c);
        return;
    }
    Store__MessagePut plain = *c;
    plain.flagged_by = plain.flagged_what = UNCONST("");
    if (!c->flagged_what[0] || c->spooled) /* a spool's entries are counted */
        applier_dispatch_message(a, &plain);
    apply_review_flag(a, c);
}

static void applier_dispatch_room(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_ROOM_ENTER)
        apply_occupant_enter(a, c->room_enter);
    else if (c->body_case == STORE__COMMAND__BODY_ROOM_LEAVE)
        apply_occupant_leave(a, c->room_leave);
    else
        apply_room_change(a, c->room_change);
}

static void applier_dispatch_archive(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_ARCHIVE_TRIM)
        apply_archive_trim(a, c->archive_trim);
    else if (c->body_case == STORE__COMMAND__BODY_COMPLIANCE_TRIM)
        apply_expiry_trim(a, c->compliance_trim);
    else if (c->body_case == STORE__COMMAND__BODY_COMPLIANCE_DOWNLOAD)
        apply_compliance_download(a, c->compliance_download);
    else if (c->body_case == STORE__COMMAND__BODY_ARCHIVE_POLICY_SET)
        apply_policy_set(a, c->archive_policy_set);
    else
        apply_prefs_set(a, c->archive_prefs_set);
}

static void applier_dispatch_node(struct apply *a, const Store__Command *c)
{
    const bool had_level = apply_has_level(a, LEVEL_COMPLIANCE);
    const bool had_lists = apply_has_level(a, LEVEL_CONVERSATIONS);
    const bool had_cases = apply_has_level(a, LEVEL_HOLD_CASES);
    const bool had_managers = apply_manager_has_index(a);
    const bool had_lasting_walls = apply_has_level(a, LEVEL_LASTING_WALLS);

    apply_node_command(a, c);
    if (c->body_case == STORE__COMMAND__BODY_NODE_UP)
        applier_begin_incarnation(a, c->node_up);
    if (!had_level && apply_has_level(a, LEVEL_COMPLIANCE))
        apply_holds_count(a);
    if (!had_lists && apply_has_level(a, LEVEL_CONVERSATIONS))
        apply_conversation_begin(a);
    if (!had_cases && apply_has_level(a, LEVEL_HOLD_CASES))
        apply_holds_build_index(a);
    apply_manager_begin(a, had_managers);
    if (!had_lasting_walls && apply_has_level(a, LEVEL_LASTING_WALLS))
        apply_wall_begin(a);
    apply_defaults_switch(a);
}

static void applier_dispatch_wall(struct apply *a, const Store__WallChange *c)
{
    if (c->release)
        apply_wall_leaver_release(a, c->release);
    else if (c->crossing)
        apply_crossing_begin(a, c->crossing);
    else if (c->end)
        apply_crossing_end(a, c->end);
    else
        apply_wall_change(a, c);
}

/* Also handles unknown commands. The exhaustive switch in applier_origin() makes the compiler
 * report a new command. */
static void applier_dispatch_cluster(struct apply *a, const Store__Command *c)
{
    switch (c->body_case) {
    case STORE__COMMAND__BODY_CLUSTER_INIT:
    case STORE__COMMAND__BODY_NODE_UP:
    case STORE__COMMAND__BODY_NODE_DOWN:
    case STORE__COMMAND__BODY_JOIN_TOKEN_PUT:
    case STORE__COMMAND__BODY_NODE_JOIN:
    case STORE__COMMAND__BODY_NODE_PUT:
    case STORE__COMMAND__BODY_NODE_REMOVE:
    case STORE__COMMAND__BODY_CLUSTER_RECOVER:
        applier_dispatch_node(a, c);
        return;
    case STORE__COMMAND__BODY_GROUP_PUT:
    case STORE__COMMAND__BODY_GROUP_REMOVE:
    case STORE__COMMAND__BODY_NODE_ORDER:
    case STORE__COMMAND__BODY_NODE_STATES:
        apply_group_command(a, c);
        return;
    case STORE__COMMAND__BODY_TOKEN_PUT:
    case STORE__COMMAND__BODY_TOKEN_USE:
    case STORE__COMMAND__BODY_TOKENS_REVOKE:
    case STORE__COMMAND__BODY_DEVICE_PASSWORD_CHANGE:
        apply_token_command(a, c);
        return;
    case STORE__COMMAND__BODY_AUTHORITY_PUT:
        apply_authority_put(a, c->authority_put);
        return;
    case STORE__COMMAND__BODY_HISTORY_RESTORE:
        apply_backup_restore(a, c->history_restore);
        return;
    case STORE__COMMAND__BODY_RETRACTION_STEP:
        apply_retraction_step(a, c->retraction_step);
        return;
    case STORE__COMMAND__BODY_REVIEW_CHANGE:
        apply_review_change(a, c->review_change);
        return;
    case STORE__COMMAND__BODY_WALL_CHANGE:
        applier_dispatch_wall(a, c->wall_change);
        return;
    case STORE__COMMAND__BODY_TICKET_KEY_PUT:
        apply_ticket_put(a, c->ticket_key_put);
        return;
    case STORE__COMMAND__BODY_PEER_CHANGE:
        apply_peer_change(a, c->peer_change);
        return;
    case STORE__COMMAND__BODY_TIME_SET:
        apply_time_set(a, c->time_set);
        return;
    case STORE__COMMAND__BODY_TIME_REPAIR:
        apply_time_repair(a, c->time_repair);
        return;
    case STORE__COMMAND__BODY_GRACE_MARK:
    case STORE__COMMAND__BODY_GRACE_END:
    case STORE__COMMAND__BODY_ARCHIVE_PURGE:
        apply_grace_command(a, c);
        return;
    case STORE__COMMAND__BODY_STATE_VERDICT: /* handled in commit_batch.c */
        return;
    default:
        break;
    }
    apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED); /* unknown or empty command */
}

static void applier_dispatch(struct apply *a, const Store__Command *c)
{
    switch (c->body_case) {
    case STORE__COMMAND__BODY_USER_PUT:
    case STORE__COMMAND__BODY_USER_REMOVE:
    case STORE__COMMAND__BODY_REMOVAL_CHANGE:
    case STORE__COMMAND__BODY_USER_IMPORT:
    case STORE__COMMAND__BODY_USER_UPDATE:
    case STORE__COMMAND__BODY_TEAM_CHANGE:
    case STORE__COMMAND__BODY_CONTACT_GROUP_CHANGE:
    case STORE__COMMAND__BODY_GUEST_CHANGE:
        applier_dispatch_directory(a, c);
        return;
    case STORE__COMMAND__BODY_ANNOUNCE:
        apply_account_announce(a, c->announce);
        return;
    case STORE__COMMAND__BODY_SETTING_SET:
        apply_setting_set(a, c->setting_set);
        return;
    case STORE__COMMAND__BODY_SESSION_CLAIM:
    case STORE__COMMAND__BODY_SESSION_END:
    case STORE__COMMAND__BODY_SEND_MARKS:
    case STORE__COMMAND__BODY_PROGRESS:
        applier_dispatch_session(a, c);
        return;
    case STORE__COMMAND__BODY_MESSAGE_PUT:
        applier_dispatch_put(a, c->message_put);
        return;
    case STORE__COMMAND__BODY_ROOM_ENTER:
    case STORE__COMMAND__BODY_ROOM_LEAVE:
    case STORE__COMMAND__BODY_ROOM_CHANGE:
        applier_dispatch_room(a, c);
        return;
    case STORE__COMMAND__BODY_ROSTER_SET:
    case STORE__COMMAND__BODY_ROSTER_REMOVE:
    case STORE__COMMAND__BODY_SUBSCRIBE:
    case STORE__COMMAND__BODY_ROSTER_PUT:
        applier_dispatch_roster(a, c);
        return;
    case STORE__COMMAND__BODY_BLOCK_SET:
        apply_block_set(a, c->block_set);
        return;
    case STORE__COMMAND__BODY_ARCHIVE_TRIM:
    case STORE__COMMAND__BODY_ARCHIVE_POLICY_SET:
    case STORE__COMMAND__BODY_ARCHIVE_PREFS_SET:
    case STORE__COMMAND__BODY_COMPLIANCE_TRIM:
    case STORE__COMMAND__BODY_COMPLIANCE_DOWNLOAD:
        applier_dispatch_archive(a, c);
        return;
    case STORE__COMMAND__BODY_ITEMS_CHANGE:
        apply_item_change(a, c->items_change);
        return;
    case STORE__COMMAND__BODY_ITEM_SUBSCRIBE:
        apply_item_subscribe(a, c->item_subscribe);
        return;
    case STORE__COMMAND__BODY_UPLOAD_GRANT:
        apply_upload_grant(a, c->upload_grant);
        return;
    case STORE__COMMAND__BODY_UPLOAD_CHANGE:
        apply_file_change(a, c->upload_change);
        return;
    case STORE__COMMAND__BODY_PROBE_CHANGE:
        apply_probe_change(a, c->probe_change);
        return;
    case STORE__COMMAND__BODY_OBJECT_CHANGE:
        apply_shared_object_change(a, c->object_change);
        apply_device_password_end_leavers(a, c->object_change);
        return;
    default:
        applier_dispatch_cluster(a, c);
    }
}

bool applier_concerns_cluster(const Store__Command *command)
{
    switch (command->body_case) {
    case STORE__COMMAND__BODY_CLUSTER_INIT:
    case STORE__COMMAND__BODY_NODE_UP:
    case STORE__COMMAND__BODY_NODE_DOWN:
    case STORE__COMMAND__BODY_NODE_JOIN:
    case STORE__COMMAND__BODY_NODE_PUT:
    case STORE__COMMAND__BODY_NODE_REMOVE:
    case STORE__COMMAND__BODY_CLUSTER_RECOVER:
    case STORE__COMMAND__BODY_AUTHORITY_PUT:
    case STORE__COMMAND__BODY_JOIN_TOKEN_PUT:
    case STORE__COMMAND__BODY_GROUP_PUT:
    case STORE__COMMAND__BODY_GROUP_REMOVE:
    case STORE__COMMAND__BODY_NODE_ORDER:
    case STORE__COMMAND__BODY_NODE_STATES:
    case STORE__COMMAND__BODY_SETTING_SET:
    case STORE__COMMAND__BODY_TIME_SET:
    case STORE__COMMAND__BODY_TIME_REPAIR:
        return true;
    default:
        return false;
    }
}

static bool applier_has_version(struct apply *a, const Store__Precondition *expected)
{
    uint64_t version = 0;

    if (expected->kind == STORE__PRECONDITION__KIND__USER)
        version = apply_object_user_version(a, span_text(expected->name));
    else
        (void)apply_checked(a, read_version(a->view, expected->kind, expected->name, &version));
    return version == expected->version;
}

int applier_apply(struct statedb_batch *batch, uint64_t index,
                  const struct command_header *header, const Store__Command *command,
                  struct arena *arena, Store__Result *ret_result)
{
    store__result__init(ret_result);
    struct apply a = {
        .batch = batch,
        .view = statedb_batch_view(batch),
        .arena = arena,
        .group = header->group,
        .index = index,
        .stamp_us = header->stamp_us,
        .result = ret_result,
    };
    a.result->index = index;
    a.result->stamp_us = header->stamp_us;
    (void)strbuf_reserve(&a.key, APPLIER_KEY_SIZE);
    (void)strbuf_reserve(&a.value, APPLIER_VALUE_SIZE);

    if (applier_is_first(&a, header)) {
        const bool is_known = applier_is_known(&a, header);
        if (!command || !is_known || command_level(command) > header->level)
            apply_outcome(&a, STORE__RESULT__OUTCOME__MALFORMED);
        else if (command->precondition && !applier_has_version(&a, command->precondition))
            apply_refuse(&a, REFUSAL_OTHER_VERSION);
        else if (apply_session_origin(&a, applier_origin(command)))
            applier_dispatch(&a, command);
        if (command)
            apply_source_store(&a, command);
        if (a.session && command && command->body_case != STORE__COMMAND__BODY_MESSAGE_PUT)
            apply_session_note_refusal(&a);
        apply_move_follow_withdrawn(&a);
        apply_peer_accounts_follow(&a);
        apply_guest_access_follow(&a);
        apply_wall_follow(&a);
        apply_guest_access_follow(&a); /* the walls may have emptied a temporary room */
        apply_names_follow(&a);
        apply_counters_write(&a);
        applier_keep_result(&a, header);
    }
    if (index % APPLY_TRIM_EVERY == 0) {
        apply_wall_follow_rooms(&a);
        apply_guest_access_follow(&a);
        apply_counters_write(&a);
        apply_trim(&a);
        apply_prefs_index_step(&a);
        apply_file_scan_step(&a);
    }
    strbuf_done(&a.key);
    strbuf_done(&a.value);
    return a.rc;
}
