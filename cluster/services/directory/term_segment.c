/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/term_segment.h"

#include "base/util/hashmap.h"
#include "base/util/macros.h"
#include "base/util/mem.h"

/* An entry of `terms` is the number of its postings, the size of the shared prefix, and the
 * rest of the text with a NUL. A term with more postings has several entries. Every
 * RESTART_EVERY-th entry shares nothing, and is listed in `restarts`. */
enum { SEGMENT_RESTART_EVERY = 16, SEGMENT_ENTRY_HEAD = 2 };

/* A posting's upper bits are an index into `field_sets`, which begins with the single fields.
 */
enum { SEGMENT_SETS_MAX = 1 << (32 - TERM_SEGMENT_USER_BITS), SEGMENT_FIELDS = 32 };

struct segment_user {
    uint32_t address_at, hash;
};

struct segment_restart {
    uint64_t head; /* segment_head() of its text, which saves most cache misses of a search */
    uint32_t at, posting;
};

/* The first bytes as a number with the order of the texts. */
static uint64_t segment_head(const char *text)
{
    uint64_t head = 0;
    for (unsigned shift = 64; *text && shift > 0; text++)
        head |= (uint64_t)(uint8_t)*text << (shift -= 8);
    return head;
}

static const void *segment_array(const struct strbuf *b)
{
    return b->data;
}

static bool segment_set_has(const struct term_segment_set *set, uint32_t user)
{
    return set->words[user / 64] >> user % 64 & 1U;
}

static void segment_set_put(struct term_segment_set *set, uint32_t user, bool is_member)
{
    set->words[user / 64] &= ~(UINT64_C(1) << user % 64);
    set->words[user / 64] |= (uint64_t)is_member << user % 64;
}

/* ---- Users ------------------------------------------------------------------------------ */

static const char *segment_address(const struct term_segment *s, uint32_t user)
{
    const struct segment_user *users = segment_array(&s->users);
    return s->addresses.data + users[user].address_at;
}

struct term_segment_user term_segment_user(const struct term_segment *s, uint32_t user)
{
    const struct segment_user *users = segment_array(&s->users);
    const struct term_segment_run *run = s->runs;

    while (run->end <= user)
        run++;
    return (struct term_segment_user){run->peer, segment_address(s, user), users[user].hash,
                                      segment_set_has(&s->needs_login, user)};
}

bool term_segment_find(const struct term_segment *s, const char *address, uint32_t *ret_user)
{
    for (size_t i = 0; i < s->run_count; i++) {
        uint32_t low = s->runs[i].first, high = s->runs[i].end - 1;
        while (low < high) {
            const uint32_t middle = (low + high) / 2;
            if (strcmp(segment_address(s, middle), address) < 0)
                low = middle + 1;
            else
                high = middle;
        }
        *ret_user = low;
        if (segment_set_has(&s->live, low) && strcmp(segment_address(s, low), address) == 0)
            return true;
    }
    return false;
}

void term_segment_remove(struct term_segment *s, uint32_t user)
{
    segment_set_put(&s->live, user, false);
    s->live_count--;
}

/* ---- Terms ------------------------------------------------------------------------------ */

/* At an entry, whose postings are from `posting` up to `end`. After the last, they are equal.
 */
struct segment_cursor {
    const struct term_segment *segment;
    size_t next_at;
    uint32_t posting, end;
    char text[DIRECTORY_TERMS_TEXT_MAX + 1];
};

static void segment_next(struct segment_cursor *c)
{
    const struct strbuf *terms = &c->segment->terms;

    c->posting = c->end;
    if (c->next_at == terms->size)
        return;
    const char *entry = terms->data + c->next_at;
    const size_t size = strlen(entry + SEGMENT_ENTRY_HEAD) + 1;
    c->end += (uint8_t)entry[0];
    memcpy(c->text + (uint8_t)entry[1], entry + SEGMENT_ENTRY_HEAD, size);
    c->next_at += SEGMENT_ENTRY_HEAD + size;
}

/* To the first entry that matches the probe or follows its matches; with is_after, the latter.
 * Returns whether that entry matches. */
static bool segment_seek(const struct term_segment *s,
                         const struct directory_terms_probe *probe, bool is_after,
                         struct segment_cursor *c)
{
    const struct segment_restart *restarts = segment_array(&s->restarts);
    const size_t size = strlen(probe->text) + probe->is_exact;
    const uint64_t mask = size < sizeof(mask) ? ~(UINT64_MAX >> 8 * size) : UINT64_MAX;
    const uint64_t head = segment_head(probe->text);
    size_t low = 0, high = s->restarts.size / sizeof(*restarts);

    while (low + 1 < high) {
        const size_t middle = (low + high) / 2;
        const uint64_t other = restarts[middle].head & mask;
        const char *text = s->terms.data + restarts[middle].at + SEGMENT_ENTRY_HEAD;
        const bool is_below =
            other != head ? other < head : strncmp(text, probe->text, size) < is_after;
        *(is_below ? &low : &high) = middle;
    }
    c->segment = s;
    c->next_at = high ? restarts[low].at : 0;
    c->end = high ? restarts[low].posting : 0;
    for (segment_next(c); c->posting < c->end; segment_next(c)) {
        const int order = strncmp(c->text, probe->text, size);
        if (order >= is_after)
            return order == 0;
    }
    return false;
}

static struct term_segment_posting segment_posting(const struct term_segment *s, uint32_t at)
{
    const uint32_t *postings = segment_array(&s->postings);
    const uint32_t *sets = segment_array(&s->field_sets);

    return (struct term_segment_posting){.fields = sets[postings[at] >> TERM_SEGMENT_USER_BITS],
                                         .user = postings[at] % TERM_SEGMENT_USERS_MAX};
}

bool term_segment_has(const struct term_segment *s, const struct directory_terms_probe *probe)
{
    struct segment_cursor c;
    return segment_seek(s, probe, false, &c);
}

void term_segment_collect(const struct term_segment *s,
                          const struct directory_terms_probe *probe,
                          const struct term_segment_set *among, struct term_segment_set *set)
{
    const uint32_t fields = probe->fields;
    struct segment_cursor from, to;

    if (!segment_seek(s, probe, false, &from))
        return;
    (void)segment_seek(s, probe, true, &to);
    for (uint32_t at = from.posting; at < to.posting; at++) {
        const struct term_segment_posting p = segment_posting(s, at);
        if (p.fields & fields && segment_set_has(among, p.user))
            set->words[p.user / 64] |= UINT64_C(1) << p.user % 64;
    }
}

void term_segment_take(const struct term_segment *s, const struct directory_terms_probe *probe,
                       struct term_segment_set *set, term_segment_fn each, void *arg)
{
    struct segment_cursor c, to;
    bool wants_more = true;

    if (!segment_seek(s, probe, false, &c))
        return;
    (void)segment_seek(s, probe, true, &to);
    for (uint32_t at = c.posting; at < to.posting; at++) {
        const struct term_segment_posting p = segment_posting(s, at);
        if (!(p.fields & probe->fields) || !segment_set_has(set, p.user))
            continue;
        segment_set_put(set, p.user, false);
        while (wants_more && c.end <= at)
            segment_next(&c);
        wants_more = wants_more && each(p.user, c.text, arg);
    }
}

/* ---- Writing ---------------------------------------------------------------------------- */

struct segment_writer {
    struct term_segment *segment;
    struct hashmap set_indexes; /* by fields; the values point into `numbers` */
    char numbers[SEGMENT_SETS_MAX];
    size_t entry_at, entry_count;
    char text[DIRECTORY_TERMS_TEXT_MAX + 1]; /* of the last entry */
};

static void segment_begin(struct segment_writer *w)
{
    *w = (struct segment_writer){.segment = mem_zeroed(1, sizeof(*w->segment))};
    for (unsigned i = 0; i < SEGMENT_FIELDS; i++)
        strbuf_add(&w->segment->field_sets, span_of(&(uint32_t){1U << i}, sizeof(uint32_t)));
}

static uint32_t segment_add_user(struct term_segment *s, struct term_segment_user user)
{
    const struct segment_user row = {(uint32_t)s->addresses.size, user.hash};

    if (s->run_count == 0 || s->runs[s->run_count - 1].peer != user.peer) {
        s->runs = mem_resized(s->runs, s->run_count + 1, sizeof(*s->runs));
        s->runs[s->run_count++] = (struct term_segment_run){user.peer, s->count, s->count};
    }
    s->runs[s->run_count - 1].end++;
    strbuf_add(&s->users, span_of(&row, sizeof(row)));
    strbuf_add(&s->addresses, span_of(user.address, strlen(user.address) + 1));
    segment_set_put(&s->live, s->count, true);
    segment_set_put(&s->needs_login, s->count, user.needs_login);
    s->live_count++;
    return s->count++;
}

static void segment_add_entry(struct segment_writer *w, const char *text)
{
    struct term_segment *s = w->segment;
    const struct segment_restart restart = {segment_head(text), (uint32_t)s->terms.size,
                                            (uint32_t)(s->postings.size / sizeof(uint32_t))};
    const bool is_restart = w->entry_count++ % SEGMENT_RESTART_EVERY == 0;
    size_t shared = 0;

    if (is_restart)
        strbuf_add(&s->restarts, span_of(&restart, sizeof(restart)));
    while (!is_restart && shared < UINT8_MAX && text[shared] && text[shared] == w->text[shared])
        shared++;
    const struct span rest = span_of(text + shared, strlen(text + shared) + 1);
    w->entry_at = s->terms.size;
    strbuf_add_byte(&s->terms, 0);
    strbuf_add_byte(&s->terms, (char)shared);
    strbuf_add(&s->terms, rest);
    memcpy(w->text + shared, rest.ptr, rest.size);
}

static void segment_append(struct segment_writer *w, const char *text, uint32_t user,
                           size_t set)
{
    struct strbuf *terms = &w->segment->terms;
    const uint32_t posting = (uint32_t)set << TERM_SEGMENT_USER_BITS | user;

    if (w->entry_count == 0 || (uint8_t)terms->data[w->entry_at] == UINT8_MAX ||
        strcmp(text, w->text) != 0)
        segment_add_entry(w, text);
    terms->data[w->entry_at] = (char)((uint8_t)terms->data[w->entry_at] + 1);
    strbuf_add(&w->segment->postings, span_of(&posting, sizeof(posting)));
}

/* Once there are too many combinations of fields, a new one gets a posting for each field. */
static void segment_add_posting(struct segment_writer *w, struct term_segment_posting p)
{
    struct strbuf *sets = &w->segment->field_sets;
    const struct span key = span_of(&p.fields, sizeof(p.fields));
    const bool is_single = (p.fields & (p.fields - 1)) == 0;
    char *number = is_single ? NULL : hashmap_find(&w->set_indexes, key);

    if (!number && !is_single && sets->size / key.size < SEGMENT_SETS_MAX) {
        number = &w->numbers[sets->size / key.size];
        (void)hashmap_set(&w->set_indexes, key, number);
        strbuf_add(sets, key);
    }
    if (number)
        segment_append(w, p.text, p.user, (size_t)(number - w->numbers));
    for (uint32_t left = number ? 0 : p.fields; left; left &= left - 1)
        segment_append(w, p.text, p.user, (size_t)__builtin_ctz(left));
}

static struct term_segment *segment_finish(struct segment_writer *w)
{
    struct term_segment *s = w->segment;
    struct strbuf *const parts[] = {&s->users, &s->addresses, &s->terms, &s->postings};

    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        parts[i]->capacity = parts[i]->size + 1;
        parts[i]->data = mem_resized(parts[i]->data, parts[i]->capacity, 1);
    }
    hashmap_done(&w->set_indexes);
    return s;
}

struct term_segment *term_segment_new(const struct term_segment_user *users, size_t user_count,
                                      const struct term_segment_posting *postings,
                                      size_t posting_count)
{
    struct segment_writer w;

    segment_begin(&w);
    for (size_t i = 0; i < user_count; i++)
        (void)segment_add_user(w.segment, users[i]);
    for (size_t i = 0; i < posting_count; i++)
        segment_add_posting(&w, postings[i]);
    return segment_finish(&w);
}

void term_segment_free(struct term_segment *s)
{
    struct strbuf *const parts[] = {&s->users,    &s->addresses, &s->terms,
                                    &s->restarts, &s->postings,  &s->field_sets};

    for (size_t i = 0; i < COUNT_OF(parts); i++)
        strbuf_done(parts[i]);
    free(s->runs);
    free(s);
}

size_t term_segment_size(const struct term_segment *s)
{
    return s->users.size + s->addresses.size + s->terms.size + s->postings.size;
}

/* ---- Merging ---------------------------------------------------------------------------- */

struct segment_source {
    struct segment_cursor cursor;
    uint32_t user;                   /* the next to copy */
    uint32_t *numbers;               /* of its users in the new segment */
    struct term_segment_posting now; /* the next to copy; no text: none is left */
};

static bool segment_source_user(struct segment_source *from, struct term_segment_user *ret_user)
{
    const struct term_segment *s = from->cursor.segment;

    while (from->user < s->count && !segment_set_has(&s->live, from->user))
        from->user++;
    if (from->user < s->count)
        *ret_user = term_segment_user(s, from->user);
    return from->user < s->count;
}

static void segment_merge_users(struct term_segment *to, struct segment_source from[2])
{
    for (;;) {
        struct term_segment_user one = {0}, other = {0};
        const bool has_one = segment_source_user(&from[0], &one);
        const bool has_other = segment_source_user(&from[1], &other);
        if (!has_one && !has_other)
            return;
        const bool is_other = !has_one || (has_other && term_segment_order(&other, &one) < 0);
        struct segment_source *next = &from[is_other];
        next->numbers[next->user++] = segment_add_user(to, is_other ? other : one);
    }
}

static void segment_source_advance(struct segment_source *from)
{
    struct segment_cursor *c = &from->cursor;

    do {
        if (c->posting == c->end)
            segment_next(c);
        from->now.text = NULL;
        if (c->posting == c->end)
            return;
        from->now = segment_posting(c->segment, c->posting++);
    } while (!segment_set_has(&c->segment->live, from->now.user));
    from->now.text = c->text;
    from->now.user = from->numbers[from->now.user];
}

int term_segment_order(const struct term_segment_user *one,
                       const struct term_segment_user *other)
{
    if (one->peer != other->peer)
        return one->peer < other->peer ? -1 : 1;
    return strcmp(one->address, other->address);
}

int term_segment_posting_order(const void *one, const void *other)
{
    const struct term_segment_posting *a = one, *b = other;
    const int order = strcmp(a->text, b->text);
    return order ? order : (a->user > b->user) - (a->user < b->user);
}

struct term_segment *term_segment_merge(const struct term_segment *one,
                                        const struct term_segment *other)
{
    struct segment_source from[2] = {{.cursor.segment = one}, {.cursor.segment = other}};
    struct segment_writer w;

    segment_begin(&w);
    for (size_t i = 0; i < 2; i++)
        from[i].numbers = mem_zeroed(from[i].cursor.segment->count + 1, sizeof(uint32_t));
    segment_merge_users(w.segment, from);
    segment_source_advance(&from[0]);
    segment_source_advance(&from[1]);
    while (from[0].now.text || from[1].now.text) {
        const bool is_other =
            !from[0].now.text ||
            (from[1].now.text && term_segment_posting_order(&from[1].now, &from[0].now) < 0);
        segment_add_posting(&w, from[is_other].now);
        segment_source_advance(&from[is_other]);
    }
    free(from[0].numbers);
    free(from[1].numbers);
    return segment_finish(&w);
}
