/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/spool/spool.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/packet.h"
#include "node/im/spool/spool_core.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_spool.h"
#include "replication/replica.h"
#include "replication/state/keyspace.h"

/* Bytes that a message gains when it is proposed. */
enum { SPOOL_COMMAND_MARGIN = 64 + SPOOL_RECIPIENTS_MAX * 2 * PACKET_SENDER_SIZE };

/* ---- Entries ---------------------------------------------------------------------------- */

static uint64_t spool_session_hash(const Store__MessagePut *put)
{
    return hashmap_hash(span_of(put->spooled->session_id.data, put->spooled->session_id.len));
}

static uint64_t spool_content_hash(const Store__MessagePut *put)
{
    CLEANUP(strbuf_done) struct strbuf all = {0};

    strbuf_printf(&all, "%.*s\n%s\n%s\n", (int)strcspn(put->from, "/"), put->from, put->to,
                  put->origin_id);
    strbuf_add_number(&all, read_spool_body_hash(span_of(put->body.data, put->body.len)));
    return hashmap_hash(strbuf_span(&all));
}

static void spool_add_entry(struct spool *spool, const Store__MessagePut *put, uint64_t offset,
                            size_t size)
{
    const uint64_t hash = spool_content_hash(put);

    if (spool->count == spool->capacity) {
        spool->capacity = spool->capacity ? spool->capacity * 2 : 256;
        spool->entries = mem_resized(spool->entries, spool->capacity, sizeof(*spool->entries));
    }
    spool->entries[spool->count++] =
        (struct spool_entry){.node_id = put->spooled->node_id,
                             .sequence = put->spooled->sequence,
                             .offset = offset,
                             .session_hash = spool_session_hash(put),
                             .size = (uint32_t)size};
    spool->last_sequence = put->spooled->sequence;
    if (put->origin_id[0] != '\0') /* the map's value is a number, not an address */
        hashmap_set(&spool->contents, span_of(&hash, sizeof(hash)),
                    /* NOLINTNEXTLINE(performance-no-int-to-ptr): never dereferenced */
                    (void *)spool->count);
}

static void spool_forget_content(struct spool *spool, const Store__MessagePut *put)
{
    const uint64_t hash = spool_content_hash(put);

    hashmap_remove(&spool->contents, span_of(&hash, sizeof(hash)));
}

static int spool_compare_entry(const void *sequence, const void *entry)
{
    const uint64_t a = *(const uint64_t *)sequence;
    const uint64_t b = ((const struct spool_entry *)entry)->sequence;
    return (a > b) - (a < b);
}

static struct spool_entry *spool_find_entry(const struct spool *spool, uint64_t sequence)
{
    return spool->count ? bsearch(&sequence, spool->entries, spool->count,
                                  sizeof(*spool->entries), spool_compare_entry)
                        : NULL;
}

/* Returns false if the session is not added, for example because the entry has it already. */
static bool spool_add_recipient(struct spool_entry *entry, struct span session_id)
{
    const size_t size = entry->recipient_count * session_id.size;

    if (session_id.size != PACKET_SENDER_SIZE || entry->recipient_count == SPOOL_RECIPIENTS_MAX)
        return false;
    for (size_t at = 0; at < size; at += session_id.size)
        if (span_equal(session_id, span_of(entry->recipients + at, session_id.size)))
            return false;
    entry->recipients =
        mem_resized(entry->recipients, ++entry->recipient_count, session_id.size);
    memcpy(entry->recipients + size, session_id.ptr, session_id.size);
    return true;
}

static Store__MessagePut *spool_unpack(struct span bytes)
{
    Store__MessagePut *put =
        store__message_put__unpack(NULL, bytes.size, (const uint8_t *)bytes.ptr);
    if (put && put->spooled && put->spooled->session_id.len == PACKET_SENDER_SIZE)
        return put;
    store__message_put__free_unpacked(put, NULL);
    return NULL;
}

Store__MessagePut *spool_read(const struct spool *spool, const struct spool_entry *entry)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    const int rc = spool_file_read(&spool->file, entry->offset, entry->size, &bytes);
    Store__MessagePut *put = rc < 0 ? NULL : spool_unpack(strbuf_span(&bytes));

    if (!put)
        log_error("im: spooled message cannot be read", LOG_U64("offset", entry->offset),
                  LOG_RC(rc < 0 ? rc : ERR_CORRUPT));
    return put;
}

/* ---- Appending -------------------------------------------------------------------------- */

static void spool_keep_message(struct message *message)
{
    (void)message; /* embedded in the spool, or in a request that its sender frees */
}

static void spool_answer_arrived(struct message *message, void *owner)
{
    struct spool_request *request = CONTAINER_OF(message, struct spool_request, message);

    (void)owner;
    request->answered(request);
}

static void spool_note_refusal(struct spool *spool, int rc)
{
    metric_add(spool->refused, 1);
    if (!spool->is_refusing && rc == ERR_FULL)
        log_error("im: spool has reached spool.size_max, messages are refused");
    else if (!spool->is_refusing && rc != ERR_TOO_BIG)
        log_error("im: spool cannot be written, messages are refused", LOG_RC(rc));
    spool->is_refusing = spool->is_refusing || rc != ERR_TOO_BIG;
}

/* One sync covers all requests of a loop iteration. They are answered in order. */
static void spool_sync_due(struct message *message, void *owner)
{
    struct spool *spool = owner;
    const int rc = spool_file_sync(&spool->file);
    struct replica_status status;

    (void)message;
    spool->is_sync_asked = false;
    replica_status(spool->replica, &status);
    if (rc < 0)
        spool->count = spool->synced_count;
    else if (!status.is_ready && spool->count > 0)
        atomic_cell_set(&spool->outage_sequence, spool->entries[spool->count - 1].sequence);
    for (size_t i = spool->synced_count; i < spool->count; i++)
        spool->entries[i].is_late = status.health.is_releasing;
    spool->synced_count = spool->count;
    while (spool->unsynced) {
        struct spool_request *request = spool->unsynced;
        spool->unsynced = request->next;
        request->is_late = status.health.is_releasing;
        if (rc < 0 && request->rc == 0 && request->spooled.sequence) {
            request->rc = rc;
            spool_forget_content(spool, &request->put);
        }
        if (request->rc < 0)
            spool_note_refusal(spool, request->rc);
        spool->is_refusing = spool->is_refusing && (request->rc < 0 || spool->count > 1);
        request->message.deliver = spool_answer_arrived;
        loop_reply(request->home, &request->message);
    }
    spool_drain_start(spool);
}

static void spool_ask_sync(struct spool *spool)
{
    if (!spool->is_sync_asked)
        loop_at_turn_end(spool->loop, &spool->sync);
    spool->is_sync_asked = true;
}

/* If the original is not synced yet, the message gets its sequence number, and so shares the
 * outcome of that sync. */
static bool spool_has_original(const struct spool *spool, const Store__MessagePut *put)
{
    const uint64_t hash = spool_content_hash(put);
    const size_t number = (size_t)hashmap_find(&spool->contents, span_of(&hash, sizeof(hash)));
    uint64_t index = 0;

    if (number && spool->entries[number - 1].session_hash != spool_session_hash(put)) {
        if (number > spool->synced_count)
            put->spooled->sequence = spool->entries[number - 1].sequence;
        return true;
    }
    return read_spool_original(replica_view(spool->replica), put, READ_SPOOL_NEAR,
                               READ_SPOOL_NEAR, &index) == 1;
}

static int spool_write_request(struct spool *spool, struct spool_request *request)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    Store__Spooled *spooled = &request->spooled;

    request->put.spooled = spooled;
    spooled->node_id = spool->node_id;
    spooled->accepted_us = wallclock_us();
    spooled->applied_index = replica_applied(spool->replica);
    request->is_duplicate = spooled->may_be_resent && spool_has_original(spool, &request->put);
    if (request->is_duplicate)
        return 0;
    spooled->sequence = spool->last_sequence + 1;
    const size_t size = store__message_put__get_packed_size(&request->put);
    if (size > COMMAND_SIZE_MAX - SPOOL_COMMAND_MARGIN)
        return ERR_TOO_BIG;
    /* After a refusal, smaller messages are refused too. Otherwise the refused one would count
     * as spooled, by its lower stanza number, and be dropped when the client resends it. */
    spool->refused_size = MAX(size, spool->count ? spool->refused_size : 0);
    if (spool->file.size + spool->file.pending.size + SPOOL_FILE_HEAD_SIZE +
            spool->refused_size >
        request->size_max)
        return ERR_FULL;
    spool->refused_size = 0;
    packed.size =
        store__message_put__pack(&request->put, (uint8_t *)strbuf_reserve(&packed, size));
    spool_add_entry(spool, &request->put,
                    spool_file_add(&spool->file, SPOOL_FILE_MESSAGE, strbuf_span(&packed)),
                    size);
    if (request->has_no_copy)
        spool_file_add_number(&spool->file, SPOOL_FILE_NO_COPY, spooled->sequence);
    return 0;
}

static void spool_request_arrived(struct message *message, void *owner)
{
    struct spool *spool = owner;
    struct spool_request *request = CONTAINER_OF(message, struct spool_request, message);

    request->rc = spool_write_request(spool, request);
    request->next = NULL;
    if (spool->unsynced)
        spool->unsynced_tail->next = request;
    else
        spool->unsynced = request;
    spool->unsynced_tail = request;
    spool_ask_sync(spool);
}

void spool_append(struct spool *spool, struct spool_request *request)
{
    request->message =
        (struct message){.deliver = spool_request_arrived, .discard = spool_keep_message};
    loop_reply(spool->loop, &request->message);
}

/* ---- Confirmation and replay ------------------------------------------------------------ */

struct spool_call {
    struct message message;
    uint64_t sequence;
    char session_id[PACKET_SENDER_SIZE];
    size_t session_id_size; /* 0: unknown */
    void (*each)(struct packet *p, void *arg);
    void *arg;
};

static void spool_call_free(struct message *message)
{
    free(CONTAINER_OF(message, struct spool_call, message));
}

static void spool_call_post(struct spool *spool, struct spool_call fields)
{
    struct spool_call *call = mem_zeroed(1, sizeof(*call));

    *call = fields;
    call->message.discard = spool_call_free;
    loop_reply(spool->loop, &call->message);
}

static void spool_confirm_arrived(struct message *message, void *owner)
{
    CLEANUP(mem_release)
    struct spool_call *call = CONTAINER_OF(message, struct spool_call, message);
    CLEANUP(strbuf_done) struct strbuf payload = {0};
    struct spool *spool = owner;
    struct spool_entry *entry = spool_find_entry(spool, call->sequence);
    const struct span session_id = span_of(call->session_id, call->session_id_size);

    if (!entry)
        return;
    /* This record comes first, so that an interrupted write does not hide the message from the
     * user's other sessions. */
    if (spool_add_recipient(entry, session_id)) {
        strbuf_add_u64be(&payload, call->sequence);
        strbuf_add(&payload, session_id);
        (void)spool_file_add(&spool->file, SPOOL_FILE_RECIPIENT, strbuf_span(&payload));
    }
    if (!entry->is_delivered)
        spool_file_add_number(&spool->file, SPOOL_FILE_DELIVERED, call->sequence);
    entry->is_delivered = true;
    spool_ask_sync(spool);
}

void spool_confirm(struct spool *spool, uint64_t sequence, struct span session_id)
{
    struct spool_call call = {.message.deliver = spool_confirm_arrived, .sequence = sequence};

    if (session_id.size == sizeof(call.session_id)) {
        memcpy(call.session_id, session_id.ptr, session_id.size);
        call.session_id_size = session_id.size;
    }
    spool_call_post(spool, call);
}

static struct packet *spool_packet_of(const Store__MessagePut *put)
{
    Store__MessageRow row = STORE__MESSAGE_ROW__INIT;

    row.from = put->from;
    row.to = put->to;
    row.class_ = put->class_;
    row.kind = put->kind;
    row.body = put->body;
    row.origin_id = put->origin_id;
    row.id = put->id;
    row.lang = put->lang;
    row.is_private = put->is_private;
    row.stamp_us = put->spooled->accepted_us;
    row.session_id = put->spooled->session_id;
    row.n = put->spooled->n;
    struct packet *p = packet_of_row(&row, 0);
    p->spool_node = put->spooled->node_id;
    p->spool_sequence = put->spooled->sequence;
    p->spool_account = read_identity_digest(put->spooled->to_account);
    return p;
}

static void spool_replay_arrived(struct message *message, void *owner)
{
    struct spool *spool = owner;
    struct spool_call *call = CONTAINER_OF(message, struct spool_call, message);

    for (size_t i = spool->committed_count; i < spool->synced_count; i++) {
        const struct spool_entry *entry = &spool->entries[i];
        const bool is_due =
            !entry->is_delivered && !entry->has_no_copy && entry->node_id == spool->node_id;
        Store__MessagePut *put = is_due ? spool_read(spool, entry) : NULL;
        if (put && !put->is_transient)
            call->each(spool_packet_of(put), call->arg);
        store__message_put__free_unpacked(put, NULL);
    }
    free(call);
    spool_drain_start(spool);
}

void spool_replay(struct spool *spool, void (*each)(struct packet *p, void *arg), void *arg)
{
    spool_call_post(
        spool,
        (struct spool_call){.message.deliver = spool_replay_arrived, .each = each, .arg = arg});
}

struct loop *spool_loop(const struct spool *spool)
{
    return spool->loop;
}

uint64_t spool_committed(const struct spool *spool)
{
    return atomic_cell_get(&spool->committed);
}

bool spool_is_catching_up(const struct spool *spool)
{
    return spool_committed(spool) < atomic_cell_get(&spool->outage_sequence);
}

/* ---- Opening and closing ---------------------------------------------------------------- */

/* A file that was copied from a running node would collide with that node's numbers. */
static bool spool_may_commit_for(const struct spool *spool, uint64_t node_id)
{
    READ_OWNED Store__NodeRow *row = NULL;
    if (node_id == spool->node_id ||
        (spool->count && spool->entries[spool->count - 1].node_id == node_id))
        return true;
    return read_node(replica_view(spool->replica), node_id, &row) == 1 && row->is_removed;
}

static void spool_load_record(const struct spool_file_record *record, void *arg)
{
    struct spool *spool = arg;

    if (record->type == SPOOL_FILE_MESSAGE) {
        READ_OWNED Store__MessagePut *put = spool_unpack(record->payload);
        if (put && spool_may_commit_for(spool, put->spooled->node_id) &&
            put->spooled->sequence > spool->last_sequence) {
            spool_add_entry(spool, put, record->offset, record->payload.size);
            spool->synced_count++;
        }
    } else if (record->payload.size >= sizeof(uint64_t)) {
        const uint64_t sequence = keyspace_tail_u64(record->payload, record->payload.size);
        struct spool_entry *entry = spool_find_entry(spool, sequence);
        if (record->type == SPOOL_FILE_DELIVERED && entry)
            entry->is_delivered = true;
        else if (record->type == SPOOL_FILE_NO_COPY && entry)
            entry->has_no_copy = true;
        else if (record->type == SPOOL_FILE_RECIPIENT && entry)
            (void)spool_add_recipient(entry, span_from(record->payload, sizeof(sequence)));
        else if (record->type == SPOOL_FILE_BASE && spool->count == 0)
            spool->last_sequence = sequence;
    }
}

static int spool_load(struct spool *spool, const char *data_dir, struct strbuf *why)
{
    uint64_t damaged_size = 0;
    const int rc =
        spool_file_open(&spool->file, data_dir, spool_load_record, spool, &damaged_size);

    if (rc < 0) {
        strbuf_printf(why, "%s/spool cannot be read: %s", data_dir, err_name(rc));
        return rc;
    }
    if (damaged_size > 0)
        log_error("im: damaged part of the spool skipped", LOG_U64("bytes", damaged_size));
    if (spool->count > 0) {
        log_info("im: spool has messages from before the restart",
                 LOG_U64("messages", spool->count));
        atomic_cell_set(&spool->outage_sequence, spool->last_sequence);
    }
    spool_drain_advance(spool);
    /* If the file was lost or set back, the clock keeps new numbers above the used ones. */
    const uint64_t now_us = wallclock_us();
    spool->last_sequence = MAX(spool->last_sequence, now_us);
    if (spool->last_sequence < spool_committed(spool))
        spool->last_sequence = spool_committed(spool);
    return 0;
}

int spool_open(const char *data_dir, struct replica *replica, struct spool **ret_spool,
               struct strbuf *why)
{
    struct spool *spool = mem_zeroed(1, sizeof(*spool));
    struct replica_status status;

    replica_status(replica, &status);
    spool->replica = replica;
    spool->node_id = status.node_id;
    spool->sync = (struct message){.deliver = spool_sync_due, .discard = spool_keep_message};
    spool->messages = metric_gauge("spool_messages",
                                   "Messages accepted without a quorum and not yet committed.");
    spool->bytes = metric_gauge("spool_bytes", "Size of the spool, limited by spool.size_max.");
    spool->refused = metric_counter(
        "spool_refused_total", "Messages refused because the spool was full or unwritable.");
    int rc = spool_load(spool, data_dir, why);
    if (rc == 0)
        rc = loop_new("spool", 1, &spool->loop);
    if (rc == 0) {
        loop_set_owner(spool->loop, spool);
        rc = loop_start(spool->loop);
    }
    if (rc < 0)
        spool_free(spool);
    else
        *ret_spool = spool;
    return rc;
}

void spool_halt(struct spool *spool)
{
    if (!spool || !spool->loop)
        return;
    loop_stop(spool->loop);
    loop_join(spool->loop);
}

void spool_free(struct spool *spool)
{
    if (!spool)
        return;
    spool_halt(spool);
    loop_free(spool->loop);
    spool_drain_done(spool);
    spool_file_close(&spool->file);
    free(spool);
}
