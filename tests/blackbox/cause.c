/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/blackbox/cause.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "tests/blackbox/ledger.h"

struct cause_line {
    struct span text;
    struct span key_and_verb, numbers;
    bool is_read;
    bool is_loose; /* it may have happened at any time, or never */
};

struct cause {
    struct cause_line *lines;
    size_t count, capacity;
};

static void cause_done(struct cause *c)
{
    free(c->lines);
}

/* KEY VERB BEGAN ENDED OUTCOME NUMBER... */
static struct cause_line cause_parse(struct span text)
{
    struct cause_line line = {.text = text, .numbers = text};
    size_t verb = 0;
    for (unsigned word = 0; word < 5; word++) {
        const size_t size = span_index(line.numbers, ' ');
        if (word == 1) {
            line.is_read = span_is(span_first(line.numbers, size), "read");
            verb = text.size - line.numbers.size + size;
        }
        line.numbers = span_from(line.numbers, size + 1);
    }
    line.key_and_verb = span_first(text, verb);
    return line;
}

static void cause_gather(struct cause *c, struct span history, struct span key)
{
    while (history.size > 0) {
        const struct span text = span_first(history, span_index(history, '\n'));
        history = span_from(history, text.size + 1);
        if (!span_equal(span_first(text, span_index(text, ' ')), key))
            continue;
        if (c->count == c->capacity) {
            c->capacity = c->capacity ? c->capacity * 2 : 64;
            c->lines = mem_resized(c->lines, c->capacity, sizeof(*c->lines));
        }
        c->lines[c->count++] = cause_parse(text);
    }
}

/* Whether it still cannot be; a loose read says nothing, a loose write may have been ever. */
static bool cause_holds(const struct cause *c, struct strbuf *why)
{
    CLEANUP(ledger_done) struct ledger l = {0};
    CLEANUP(strbuf_done) struct strbuf loose = {0};
    strbuf_clear(why);
    for (size_t i = 0; i < c->count; i++) {
        const struct cause_line *line = &c->lines[i];
        if (line->is_loose && line->is_read)
            continue;
        strbuf_clear(&loose);
        if (line->is_loose) {
            strbuf_add(&loose, line->key_and_verb);
            strbuf_add_text(&loose, " 0 0 open ");
            strbuf_add(&loose, line->numbers);
        }
        (void)ledger_add(&l, line->is_loose ? strbuf_span(&loose) : line->text);
    }
    return ledger_check(&l, why) > 0;
}

void cause_tell(struct span history, struct span key, struct strbuf *why)
{
    CLEANUP(cause_done) struct cause c = {0};
    CLEANUP(strbuf_done) struct strbuf fault = {0};
    cause_gather(&c, history, key);
    for (size_t i = 0; i < c.count; i++) {
        c.lines[i].is_loose = true;
        c.lines[i].is_loose = cause_holds(&c, &fault);
    }
    (void)cause_holds(&c, &fault);
    strbuf_add(why, strbuf_span(&fault));
    for (size_t i = 0; i < c.count; i++)
        if (!c.lines[i].is_loose) {
            strbuf_add_text(why, "    ");
            strbuf_add(why, c.lines[i].text);
            strbuf_add_byte(why, '\n');
        }
}
