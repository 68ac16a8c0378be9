/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/auth_penalty.h"

#include "base/event/rwlock.h"
#include "base/net/cidr.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"

enum { ADDRESS_SIZE = CIDR_ADDRESS_SIZE };

/* The state of an (account, address) pair or of an address. Entries are in an LRU list. */
struct guess_entry {
    TAILQ_ENTRY(guess_entry) entry;
    uint64_t next_ms;      /* earliest time of the next attempt */
    uint64_t touched_ms;   /* last failure or success */
    uint64_t succeeded_ms; /* 0: never */
    unsigned failures;     /* for a pair: since its last success */
    size_t key_size;
    char key[];
};

struct auth_penalty {
    struct rwlock lock;
    struct hashmap entries;
    TAILQ_HEAD(, guess_entry) by_age; /* the newest first */
    struct cidr networks[AUTH_PENALTY_NETWORKS_MAX];
    size_t network_count;
};

struct auth_penalty *auth_penalty_new(void)
{
    struct auth_penalty *g = mem_zeroed(1, sizeof(*g));
    rwlock_init(&g->lock);
    return g;
}

static void guess_drop(struct auth_penalty *g, struct guess_entry *e)
{
    TAILQ_REMOVE(&g->by_age, e, entry);
    (void)hashmap_remove(&g->entries, span_of(e->key, e->key_size));
    free(e);
}

void auth_penalty_free(struct auth_penalty *g)
{
    if (!g)
        return;
    TAILQ_EACH_SAFE (e, &g->by_age, entry)
        guess_drop(g, e);
    hashmap_done(&g->entries);
    rwlock_done(&g->lock);
    free(g);
}

static bool is_trusted(const struct auth_penalty *g, const uint8_t address[ADDRESS_SIZE])
{
    for (size_t i = 0; i < g->network_count; i++)
        if (cidr_has(&g->networks[i], address))
            return true;
    return false;
}

int auth_penalty_trust_list(struct auth_penalty *g, struct span list)
{
    int rc = 0;
    rwlock_write(&g->lock);
    g->network_count = 0;
    for (struct span next = cidr_next(&list); next.size; next = cidr_next(&list)) {
        if (g->network_count == AUTH_PENALTY_NETWORKS_MAX)
            rc = ERR_FULL;
        else if (cidr_parse(next, &g->networks[g->network_count]) < 0)
            rc = ERR_INVALID;
        else
            g->network_count++;
    }
    rwlock_leave(&g->lock);
    return rc;
}

static bool is_forgotten(const struct guess_entry *e, uint64_t now_ms)
{
    const bool is_known = e->succeeded_ms && now_ms < e->succeeded_ms + AUTH_PENALTY_KNOWN_MS;
    return now_ms >= e->touched_ms + AUTH_PENALTY_FORGET_MS && !is_known;
}

/* The entry of a key; NULL if there is none or it has expired. */
static struct guess_entry *guess_find(struct auth_penalty *g, struct span key, uint64_t now_ms)
{
    struct guess_entry *e = hashmap_find(&g->entries, key);
    if (e && is_forgotten(e, now_ms)) {
        guess_drop(g, e);
        return NULL;
    }
    if (e && now_ms >= e->touched_ms + AUTH_PENALTY_FORGET_MS)
        e->failures = 0; /* the failures have expired; only the success is remembered */
    return e;
}

static struct guess_entry *guess_touch(struct auth_penalty *g, struct span key, uint64_t now_ms)
{
    struct guess_entry *e = guess_find(g, key, now_ms);
    if (e) {
        TAILQ_REMOVE(&g->by_age, e, entry);
    } else {
        if (hashmap_count(&g->entries) >= AUTH_PENALTY_ENTRIES_MAX)
            guess_drop(g, TAILQ_TAIL(&g->by_age, entry));
        e = mem_zeroed(1, sizeof(*e) + key.size);
        e->key_size = key.size;
        memcpy(e->key, key.ptr, key.size);
        (void)hashmap_set(&g->entries, key, e);
    }
    e->touched_ms = now_ms;
    TAILQ_INSERT_HEAD(&g->by_age, e, entry);
    return e;
}

/* The delay of the next attempt after this many failures. */
static uint64_t guess_delay(unsigned failures, unsigned free_count)
{
    if (failures < free_count)
        return 0;
    return backoff_delay(failures - free_count, 1000, AUTH_PENALTY_DELAY_MAX_MS);
}

static uint64_t guess_wait(const struct guess_entry *e, uint64_t now_ms)
{
    return e && e->next_ms > now_ms ? e->next_ms - now_ms : 0;
}

/* Makes the next attempt queue behind this one. */
static void guess_queue(struct guess_entry *e, uint64_t wait_ms, unsigned free_count,
                        uint64_t now_ms)
{
    const uint64_t delay_ms = e ? guess_delay(e->failures, free_count) : 0;
    if (delay_ms) /* a delay of the pair alone must not delay its whole address */
        e->next_ms = now_ms + wait_ms + delay_ms;
}

/* Builds the key: the address, cut to the client's network, then the account. */
static void guess_keys(const struct auth_penalty *g, struct span account,
                       const struct sockaddr_storage *peer, struct strbuf *key,
                       bool *ret_is_trusted)
{
    uint8_t address[ADDRESS_SIZE];
    cidr_address(peer, address);
    *ret_is_trusted = is_trusted(g, address);
    cidr_client_network(address);
    strbuf_add(key, span_of(address, sizeof(address)));
    strbuf_add(key, account);
}

int auth_penalty_ask_within(struct auth_penalty *g, struct span account,
                            const struct sockaddr_storage *peer, uint64_t now_ms,
                            uint64_t wait_max_ms, uint64_t *ret_delay_ms)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    bool is_exempt = false;
    rwlock_write(&g->lock);
    guess_keys(g, account, peer, &key, &is_exempt);
    struct guess_entry *pair = guess_find(g, strbuf_span(&key), now_ms);
    is_exempt = is_exempt || (pair && pair->succeeded_ms);
    struct guess_entry *address =
        is_exempt ? NULL : guess_find(g, span_first(strbuf_span(&key), ADDRESS_SIZE), now_ms);

    const uint64_t pair_ms = guess_wait(pair, now_ms);
    const uint64_t address_ms = guess_wait(address, now_ms);
    const uint64_t wait_ms = MAX(pair_ms, address_ms);
    const bool is_admitted = wait_ms <= wait_max_ms;
    if (is_admitted) {
        guess_queue(pair, wait_ms, AUTH_PENALTY_PAIR_FREE, now_ms);
        guess_queue(address, wait_ms, AUTH_PENALTY_ADDRESS_FREE, now_ms);
        *ret_delay_ms = wait_ms;
    }
    rwlock_leave(&g->lock);
    return is_admitted ? 0 : ERR_FULL;
}

int auth_penalty_ask(struct auth_penalty *g, struct span account,
                     const struct sockaddr_storage *peer, uint64_t now_ms,
                     uint64_t *ret_delay_ms)
{
    return auth_penalty_ask_within(g, account, peer, now_ms, AUTH_PENALTY_DELAY_MAX_MS,
                                   ret_delay_ms);
}

/* Counts a failure. The delay of the next attempt starts now. */
static void guess_count(struct guess_entry *e, unsigned free_count, uint64_t now_ms)
{
    if (e->failures < UINT32_MAX)
        e->failures++;
    const uint64_t next_ms = now_ms + guess_delay(e->failures, free_count);
    if (next_ms > e->next_ms)
        e->next_ms = next_ms;
}

void auth_penalty_failed(struct auth_penalty *g, struct span account,
                         const struct sockaddr_storage *peer, uint64_t now_ms)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    bool is_exempt = false;
    rwlock_write(&g->lock);
    guess_keys(g, account, peer, &key, &is_exempt);
    guess_count(guess_touch(g, strbuf_span(&key), now_ms), AUTH_PENALTY_PAIR_FREE, now_ms);
    if (!is_exempt)
        guess_count(guess_touch(g, span_first(strbuf_span(&key), ADDRESS_SIZE), now_ms),
                    AUTH_PENALTY_ADDRESS_FREE, now_ms);
    rwlock_leave(&g->lock);
}

static void guess_forgive(struct auth_penalty *g, struct span key, uint64_t now_ms)
{
    struct guess_entry *pair = guess_touch(g, key, now_ms);
    pair->failures = 0;
    pair->next_ms = 0;
    pair->succeeded_ms = now_ms ? now_ms : 1;
}

/* How many unknown names an address has tried is kept under a key that no account has. Each of
 * the names is kept under that key too, so that it counts once. */
static void guess_unknown_key(struct auth_penalty *g, const struct sockaddr_storage *peer,
                              struct strbuf *key, bool *ret_is_exempt)
{
    guess_keys(g, span_of("", 1), peer, key, ret_is_exempt);
}

void auth_penalty_count_unknown(struct auth_penalty *g, struct span name,
                                const struct sockaddr_storage *peer, unsigned most,
                                uint64_t now_ms)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    bool is_exempt = false;
    rwlock_write(&g->lock);
    guess_unknown_key(g, peer, &key, &is_exempt);
    const size_t address_key_size = key.size;
    strbuf_add(&key, name);
    if (!is_exempt && !guess_find(g, strbuf_span(&key), now_ms)) {
        struct guess_entry *count =
            guess_touch(g, span_first(strbuf_span(&key), address_key_size), now_ms);
        if (count->next_ms <= now_ms) {
            count->next_ms = now_ms + AUTH_PENALTY_FORGET_MS;
            count->failures = 0;
        }
        if (count->failures < most) {
            count->failures++;
            (void)guess_touch(g, strbuf_span(&key), now_ms);
        }
    }
    rwlock_leave(&g->lock);
}

bool auth_penalty_may_refer(struct auth_penalty *g, const struct sockaddr_storage *peer,
                            unsigned most, uint64_t now_ms)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    bool is_exempt = false;
    rwlock_write(&g->lock);
    guess_unknown_key(g, peer, &key, &is_exempt);
    const struct guess_entry *count = guess_find(g, strbuf_span(&key), now_ms);
    const bool is_guessing = count && count->next_ms > now_ms && count->failures >= most;
    rwlock_leave(&g->lock);
    return is_exempt || !is_guessing;
}

void auth_penalty_succeeded(struct auth_penalty *g, struct span account,
                            const struct sockaddr_storage *peer, uint64_t now_ms)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    bool is_exempt = false;
    rwlock_write(&g->lock);
    guess_keys(g, account, peer, &key, &is_exempt);
    guess_forgive(g, strbuf_span(&key), now_ms);
    rwlock_leave(&g->lock);
}

void auth_penalty_recognize(struct auth_penalty *g, struct span account,
                            const struct sockaddr_storage *peer, uint64_t now_ms)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    bool is_exempt = false;
    rwlock_write(&g->lock);
    guess_keys(g, account, peer, &key, &is_exempt);
    guess_touch(g, strbuf_span(&key), now_ms)->succeeded_ms = now_ms ? now_ms : 1;
    rwlock_leave(&g->lock);
}

/* Fills in the row for its address. False if the next failure there would cost no delay. */
static bool guess_describe(struct auth_penalty *g, struct span key, uint64_t now_ms,
                           struct auth_penalty_row *row)
{
    const struct guess_entry *pair = guess_find(g, key, now_ms);
    const struct guess_entry *address =
        is_trusted(g, row->address) || (pair && pair->succeeded_ms)
            ? NULL
            : guess_find(g, span_first(key, ADDRESS_SIZE), now_ms);
    if (pair && pair->failures < AUTH_PENALTY_PAIR_FREE)
        pair = NULL;
    if (address && address->failures < AUTH_PENALTY_ADDRESS_FREE)
        address = NULL;
    row->is_whole_address = !pair || guess_wait(address, now_ms) > guess_wait(pair, now_ms);
    const struct guess_entry *worst = row->is_whole_address ? address : pair;
    row->failures = worst ? worst->failures : 0;
    row->wait_ms = guess_wait(worst, now_ms);
    return worst != NULL;
}

size_t auth_penalty_list(struct auth_penalty *g, struct span account, bool lifts,
                         uint64_t now_ms, struct auth_penalty_row *rows, size_t count,
                         size_t max)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    size_t kept = 0;

    rwlock_write(&g->lock);
    for (const struct guess_entry *e = TAILQ_FIRST(&g->by_age); e && count < max;
         e = TAILQ_NEXT(e, entry))
        if (e->failures &&
            span_equal(span_from(span_of(e->key, e->key_size), ADDRESS_SIZE), account))
            memcpy(rows[count++].address, e->key, ADDRESS_SIZE);
    for (size_t i = 0; i < count; i++) {
        struct auth_penalty_row row = rows[i];
        bool is_new = true;
        cidr_client_network(row.address);
        for (size_t k = 0; k < kept; k++)
            is_new = is_new && memcmp(rows[k].address, row.address, ADDRESS_SIZE) != 0;
        strbuf_clear(&key);
        strbuf_add(&key, span_of(row.address, ADDRESS_SIZE));
        strbuf_add(&key, account);
        if (!is_new || !guess_describe(g, strbuf_span(&key), now_ms, &row))
            continue;
        rows[kept++] = row;
        if (lifts)
            guess_forgive(g, strbuf_span(&key), now_ms);
    }
    rwlock_leave(&g->lock);
    return kept;
}
