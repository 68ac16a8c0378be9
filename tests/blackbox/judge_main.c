/* SPDX-License-Identifier: Apache-2.0 */
/* judge: reads histories (ledger.h), each for itself, and says what could not be.
 *
 *   judge HISTORY...       ends with 0: all could be; 1: something could not; 2: no history */
#include <stdio.h>

#include "base/util/cleanup.h"
#include "tests/blackbox/cause.h"
#include "tests/blackbox/ledger.h"

static int judge_load(const char *path, struct strbuf *history)
{
    char piece[1 << 16];
    FILE *file = fopen(path, "r");
    if (!file)
        return -1;
    for (size_t size = 0; (size = fread(piece, 1, sizeof(piece), file)) > 0;)
        strbuf_add(history, span_of(piece, size));
    return fclose(file);
}

static struct span judge_next_line(struct span *text)
{
    const struct span line = span_first(*text, span_index(*text, '\n'));
    *text = span_from(*text, line.size + 1);
    return line;
}

/* faults: a line for each key, which begins with it. */
static void judge_explain(struct span history, struct span faults)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    while (faults.size > 0) {
        const struct span fault = judge_next_line(&faults);
        cause_tell(history, span_first(fault, span_index(fault, ':')), &why);
    }
    (void)fputs(strbuf_span(&why).ptr, stdout);
}

/* Returns how many keys are bad, or -1. */
static int judge_file(const char *path)
{
    CLEANUP(ledger_done) struct ledger l = {0};
    CLEANUP(strbuf_done) struct strbuf history = {0}, faults = {0};
    if (judge_load(path, &history) < 0) {
        (void)fprintf(stderr, "%s cannot be read\n", path);
        return -1;
    }
    struct span left = strbuf_span(&history);
    for (size_t number = 1; left.size > 0; number++)
        if (ledger_add(&l, judge_next_line(&left)) < 0) {
            (void)fprintf(stderr, "%s: line %zu is none\n", path, number);
            return -1;
        }
    const size_t bad = ledger_check(&l, &faults);
    judge_explain(strbuf_span(&history), strbuf_span(&faults));
    (void)printf("%s: %zu operations, %zu keys that cannot be\n", path, l.count, bad);
    return bad > 0;
}

int main(int argc, char **argv)
{
    int rc = argc > 1 ? 0 : 2;
    for (int i = 1; i < argc; i++) {
        const int one = judge_file(argv[i]);
        rc = one < 0 ? 2 : MAX(one, rc);
    }
    return rc;
}
