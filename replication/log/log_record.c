/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/log_record.h"

#include "base/util/cursor.h"
#include "base/util/err.h"
#include "replication/log/crc32c.h"

enum { IDENTITY_FORMAT = 1 };

/* The CRC of the key, the fixed fields before the CRC, and the tail after it. */
static uint32_t log_record_crc(struct span key, struct span fields, struct span tail)
{
    return crc32c_add(crc32c_add(crc32c_add(0, key), fields), tail);
}

static void log_record_seal(struct strbuf *value, struct span key, struct span tail)
{
    strbuf_add_u32be(value, log_record_crc(key, strbuf_span(value), tail));
    strbuf_add(value, tail);
}

/* Verifies the CRC after the fixed fields, and returns the bytes that follow it. */
static int log_record_open(struct cursor *c, struct span value, struct span key,
                           struct span *ret_tail)
{
    const struct span fields = span_of(value.ptr, value.size - cursor_left(c));
    const uint32_t crc = cursor_u32be(c);
    if (c->is_short)
        return ERR_CORRUPT;
    const struct span tail = span_of(c->pos, cursor_left(c));
    if (crc != log_record_crc(key, fields, tail))
        return ERR_CORRUPT;
    *ret_tail = tail;
    return 0;
}

static void log_record_put_be(char *to, uint64_t number, int bytes)
{
    for (int i = bytes - 1; i >= 0; i--, number >>= 8)
        to[i] = (char)(number & 0xff);
}

void log_record_key(char key[LOG_RECORD_KEY_SIZE], uint32_t group, uint64_t index)
{
    log_record_put_be(key, group, 4);
    log_record_put_be(key + 4, index, 8);
}

uint64_t log_record_parse_key(struct span key, uint32_t group)
{
    struct cursor c = cursor_of(key.ptr, key.size);
    const uint32_t of = cursor_u32be(&c);
    const uint64_t index = cursor_u64be(&c);
    return c.is_short || cursor_left(&c) > 0 || of != group ? 0 : index;
}

void log_record_meta_key(struct strbuf *key, uint32_t group, char what)
{
    strbuf_clear(key);
    strbuf_add_u32be(key, group);
    strbuf_add_byte(key, what);
}

void log_record_format(struct strbuf *value, struct span key, const struct log_record *r)
{
    strbuf_clear(value);
    strbuf_add_u64be(value, r->term);
    strbuf_add_byte(value, (char)r->type);
    log_record_seal(value, key, r->payload);
}

int log_record_parse(struct span value, struct span key, struct log_record *ret_record)
{
    struct cursor c = cursor_of(value.ptr, value.size);
    struct log_record r = {.term = cursor_u64be(&c), .type = cursor_u8(&c)};
    const int rc = log_record_open(&c, value, key, &r.payload);
    if (rc < 0)
        return rc;
    *ret_record = r;
    return 0;
}

void log_record_format_vote(struct strbuf *value, struct span key,
                            const struct log_record_vote *v)
{
    strbuf_clear(value);
    strbuf_add_u64be(value, v->term);
    strbuf_add_u64be(value, v->voted_for);
    log_record_seal(value, key, SPAN(""));
}

int log_record_parse_vote(struct span value, struct span key, struct log_record_vote *ret_vote)
{
    struct cursor c = cursor_of(value.ptr, value.size);
    struct log_record_vote v = {.term = cursor_u64be(&c)};
    v.voted_for = cursor_u64be(&c);
    struct span tail;
    const int rc = log_record_open(&c, value, key, &tail);
    if (rc < 0 || tail.size > 0)
        return ERR_CORRUPT;
    *ret_vote = v;
    return 0;
}

void log_record_format_snapshot(struct strbuf *value, struct span key,
                                const struct log_record_snapshot *s)
{
    strbuf_clear(value);
    strbuf_add_u64be(value, s->index);
    strbuf_add_u64be(value, s->term);
    strbuf_add_u64be(value, s->configuration_index);
    strbuf_add_u64be(value, s->first_index);
    strbuf_add_u64be(value, s->stamp_us);
    log_record_seal(value, key, s->configuration);
}

int log_record_parse_snapshot(struct span value, struct span key,
                              struct log_record_snapshot *ret_snapshot)
{
    struct cursor c = cursor_of(value.ptr, value.size);
    struct log_record_snapshot s = {.index = cursor_u64be(&c)};
    s.term = cursor_u64be(&c);
    s.configuration_index = cursor_u64be(&c);
    s.first_index = cursor_u64be(&c);
    s.stamp_us = cursor_u64be(&c);
    const int rc = log_record_open(&c, value, key, &s.configuration);
    if (rc < 0)
        return rc;
    if (s.index == 0 || s.term == 0 || s.first_index == 0 || s.first_index > s.index + 1 ||
        s.configuration_index > s.index)
        return ERR_CORRUPT;
    *ret_snapshot = s;
    return 0;
}

void log_record_format_place(struct strbuf *value, struct span key, uint64_t index)
{
    strbuf_clear(value);
    strbuf_add_u64be(value, index);
    log_record_seal(value, key, SPAN(""));
}

int log_record_parse_place(struct span value, struct span key, uint64_t *ret_index)
{
    struct cursor c = cursor_of(value.ptr, value.size);
    const uint64_t index = cursor_u64be(&c);
    struct span tail;
    if (log_record_open(&c, value, key, &tail) < 0 || tail.size > 0 || index == 0)
        return ERR_CORRUPT;
    *ret_index = index;
    return 0;
}

void log_record_format_identity(struct strbuf *value, struct span key,
                                const struct log_record_identity *i)
{
    strbuf_clear(value);
    strbuf_add_byte(value, IDENTITY_FORMAT);
    strbuf_add_u64be(value, i->node_id);
    log_record_seal(value, key, i->node_name);
}

int log_record_parse_identity(struct span value, struct span key,
                              struct log_record_identity *ret_identity)
{
    struct cursor c = cursor_of(value.ptr, value.size);
    const uint8_t format = cursor_u8(&c);
    struct log_record_identity i = {.node_id = cursor_u64be(&c)};
    const int rc = log_record_open(&c, value, key, &i.node_name);
    if (rc < 0 || format != IDENTITY_FORMAT)
        return ERR_CORRUPT;
    *ret_identity = i;
    return 0;
}
