/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/session.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_command.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/inbox.h"
#include "node/im/message/receipt_relay.h"
#include "node/im/presence/availability.h"
#include "node/im/room/rooms.h"
#include "node/im/session/binding.h"
#include "node/im/session/resumption.h"
#include "node/im/session/session_teardown.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"
#include "node/im/stream/session_output.h"
#include "node/im/sync/live_send.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_identity.h"
#include "replication/replica.h"

/* ---- Lifecycle -------------------------------------------------------------------------- */

void session_bind(struct im_worker *w, const struct session_options *options,
                  const struct frontend *frontend, void *arg, session_bound_fn bound,
                  struct session_request **ret_request)
{
    binding_bind(w, options, frontend, arg, bound, ret_request);
}

void session_resume(struct im_worker *w, struct span user, struct span session_id,
                    uint32_t client_h, const struct frontend *frontend, void *arg,
                    session_resumed_fn resumed, struct session_request **ret_request)
{
    resumption_start(w, user, session_id, client_h, frontend, arg, resumed, ret_request);
}

void session_request_cancel(struct session_request *r)
{
    binding_cancel(r);
}

void session_detach(struct session *s)
{
    session_teardown_detach(s);
}

void session_will_end(struct session *s, bool is_orderly)
{
    s->will_end = true;
    outbound_queue_freeze(&s->outbound);
    s->is_orderly = is_orderly;
    if (receipt_relay_fall_back(s))
        session_input_pump(s);
}

void session_close(struct session *s)
{
    session_teardown_close(s);
}

/* ---- Accessors -------------------------------------------------------------------------- */

struct span session_user(const struct session *s)
{
    return s->live.bare;
}

uint64_t session_epoch(const struct session *s)
{
    return s->live.epoch;
}

struct im_worker *session_worker(const struct session *s)
{
    return s->worker;
}

/* ---- From the client ------------------------------------------------------------------ */

uint64_t session_count(struct session *s)
{
    return inbound_seq_count(&s->inbound);
}

void session_handled(struct session *s, uint64_t n)
{
    inbound_seq_finish(&s->inbound, n);
    session_input_pump(s);
    session_input_moved(s);
}

void session_send(struct session *s, uint64_t n, struct packet *p)
{
    if (p->kind == PACKET_GROUPCHAT && p->room.size)
        rooms_count_fanout(s, p->room, 1);
    session_input_packet(s, n, p);
}

void session_presence(struct session *s, uint64_t n, struct presence *p)
{
    struct packet *queued = NULL;

    /* Other nodes order presence only behind messages that go to the log (M2). */
    if (receipt_relay_fall_back(s))
        session_input_pump(s);
    if (span_is_none(p->to) && s->live.presence_n == 0)
        s->inbound.initial_n = n;
    if (span_is_none(p->to) && s->is_resumable && !s->worker->is_alone)
        inbound_seq_note_presence(&s->inbound, n);
    if (span_is_none(p->to))
        availability_set(s, n, p);
    else
        queued = availability_direct(s, n, p);
    if (queued) {
        session_input_packet(s, n, queued);
        packet_unref(queued);
        return;
    }
    if (span_is_none(p->to) && p->kind == PRESENCE_UNAVAILABLE && rooms_has_any(s)) {
        rooms_leave(s, n, SPAN_NONE, p->body, SPAN_NONE, NULL);
        return;
    }
    if (!pending_op_exists(s, n))
        inbound_seq_finish(&s->inbound, n);
    session_input_moved(s);
}

void session_subscribe(struct session *s, uint64_t n, struct presence *p)
{
    session_input_subscription(s, n, p);
}

static char **session_texts(const struct span *texts, size_t count)
{
    char **copies = (char **)mem_zeroed(count + 1, sizeof(*copies));
    for (size_t i = 0; i < count; i++)
        copies[i] = im_command_text(texts[i]);
    return copies;
}

static Store__Command *session_command(Store__Command__BodyCase body_case)
{
    Store__Command *command = mem_zeroed(1, sizeof(*command));
    store__command__init(command);
    command->body_case = body_case;
    return command;
}

void session_roster_set(struct session *s, uint64_t n, const struct session_roster_item *item,
                        struct span ticket, session_done_fn done)
{
    Store__RosterSet *set = mem_zeroed(1, sizeof(*set));
    store__roster_set__init(set);
    set->user = im_command_text(s->live.bare);
    set->contact = im_command_text(item->contact);
    set->name = im_command_text(item->name);
    set->groups = session_texts(item->groups, item->group_count);
    set->n_groups = item->group_count;
    set->items_max = s->worker->settings.roster_max;
    Store__Command *command = session_command(STORE__COMMAND__BODY_ROSTER_SET);
    command->roster_set = set;
    session_input_command(s, n, command, ticket, done);
}

void session_roster_remove(struct session *s, uint64_t n, struct span contact,
                           struct span ticket, session_done_fn done)
{
    Store__RosterRemove *remove = mem_zeroed(1, sizeof(*remove));
    store__roster_remove__init(remove);
    remove->user = im_command_text(s->live.bare);
    remove->contact = im_command_text(contact);
    Store__Command *command = session_command(STORE__COMMAND__BODY_ROSTER_REMOVE);
    command->roster_remove = remove;
    session_input_command(s, n, command, ticket, done);
}

void session_roster_group(struct session *s, uint64_t n, uint64_t id, bool is_removed,
                          struct span ticket, session_done_fn done)
{
    Store__Command *command = session_command(is_removed ? STORE__COMMAND__BODY_ROSTER_REMOVE
                                                         : STORE__COMMAND__BODY_ROSTER_SET);
    if (is_removed) {
        Store__RosterRemove *remove = command->roster_remove = mem_zeroed(1, sizeof(*remove));
        store__roster_remove__init(remove);
        remove->user = im_command_text(s->live.bare);
        remove->contact_group = id;
    } else {
        Store__RosterSet *set = command->roster_set = mem_zeroed(1, sizeof(*set));
        store__roster_set__init(set);
        set->user = im_command_text(s->live.bare);
        set->contact_group = id;
        set->items_max = s->worker->settings.roster_max;
    }
    session_input_command(s, n, command, ticket, done);
}

void session_block(struct session *s, uint64_t n, const struct session_block_change *change,
                   struct span ticket, session_done_fn done)
{
    Store__BlockSet *set = mem_zeroed(1, sizeof(*set));
    store__block_set__init(set);
    set->user = im_command_text(s->live.bare);
    set->add = session_texts(change->add, change->add_count);
    set->n_add = change->add_count;
    set->remove = session_texts(change->remove, change->remove_count);
    set->n_remove = change->remove_count;
    set->remove_all = change->remove_all;
    set->items_max = s->worker->settings.block_max;
    if (change->privacy) {
        uint8_t *packed =
            mem_zeroed(store__privacy_change__get_packed_size(change->privacy) + 1, 1);
        set->privacy = store__privacy_change__unpack(
            NULL, store__privacy_change__pack(change->privacy, packed), packed);
        free(packed);
    }
    Store__Command *command = session_command(STORE__COMMAND__BODY_BLOCK_SET);
    command->block_set = set;
    fanout_limit_add(s, user_contact_count(s->user)); /* each contact may get presence */
    session_input_command(s, n, command, ticket, done);
}

void session_archive_prefs(struct session *s, uint64_t n, const Store__ArchivePrefs *prefs,
                           struct span ticket, session_done_fn done)
{
    Store__ArchivePrefsSet *set = mem_zeroed(1, sizeof(*set));
    store__archive_prefs_set__init(set);
    set->user = im_command_text(s->live.bare);
    const size_t size = store__archive_prefs__get_packed_size(prefs);
    uint8_t *packed = mem_zeroed(size + 1, 1);
    store__archive_prefs__pack(prefs, packed);
    set->prefs = store__archive_prefs__unpack(NULL, size, packed);
    free(packed);
    Store__Command *command = session_command(STORE__COMMAND__BODY_ARCHIVE_PREFS_SET);
    command->archive_prefs_set = set;
    session_input_command(s, n, command, ticket, done);
}

void session_grant_upload(struct session *s, uint64_t n, const struct session_upload *upload,
                          struct span ticket, session_done_fn done)
{
    Store__UploadGrant *grant = mem_zeroed(1, sizeof(*grant));
    store__upload_grant__init(grant);
    grant->user = im_command_text(s->live.bare);
    grant->size = upload->size;
    grant->day_max = upload->day_max;
    grant->file = mem_zeroed(1, sizeof(*grant->file));
    store__compliance_file__init(grant->file);
    grant->file->id = im_command_text(upload->id);
    grant->file->name = im_command_text(upload->name);
    grant->file->type = im_command_text(upload->type);
    grant->keep_days = upload->keep_days;
    Store__Command *command = session_command(STORE__COMMAND__BODY_UPLOAD_GRANT);
    command->upload_grant = grant;
    session_input_command(s, n, command, ticket, done);
}

/* The nodes of the conversation list have limits of their own. */
static void session_limit_items(const struct session *s, Store__ItemsChange *change)
{
    const struct cluster_settings *settings = &s->worker->settings;
    const char *node = change->n_steps && !change->pubsub ? change->steps[0]->node : "";
    const bool is_of_list = strcmp(node, READ_CONVERSATION_POSITIONS) == 0 ||
                            strcmp(node, READ_CONVERSATION_OPTIONS) == 0;

    change->items_max = is_of_list ? READ_CONVERSATION_ITEMS_MAX : settings->pep_items_max;
    change->size_max =
        settings->pep_size_max +
        (is_of_list ? READ_CONVERSATION_SIZE_MAX
                    : read_conversation_size(im_view(s->worker->im), s->live.bare));
}

void session_change_items(struct session *s, uint64_t n, const Store__ItemsChange *change,
                          struct span ticket, session_done_fn done)
{
    const struct cluster_settings *settings = &s->worker->settings;
    const size_t size = store__items_change__get_packed_size(change);
    uint8_t *packed = mem_zeroed(size + 1, 1);
    store__items_change__pack(change, packed);
    Store__ItemsChange *copy = store__items_change__unpack(NULL, size, packed);
    free(packed);
    if (copy->user != protobuf_c_empty_string)
        free(copy->user);
    copy->user = im_command_text(s->live.bare);
    copy->nodes_max = settings->pep_nodes_max;
    session_limit_items(s, copy);
    Store__Command *command = session_command(STORE__COMMAND__BODY_ITEMS_CHANGE);
    command->items_change = copy;
    fanout_limit_add(s, copy->n_steps * user_contact_count(s->user));
    session_input_command(s, n, command, ticket, done);
}

void session_subscribe_items(struct session *s, uint64_t n, struct span owner, struct span node,
                             bool is_cancelled, struct span ticket, session_done_fn done)
{
    Store__ItemSubscribe *subscribe = mem_zeroed(1, sizeof(*subscribe));
    store__item_subscribe__init(subscribe);
    subscribe->user = im_command_text(s->live.bare);
    subscribe->owner = im_command_text(owner);
    subscribe->node = im_command_text(node);
    subscribe->is_cancelled = is_cancelled;
    Store__Command *command = session_command(STORE__COMMAND__BODY_ITEM_SUBSCRIBE);
    command->item_subscribe = subscribe;
    session_input_command(s, n, command, ticket, done);
}

void session_defer(struct session *s, uint64_t n)
{
    inbound_seq_defer(&s->inbound, n);
}

void session_put_user(struct session *s, uint64_t n, const Store__UserPut *put,
                      struct span ticket, session_done_fn done)
{
    const size_t size = store__user_put__get_packed_size(put);
    uint8_t *packed = mem_zeroed(size + 1, 1);
    store__user_put__pack(put, packed);
    Store__Command *command = session_command(STORE__COMMAND__BODY_USER_PUT);
    command->user_put = store__user_put__unpack(NULL, size, packed);
    free(packed);
    session_input_command(s, n, command, ticket, done);
}

/* ---- To the client -------------------------------------------------------------------- */

void session_write(struct session *s, struct span wire)
{
    session_output_wire(s, wire);
}

void session_enable_acks(struct session *s, bool is_resumable)
{
    if (s->outbound.has_acks || s->is_ending)
        return;
    inbound_seq_enable(&s->inbound);
    outbound_queue_enable(&s->outbound, is_resumable);
    s->urgent_seq = s->outbound.former.count > 0; /* the first acknowledgement covers them */
    s->is_resumable = s->live.has_marks = is_resumable;
    s->window_reported_ms = (uint32_t)s->worker->settings.resume_window_ms;
    s->safe_reported = 0;
    /* Store the resumable flag before the first message that is queued for resending. */
    progress_flush_session(s);
}

void session_request_ack(struct session *s)
{
    s->safe_wanted = s->inbound.last_n;
    progress_safe_moved(s);
}

int session_acked(struct session *s, uint32_t h)
{
    if (!s->outbound.has_acks)
        return ERR_PROTOCOL;
    if (h - (uint32_t)s->outbound.acked_seq > UINT32_MAX / 2) { /* stale */
        resumption_acked(s);
        return 0;
    }
    const uint64_t seq = outbound_queue_full_count(&s->outbound, h);
    if (seq == UINT64_MAX)
        return ERR_PROTOCOL;
    /* Output that waits for its batch, and not for this acknowledgement, goes on waiting. */
    const bool is_batched = s->batch.list && outbound_queue_candidate(&s->outbound);
    const uint64_t refused_n =
        session_output_confirmed(s, outbound_queue_confirm(&s->outbound, seq));
    progress_touch(s);
    binding_acked(s);
    resumption_acked(s);
    if (!is_batched)
        session_output_pump(s);
    if (refused_n && !s->is_ending) {
        inbound_seq_confirm_refusals(&s->inbound, refused_n);
        session_input_continue(s);
    }
    return 0;
}

void session_delivered(struct session *s, uint64_t seq)
{
    if (s->outbound.has_acks || s->is_ending)
        return;
    (void)session_output_confirmed(s, outbound_queue_confirm(&s->outbound, seq));
    session_output_pump(s);
}

void session_refused(struct session *s, uint64_t seq, bool is_first)
{
    if (s->outbound.has_acks || s->is_ending)
        return;
    (void)session_output_confirmed(s, outbound_queue_confirm(&s->outbound, seq - 1));
    struct outbound_queue_item *item = outbound_queue_confirm(&s->outbound, seq);
    if (item && item->early) { /* from here on, it stands for the stored message */
        item->message = early_delivery_refused(s, item);
        item->early = NULL;
    }
    const uint64_t index = item ? item->message : 0;
    if (index && user_row(s->user, index)->is_done) /* another device has it */
        (void)session_output_confirmed(s, STEAL(item));
    else if (index && user_row_drop(s->user, index))
        inbox_pass_on(s, index, is_first);
    if (item)
        outbound_queue_item_free(item);
    session_output_pump(s);
}

uint64_t session_sent(const struct session *s)
{
    return s->outbound.written_seq;
}

size_t session_unfinished(const struct session *s, size_t most)
{
    size_t count = 0;
    for (const struct pending_op *op = TAILQ_FIRST(&s->ops); op && count < most;
         op = TAILQ_NEXT(op, entry))
        count += pending_op_is_durable(op) && !pending_op_room(op);
    return count;
}

size_t session_unacked(const struct session *s)
{
    return s->outbound.written_seq - s->outbound.acked_seq;
}

bool session_needs_ack(const struct session *s)
{
    /* Unacknowledged bytes count against the limit for a slow reader. */
    return s->urgent_seq > s->outbound.acked_seq ||
           s->outbound.other_size > s->worker->settings.unread_max / 8;
}

/* ---- Options ---------------------------------------------------------------------------- */

void session_receive(struct session *s)
{
    availability_receive(s);
}

void session_expect_push(struct session *s)
{
    s->has_push_device = true;
}

void session_set_carbons(struct session *s, bool is_on)
{
    s->live.has_carbons = is_on;
    live_send_update(s, 0, NULL);
}

void session_set_active(struct session *s, bool is_active)
{
    outbound_queue_set_active(&s->outbound, is_active);
    session_output_pump(s);
}

void session_want_roster(struct session *s)
{
    if (!s->live.wants_roster) {
        s->live.wants_roster = true;
        live_send_update(s, 0, NULL);
    }
}

void session_want_blocks(struct session *s)
{
    if (!s->live.wants_blocks) {
        s->live.wants_blocks = true;
        live_send_update(s, 0, NULL);
    }
}

void session_want_privacy(struct session *s)
{
    if (!s->live.wants_privacy) {
        s->live.wants_privacy = true;
        live_send_update(s, 0, NULL);
    }
}

void session_await_interests(struct session *s)
{
    pep_notify_ask(s);
}

void session_set_interests(struct session *s, struct span nodes)
{
    pep_notify_set_interests(s, nodes);
}

const struct presence *session_shown(const struct session *s)
{
    return s->live.shown;
}

void session_show_again(struct session *s, struct span body)
{
    availability_show_again(s, body);
}

void session_archive_queried(struct session *s)
{
    if (!s->live.is_available)
        s->queried_to = replica_applied(im_replica(s->worker->im));
}
