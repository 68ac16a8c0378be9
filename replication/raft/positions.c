/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/positions.h"

#include "base/util/cursor.h"
#include "base/util/macros.h"

struct positions_member *positions_member(struct positions *p, uint64_t id,
                                          const struct membership *current)
{
    size_t at = 0;
    for (size_t i = 0; i < p->count; i++)
        if (p->members[i].id == id)
            return &p->members[i];
    if (p->count < MEMBERSHIP_MAX)
        at = p->count++;
    else if (!membership_find(current, id))
        return NULL;
    else
        while (membership_find(current, p->members[at].id))
            at++;
    p->members[at] = (struct positions_member){.id = id};
    return &p->members[at];
}

/* Whether a process started behind a mark of another process. */
static bool positions_began_behind(const struct positions_mark *start,
                                   const struct positions_mark *mark)
{
    return start->boot_id != mark->boot_id &&
           (start->term < mark->term || start->index < mark->index);
}

bool positions_is_behind(const struct positions *p, const struct positions_report *report,
                         uint64_t term, uint64_t last_index)
{
    /* A virtual machine that is set back with its memory keeps its process. */
    return positions_began_behind(&p->start, &report->yours) || term < report->yours.term ||
           last_index < MAX(report->yours.index, report->acknowledged);
}

bool positions_take(struct positions *p, struct positions_member *member,
                    const struct positions_report *report)
{
    struct positions_mark *highest = &member->highest;
    if (positions_began_behind(&report->start, highest))
        return false;
    if (report->now.term <= highest->term && report->now.index <= highest->index)
        return true;
    *highest = (struct positions_mark){.boot_id = report->start.boot_id,
                                       .term = MAX(report->now.term, highest->term),
                                       .index = MAX(report->now.index, highest->index)};
    p->is_changed = true;
    return true;
}

void positions_forgive(struct positions *p, struct positions_member *member,
                       const struct positions_report *report)
{
    if (!positions_began_behind(&report->start, &member->highest) &&
        member->highest.index <= report->history.last_index)
        return;
    member->highest = (struct positions_mark){0};
    p->is_changed = true;
}

void positions_save(struct positions *p, struct strbuf *out)
{
    for (const struct positions_member *m = p->members; m < p->members + p->count; m++) {
        strbuf_add_u64be(out, m->id);
        strbuf_add_u64be(out, m->highest.boot_id);
        strbuf_add_u64be(out, m->highest.term);
        strbuf_add_u64be(out, m->highest.index);
    }
    strbuf_add_u64be(out, p->committed);
    p->is_changed = false;
}

static uint64_t positions_number(struct cursor *c)
{
    const uint64_t high = cursor_u32be(c);
    return high << 32 | cursor_u32be(c);
}

void positions_load(struct positions *p, struct span bytes)
{
    struct cursor c = cursor_of(bytes.ptr, bytes.size);
    for (p->count = 0; p->count < MEMBERSHIP_MAX && cursor_left(&c) >= 4 * sizeof(uint64_t);) {
        struct positions_member *m = &p->members[p->count++];
        m->id = positions_number(&c);
        m->highest.boot_id = positions_number(&c);
        m->highest.term = positions_number(&c);
        m->highest.index = positions_number(&c);
    }
    p->committed = cursor_left(&c) == sizeof(uint64_t) ? positions_number(&c) : 0;
}
