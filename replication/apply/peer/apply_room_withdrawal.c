/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_room_withdrawal.h"

#include "replication/apply/apply.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/chat/apply_file.h"
#include "replication/apply/chat/apply_retraction.h"
#include "replication/apply/peer/apply_inbound.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/peer/apply_room_compare.h"
#include "replication/apply/user/apply_address.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_peer.h"

/* A message that was less late than this has no time of sending. */
static const uint64_t withdrawal_slack_us = (APPLY_INBOUND_LATE_S + 1) * UINT64_C(1000000);

static void withdrawal_send(struct apply *a, struct span room,
                            Peering__RoomWithdrawal *withdrawal)
{
    Peering__RoomUpdate update = PEERING__ROOM_UPDATE__INIT;

    if (!apply_has_level(a, LEVEL_PEER_WITHDRAWALS))
        return;
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, room);
    const Store__RoomRow *row = APPLY_GET(a, KEYSPACE_ROOMS, store__room_row);
    update.kind = PEERING__ROOM_UPDATE__KIND__MESSAGE;
    update.room = apply_text(a, room);
    update.withdrawal = withdrawal;
    for (size_t i = 0; row && i < row->n_mirrors; i++) {
        const uint64_t peer = row->mirrors[i]->peer;
        if (peer == ROUTING_FEDERATION)
            continue;
        update.sequence = apply_room_compare_next(a, peer, room);
        (void)apply_outbox_add(a, peer, &update);
    }
}

void apply_room_withdrawal_moderate(struct apply *a, struct span room, Store__MessageRow *m,
                                    uint64_t index, ProtobufCBinaryData tombstone)
{
    Peering__RoomWithdrawal withdrawal = PEERING__ROOM_WITHDRAWAL__INIT;

    apply_retraction_replace(a, m, index, span_of(tombstone.data, tombstone.len));
    withdrawal.message = index;
    withdrawal.tombstone = tombstone;
    withdrawal_send(a, room, &withdrawal);
}

void apply_room_withdrawal_purged(struct apply *a, struct span room, uint64_t before_us)
{
    Peering__RoomWithdrawal withdrawal = PEERING__ROOM_WITHDRAWAL__INIT;

    withdrawal.age_us = a->stamp_us - MIN(before_us, a->stamp_us);
    withdrawal_send(a, room, &withdrawal);
}

void apply_room_withdrawal_files(struct apply *a, const Store__MessageRow *m, uint64_t index)
{
    const struct apply_file_links links = apply_file_links(a, m->body);
    Peering__RetractedFiles retracted = PEERING__RETRACTED_FILES__INIT;
    Peering__Erasure erasure = PEERING__ERASURE__INIT;

    if (links.count == 0)
        return;
    const struct span user = apply_address_now(a, address_bare_of(span_text(m->from)), index);
    const struct span room = address_bare_of(span_text(m->to));
    const uint64_t home = apply_peer_of(a, user);
    if (!home || apply_peer_of(a, room) || !read_peer_has_features(apply_outbox_peer(a, home)))
        return;
    retracted.user = apply_text(a, user);
    retracted.room = apply_text(a, room);
    retracted.message_id = m->id;
    retracted.files = links.ids;
    retracted.n_files = links.count;
    erasure.retracted = &retracted;
    apply_outbox_add_unlimited(a, home, &erasure);
}

struct withdrawal_search {
    uint64_t message;   /* the host's index of the moderated message, or 0 */
    uint64_t before_us; /* of a purge */
    uint64_t found;     /* the index here of that message, or of the newest purged one */
    uint64_t stamp_us;  /* of the last message that was read */
    size_t size;
};

static bool withdrawal_look(const struct read_archive_row *row, void *arg)
{
    struct withdrawal_search *s = arg;
    const Store__MessageRow *m = row->message;

    s->stamp_us = m->stamp_us;
    s->size += m->body.len;
    if (s->message ? m->room && m->room->host_index == s->message
                   : (m->sent_us ? m->sent_us : m->stamp_us) < s->before_us)
        s->found = row->index;
    return !s->found && s->size < APPLY_RETRACTION_BYTES_MAX;
}

void apply_room_withdrawal_receive(struct apply *a, struct span room,
                                   const Peering__RoomWithdrawal *withdrawal)
{
    const struct read_archive_query query = {.with = SPAN_NONE,
                                             .max = APPLY_RETRACTION_LOOKS_MAX,
                                             .is_backwards = true,
                                             .shows_hidden = true};
    struct withdrawal_search s = {.message = withdrawal->message,
                                  .before_us = a->stamp_us + withdrawal_slack_us -
                                               MIN(withdrawal->age_us, a->stamp_us)};
    bool is_complete = false;

    if (!apply_has_level(a, LEVEL_PEER_WITHDRAWALS) ||
        apply_checked(
            a, read_archive(a->view, room, &query, withdrawal_look, &s, &is_complete)) < 0)
        return;
    if (s.found && s.message) {
        keyspace_number(&a->key, a->group, s.found);
        Store__MessageRow *m = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);
        if (m)
            apply_retraction_replace(
                a, m, s.found, span_of(withdrawal->tombstone.data, withdrawal->tombstone.len));
    } else if (s.found || !is_complete) {
        apply_grace_hide(a, room, s.stamp_us + 1);
    }
}
