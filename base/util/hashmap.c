/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/hashmap.h"

#include <assert.h>
#include <pthread.h>
#include <sys/random.h>

#include "base/util/mem.h"

enum { HASHMAP_SMALLEST = 4 };

struct hashmap_slot {
    uint64_t hash;
    char *key; /* NULL: empty slot */
    size_t key_size;
    void *value;
};

static uint64_t secret[2]; /* written once, before its first use */
static pthread_once_t secret_once = PTHREAD_ONCE_INIT;

static void secret_draw(void)
{
    if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret))
        abort(); /* a predictable key would allow hash flooding */
}

/* The four words of SipHash's state, which the compiler keeps in registers. */
struct sip {
    uint64_t a, b, c, d;
};

static inline uint64_t rotated(uint64_t x, int bits)
{
    return x << bits | x >> (64 - bits);
}

static inline struct sip sip_round(struct sip v)
{
    v.a += v.b;
    v.b = rotated(v.b, 13) ^ v.a;
    v.a = rotated(v.a, 32);
    v.c += v.d;
    v.d = rotated(v.d, 16) ^ v.c;
    v.a += v.d;
    v.d = rotated(v.d, 21) ^ v.a;
    v.c += v.b;
    v.b = rotated(v.b, 17) ^ v.c;
    v.c = rotated(v.c, 32);
    return v;
}

static inline struct sip sip_word(struct sip v, uint64_t word)
{
    v.d ^= word;
    v = sip_round(v);
    v.a ^= word;
    return v;
}

/* SipHash-1-3 (Aumasson and Bernstein, 2012): one round per word, three at the end. */
uint64_t hashmap_hash(struct span key)
{
    (void)pthread_once(&secret_once, secret_draw);
    struct sip v = {secret[0] ^ 0x736f6d6570736575U, secret[1] ^ 0x646f72616e646f6dU,
                    secret[0] ^ 0x6c7967656e657261U, secret[1] ^ 0x7465646279746573U};

    size_t at = 0;
    for (uint64_t word; key.size - at >= sizeof(word); at += sizeof(word)) {
        memcpy(&word, key.ptr + at, sizeof(word));
        v = sip_word(v, word);
    }
    uint64_t last = (uint64_t)key.size << 56;
    for (size_t i = 0; at + i < key.size; i++)
        last |= (uint64_t)(unsigned char)key.ptr[at + i] << (8 * i);
    v = sip_word(v, last);
    v.c ^= 0xff;
    v = sip_round(sip_round(sip_round(v)));
    return v.a ^ v.b ^ v.c ^ v.d;
}

void hashmap_done(struct hashmap *m)
{
    for (size_t i = 0; i < m->capacity; i++)
        free(m->slots[i].key);
    free(m->slots);
    *m = (struct hashmap){0};
}

/* Each capacity has an order of its own. With the hash's low bits, the keys of one map, added
 * to a smaller one as they are iterated, would form one long run, and take quadratic time. */
static size_t home_of(const struct hashmap *m, uint64_t hash)
{
    const uint64_t mixed = (hash ^ m->capacity * 0x9e3779b97f4a7c15U) * 0xbf58476d1ce4e5b9U;
    return mixed >> (64 - __builtin_ctzll(m->capacity));
}

/* The slot that holds the key, or the free one where it would go. */
static size_t slot_of(const struct hashmap *m, uint64_t hash, struct span key)
{
    size_t i = home_of(m, hash);
    while (m->slots[i].key &&
           !(m->slots[i].hash == hash &&
             span_equal(span_of(m->slots[i].key, m->slots[i].key_size), key)))
        i = (i + 1) & (m->capacity - 1);
    return i;
}

static void hashmap_grow(struct hashmap *m)
{
    struct hashmap bigger = {.count = m->count,
                             .capacity = m->capacity ? m->capacity * 2 : HASHMAP_SMALLEST};
    bigger.slots = mem_zeroed(bigger.capacity, sizeof(*bigger.slots));
    for (size_t i = 0; i < m->capacity; i++) {
        const struct hashmap_slot *s = &m->slots[i];
        if (s->key)
            bigger.slots[slot_of(&bigger, s->hash, span_of(s->key, s->key_size))] = *s;
    }
    free(m->slots);
    *m = bigger;
}

void *hashmap_find(const struct hashmap *m, struct span key)
{
    if (m->count == 0)
        return NULL;
    return m->slots[slot_of(m, hashmap_hash(key), key)].value;
}

void *hashmap_set(struct hashmap *m, struct span key, void *value)
{
    assert(value);
    if ((m->count + 1) * 4 > m->capacity * 3)
        hashmap_grow(m);

    const uint64_t hash = hashmap_hash(key);
    struct hashmap_slot *s = &m->slots[slot_of(m, hash, key)];
    void *former = s->value;
    if (!s->key) {
        *s = (struct hashmap_slot){
            .hash = hash, .key = mem_text(key.ptr, key.size), .key_size = key.size};
        m->count++;
    }
    s->value = value;
    return former;
}

void *hashmap_remove(struct hashmap *m, struct span key)
{
    if (m->count == 0)
        return NULL;
    size_t hole = slot_of(m, hashmap_hash(key), key);
    if (!m->slots[hole].key)
        return NULL;

    void *value = m->slots[hole].value;
    free(m->slots[hole].key);
    m->slots[hole] = (struct hashmap_slot){0};
    m->count--;

    /* Backward-shift deletion: move up later entries that the hole would make unreachable. */
    for (size_t i = (hole + 1) & (m->capacity - 1); m->slots[i].key;
         i = (i + 1) & (m->capacity - 1)) {
        const size_t home = home_of(m, m->slots[i].hash);
        const size_t from_home = (i - home) & (m->capacity - 1);
        const size_t from_hole = (i - hole) & (m->capacity - 1);
        if (from_home >= from_hole) {
            m->slots[hole] = m->slots[i];
            m->slots[i] = (struct hashmap_slot){0};
            hole = i;
        }
    }
    return value;
}

bool hashmap_next(const struct hashmap *m, size_t *position, struct span *ret_key,
                  void **ret_value)
{
    while (*position < m->capacity && !m->slots[*position].key)
        ++*position;
    if (*position >= m->capacity)
        return false;
    const struct hashmap_slot *s = &m->slots[(*position)++];
    if (ret_key)
        *ret_key = span_of(s->key, s->key_size);
    if (ret_value)
        *ret_value = s->value;
    return true;
}
