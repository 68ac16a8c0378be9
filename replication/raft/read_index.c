/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/read_index.h"

#include "base/util/err.h"

/* ---- The reader's side ------------------------------------------------------------------ */

int read_index_add(struct read_index *r, struct read_index_read *read)
{
    if (r->read_count == READ_INDEX_READS_MAX)
        return ERR_FULL;
    read->next = NULL;
    read->round = read->index = 0;
    if (r->first)
        r->last->next = read;
    else
        r->first = read;
    r->last = read;
    r->read_count++;
    return 0;
}

bool read_index_ask(struct read_index *r)
{
    bool has_new = false;
    if (r->is_asked)
        return false;
    for (struct read_index_read *read = r->first; read; read = read->next) {
        if (read->round == 0)
            read->round = r->round + 1;
        has_new |= read->index == 0;
    }
    if (!has_new)
        return false;
    r->round++;
    r->is_asked = true;
    return true;
}

void read_index_again(struct read_index *r)
{
    r->is_asked = false;
}

void read_index_answered(struct read_index *r, uint64_t round, uint64_t index)
{
    if (round > r->round)
        return; /* an answer to another incarnation */
    if (round == r->round)
        r->is_asked = false;
    for (struct read_index_read *read = r->first; read; read = read->next)
        if (read->round != 0 && read->round <= round && read->index == 0)
            read->index = index;
}

struct read_index_read *read_index_drop(struct read_index *r)
{
    struct read_index_read *read = r->first;
    if (!read)
        return NULL;
    r->first = read->next;
    r->read_count--;
    return read;
}

struct read_index_read *read_index_pop(struct read_index *r, uint64_t applied)
{
    const struct read_index_read *read = r->first;
    if (!read || read->index == 0 || read->index > applied)
        return NULL; /* later reads never have a lower index */
    return read_index_drop(r);
}

/* ---- The leader's side ------------------------------------------------------------------ */

int read_index_asked(struct read_index *r, uint64_t node, uint64_t round)
{
    for (size_t i = 0; i < r->next_count; i++)
        if (r->next[i].node == node) {
            r->next[i].round = round;
            return 0;
        }
    if (r->next_count == MEMBERSHIP_MAX)
        return ERR_FULL;
    r->next[r->next_count++] = (struct read_index_requester){.node = node, .round = round};
    return 0;
}

bool read_index_begin(struct read_index *r, uint64_t term, uint64_t commit)
{
    if (term != r->term)
        r->asking_count = 0;
    r->term = term;
    if (r->asking_count > 0 || r->next_count == 0)
        return false;
    for (size_t i = 0; i < r->next_count; i++)
        r->asking[i] = r->next[i];
    r->asking_count = r->next_count;
    r->next_count = 0;
    r->agreed_count = 0;
    r->index = commit;
    r->term_round++;
    return true;
}

bool read_index_agreed(struct read_index *r, uint64_t node, uint64_t round, uint64_t term,
                       const struct membership *members, uint64_t self)
{
    if (r->asking_count == 0 || round != r->term_round || term != r->term)
        return false;
    bool is_known = false;
    for (size_t i = 0; i < r->agreed_count; i++)
        is_known |= r->agreed[i] == node;
    if (!is_known && r->agreed_count < MEMBERSHIP_MAX)
        r->agreed[r->agreed_count++] = node;

    size_t votes = 0;
    for (size_t i = 0; i < members->count; i++) {
        const struct membership_member *m = &members->members[i];
        bool has_agreed = m->id == self;
        for (size_t k = 0; k < r->agreed_count; k++)
            has_agreed |= r->agreed[k] == m->id;
        votes += has_agreed && m->role == MEMBERSHIP_VOTER;
    }
    return votes > membership_voter_count(members) / 2;
}

void read_index_end(struct read_index *r)
{
    r->asking_count = 0;
}
