/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_tally.h"

#include <string.h>

#include "base/util/err.h"
#include "base/util/macros.h"
#include "base/util/mem.h"

enum { WORD_BITS = 64 };

void load_tally_init(struct load_tally *t, size_t flow_count)
{
    *t = (struct load_tally){.flows = mem_zeroed(flow_count + 1, sizeof(t->flows[0])),
                             .flow_count = flow_count};
}

void load_tally_done(struct load_tally *t)
{
    for (size_t i = 0; i < t->flow_count; i++)
        free(t->flows[i].seen);
    free(t->flows);
    *t = (struct load_tally){0};
}

uint32_t load_tally_sent(struct load_tally *t, size_t flow)
{
    t->sent++;
    return t->flows[flow].sent++;
}

static void tally_grow(struct load_tally_flow *f, size_t words)
{
    const size_t wanted = MAX(words, 2 * f->words);
    f->seen = mem_resized(f->seen, wanted, sizeof(f->seen[0]));
    memset(f->seen + f->words, 0, (wanted - f->words) * sizeof(f->seen[0]));
    f->words = wanted;
}

int load_tally_received(struct load_tally *t, size_t flow, uint32_t number)
{
    if (flow >= t->flow_count || number >= t->flows[flow].sent)
        return ERR_NOT_FOUND;
    struct load_tally_flow *f = &t->flows[flow];
    const size_t word = number / WORD_BITS;
    const uint64_t bit = 1ULL << (number % WORD_BITS);
    if (word >= f->words)
        tally_grow(f, word + 1);
    if (f->seen[word] & bit) {
        t->doubled++;
        return 1;
    }
    f->seen[word] |= bit;
    f->received++;
    t->received++;
    if (number < f->next)
        t->reordered++;
    else
        f->next = number + 1;
    return 0;
}
