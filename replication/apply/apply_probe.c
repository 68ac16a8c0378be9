/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_probe.h"

#include "replication/apply/apply.h"

/* A probe's row before the command. */
struct probe {
    enum keyspace_probe what;
    struct span name;
    bool exists;
    struct span value; /* points into a->value; empty if there is no row */
};

static struct probe probe_find(struct apply *a, enum keyspace_probe what, const char *name)
{
    struct probe p = {.what = what, .name = span_text(name)};
    keyspace_probe(&a->key, a->group, what, p.name);
    p.exists = apply_has(a, KEYSPACE_PROBES);
    p.value = p.exists ? strbuf_span(&a->value) : SPAN("");
    return p;
}

/* Adds new rows to the total. Returns false and sets the outcome if that exceeds the limit. */
static bool probe_admit(struct apply *a, uint64_t rows)
{
    if (rows == 0)
        return true;
    keyspace_probe(&a->key, a->group, KEYSPACE_PROBE_COUNT, SPAN(""));
    const uint64_t count = apply_get_number(a, KEYSPACE_PROBES) + rows;
    if (count > APPLY_PROBE_ROWS_MAX) {
        apply_refuse(a, REFUSAL_TOO_MANY_ROWS);
        return false;
    }
    apply_put_number(a, KEYSPACE_PROBES, count);
    return true;
}

static void probe_put(struct apply *a, const struct probe *p, ProtobufCBinaryData value)
{
    if (!probe_admit(a, !p->exists))
        return;
    keyspace_probe(&a->key, a->group, p->what, p->name);
    apply_put_bytes(a, KEYSPACE_PROBES, span_of(value.data, value.len));
}

static void probe_swap(struct apply *a, const struct probe *p, const Store__ProbeChange *c)
{
    if (span_equal(p->value, span_of(c->expected.data, c->expected.len))) {
        probe_put(a, p, c->value);
        return;
    }
    apply_refuse(a, REFUSAL_OTHER_VALUE);
    a->result->value.len = p->value.size;
    a->result->value.data = (uint8_t *)apply_text(a, p->value);
}

/* Stores a counter's sum or a list's length, and returns it in the result. */
static void probe_count(struct apply *a, const struct probe *p, uint64_t number)
{
    keyspace_probe(&a->key, a->group, p->what, p->name);
    apply_put_number(a, KEYSPACE_PROBES, number);
    a->result->number = number;
}

static void probe_add(struct apply *a, const struct probe *p, uint32_t amount)
{
    const uint64_t sum = keyspace_tail_u64(p->value, sizeof(uint64_t)) + amount;
    if (probe_admit(a, !p->exists))
        probe_count(a, p, sum);
}

static void probe_append(struct apply *a, const struct probe *p, ProtobufCBinaryData value)
{
    const uint64_t count = keyspace_tail_u64(p->value, sizeof(uint64_t)) + 1;
    if (count > APPLY_PROBE_LIST_MAX) {
        apply_refuse(a, REFUSAL_LIST_FULL);
        return;
    }
    if (!probe_admit(a, 1 + !p->exists))
        return;
    probe_count(a, p, count);
    keyspace_probe_value(&a->key, a->group, p->name, count);
    apply_put_bytes(a, KEYSPACE_PROBES, span_of(value.data, value.len));
}

static void probe_remove(struct apply *a, const char *name)
{
    static const enum keyspace_probe kinds[] = {KEYSPACE_PROBE_REGISTER, KEYSPACE_PROBE_COUNTER,
                                                KEYSPACE_PROBE_LIST};
    uint64_t rows = 0;
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        const struct probe p = probe_find(a, kinds[i], name);
        if (!p.exists)
            continue;
        apply_delete(a, KEYSPACE_PROBES);
        rows++;
        if (kinds[i] == KEYSPACE_PROBE_LIST)
            rows += keyspace_tail_u64(p.value, sizeof(uint64_t));
    }
    keyspace_probe(&a->key, a->group, KEYSPACE_PROBE_VALUE, span_text(name));
    apply_delete_prefix(a, KEYSPACE_PROBES);
    keyspace_probe(&a->key, a->group, KEYSPACE_PROBE_COUNT, SPAN(""));
    if (rows > 0)
        apply_put_number(a, KEYSPACE_PROBES, apply_get_number(a, KEYSPACE_PROBES) - rows);
}

static bool probe_is_good(const Store__ProbeChange *c)
{
    const size_t value_max = c->kind == STORE__PROBE_CHANGE__KIND__APPEND
                                 ? APPLY_PROBE_ITEM_MAX
                                 : APPLY_PROBE_VALUE_MAX;
    const size_t size = strlen(c->key);
    return size > 0 && size <= APPLY_PROBE_KEY_MAX && c->value.len <= value_max &&
           c->expected.len <= APPLY_PROBE_VALUE_MAX;
}

void apply_probe_change(struct apply *a, const Store__ProbeChange *c)
{
    struct probe p;
    if (!probe_is_good(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    switch (c->kind) {
    case STORE__PROBE_CHANGE__KIND__PUT:
        p = probe_find(a, KEYSPACE_PROBE_REGISTER, c->key);
        probe_put(a, &p, c->value);
        return;
    case STORE__PROBE_CHANGE__KIND__SWAP:
        p = probe_find(a, KEYSPACE_PROBE_REGISTER, c->key);
        probe_swap(a, &p, c);
        return;
    case STORE__PROBE_CHANGE__KIND__APPEND:
        p = probe_find(a, KEYSPACE_PROBE_LIST, c->key);
        probe_append(a, &p, c->value);
        return;
    case STORE__PROBE_CHANGE__KIND__ADD:
        p = probe_find(a, KEYSPACE_PROBE_COUNTER, c->key);
        probe_add(a, &p, c->amount);
        return;
    case STORE__PROBE_CHANGE__KIND__REMOVE:
        probe_remove(a, c->key);
        return;
    case _STORE__PROBE_CHANGE__KIND_IS_INT_SIZE:
        break;
    }
    apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
}
