/* SPDX-License-Identifier: Apache-2.0 */
/* Two test stores that are current peers. The test carries their queues, and restores a store
 * by applying a prefix of its log again. */
#pragma once

#include "replication/read/read_identity.h"
#include "tests/support/roomcase.h"
#include "tests/support/store_peer.h"
#include "tests/support/unit.h"

enum { PEER = 7 }; /* each store's number for the other */

struct cluster {
    struct store s;
    struct strbuf log;
    struct cluster *other;
    size_t carried; /* bytes to the other */
};

struct backup {
    struct strbuf log;
    uint64_t stamp_us;
};

static struct cluster east, west;
static struct backup saved;

static inline void pass_time(void)
{
    east.s.stamp_us = west.s.stamp_us = MAX(east.s.stamp_us, west.s.stamp_us) + STORE_SECOND_US;
}

static inline const struct statedb_view *view(const struct cluster *c)
{
    return store_view(&c->s);
}

static inline Store__PeerComparisonRow *comparison(struct cluster *c)
{
    return read_peer_comparison(view(c), PEER, &c->s.arena);
}

static inline Store__PeerQueueRow *queue_of(struct cluster *c)
{
    return read_peer_queue(view(c), PEER, &c->s.arena);
}

/* ---- The link --------------------------------------------------------------------------- */

static inline bool carry_one(struct cluster *from)
{
    Store__PeerChange trim = STORE_PEER_STEP(TRIM, PEER),
                      receive = STORE_PEER_STEP(RECEIVE, PEER);
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    const Store__PeerOutboxRow *row = NULL;

    READ_EACH (read_peer_outbox, it, view(from), PEER, 0, &from->s.arena, NULL) {
        row = it.row;
        break;
    }
    if (!row)
        return false;
    pass_time();
    limits.to_account = row->to_account;
    receive.limits = &limits;
    receive.item = row->item;
    receive.position = trim.position = row->item->position;
    from->carried += peering__item__get_packed_size(row->item);
    (void)store_peer_apply(&from->other->s, receive);
    (void)store_peer_apply(&from->s, trim);
    return true;
}

static inline bool scan(struct cluster *c, uint32_t size)
{
    Store__PeerChange step = STORE_PEER_STEP(SCAN, PEER);

    if (!read_peer_can_scan(view(c), read_peer(view(c), PEER, &c->s.arena)))
        return false;
    pass_time();
    step.bulk_size = size;
    (void)store_peer_apply(&c->s, step);
    return true;
}

static inline void exchange_all(void)
{
    for (size_t steps = 0;
         carry_one(&east) || carry_one(&west) || scan(&east, 0) || scan(&west, 0); steps++)
        assert_true(steps < 10000);
    assert_false(
        read_peer_is_syncing(view(&east), read_peer(view(&east), PEER, &east.s.arena)));
    assert_false(
        read_peer_is_syncing(view(&west), read_peer(view(&west), PEER, &west.s.arena)));
}

/* What each side does with the first frame of a new stream. */
static inline void reconnect(void)
{
    for (struct cluster *c = &east; c; c = c == &east ? &west : NULL) {
        Store__PeerChange resume = STORE_PEER_STEP(SYNC, PEER);
        resume.acknowledged = queue_of(c->other)->trimmed;
        if (resume.acknowledged)
            (void)store_peer_apply(&c->s, resume);
    }
}

static inline void add_peer(struct cluster *c)
{
    Peering__Authorities authorities = PEERING__AUTHORITIES__INIT;
    Store__PeerChange describe = STORE_PEER_STEP(DESCRIBE, PEER);

    pass_time();
    (void)store_peer_add(&c->s, PEER, "other");
    describe.cluster = read_peer(view(c), PEER, &c->s.arena)->cluster;
    describe.authorities = &authorities;
    (void)store_peer_apply(&c->s, describe);
}

static inline void limit_queue(struct cluster *c, uint32_t max)
{
    Store__PeerChange trim = STORE_PEER_STEP(TRIM, PEER);

    trim.queue_max = max;
    (void)store_peer_apply(&c->s, trim);
}

static inline void back_up(const struct cluster *c, struct backup *backup)
{
    strbuf_clear(&backup->log);
    strbuf_add(&backup->log, strbuf_span(&c->log));
    backup->stamp_us = c->s.stamp_us + 1000;
    pass_time();
}

static inline void empty(struct cluster *c)
{
    if (c->s.batch)
        statedb_batch_abandon(c->s.batch);
    arena_reset(&c->s.arena);
    c->s.batch = statedb_batch_begin(c->s.db);
    c->s.index = c->carried = 0;
    strbuf_clear(&c->log);
}

/* With the steps of restore_watch.c. */
static inline void restore(struct cluster *c, const struct backup *backup)
{
    Store__PeerChange sync = STORE_PEER_STEP(SYNC, PEER), trim = STORE_PEER_STEP(TRIM, PEER);

    empty(c);
    strbuf_add(&c->log, strbuf_span(&backup->log));
    for (struct span rest = strbuf_span(&c->log); rest.size > 0;) {
        const struct span line = span_first(rest, span_index(rest, '\n'));
        uint8_t *entry = arena_zeroed(&c->s.arena, line.size / 2);
        for (size_t i = 0; i < line.size / 2; i++)
            entry[i] =
                (uint8_t)strtoul((char[]){line.ptr[2 * i], line.ptr[2 * i + 1], 0}, NULL, 16);
        (void)store_apply_entry(&c->s, span_of(entry, line.size / 2));
        rest = span_from(rest, line.size + 1);
    }
    pass_time();
    sync.position = trim.expire_before_us = queue_of(c->other)->received;
    sync.previous = trim.position = MIN(sync.position, backup->stamp_us);
    (void)store_peer_apply(&c->s, sync);
    while (store_peer_apply(&c->s, trim).has_more)
        continue;
    reconnect();
}

static inline int open_stores(void **state)
{
    (void)state;
    store_open(&east.s);
    store_open(&west.s);
    east.s.log = &east.log;
    west.s.log = &west.log;
    east.other = &west;
    west.other = &east;
    return 0;
}

static inline int close_stores(void **state)
{
    (void)state;
    for (struct cluster *c = &east; c; c = c == &east ? &west : NULL) {
        statedb_batch_abandon(c->s.batch);
        store_close(&c->s);
        strbuf_done(&c->log);
    }
    strbuf_done(&saved.log);
    return 0;
}

/* ---- Users and subscriptions ------------------------------------------------------------ */

static inline char *holder(struct cluster *c, const char *address)
{
    char *id = NULL;

    (void)read_identity_of_holder(view(c), span_text(address), &c->s.arena, &id);
    return id;
}

static inline bool is_local(struct cluster *c, const char *address)
{
    return holder(c, address)[0] && !read_peer_home(view(c), span_text(address));
}

static inline void add_user(struct cluster *c, const char *address)
{
    pass_time();
    (void)store_user(&c->s, address);
}

static inline void rename_user(struct cluster *c, const char *from, const char *to)
{
    (void)store_rename_with_id(&c->s, from, to, false, holder(c, from));
}

static inline void set_im(struct cluster *c, const char *address, bool is_enabled)
{
    Store__ObjectRow row = STORE__OBJECT_ROW__INIT;
    Store__ObjectAccount account = STORE__OBJECT_ACCOUNT__INIT;
    Store__ObjectOp op = STORE__OBJECT_OP__INIT, *ops = &op;
    Store__ObjectChange change = STORE__OBJECT_CHANGE__INIT;

    (void)read_identity(view(c), span_text(address), &c->s.arena, &row.uuid);
    account.is_im_disabled = !is_enabled;
    op.mode = STORE__OBJECT_OP__MODE__PUT;
    op.kind = READ_OBJECT_USER;
    op.key = row.name = UNCONST(address);
    op.row = &row;
    op.account = &account;
    change.ops = &ops;
    change.n_ops = 1;
    (void)store_apply(&c->s, STORE_COMMAND(OBJECT_CHANGE, object_change, &change));
}

/* The letters of a roster item: t(o), f(rom), o(ut), i(n); "-" if there is no item. */
static inline const char *item(struct cluster *c, const char *user, const char *contact)
{
    Store__RosterRow *row = NULL;
    char *text = arena_zeroed(&c->s.arena, 8);

    if (read_roster_stored_item(view(c), span_text(user), span_text(contact), &row) != 1)
        return "-";
    (void)snprintf(text, 8, "%s%s%s%s", row->is_to ? "t" : "", row->is_from ? "f" : "",
                   row->is_pending_out ? "o" : "", row->is_pending_in ? "i" : "");
    store__roster_row__free_unpacked(row, NULL);
    return text;
}

static inline void subscribe(struct cluster *c, const char *subscriber, const char *grantor)
{
    (void)store_subscribe(&c->s, subscriber, grantor, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    exchange_all();
    (void)store_subscribe(&c->other->s, grantor, subscriber,
                          STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT);
    exchange_all();
}

static inline uint32_t corrected(const Peering__ComparisonReport *report,
                                 Peering__Comparison__Kind kind)
{
    for (size_t i = 0; report && i < report->n_corrections; i++)
        if (report->corrections[i]->kind == kind)
            return report->corrections[i]->count;
    return 0;
}

static inline void assert_nothing_differs(void)
{
    const uint64_t reported_us = comparison(&east)->reported_us;

    (void)store_peer_apply(&east.s, STORE_PEER_STEP(SYNC, PEER));
    exchange_all();
    assert_int_equal(comparison(&east)->reported_us, reported_us);
    assert_string_equal(comparison(&east)->fault, "");
    assert_string_equal(comparison(&west)->fault, "");
}

static inline void affiliate(const char *address, const char *letter)
{
    (void)roomcase_do(
        &east.s,
        &(struct roomcase){.verb = ROOMCASE_AFFILIATE, .what = address, .value = letter});
}

static inline char affiliation(const char *address)
{
    return roomcase_affiliations[read_room_affiliation(view(&east), SPAN(ROOMCASE_TEA),
                                                       span_text(address))];
}
