/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/consensus_core.h"

#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/raft/consensus_defer.h"

/* libraft's asserts are compiled out, so every precondition of raft_step() is checked here. Its
 * entry types and member roles must equal the values that we store. */
static_assert((int)RAFT_COMMAND == CONSENSUS_COMMAND &&
                  (int)RAFT_BARRIER == CONSENSUS_BARRIER &&
                  (int)RAFT_CHANGE == CONSENSUS_CHANGE,
              "entry types are stored");
static_assert((int)RAFT_STANDBY == MEMBERSHIP_STANDBY && (int)RAFT_VOTER == MEMBERSHIP_VOTER &&
                  (int)RAFT_SPARE == MEMBERSHIP_SPARE,
              "roles are stored");

enum { BARRIER_SIZE = 8 };

int consensus_core_break(struct consensus *c)
{
    c->is_broken = true;
    return ERR_CORRUPT;
}

static void consensus_release_block(void *memory)
{
    raft_free(memory);
}

int consensus_core_fetch(struct consensus *c, uint64_t index, struct consensus_entry *ret_entry)
{
    if (consensus_entry(c, index, ret_entry))
        return 0;
    const int rc = c->config.read_entry(index, ret_entry, c->config.arg);
    if (rc < 0)
        return rc;
    ret_entry->payload = arena_copy(&c->arena, ret_entry->payload);
    return 0;
}

/* ---- Processing the core's output -------------------------------------------------------- */

struct consensus_message *consensus_core_message(struct consensus *c)
{
    if (c->update->message_count == c->messages_capacity) {
        c->messages_capacity = c->messages_capacity ? c->messages_capacity * 2 : 16;
        c->messages = mem_resized(c->messages, c->messages_capacity, sizeof(*c->messages));
    }
    c->update->messages = c->messages;
    struct consensus_message *m = &c->messages[c->update->message_count++];
    *m = (struct consensus_message){.from = c->config.id};
    return m;
}

struct consensus_core_follower *consensus_core_follower(struct consensus *c, uint64_t member)
{
    for (size_t i = 0; i < MEMBERSHIP_MAX; i++) {
        struct consensus_core_follower *f = &c->deferral.followers[i];
        if (f->id == 0)
            f->id = member;
        if (f->id == member)
            return f;
    }
    return NULL;
}

struct consensus_message *consensus_core_part(struct consensus *c, uint64_t to,
                                              const struct raft_append_entries *in,
                                              size_t size_max)
{
    const size_t capacity = MIN(in->n_entries, CONSENSUS_MESSAGE_ENTRIES_MAX);
    struct consensus_entry *entries =
        capacity ? arena_zeroed(&c->arena, capacity * sizeof(*entries)) : NULL;
    size_t count = 0;
    for (size_t size = 0; count < capacity; count++) {
        if (consensus_core_fetch(c, in->prev_log_index + 1 + count, &entries[count]) < 0)
            return NULL;
        size += entries[count].payload.size;
        if (count > 0 && (entries[count].type == CONSENSUS_CHANGE || size > size_max))
            break;
    }
    const uint64_t last = in->prev_log_index + count;
    struct consensus_message *m = consensus_core_message(c);
    m->type = CONSENSUS_APPEND;
    m->to = to;
    m->version = in->version;
    m->term = in->term;
    m->prev_log_index = in->prev_log_index;
    m->prev_log_term = in->prev_log_term;
    m->entries = entries;
    m->entry_count = count;
    m->leader_commit = MIN(in->leader_commit, last);
    struct consensus_core_follower *f = consensus_core_follower(c, to);
    if (f && m->leader_commit > f->commit)
        f->commit = m->leader_commit;
    if (f && count > 0)
        f->sent = last;
    return m;
}

/* Fences i and a (libraft workarounds): splits an AppendEntries message into parts of bounded
 * size. A CHANGE entry may only be the first of its part. */
int consensus_core_append(struct consensus *c, uint64_t to,
                          const struct raft_append_entries *in, bool is_deferrable)
{
    struct raft_append_entries rest = *in;
    do {
        struct consensus_message *m =
            consensus_core_part(c, to, &rest, CONSENSUS_MESSAGE_SIZE_MAX);
        if (!m)
            return consensus_core_break(c);
        m->is_deferrable = is_deferrable;
        rest.prev_log_index += m->entry_count;
        rest.n_entries -= (unsigned)m->entry_count;
        if (m->entry_count > 0)
            rest.prev_log_term = m->entries[m->entry_count - 1].term;
    } while (rest.n_entries > 0);
    return 0;
}

static int take_message(struct consensus *c, const struct raft_message *in)
{
    if (in->type == RAFT_APPEND_ENTRIES)
        return consensus_defer_append(c, in->server_id, &in->append_entries);

    struct consensus_message *m = consensus_core_message(c);
    m->to = in->server_id;
    switch (in->type) {
    case RAFT_APPEND_ENTRIES: /* handled above */
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        m->type = CONSENSUS_APPEND_RESULT;
        m->version = in->append_entries_result.version;
        m->term = in->append_entries_result.term;
        m->rejected = in->append_entries_result.rejected;
        m->last_log_index = in->append_entries_result.last_log_index;
        m->features = in->append_entries_result.features;
        m->capacity = in->append_entries_result.capacity;
        m->may_compress = true;
        break;
    case RAFT_REQUEST_VOTE:
        m->type = CONSENSUS_VOTE;
        m->version = in->request_vote.version;
        m->term = in->request_vote.term;
        m->last_log_index = in->request_vote.last_log_index;
        m->last_log_term = in->request_vote.last_log_term;
        m->is_disruptive = in->request_vote.disrupt_leader;
        m->is_pre_vote = in->request_vote.pre_vote;
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        m->type = CONSENSUS_VOTE_RESULT;
        m->version = in->request_vote_result.version;
        m->term = in->request_vote_result.term;
        m->is_granted = in->request_vote_result.vote_granted;
        m->is_pre_vote = in->request_vote_result.pre_vote;
        /* Fence q (libraft workaround): the core refuses a pre-vote with the term that was
         * asked for. A candidate that is terms behind would then never learn of ours. */
        if (m->is_pre_vote && !m->is_granted)
            m->term = MAX(m->term, raft_current_term(&c->raft));
        m->features = in->request_vote_result.features;
        m->capacity = in->request_vote_result.capacity;
        break;
    case RAFT_INSTALL_SNAPSHOT: /* the core sets neither configuration nor data */
        m->type = CONSENSUS_INSTALL;
        m->version = in->install_snapshot.version;
        m->term = in->install_snapshot.term;
        m->snapshot = c->snapshot;
        if (c->snapshot.index != in->install_snapshot.last_index)
            return consensus_core_break(c);
        break;
    case RAFT_TIMEOUT_NOW:
        m->type = CONSENSUS_TIMEOUT_NOW;
        m->version = in->timeout_now.version;
        m->term = in->timeout_now.term;
        m->last_log_index = in->timeout_now.last_log_index;
        m->last_log_term = in->timeout_now.last_log_term;
        break;
    }
    return 0;
}

/* Fence f (libraft workaround): records a truncation. A durable report of an older write counts
 * only below it. */
static void cut_log(struct consensus *c, uint64_t index)
{
    c->generation++;
    c->cuts[c->cut_count++ % CONSENSUS_CORE_CUTS_MAX] =
        (struct consensus_core_cut){.generation = c->generation, .index = index};
    log_cache_truncate(&c->cache, index);
    if (c->durable >= index)
        c->durable = index - 1;
    if (c->posted >= index)
        c->posted = index - 1;
    c->last = index - 1;
}

static int take_entries(struct consensus *c, const struct raft_update *up)
{
    const uint64_t index = up->entries.index;
    struct consensus_update *out = c->update;
    struct log_cache_block *block =
        log_cache_block_new(up->entries.batch[0].batch, consensus_release_block);

    if (index <= c->last) {
        cut_log(c, index);
        if (out->truncate_from == 0 && out->append_count == 0)
            out->truncate_from = index;
        else
            c->is_broken = true; /* a write may have only one truncation, at its start */
    }
    if (index != c->last + 1) {
        log_cache_block_unref(block);
        return consensus_core_break(c);
    }
    for (unsigned i = 0; i < up->entries.n; i++) {
        const struct raft_entry *e = &up->entries.batch[i];
        if (e->type == RAFT_BARRIER && e->buf.len == BARRIER_SIZE && c->config.draw &&
            raft_state(&c->raft) == RAFT_LEADER) /* the core makes some barriers itself */
            memcpy(e->buf.base, &(uint64_t){c->config.draw(c->config.arg)}, BARRIER_SIZE);
        log_cache_append(&c->cache, index + i, e->term, (uint8_t)e->type,
                         span_of(e->buf.base, e->buf.len), block);
    }
    log_cache_block_unref(block);
    c->last += up->entries.n;
    if (out->append_count == 0)
        out->append_from = index;
    out->append_count += up->entries.n;
    return c->is_broken ? ERR_CORRUPT : 0;
}

static int take_install(struct consensus *c, const struct raft_update *up)
{
    struct strbuf *bytes = &c->snapshot_configuration;
    struct raft_buffer encoded;
    c->installing = up->snapshot.metadata;
    c->is_installing = true;
    if (raft_configuration_encode(&c->installing.configuration, &encoded) != 0)
        return consensus_core_break(c);
    strbuf_clear(bytes);
    strbuf_add(bytes, span_of(encoded.base, encoded.len));
    raft_free(encoded.base);
    c->snapshot = (struct consensus_snapshot){
        .index = c->installing.index,
        .term = c->installing.term,
        .configuration_index = c->installing.configuration_index,
        .configuration = strbuf_span(bytes),
    };
    cut_log(c, 1);
    c->last = c->snapshot.index;
    c->update->must_install = true;
    c->update->install = c->snapshot;
    return 0;
}

int consensus_core_step(struct consensus *c, struct raft_event *event)
{
    struct raft_update up = {0};
    const int rv = raft_step(&c->raft, event, &up);
    switch (rv) {
    case 0:
        break;
    case RAFT_NOTLEADER:
        return ERR_NOT_LEADER;
    case RAFT_CANTCHANGE:
        return ERR_FULL;
    case RAFT_BADID:
        return ERR_INVALID;
    case RAFT_NOTFOUND:
        return ERR_NOT_FOUND;
    default:
        return consensus_core_break(c);
    }

    if (up.flags & ((RAFT_UPDATE_CURRENT_TERM) | (RAFT_UPDATE_VOTED_FOR))) {
        c->update->has_vote = true;
        c->update->term = raft_current_term(&c->raft);
        c->update->voted_for = raft_voted_for(&c->raft);
    }
    int rc = 0;
    if (up.flags & (RAFT_UPDATE_ENTRIES))
        rc = take_entries(c, &up);
    if (rc == 0 && (up.flags & (RAFT_UPDATE_SNAPSHOT)))
        rc = take_install(c, &up);
    if (up.flags & (RAFT_UPDATE_MESSAGES))
        for (unsigned i = 0; rc == 0 && i < up.messages.n; i++)
            rc = take_message(c, &up.messages.batch[i]);
    /* Fence e (libraft workaround): the core's commit index may decrease; ours must not. */
    if (raft_commit_index(&c->raft) > c->commit)
        c->commit = raft_commit_index(&c->raft);
    return rc;
}

bool consensus_core_is_led(const struct consensus *c)
{
    return raft_state(UNCONST(&c->raft)) != RAFT_FOLLOWER ||
           c->raft.now - c->heard_ms < c->raft.election_timeout;
}

struct raft_event consensus_core_event(const struct consensus *c, enum raft_event_type type)
{
    return (struct raft_event){.time = c->raft.now, .type = type};
}

int consensus_core_submit(struct consensus *c, struct raft_entry *entries, size_t count)
{
    void *block = entries[0].batch;
    struct raft_event event = consensus_core_event(c, RAFT_SUBMIT);
    event.submit.entries = entries;
    event.submit.n = (unsigned)count;
    const uint64_t last = c->last;
    const int rc = consensus_core_step(c, &event);
    if (rc < 0 && c->last == last)
        raft_free(block);
    return rc;
}

int consensus_core_barrier(struct consensus *c)
{
    void *block = consensus_block_new(BARRIER_SIZE);
    memset(block, 0, BARRIER_SIZE);
    struct raft_entry entry = {.term = raft_current_term(&c->raft),
                               .type = RAFT_BARRIER,
                               .buf = {block, BARRIER_SIZE},
                               .batch = block};
    return consensus_core_submit(c, &entry, 1) < 0 ? consensus_core_break(c) : 0;
}

int consensus_core_configuration(struct span bytes, struct raft_configuration *ret_conf)
{
    struct membership m;
    const int rc = membership_parse(bytes, &m);
    if (rc < 0)
        return rc;
    const struct raft_buffer buffer = {UNCONST(bytes.ptr), bytes.size};
    raft_configuration_init(ret_conf);
    return raft_configuration_decode(&buffer, ret_conf) == 0 ? 0 : ERR_PROTOCOL;
}

static int spread_commit(struct consensus *c, uint64_t to, uint64_t index)
{
    struct consensus_entry entry;
    if (!consensus_entry(c, index, &entry))
        return 0;
    const struct raft_append_entries in = {.term = raft_current_term(&c->raft),
                                           .prev_log_index = index,
                                           .prev_log_term = entry.term,
                                           .leader_commit = index};
    return consensus_core_append(c, to, &in, true);
}

/* A distant follower need not wait a round trip for its own acknowledgement to arrive. The core
 * ignores a commit index beyond its disk, so it is sent again after that acknowledgement. */
static int spread_ahead(struct consensus *c, struct consensus_core_follower *f, uint64_t match)
{
    const uint64_t index = MIN(f->sent, c->commit), known = f->commit;
    if (c->round_trip_ms == 0 || match < c->own_index || index <= MAX(known, f->announced))
        return 0;
    f->announced = index;
    const int rc = spread_commit(c, f->id, index);
    f->commit = known;
    return rc;
}

int consensus_core_spread(struct consensus *c)
{
    const struct raft_configuration *conf = &c->raft.configuration;
    if (c->durable < c->own_index)
        return 0; /* followers would send proposals, which we cannot accept yet */
    for (unsigned i = 0; i < conf->n && i < MEMBERSHIP_MAX; i++) {
        const uint64_t to = conf->servers[i].id;
        if (to == c->config.id)
            continue;
        struct consensus_core_follower *f = consensus_core_follower(c, to);
        const uint64_t match = consensus_match(c, to);
        const uint64_t news = MIN(match, c->commit);
        int rc = f && news > f->commit ? spread_commit(c, to, news) : 0;
        if (rc == 0 && f)
            rc = spread_ahead(c, f, match);
        if (rc < 0)
            return rc;
    }
    return 0;
}
