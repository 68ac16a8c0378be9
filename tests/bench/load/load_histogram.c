/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_histogram.h"

#include "base/util/macros.h"

enum { STEP_BITS = 7 };

static unsigned histogram_index(uint64_t value)
{
    if (value < LOAD_HISTOGRAM_STEPS)
        return (unsigned)value;
    const unsigned shift = 63U - (unsigned)__builtin_clzll(value) - STEP_BITS;
    const uint64_t index =
        (shift + 1ULL) * LOAD_HISTOGRAM_STEPS + (value >> shift) - LOAD_HISTOGRAM_STEPS;
    return index < LOAD_HISTOGRAM_BUCKETS ? (unsigned)index : LOAD_HISTOGRAM_BUCKETS - 1;
}

/* The largest value of a bucket. */
static uint64_t histogram_bound(unsigned index)
{
    if (index < LOAD_HISTOGRAM_STEPS)
        return index;
    const unsigned shift = index / LOAD_HISTOGRAM_STEPS - 1;
    const uint64_t step = index % LOAD_HISTOGRAM_STEPS + LOAD_HISTOGRAM_STEPS;
    return ((step + 1) << shift) - 1;
}

void load_histogram_add(struct load_histogram *h, uint64_t value)
{
    h->count++;
    h->buckets[histogram_index(value)]++;
    if (value > h->max)
        h->max = value;
}

uint64_t load_histogram_at(const struct load_histogram *h, double part)
{
    const double wanted = part * (double)h->count;
    uint64_t seen = 0;
    for (unsigned i = 0; i < LOAD_HISTOGRAM_BUCKETS && h->count; i++) {
        seen += h->buckets[i];
        if (h->buckets[i] && (double)seen >= wanted)
            return MIN(histogram_bound(i), h->max);
    }
    return h->max;
}
