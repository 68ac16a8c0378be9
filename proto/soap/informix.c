/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/soap/informix.h"

#include <ctype.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/strbuf.h"

#define CLAUSE_ENDS "group order having union intersect except limit ;"

enum {
    INFORMIX_OUTER_MAX = 16,
    INFORMIX_TEXT_MAX = 4 << 20, /* bytes of intermediate texts */
};

enum token_kind { TOKEN_END, TOKEN_WORD, TOKEN_STRING, TOKEN_SIGN };

/* Rules match `text` and write `before` and `out`. */
struct token {
    enum token_kind kind;
    struct span text; /* of a string: its value */
    bool has_space;   /* white space precedes it */
    size_t partner;   /* the matching parenthesis; 0: none */
    size_t operand;   /* at the end of a cast or substring: where its operand begins */
    const char *before, *out;
};

struct query {
    struct token *at; /* at[0] and at[end] are TOKEN_END; so are a few after that */
    size_t end;
    const struct informix_schema *schema;
    struct arena *arena;
    size_t text_size;
    const char *error;
};

static bool same_name(struct span a, struct span b)
{
    return a.size == b.size && a.size > 0 && strncasecmp(a.ptr, b.ptr, a.size) == 0;
}

/* words: separated by spaces. */
static bool is_one_of(const struct token *t, const char *words)
{
    for (struct span rest = span_text(words); t->kind != TOKEN_STRING && rest.size > 0;) {
        const size_t size = span_index(rest, ' ');
        if (same_name(span_first(rest, size), t->text))
            return true;
        rest = span_from(rest, size + 1);
    }
    return false;
}

static const char *joined(struct query *q, const char *a, const char *b, const char *c)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    if (q->text_size > INFORMIX_TEXT_MAX) {
        q->error = "the query is too complex";
        return "";
    }
    strbuf_printf(&text, "%s%s%s", a, b, c);
    q->text_size += text.size;
    return arena_text(q->arena, strbuf_span(&text));
}

/* Removes the tokens [from, to) from the output and returns what they would have written. */
static const char *take(struct query *q, size_t from, size_t to)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    for (struct token *t = &q->at[from]; t < &q->at[to]; t++) {
        if (t->has_space && (t->before[0] || t->out[0]))
            strbuf_add_byte(&text, ' ');
        strbuf_printf(&text, "%s%s", t->before, t->out);
        t->before = t->out = "";
    }
    return arena_text(q->arena, strbuf_span(&text));
}

/* ---- Tokens ----------------------------------------------------------------------------- */

/* In a pattern of MATCHES a backslash quotes a wildcard; GLOB needs a character class. */
static const char *quoted(struct query *q, struct span value, bool is_pattern)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_add_byte(&text, '\'');
    for (size_t i = 0; i < value.size; i++) {
        const bool is_escaped = is_pattern && value.ptr[i] == '\\' && i + 1 < value.size;
        i += is_escaped;
        const char c = value.ptr[i];
        if (is_escaped && strchr("*?[", c))
            strbuf_printf(&text, "[%c]", c);
        else if (c == '\'')
            strbuf_add_text(&text, "''");
        else
            strbuf_add_byte(&text, c);
    }
    strbuf_add_byte(&text, '\'');
    return arena_text(q->arena, strbuf_span(&text));
}

static const char *read_string(struct query *q, const char *c, struct token *t)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};
    const char quote = *c++;
    for (; *c && (*c != quote || c[1] == quote); c += 1 + (*c == quote))
        strbuf_add_byte(&value, *c);
    if (!*c)
        q->error = "a quoted string has no end";
    t->kind = TOKEN_STRING;
    t->text = span_text(arena_text(q->arena, strbuf_span(&value)));
    t->out = quoted(q, t->text, is_one_of(t - 1, "matches"));
    return c + (*c != '\0');
}

static const char *skip_space(const char *c)
{
    for (;;) {
        c += strspn(c, " \t\r\n\f");
        const char *close = *c == '{'                  ? "}"
                            : strncmp(c, "--", 2) == 0 ? "\n"
                            : strncmp(c, "/*", 2) == 0 ? "*/"
                                                       : NULL;
        if (!close)
            return c;
        const char *end = strstr(c + (*c == '{' ? 1 : 2), close);
        c = end ? end + strlen(close) : c + strlen(c);
    }
}

static bool is_word_byte(char c)
{
    return isalnum((unsigned char)c) || c == '_' || (unsigned char)c >= 0x80;
}

static void read_tokens(struct query *q, const char *text)
{
    enum { SPARE = 10 }; /* rules look ahead without checking for the end */
    const size_t capacity = strlen(text) + SPARE;
    size_t open = 0; /* unclosed parentheses are chained through `partner` */

    q->at = arena_zeroed(q->arena, capacity * sizeof(*q->at));
    for (size_t i = 0; i < capacity; i++)
        q->at[i].before = q->at[i].out = "";
    q->end = 1;
    for (const char *c = skip_space(text); *c; c = skip_space(text), q->end++) {
        struct token *t = &q->at[q->end];
        t->has_space = c != text && q->end > 1;
        if (*c == '\'' || *c == '"') {
            text = read_string(q, c, t);
            continue;
        }
        t->kind = is_word_byte(*c) ? TOKEN_WORD : TOKEN_SIGN;
        text = c + (strncmp(c, "::", 2) == 0 ? 2 : 1);
        while (t->kind == TOKEN_WORD && is_word_byte(*text))
            text++;
        t->text = span_of(c, (size_t)(text - c));
        t->out = arena_text(q->arena, t->text);
        if (*c == '(') {
            t->partner = open;
            open = q->end;
        } else if (*c == ')' && open) {
            t->partner = open;
            open = q->at[open].partner;
            q->at[t->partner].partner = q->end;
        } else if (*c == ')') {
            q->error = "syntax error: the parentheses do not match";
        }
    }
    if (open)
        q->error = "syntax error: the parentheses do not match";
}

/* The next token on the same level of parentheses. */
static size_t next_on_level(const struct query *q, size_t i)
{
    return MAX(q->at[i].partner, i) + 1;
}

/* The first of the words from i on, or else the end of this level of parentheses. */
static size_t find_word(const struct query *q, size_t i, const char *words)
{
    while (i < q->end && !is_one_of(&q->at[i], ")") && !is_one_of(&q->at[i], words))
        i = next_on_level(q, i);
    return i;
}

/* ---- Expressions ------------------------------------------------------------------------ */

/* Where the name, literal, call or parenthesis begins that ends at token i. */
static size_t operand_start(const struct query *q, size_t i)
{
    if (q->at[i].operand)
        return q->at[i].operand;
    if (is_one_of(&q->at[i], ")")) {
        const size_t open = q->at[i].partner;
        const struct token *name = &q->at[open - 1];
        return open - (name->kind == TOKEN_WORD &&
                       !is_one_of(name, "select distinct unique all where and or not on by "
                                        "having case when then else in like matches between") &&
                       !isdigit((unsigned char)name->text.ptr[0]));
    }
    while (i > 2 && is_one_of(&q->at[i - 1], "."))
        i -= 2;
    return i;
}

/* Replaces the tokens [i, last] by a call around the operand that precedes them. */
static void wrap(struct query *q, size_t i, size_t last, const char *open, const char *close)
{
    const size_t start = operand_start(q, i - 1);
    (void)take(q, i, last + 1);
    q->at[start].before = joined(q, " ", open, q->at[start].before);
    q->at[last].out = close;
    q->at[last].operand = start;
}

static bool is_number(const struct token *t)
{
    uint64_t number = 0;
    return t->kind == TOKEN_WORD && decimal_u64(t->text, &number) == 0;
}

/* Whether the name that ends at token i is a whole condition. */
static bool is_condition(const struct query *q, size_t i)
{
    size_t before = operand_start(q, i) - 1, after = i + 1;

    while (is_one_of(&q->at[before], "(") && q->at[before].partner == after) {
        before--;
        after++;
    }
    while (is_one_of(&q->at[before], "("))
        before--;
    return is_one_of(&q->at[before], "where and or not on when having") &&
           (after == q->end ||
            is_one_of(&q->at[after], "and or then ) , where join left right inner full "
                                     "cross " CLAUSE_ENDS));
}

/* Returns the last token of the type. */
static size_t rewrite_cast(struct query *q, size_t i)
{
    const struct token *type = &q->at[i + 1];
    const size_t last = is_one_of(type + 1, "(") ? type[1].partner : i + 1;

    if (is_one_of(type, "int integer smallint bigint int8"))
        wrap(q, i, last, "CAST(", " AS INTEGER)");
    else if (is_one_of(type, "decimal dec numeric float smallfloat real"))
        wrap(q, i, last, "CAST(", " AS REAL)");
    else if (is_one_of(type, "boolean"))
        wrap(q, i, last, "(", " COLLATE NOCASE)");
    else if (!is_one_of(type, "char character nchar varchar nvarchar lvarchar"))
        q->error = "a value can be cast only to a number, a text or a boolean";
    else if (last > i + 1 && is_number(type + 2))
        wrap(q, i, last, "substr(", joined(q, ", 1, ", type[2].out, ")"));
    else
        wrap(q, i, last, "CAST(", " AS TEXT)");
    if (is_one_of(type, "boolean") && is_condition(q, last))
        q->at[last].out = joined(q, q->at[last].out, " = 't'", "");
    return q->error ? i : last;
}

static size_t rewrite_substring(struct query *q, size_t i)
{
    const struct token *first = &q->at[i + 1];
    const struct token *last = is_one_of(first + 1, ",") ? first + 2 : first;

    if (!is_number(first) || !is_number(last) || !is_one_of(last + 1, "]")) {
        q->error = "syntax error: a substring is written as column[first,last]";
        return i;
    }
    const char *length = joined(q, last->out, " + 1 - ", first->out);
    const size_t close = (size_t)(last + 1 - q->at);
    wrap(q, i, close, "substr(", joined(q, joined(q, ", ", first->out, ", "), length, ")"));
    return close;
}

static void drop_owner(struct token *t)
{
    t->out = " ";
    t[1].out = "";
}

/* A word that SQLite reserves and Informix takes as a name. */
static void quote_name(struct query *q, struct token *t)
{
    t->out = joined(q, "`", t->out, "`");
    t->text = span_text(t->out);
}

static void rewrite_word(struct query *q, size_t i)
{
    struct token *t = &q->at[i];

    if (is_one_of(t, "informix") && is_one_of(t + 1, "."))
        drop_owner(t);
    else if (is_one_of(t, "unique"))
        t->out = "DISTINCT";
    else if (is_one_of(t, "matches"))
        t->out = "GLOB";
    else if (is_one_of(t, "true false") && is_one_of(t - 1, "= >"))
        t->out = is_one_of(t, "true") ? "'t'" : "'f'";
    else if (q->schema->is_flag(t->text) && is_condition(q, i))
        t->out = joined(q, t->out, " = 't'", "");
    else if (is_one_of(t, "index default primary table check foreign to transaction") ||
             (is_one_of(t, "group order") && !is_one_of(t + 1, "by")))
        quote_name(q, t);
}

static void rewrite_expressions(struct query *q)
{
    for (size_t i = 1; i < q->end && !q->error; i++) {
        struct token *t = &q->at[i];
        if (t->kind == TOKEN_WORD)
            rewrite_word(q, i);
        else if (t->kind == TOKEN_STRING && span_is(t->text, "informix") &&
                 is_one_of(t + 1, "."))
            drop_owner(t);
        else if (i > 1 && is_one_of(t, "::"))
            i = rewrite_cast(q, i);
        else if (i > 1 && is_one_of(t, "["))
            i = rewrite_substring(q, i);
    }
}

/* ---- Outer joins ------------------------------------------------------------------------ */

struct outer_table {
    struct span table, alias;
    size_t last; /* token */
};

/* Rewrites ", OUTER table [AS] alias", which ends before token `end`. */
static struct outer_table rewrite_outer_table(struct query *q, size_t comma, size_t end)
{
    const bool is_enclosed = q->at[comma + 2].partner == end - 1;
    size_t first = comma + 2 + is_enclosed;
    const size_t last = end - 1 - is_enclosed;

    first += is_one_of(&q->at[first + 1], ".") ? 2 : 0;
    if (last < first || last > first + 2 || q->at[first].kind != TOKEN_WORD ||
        (last == first + 2 && !is_one_of(&q->at[first + 1], "as"))) {
        q->error = "OUTER takes one table; use LEFT JOIN for several";
        return (struct outer_table){0};
    }
    (void)take(q, comma, first);
    q->at[comma].out = " LEFT JOIN ";
    q->at[end - 1].out = joined(q, is_enclosed ? "" : q->at[end - 1].out, " ON 1", "");
    return (struct outer_table){q->at[first].text, q->at[last].text, end - 1};
}

static bool names_table(const struct query *q, size_t from, size_t to,
                        const struct outer_table *outer)
{
    for (size_t i = from; i < to; i++) {
        const struct token *t = &q->at[i];
        if (is_one_of(t, "select"))
            i = find_word(q, i, ""); /* a subquery has names of its own */
        else if (t->kind == TOKEN_WORD && !is_one_of(t - 1, ".") &&
                 (is_one_of(t + 1, ".") ? same_name(t->text, outer->alias)
                                        : q->schema->has_column(outer->table, t->text)))
            return true;
    }
    return false;
}

/* The end of the first term of a conjunction, which may be inside a parenthesis. */
static size_t term_end(const struct query *q, size_t i, size_t limit)
{
    const size_t close = find_word(q, i, ""), end = MIN(close, limit);
    size_t cases = 0, ranges = 0, found = end;

    for (; i < end; i = next_on_level(q, i)) {
        const struct token *t = &q->at[i];
        cases += is_one_of(t, "case");
        cases -= cases > 0 && is_one_of(t, "end");
        if (cases > 0)
            continue;
        if (is_one_of(t, "or"))
            return end;
        if (is_one_of(t, "between"))
            ranges++;
        else if (is_one_of(t, "and") && ranges > 0)
            ranges--;
        else if (is_one_of(t, "and") && found == end)
            found = i;
    }
    return found;
}

/* Informix applies every condition on an outer table before it joins that table. */
static void move_terms(struct query *q, size_t i, size_t end, const struct outer_table *outers,
                       size_t count)
{
    while (i < end && !q->error) {
        const size_t stop = term_end(q, i, end);
        if (q->at[i].partner == stop - 1 && is_one_of(&q->at[i], "(") &&
            !is_one_of(&q->at[i + 1], "select")) {
            i++; /* its terms are terms of the whole */
            continue;
        }
        size_t n = count;
        while (n > 0 && !names_table(q, i, stop, &outers[n - 1]))
            n--;
        if (n > 0) {
            struct token *last = &q->at[outers[n - 1].last];
            last->out = joined(q, last->out, joined(q, " AND (", take(q, i, stop), ")"), "");
            q->at[i].out = " 1 ";
        }
        for (i = stop; i < end && is_one_of(&q->at[i], ")");)
            i++;
        i++; /* AND */
    }
}

static void rewrite_outer(struct query *q, size_t select)
{
    struct outer_table outers[INFORMIX_OUTER_MAX];
    size_t count = 0, i = find_word(q, select, "from " CLAUSE_ENDS);

    while (is_one_of(&q->at[i], "from ,") && !q->error) {
        const size_t next = find_word(q, i + 1, ", where " CLAUSE_ENDS);
        if (is_one_of(&q->at[i + 1], "outer")) {
            if (count == INFORMIX_OUTER_MAX || !is_one_of(&q->at[i], ","))
                q->error = "OUTER must follow another table, at most 16 times";
            else
                outers[count++] = rewrite_outer_table(q, i, next);
        }
        i = next;
    }
    if (count > 0 && !q->error && is_one_of(&q->at[i], "where"))
        move_terms(q, i + 1, find_word(q, i, CLAUSE_ENDS), outers, count);
}

/* ---- SKIP and FIRST --------------------------------------------------------------------- */

static const char *take_count(struct query *q, size_t *i, const char *words)
{
    if (!is_one_of(&q->at[*i], words) || !is_number(&q->at[*i + 1]))
        return NULL;
    const char *count = arena_text(q->arena, q->at[*i + 1].text);
    q->at[*i].out = q->at[*i + 1].out = "";
    *i += 2;
    return count;
}

static void rewrite_paging(struct query *q, size_t select)
{
    size_t i = select + 1;
    const char *skip = take_count(q, &i, "skip");
    const char *first = take_count(q, &i, "first limit");
    struct token *end = &q->at[find_word(q, select, ";")];

    if (!skip && !first)
        return;
    q->at[select].out = "SELECT ";
    end->before = joined(q, joined(q, " LIMIT ", first ? first : "-1", " OFFSET "),
                         skip ? skip : "0", end->before);
}

const char *informix_translate(const char *query, const struct informix_schema *schema,
                               struct arena *arena, const char **ret_error)
{
    struct query q = {.schema = schema, .arena = arena};

    read_tokens(&q, query);
    rewrite_expressions(&q);
    /* Backwards, so that a subquery is complete before a condition around it moves. */
    for (size_t i = q.end; i > 0 && !q.error; i--) {
        if (!is_one_of(&q.at[i], "select"))
            continue;
        rewrite_outer(&q, i);
        rewrite_paging(&q, i);
    }
    *ret_error = q.error;
    return q.error ? NULL : take(&q, 1, q.end + 1);
}
