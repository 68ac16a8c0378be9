/* SPDX-License-Identifier: Apache-2.0 */
/* After random changes, a search finds what a scan of all users finds. */
#include "tests/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_remote.h"

enum { USERS = 700, TERMS = 3, PEERS = 3, WANTED = 7, CLAUSES = 2, KEY_SIZE = 320 };

struct model_user {
    char address[16];
    struct term_segment_user user; /* peer 0: removed */
    char texts[TERMS][4];
    uint32_t fields[TERMS];
};

/* Matches as texts whose order is that of the results. */
struct matches {
    char keys[CLAUSES * DIRECTORY_TERMS_PROBES_MAX * USERS][KEY_SIZE];
    size_t count;
};

static struct model_user users[USERS];
static struct matches expected, offered;
static uint64_t seed = 1;

static uint32_t draw(uint32_t limit)
{
    seed = seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(seed >> 33) % limit;
}

static void draw_text(char text[4])
{
    memset(text, 0, 4);
    for (size_t i = 1 + draw(3); i-- > 0;)
        text[i] = "aaab\xc3"[draw(5)];
}

static void change_user(struct directory_remote *r, size_t n)
{
    struct model_user *u = &users[n];
    struct directory_terms terms = {.count = TERMS};

    if (draw(4) > 0 || !u->address[0]) {
        (void)snprintf(u->address, sizeof(u->address), "u%u", (unsigned)n);
        u->user = (struct term_segment_user){draw(PEERS + 1), u->address, 0, draw(4) == 0};
        for (size_t i = 0; i < TERMS; i++) {
            draw_text(u->texts[i]);
            u->fields[i] = 1 + draw(7);
        }
    }
    for (size_t i = 0; i < TERMS; i++) {
        terms.at[i].text = span_text(u->texts[i]);
        terms.at[i].fields = u->fields[i];
    }
    if (u->user.peer)
        directory_remote_put(r, u->user, &terms);
    else
        directory_remote_remove(r, u->address);
}

/* The lowest term that the first successful probe finds, or NULL. */
static const char *meets(const struct model_user *u, const struct directory_terms_condition *c)
{
    const char *lowest = NULL;

    for (const struct directory_terms_probe *p = c->probes; p < c->probes + c->count && !lowest;
         p++)
        for (size_t i = 0; i < TERMS; i++)
            if (u->fields[i] & p->fields &&
                strncmp(u->texts[i], p->text, strlen(p->text) + p->is_exact) == 0 &&
                (!lowest || strcmp(u->texts[i], lowest) < 0))
                lowest = u->texts[i];
    return lowest;
}

static bool note(size_t clause, const char *term, const struct term_segment_user *user,
                 void *arg)
{
    struct matches *m = arg;
    (void)snprintf(m->keys[m->count++], KEY_SIZE, "%u %s %u %s", (unsigned)clause, term,
                   (unsigned)user->peer, user->address);
    return true;
}

static void scan(const struct directory_remote_query *q)
{
    expected.count = 0;
    for (const struct model_user *u = users; u < users + USERS; u++) {
        if (!u->user.peer || (u->user.needs_login && !q->has_login))
            continue;
        for (size_t i = 0; i < CLAUSES; i++) {
            const struct directory_terms_condition *first = q->clauses[i].first;
            const char *term = meets(u, first);
            if (term && (!first->next || meets(u, first->next))) {
                (void)note(i, q->is_by_term ? term : "", &u->user, &expected);
                break;
            }
        }
    }
}

static int key_order(const void *one, const void *other)
{
    return strcmp(one, other);
}

static void check_search(const struct directory_remote *r)
{
    char texts[2 * CLAUSES][2][4];
    struct directory_terms_condition conditions[2 * CLAUSES] = {0};
    const struct directory_terms_clause clauses[CLAUSES] = {{&conditions[0]}, {&conditions[2]}};
    const struct directory_remote_query query = {clauses, CLAUSES, draw(2), draw(2),
                                                 WANTED,  note,    NULL,    &offered};

    for (size_t i = 0; i < COUNT_OF(conditions); i++) {
        conditions[i].count = 1 + draw(2);
        conditions[i].next = i % 2 == 0 && draw(2) ? &conditions[i + 1] : NULL;
        for (size_t k = 0; k < conditions[i].count; k++) {
            draw_text(texts[i][k]);
            conditions[i].probes[k] =
                (struct directory_terms_probe){1 + draw(7), texts[i][k], draw(2), false};
        }
    }
    scan(&query);
    offered.count = 0;
    assert_int_equal(directory_remote_search(r, &query), expected.count);
    qsort(expected.keys, expected.count, KEY_SIZE, key_order);
    qsort(offered.keys, offered.count, KEY_SIZE, key_order);
    assert_true(offered.count >= MIN(expected.count, WANTED));
    for (size_t i = 0; i < MIN(expected.count, WANTED); i++)
        assert_string_equal(offered.keys[i], expected.keys[i]);
}

static void searches_agree_with_a_scan(void **state)
{
    CLEANUP(directory_remote_done) struct directory_remote r = {0};
    (void)state;

    for (size_t round = 0; round < 300; round++) {
        for (size_t i = draw(1U << draw(10)); i-- > 0;)
            change_user(&r, draw(USERS));
        directory_remote_commit(&r);
        assert_in_range(r.count, 0, 8);
        for (size_t i = 0; i < 5; i++)
            check_search(&r);
    }
}

static uint64_t count_of(const struct directory_remote *r, uint32_t fields, const char *text)
{
    struct directory_terms_condition condition = {.probes = {{fields, text, true, false}},
                                                  .count = 1};
    const struct directory_terms_clause clause = {&condition};
    return directory_remote_search(
        r, &(struct directory_remote_query){.clauses = &clause, .clause_count = 1});
}

/* More combinations of fields than a posting can number, under the longest term. */
static void no_limit_of_a_segment_loses_a_user(void **state)
{
    enum { COUNT = (1 << 15) - 1 };
    CLEANUP(directory_remote_done) struct directory_remote r = {0};
    char text[DIRECTORY_TERMS_TEXT_MAX + 1] = {0}, address[16];
    struct directory_terms terms = {.count = 1};
    (void)state;

    memset(text, 'x', DIRECTORY_TERMS_TEXT_MAX);
    terms.at[0].text = span_text(text);
    for (uint32_t n = 1; n <= COUNT; n++) {
        (void)snprintf(address, sizeof(address), "u%u", (unsigned)n);
        terms.at[0].fields = n;
        directory_remote_put(&r, (struct term_segment_user){.peer = 1, .address = address},
                             &terms);
    }
    directory_remote_commit(&r);
    for (uint32_t field = 1; field < COUNT; field *= 2)
        assert_int_equal(count_of(&r, field, text), (COUNT + 1) / 2);
    assert_int_equal(count_of(&r, DIRECTORY_TERMS_ANYONE, "*"), COUNT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(searches_agree_with_a_scan),
        cmocka_unit_test(no_limit_of_a_segment_loses_a_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
