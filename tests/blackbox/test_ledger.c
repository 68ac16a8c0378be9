/* SPDX-License-Identifier: Apache-2.0 */
/* Histories as clients write them: planted anomalies are found, each in its words; long random
 * ones that could be are let pass, and condemned as soon as one answer is changed. */
#include "tests/support/unit.h"

#include <string.h>

#include "base/util/err.h"
#include "tests/blackbox/ledger.h"

struct ledger_case {
    const char *name;
    const char *lines; /* ends of lines are semicolons */
    const char *fault; /* part of it; NULL: none */
};

static const struct ledger_case cases[] = {
    {"nothing", "", NULL},
    {"a register", "r1 read 1 2 done 0;r1 write 3 5 done 1;r1 read 4 6 done 1", NULL},
    {"a stale read", "r1 write 1 2 done 1;r1 write 3 4 done 2;r1 read 5 6 done 1",
     "r1: value 1"},
    {"a lost write", "r1 write 1 2 done 1;r1 read 3 4 done 0", "r1: value 0"},
    {"each key for itself", "r1 write 1 2 done 1;r2 read 3 4 done 0", NULL},
    {"an open write is seen late", "r1 write 1 0 open 1;r1 read 2 3 done 0;r1 read 4 5 done 1",
     NULL},
    {"a refused write is seen", "r1 write 1 2 refused 1;r1 read 3 4 done 1", "write refused"},
    {"reads without an answer", "r1 read 1 2 refused;r1 read 3 0 open;c1 read 4 0 open", NULL},
    {"a value from nowhere", "r1 write 1 2 done 1;r1 read 3 4 done 7", "nobody wrote"},
    {"swaps", "r1 swap 1 2 done 1 0;r1 swap 3 4 other 2 0 1;r1 swap 5 6 done 3 1", NULL},
    {"a swap of what had gone", "r1 write 1 2 done 1;r1 write 3 4 done 2;r1 swap 5 6 done 3 1",
     "r1: "},
    {"a swap that should have been", "r1 write 1 2 done 1;r1 swap 3 4 other 2 1 1",
     "though it was there"},
    {"a list", "l1 write 1 4 done 5 1;l1 write 2 3 done 6 2;l1 read 5 6 done 5 6", NULL},
    {"a list that is read early", "l1 write 1 4 done 5 1;l1 read 2 3 done 5;l1 read 1 2 done",
     NULL},
    {"a lost append", "l1 write 1 2 done 5 1;l1 write 3 4 done 6 2;l1 read 5 6 done 5",
     "l1: value 1"},
    {"a lost append in the middle",
     "l1 write 1 2 done 5 1;l1 write 3 4 done 6 2;l1 read 5 6 done 6", "not the same for all"},
    {"a doubled append", "l1 write 1 2 done 5 1;l1 write 3 0 open 6;l1 read 5 6 done 5 5",
     "not the same for all"},
    {"a reordered append",
     "l1 write 1 0 open 5;l1 write 2 0 open 6;l1 read 3 4 done 5 6;l1 read 5 6 done 6 5",
     "not the same for all"},
    {"a later append comes first", "l1 write 1 2 done 5 2;l1 write 3 4 done 6 1", "l1: "},
    {"a fractured read",
     "l1 write 1 2 done 5 1;l1 write 3 4 done 6 2;l1 write 5 6 done 7 3;l1 read 7 8 done 5 7",
     "not the same for all"},
    {"a refused append is there", "l1 write 1 2 refused 5;l1 read 3 4 done 5",
     "was refused, and is there"},
    {"an append from nowhere", "l1 write 1 2 done 5 1;l1 read 3 4 done 5 9", "nobody wrote"},
    {"an open append that nobody saw", "l1 write 1 0 open 5;l1 write 2 3 done 6 2", NULL},
    {"it began too late", "l1 write 4 0 open 5;l1 write 2 3 done 6 2", "l1: "},
    {"a counter", "c1 write 1 3 done 2;c1 write 2 4 done 1;c1 read 5 6 done 2", NULL},
    {"two adds make one", "c1 write 1 3 done 1;c1 write 2 4 done 1", "not the same for all"},
    {"one add makes two", "c1 write 1 2 done 1;c1 read 3 4 done 2", "there are 2 of 1"},
    {"an open add",
     "c1 write 1 0 open;c1 write 2 3 done 1;c1 read 4 5 done 1;c1 read 6 7 done 2", NULL},
    {"a sum that goes back", "c1 write 1 0 open;c1 read 2 3 done 1;c1 read 4 5 done 0", "c1: "},
};

static void add_lines(struct ledger *l, const char *lines)
{
    struct span text = span_text(lines);
    while (text.size > 0) {
        const struct span line = span_first(text, span_index(text, ';'));
        assert_int_equal(ledger_add(l, line), 0);
        text = span_from(text, line.size + 1);
    }
}

static void judging(void **state)
{
    const struct ledger_case *c = *state;
    struct ledger l = {.count = 0};
    struct strbuf why = {0};
    add_lines(&l, c->lines);
    assert_int_equal(ledger_check(&l, &why), c->fault != NULL);
    if (c->fault && !strstr(why.data, c->fault))
        fail_msg("%s", why.data);
    strbuf_done(&why);
    ledger_done(&l);
}

static void what_is_no_line(void **state)
{
    static const char *const lines[] = {
        "",
        "r1",
        "x1 read 1 2 done 0",
        "r read 1 2 done 0",
        "r1 look 1 2 done 0",
        "r1 read 1 x done 0",
        "r1 read 1 2 perhaps 0",
        "r1 read 1 2 done",
        "r1 read 1 2 done a",
        "r1 swap 1 2 done 1",
        "r1 swap 1 2 other 1 2",
        "l1 write 1 2 done 1",
        "c1 write 1 2 done",
    };
    struct ledger l = {.count = 0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(lines); i++)
        if (ledger_add(&l, span_text(lines[i])) != ERR_INVALID)
            fail_msg("%s", lines[i]);
    ledger_done(&l);
}

/* ---- Long ones -------------------------------------------------------------------------- */

enum { CLIENTS = 5, STEPS = 400, HISTORIES = 300, KINDS = 3 };

static uint64_t draw(uint64_t *seed, uint64_t below)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (*seed >> 33) % below;
}

/* A client's operation: it begins, happens in one moment, and ends. */
struct caller {
    enum { IDLE, BEGUN, HAPPENED } state;
    bool is_read;
    uint64_t began, label, seen;
};

struct story {
    char kind;
    uint64_t seed, now, label, count, value; /* value: of the register */
    uint64_t list[STEPS];
    struct caller callers[CLIENTS];
    uint64_t victim; /* this read is recorded wrongly; 0: none */
    uint64_t reads;
    struct ledger ledger;
};

static void story_happen(struct story *s, struct caller *c)
{
    if (!c->is_read) {
        s->value = c->label;
        s->list[s->count++] = c->label;
    }
    c->seen = s->kind == 'r' ? s->value : s->count;
    c->state = HAPPENED;
}

/* The false answer is one that was true too long ago: an open write to a register would make it
 * true again. */
static void story_end(struct story *s, struct caller *c)
{
    struct strbuf line = {0};
    const bool is_open = !c->is_read && s->kind != 'r' && draw(&s->seed, 10) == 0;
    strbuf_printf(&line, "%c1 %s %u %u %s", s->kind, c->is_read ? "read" : "write",
                  (unsigned)c->began, is_open ? 0 : (unsigned)s->now,
                  is_open ? "open" : "done");
    if (c->is_read && c->seen > 20 && ++s->reads == s->victim)
        c->seen -= 20;
    if (!c->is_read && s->kind != 'c')
        strbuf_printf(&line, " %u", (unsigned)c->label);
    if (s->kind == 'l' && c->is_read)
        for (size_t i = 0; i < c->seen; i++)
            strbuf_printf(&line, " %u", (unsigned)s->list[i]);
    else if (!is_open && (c->is_read || s->kind != 'r'))
        strbuf_printf(&line, " %u", (unsigned)c->seen);
    assert_int_equal(ledger_add(&s->ledger, strbuf_span(&line)), 0);
    strbuf_done(&line);
    c->state = IDLE;
}

static void story_step(struct story *s)
{
    struct caller *c = &s->callers[draw(&s->seed, CLIENTS)];
    s->now++;
    if (c->state == BEGUN) {
        story_happen(s, c);
    } else if (c->state == HAPPENED) {
        story_end(s, c);
    } else {
        *c = (struct caller){.state = BEGUN, .is_read = draw(&s->seed, 2), .began = s->now};
        if (!c->is_read)
            c->label = ++s->label;
    }
}

static size_t story_tell(char kind, uint64_t seed, uint64_t victim, struct strbuf *why)
{
    struct story *s = test_calloc(1, sizeof(*s));
    *s = (struct story){.kind = kind, .seed = seed, .victim = victim};
    for (size_t i = 0; i < STEPS; i++)
        story_step(s);
    for (size_t i = 0; i < CLIENTS; i++) {
        if (s->callers[i].state == BEGUN)
            story_happen(s, &s->callers[i]);
        s->now++;
        if (s->callers[i].state == HAPPENED)
            story_end(s, &s->callers[i]);
    }
    const size_t bad = ledger_check(&s->ledger, why);
    ledger_done(&s->ledger);
    test_free(s);
    return bad;
}

static void one_false_answer_is_found(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= HISTORIES; seed++) {
        const char kind = "rlc"[seed % KINDS];
        struct strbuf why = {0};
        if (story_tell(kind, seed, 0, &why) != 0)
            fail_msg("seed %u: %s", (unsigned)seed, why.data);
        if (story_tell(kind, seed, 1 + seed % 10, &why) != 1)
            fail_msg("seed %u: %c let pass", (unsigned)seed, kind);
        strbuf_done(&why);
    }
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 2] = {cmocka_unit_test(what_is_no_line),
                                                   cmocka_unit_test(one_false_answer_is_found)};
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i + 2] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = judging, .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(rows, NULL, NULL);
}
