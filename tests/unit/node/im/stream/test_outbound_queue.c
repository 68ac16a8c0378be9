/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/sys/prng.h"
#include "base/util/mem.h"
#include "node/im/stream/outbound_queue.h"

static const struct outbound_queue_limits limits = {.count_max = 5000, .size_max = 4 << 20};

static struct outbound_queue_item *message_of(uint64_t index)
{
    const struct packet fields = {.kind = PACKET_CHAT, .index = index, .body = SPAN("x")};
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->packet = packet_new(&fields);
    item->message = item->stored = index;
    return item;
}

static struct outbound_queue_item *presence_of(const char *from, int priority)
{
    const struct presence fields = {
        .kind = PRESENCE_AVAILABLE, .priority = priority, .from = span_text(from)};
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->presence = presence_new(&fields);
    item->can_wait = true;
    return item;
}

static struct outbound_queue_item *wire_of(char text)
{
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->wire = mem_text(&text, 1);
    item->wire_size = 1;
    return item;
}

/* A presence of a room occupant; nick NULL: the client's own. */
static struct outbound_queue_item *occupant_of(const char *nick)
{
    const struct packet fields = {
        .kind = PACKET_ROOM, .origin_id = span_text(nick), .body = SPAN("x")};
    struct outbound_queue_item *item = outbound_queue_item_new();
    item->packet = packet_new(&fields);
    return item;
}

static void free_all(struct outbound_queue_item *items)
{
    while (items) {
        struct outbound_queue_item *item = items;
        items = item->next;
        outbound_queue_item_free(item);
    }
}

/* Steps the queue until it returns an action other than OUTBOUND_QUEUE_AGAIN. */
static enum outbound_queue_action next(struct outbound_queue *o,
                                       struct outbound_queue_item **item)
{
    enum outbound_queue_action action;
    do
        action = outbound_queue_step(o, item);
    while (action == OUTBOUND_QUEUE_AGAIN);
    return action;
}

static void expect_write(struct outbound_queue *o, uint64_t seq)
{
    struct outbound_queue_item *item = NULL;
    assert_int_equal(next(o, &item), OUTBOUND_QUEUE_WRITE);
    assert_int_equal(item->seq, seq);
}

static uint64_t expect_mark(struct outbound_queue *o, uint64_t message)
{
    struct outbound_queue_item *item = NULL;
    assert_int_equal(next(o, &item), OUTBOUND_QUEUE_MARK);
    assert_int_equal(item->message, message);
    return item->seq;
}

static void expect_nothing(struct outbound_queue *o)
{
    struct outbound_queue_item *item = NULL;
    assert_int_equal(next(o, &item), OUTBOUND_QUEUE_NOTHING);
}

static void nothing_is_written_past_an_unmarked_message(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    outbound_queue_enable(&o, true);
    outbound_queue_add(&o, wire_of('a'));
    outbound_queue_add(&o, message_of(10));
    outbound_queue_add(&o, wire_of('b'));
    outbound_queue_add(&o, message_of(11));
    expect_write(&o, 1);
    assert_int_equal(expect_mark(&o, 10), 2);
    assert_int_equal(expect_mark(&o, 11), 4); /* its sequence number is reserved too */
    expect_nothing(&o);
    outbound_queue_marked(&o, 4);
    expect_nothing(&o);
    outbound_queue_marked(&o, 2);
    expect_write(&o, 2);
    expect_write(&o, 3);
    expect_write(&o, 4);
    expect_nothing(&o);
    outbound_queue_done(&o);
}

static void a_refused_mark_is_requested_again(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    outbound_queue_enable(&o, true);
    outbound_queue_add(&o, message_of(10));
    expect_mark(&o, 10);
    expect_nothing(&o);
    outbound_queue_unmarked(&o, 1);
    expect_mark(&o, 10);
    outbound_queue_marked(&o, 1);
    outbound_queue_unmarked(&o, 1); /* ignored: already marked */
    expect_write(&o, 1);
    expect_nothing(&o);
    outbound_queue_done(&o);
}

static void without_acknowledgements_no_mark_is_needed(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    outbound_queue_add(&o, message_of(10));
    outbound_queue_add(&o, message_of(11));
    expect_write(&o, 1);
    expect_write(&o, 2);
    struct outbound_queue_item *items = outbound_queue_confirm(&o, 1);
    assert_int_equal(items->message, 10);
    assert_null(items->next);
    free_all(items);
    outbound_queue_enable(&o, true);
    outbound_queue_add(&o, message_of(12));
    assert_int_equal(expect_mark(&o, 12), 1); /* numbering restarts at <enable/> */
    outbound_queue_marked(&o, 1);
    expect_write(&o, 1);
    /* The first acknowledgement also covers stanzas written before <enable/>. */
    items = outbound_queue_confirm(&o, outbound_queue_full_count(&o, 0));
    assert_int_equal(items->message, 11);
    assert_null(items->next);
    free_all(items);
    outbound_queue_done(&o);
}

static const struct count_case {
    const char *name;
    uint64_t acked, written;
    uint32_t h;
    uint64_t full;
} count_cases[] = {
    {"nothing yet", 0, 0, 0, 0},
    {"one too many", 0, 0, 1, UINT64_MAX},
    {"all", 0, 5, 5, 5},
    {"more than written", 0, 5, 6, UINT64_MAX},
    {"same as the last ack", 3, 5, 3, 3},
    {"less than the last ack", 3, 5, 2, UINT64_MAX},
    {"across the 32-bit wrap", 0xfffffffe, 0x100000003, 2, 0x100000002},
    {"just before the wrap", 0xfffffffe, 0x100000003, 0xffffffff, 0xffffffff},
    {"partial ack", 3, 9, 5, 5},
    {"exactly at the wrap", 0xfffffffd, 0x100000000, 0, 0x100000000},
    {"too many after the wrap", 0xfffffffd, 0x100000007, 8, UINT64_MAX},
};

static void counts_are_modulo_two_to_the_32(void **state)
{
    const struct count_case *c = *state;
    const struct outbound_queue o = {.acked_seq = c->acked, .written_seq = c->written};
    assert_int_equal(outbound_queue_full_count(&o, c->h), c->full);
}

static void numbering_continues_from_the_clients_h_after_a_resume(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    outbound_queue_enable(&o, true);
    for (uint64_t i = 1; i <= 3; i++) {
        outbound_queue_add(&o, message_of(i));
        expect_mark(&o, i);
        outbound_queue_marked(&o, i);
        expect_write(&o, i);
    }
    outbound_queue_add(&o, message_of(4));
    expect_mark(&o, 4); /* its mark is in flight */
    outbound_queue_freeze(&o);
    outbound_queue_add(&o, message_of(5));
    expect_nothing(&o);
    free_all(outbound_queue_resume(&o, 1));
    expect_nothing(&o);
    outbound_queue_thaw(&o);
    assert_int_equal(expect_mark(&o, 2), 2);
    assert_int_equal(expect_mark(&o, 3), 3);
    assert_int_equal(expect_mark(&o, 4), 4);
    assert_int_equal(expect_mark(&o, 5), 5);
    expect_nothing(&o);
    for (uint64_t i = 2; i <= 5; i++)
        outbound_queue_marked(&o, i);
    for (uint64_t i = 2; i <= 5; i++)
        expect_write(&o, i);
    outbound_queue_done(&o);
}

static void a_resume_delays_what_has_a_time(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    struct outbound_queue_item *written = message_of(1), *waiting = message_of(2);
    struct outbound_queue_item *timeless = occupant_of("ann");
    written->packet->stamp_us = waiting->packet->stamp_us = 1;
    outbound_queue_enable(&o, false);
    outbound_queue_add(&o, written);
    expect_write(&o, 1);
    outbound_queue_add(&o, waiting);
    outbound_queue_add(&o, timeless);
    assert_false(written->is_delayed);
    outbound_queue_freeze(&o);
    free_all(outbound_queue_resume(&o, 0));
    assert_true(written->is_delayed && waiting->is_delayed);
    assert_false(timeless->is_delayed);
    outbound_queue_done(&o);
}

static void presence_in_the_backlog_is_merged(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    struct outbound_queue_item *item = NULL;
    outbound_queue_freeze(&o);
    outbound_queue_add(&o, presence_of("a", 1));
    outbound_queue_add(&o, presence_of("b", 1));
    outbound_queue_add(&o, presence_of("a", 2));
    outbound_queue_add(&o, wire_of('w'));
    outbound_queue_add(&o, presence_of("b", 2));
    assert_int_equal(o.other_count, 3);
    outbound_queue_thaw(&o);
    assert_int_equal(next(&o, &item), OUTBOUND_QUEUE_WRITE);
    assert_int_equal(item->presence->priority, 2);
    assert_true(span_is(item->presence->from, "a"));
    assert_int_equal(next(&o, &item), OUTBOUND_QUEUE_WRITE);
    assert_non_null(item->wire);
    assert_int_equal(next(&o, &item), OUTBOUND_QUEUE_WRITE);
    assert_true(span_is(item->presence->from, "b"));
    expect_nothing(&o);
    outbound_queue_add(&o, presence_of("a", 3)); /* the previous one is already written */
    expect_write(&o, 4);
    outbound_queue_done(&o);
}

static void an_inactive_client_gets_urgent_stanzas(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    struct outbound_queue_item *item = NULL;
    outbound_queue_set_active(&o, false);
    outbound_queue_add(&o, presence_of("a", 1));
    outbound_queue_add(&o, presence_of("b", 1));
    expect_nothing(&o);
    outbound_queue_add(&o, message_of(1));
    outbound_queue_add(&o, presence_of("a", 2)); /* replaces the first presence */
    assert_int_equal(next(&o, &item), OUTBOUND_QUEUE_WRITE);
    assert_true(span_is(item->presence->from, "b"));
    expect_write(&o, 2);
    expect_nothing(&o);
    outbound_queue_set_active(&o, true);
    expect_write(&o, 3);
    outbound_queue_done(&o);
}

static void limits_are_enforced(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    struct outbound_queue_item *item = NULL;
    size_t written = 0;
    outbound_queue_enable(&o, false);
    for (uint64_t i = 1; i <= UINT64_C(3) * OUTBOUND_QUEUE_MESSAGES_MAX; i++)
        outbound_queue_add(&o, message_of(i));
    assert_int_equal(o.packet_count, OUTBOUND_QUEUE_PACKETS_MAX);
    while (next(&o, &item) == OUTBOUND_QUEUE_WRITE)
        written++;
    assert_int_equal(written, OUTBOUND_QUEUE_MESSAGES_MAX);
    free_all(outbound_queue_confirm(&o, 1));
    expect_write(&o, OUTBOUND_QUEUE_MESSAGES_MAX + 1);
    expect_nothing(&o);
    outbound_queue_done(&o);

    outbound_queue_enable(&o, false);
    for (size_t i = 0; i < limits.count_max; i++)
        outbound_queue_add(&o, wire_of('w'));
    assert_false(outbound_queue_is_over(&o, &limits));
    outbound_queue_add(&o, wire_of('w'));
    assert_true(outbound_queue_is_over(&o, &limits));
    for (written = 0; next(&o, &item) == OUTBOUND_QUEUE_WRITE;)
        written++;
    assert_int_equal(written, OUTBOUND_QUEUE_OTHERS_NUMBERED_MAX);
    free_all(outbound_queue_confirm(&o, 1));
    assert_false(outbound_queue_is_over(&o, &limits));
    outbound_queue_done(&o);
}

static void a_candidate_can_be_discarded_or_loaded(void **state)
{
    (void)state;
    struct outbound_queue o = {0};
    outbound_queue_enable(&o, true);
    outbound_queue_freeze(&o);
    outbound_queue_add(&o, message_of(1));
    outbound_queue_add(&o, message_of(2));
    assert_null(outbound_queue_candidate(&o));
    outbound_queue_thaw(&o);
    assert_int_equal(outbound_queue_candidate(&o)->message, 1);
    outbound_queue_discard(&o);
    packet_unref(outbound_queue_candidate(&o)->packet);
    outbound_queue_candidate(&o)->packet = NULL;
    o.packet_count--;
    const struct packet fields = {.body = SPAN("read again")};
    outbound_queue_load(&o, packet_new(&fields));
    assert_int_equal(expect_mark(&o, 2), 1);
    assert_int_equal(o.packet_count, 0);
    struct outbound_queue_item *all = outbound_queue_take_all(&o);
    assert_int_equal(all->message, 2);
    free_all(all);
    expect_nothing(&o);
    outbound_queue_done(&o);
}

/* ---- Randomized runs --------------------------------------------------------------------- */

/* A client that records what it receives, disconnects, resumes and acknowledges late. */
struct client_model {
    uint64_t got[2048]; /* message indexes, in order */
    size_t count;
    uint64_t h; /* stanzas received */
    bool is_cut;
};

struct mark_model {
    uint64_t seq, epoch;
};

enum { ALL = 400, MARKS_MAX = 65536 };

struct life {
    struct prng random;
    struct outbound_queue o;
    struct client_model c;
    struct mark_model marks[MARKS_MAX];
    size_t mark_count, answered;
    uint64_t epoch, added;
};

static void a_stanza_arrives(struct client_model *c, const struct outbound_queue_item *item,
                             struct prng *random)
{
    if (c->is_cut || prng_below(random, 30) == 0) {
        c->is_cut = true; /* this stanza and all later ones are lost */
        return;
    }
    assert_int_equal(item->seq, c->h + 1); /* no gaps in the sequence */
    c->h++;
    if (item->message)
        c->got[c->count++] = item->message;
}

static void life_resume(struct life *l)
{
    outbound_queue_freeze(&l->o);
    assert_true(outbound_queue_full_count(&l->o, (uint32_t)l->c.h) == l->c.h);
    free_all(outbound_queue_resume(&l->o, l->c.h));
    l->epoch++;
    l->c.is_cut = false;
    outbound_queue_thaw(&l->o);
}

static void life_answer_mark(struct life *l)
{
    const struct mark_model *mark = &l->marks[l->answered++];
    if (mark->epoch != l->epoch)
        return; /* fenced: the session retries under its new epoch */
    if (prng_below(&l->random, 10) == 0)
        outbound_queue_unmarked(&l->o, mark->seq);
    else
        outbound_queue_marked(&l->o, mark->seq);
}

static void life_step(struct life *l)
{
    struct outbound_queue_item *item = NULL;
    switch (outbound_queue_step(&l->o, &item)) {
    case OUTBOUND_QUEUE_MARK:
        assert_true(l->mark_count < MARKS_MAX);
        l->marks[l->mark_count++] = (struct mark_model){item->seq, l->epoch};
        break;
    case OUTBOUND_QUEUE_WRITE:
        assert_true(!item->message || item->is_marked);
        a_stanza_arrives(&l->c, item, &l->random);
        break;
    case OUTBOUND_QUEUE_NOTHING:
    case OUTBOUND_QUEUE_AGAIN:
        break;
    }
}

static void life_turn(struct life *l)
{
    const uint64_t event = prng_below(&l->random, 8);
    if (event < 2 && l->added < ALL)
        outbound_queue_add(&l->o, message_of(++l->added));
    else if (event == 2)
        outbound_queue_add(&l->o, presence_of("a", 1));
    else if (event == 3)
        outbound_queue_set_active(&l->o, l->added == ALL || prng_below(&l->random, 2));
    life_step(l);
    if (l->answered < l->mark_count && event >= 4)
        life_answer_mark(l);
    if (event == 7)
        free_all(outbound_queue_confirm(&l->o, l->c.h));
    if (l->c.is_cut && prng_below(&l->random, 20) == 0)
        life_resume(l);
}

static void each_message_arrives_once_and_in_order(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct life *l = mem_zeroed(1, sizeof(*l));
        l->epoch = 1;
        prng_seed(&l->random, seed);
        outbound_queue_enable(&l->o, true);
        while (l->c.count < ALL)
            life_turn(l);
        for (size_t i = 0; i < ALL; i++)
            assert_int_equal(l->c.got[i], i + 1);
        outbound_queue_done(&l->o);
        free(l);
    }
}

/* Joining a large room queues thousands of presences at once. That must not end the session. */
static void rooms_have_limits_of_their_own(void **state)
{
    (void)state;
    struct outbound_queue o = {.is_frozen = true};
    for (size_t i = 0; i < OUTBOUND_QUEUE_ROOMS_FACTOR * limits.count_max; i++)
        outbound_queue_add(&o, occupant_of(NULL));
    for (size_t i = 0; i < limits.count_max; i++)
        outbound_queue_add(&o, wire_of('w'));
    assert_false(outbound_queue_is_over(&o, &limits));
    outbound_queue_add(&o, occupant_of("a@room/x"));
    assert_true(outbound_queue_is_over(&o, &limits));
    outbound_queue_done(&o);

    o.is_frozen = true;
    outbound_queue_add(&o, occupant_of("a@room/x"));
    outbound_queue_add(&o, occupant_of("a@room/y"));
    outbound_queue_add(&o, occupant_of("a@room/x")); /* replaces the first */
    assert_int_equal(o.backlog.count, 2);
    assert_int_equal(o.room_count, 2);
    outbound_queue_thaw(&o);
    struct outbound_queue_item *item = NULL;
    assert_int_equal(next(&o, &item), OUTBOUND_QUEUE_WRITE);
    assert_true(span_is(item->packet->origin_id, "a@room/y"));
    expect_write(&o, 2);
    free_all(outbound_queue_confirm(&o, 2));
    assert_int_equal(o.room_count + o.room_size + o.other_count + o.other_size, 0);
    outbound_queue_done(&o);
}

/* Room messages bypass the inbox and its limit, so the queue must limit them. */
static void queued_room_messages_are_limited(void **state)
{
    (void)state;
    const struct packet fields = {
        .kind = PACKET_GROUPCHAT, .index = 1, .room = SPAN("a@room"), .body = SPAN("x")};
    struct packet *p = packet_new(&fields);
    struct outbound_queue o = {.is_frozen = true};
    struct outbound_queue_item *item = NULL;
    for (uint64_t i = 1; i <= OUTBOUND_QUEUE_GROUPCHAT_FACTOR * limits.count_max + 1; i++) {
        assert_false(outbound_queue_is_over(&o, &limits));
        item = outbound_queue_item_new();
        item->packet = packet_ref(p);
        item->message = item->stored = i;
        outbound_queue_add(&o, item);
        outbound_queue_add(&o, message_of(i));
    }
    assert_true(outbound_queue_is_over(&o, &limits));
    outbound_queue_thaw(&o);
    assert_int_equal(next(&o, &item), OUTBOUND_QUEUE_WRITE);
    assert_false(outbound_queue_is_over(&o, &limits));
    outbound_queue_done(&o);
    packet_unref(p);
}

static void stanzas_of_federated_rooms_have_a_size_limit(void **state)
{
    (void)state;
    const struct outbound_queue_limits small = {.count_max = 100, .size_max = 4};
    const enum packet_kind kinds[] = {PACKET_GROUPCHAT, PACKET_ERROR};
    for (size_t k = 0; k < COUNT_OF(kinds); k++) {
        const struct packet fields = {.kind = kinds[k], .body = SPAN("<b/>")};
        struct packet *p = packet_new(&fields);
        struct outbound_queue o = {.is_frozen = true};
        struct outbound_queue_item *item = NULL;
        for (uint64_t i = 1; i <= OUTBOUND_QUEUE_ROOMS_BYTES_FACTOR + 1; i++) {
            assert_false(outbound_queue_is_over(&o, &small));
            item = outbound_queue_item_new();
            item->packet = packet_ref(p);
            item->message = item->stored = i;
            outbound_queue_add(&o, item);
        }
        assert_true(outbound_queue_is_over(&o, &small));
        outbound_queue_thaw(&o);
        assert_int_equal(next(&o, &item), OUTBOUND_QUEUE_WRITE);
        assert_false(outbound_queue_is_over(&o, &small));
        outbound_queue_done(&o);
        packet_unref(p);
    }
}

/* Replacing a queued presence takes constant time, however long the backlog is. */
static void replacing_a_presence_takes_constant_time(void **state)
{
    (void)state;
    enum { NICKS = 40000, CPU_S_MAX = 1 };
    struct outbound_queue o = {.is_frozen = true};
    const clock_t start = clock();
    char nick[16];
    for (int i = -NICKS; i < NICKS; i++) {
        (void)snprintf(nick, sizeof(nick), "%d", i < 0 ? -i : i + 1);
        outbound_queue_add(&o, occupant_of(nick));
    }
    assert_int_equal(o.backlog.count, NICKS);
    assert_true(clock() - start < CPU_S_MAX * CLOCKS_PER_SEC);
    outbound_queue_done(&o);
}

int main(void)
{
    struct CMUnitTest tests[13 + COUNT_OF(count_cases)] = {
        cmocka_unit_test(nothing_is_written_past_an_unmarked_message),
        cmocka_unit_test(a_refused_mark_is_requested_again),
        cmocka_unit_test(without_acknowledgements_no_mark_is_needed),
        cmocka_unit_test(numbering_continues_from_the_clients_h_after_a_resume),
        cmocka_unit_test(presence_in_the_backlog_is_merged),
        cmocka_unit_test(an_inactive_client_gets_urgent_stanzas),
        cmocka_unit_test(limits_are_enforced),
        cmocka_unit_test(a_candidate_can_be_discarded_or_loaded),
        cmocka_unit_test(each_message_arrives_once_and_in_order),
        cmocka_unit_test(rooms_have_limits_of_their_own),
        cmocka_unit_test(stanzas_of_federated_rooms_have_a_size_limit),
        cmocka_unit_test(replacing_a_presence_takes_constant_time),
        cmocka_unit_test(queued_room_messages_are_limited),
        cmocka_unit_test(a_resume_delays_what_has_a_time),
    };
    size_t count = 13;
    for (size_t i = 0; i < COUNT_OF(count_cases); i++)
        tests[count++] = (struct CMUnitTest){.name = count_cases[i].name,
                                             .test_func = counts_are_modulo_two_to_the_32,
                                             .initial_state = (void *)&count_cases[i]};
    return _cmocka_run_group_tests("outbound", tests, count, NULL, NULL);
}
