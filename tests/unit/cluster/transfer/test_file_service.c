/* SPDX-License-Identifier: Apache-2.0 */
/* The file service on three real nodes: a second copy of each file, fetching from any node, and
 * unique ids. */
#include "tests/support/unit.h"

#include <unistd.h>

#include "cluster/transfer/file_remote.h"
#include "cluster/transfer/file_service.h"
#include "tests/support/clusterworld.h"

#define ID "ab23456789abcdef0123456789abcdef"

enum { FILE_SIZE = 2 * FILE_PULL_PIECE_SIZE + 3 };

static int answered_rc;
static bool is_answered;

static void note_answer(struct file_service_ask *ask, void *owner)
{
    (void)owner;
    answered_rc = ask->rc;
    is_answered = true;
}

static int ask(struct clusterworld *w, size_t at, enum file_service_op op,
               const struct file_store_label *label)
{
    struct file_service_ask wanted = {
        .home = w->home, .op = op, .label = *label, .answered = note_answer};
    memcpy(wanted.id, ID, FILE_STORE_ID_SIZE);
    is_answered = false;
    file_service_ask(cluster_files(w->nodes[at].cluster), &wanted);
    CLUSTERWORLD_UNTIL(w, is_answered);
    return answered_rc;
}

static void put(const struct clusterworld *w, size_t at, const struct file_store_label *label)
{
    struct file_store_draft draft = {0};
    char *bytes = mem_zeroed(FILE_SIZE, 1);
    bytes[FILE_SIZE - 1] = (char)label->origin;
    assert_int_equal(file_store_create(w->nodes[at].dir.path, SPAN(ID), label, &draft), 0);
    assert_int_equal(file_store_write(&draft, 0, span_of(bytes, FILE_SIZE)), 0);
    assert_int_equal(file_store_finish(&draft), 0);
    free(bytes);
}

/* The origin of the node's copy, which put() stores in the last byte, or -1 if it has no
 * copy. */
static int has(const struct clusterworld *w, size_t at)
{
    struct file_store_label label;
    char last = 0;
    int fd = -1;
    if (file_store_open(w->nodes[at].dir.path, SPAN(ID), &label, &fd) < 0)
        return -1;
    assert_int_equal(
        file_store_read(w->nodes[at].dir.path, SPAN(ID), fd, FILE_SIZE - 1, &last, 1), 1);
    (void)close(fd);
    return last;
}

static void open_three(struct clusterworld *w)
{
    clusterworld_open(w);
    clusterworld_start(w, 0);
    clusterworld_found(w);
    for (size_t i = 1; i < 3; i++) {
        clusterworld_start(w, i);
        clusterworld_add(w, i);
    }
    for (size_t i = 0; i < 3; i++)
        CLUSTERWORLD_UNTIL(w, clusterworld_voters(w, i) == 3);
}

static void files_are_replicated_and_ids_are_unique(void **state)
{
    const struct file_store_label first = {FILE_SIZE, 1000, 1, "text/plain", false, 0};
    const struct file_store_label second = {FILE_SIZE, 1000, 2, "text/plain", false, 0};
    struct clusterworld w;
    (void)state;
    open_three(&w);
    assert_int_equal(ask(&w, 1, FILE_SERVICE_FETCH, &first), ERR_NOT_FOUND);

    put(&w, 0, &first);
    CLUSTERWORLD_UNTIL(&w, ask(&w, 0, FILE_SERVICE_SHARE, &first) == 0);
    assert_int_equal((has(&w, 1) == 1) + (has(&w, 2) == 1), 1);
    const size_t without = has(&w, 1) == 1 ? 2 : 1, with = 3 - without;
    put(&w, without, &second);
    assert_int_equal(ask(&w, without, FILE_SERVICE_SHARE, &second), ERR_EXISTS);
    file_store_remove(w.nodes[without].dir.path, SPAN(ID));

    clusterworld_stop(&w, 0);
    CLUSTERWORLD_UNTIL(&w, ask(&w, without, FILE_SERVICE_FETCH, &first) == 0);
    assert_int_equal(has(&w, without), 1);
    assert_int_equal(has(&w, with), 1);
    clusterworld_close(&w);
}

struct remote_calls {
    struct file_service *service;
    uint64_t node;
    struct file_store_label label;
    struct strbuf before, after, bytes;
    int rcs[5];
    atomic_bool is_done;
};

static void call_remote(void *arg)
{
    struct remote_calls *c = arg;
    struct file_store_label label;
    c->rcs[0] = file_remote_list(c->service, c->node, 0xab, FILE_STORE_LIST_ALL, &c->before);
    c->rcs[1] = file_remote_read(c->service, c->node, ID, 0, &label, &c->bytes);
    while ((c->rcs[2] = file_remote_copy(c->service, c->node, ID, &c->label)) == ERR_NOT_FOUND)
        uv_sleep(10); /* its own link to us may not be up yet */
    c->rcs[3] = file_remote_list(c->service, c->node, 0xab, FILE_STORE_LIST_ALL, &c->after);
    while (c->rcs[4] == 0 && c->bytes.size < FILE_SIZE)
        c->rcs[4] = file_remote_read(c->service, c->node, ID, c->bytes.size, &label, &c->bytes);
    c->is_done = true;
}

static void a_thread_lists_copies_and_reads(void **state)
{
    const int expected[] = {0, ERR_NOT_FOUND, 0, 0, 0};
    struct remote_calls c = {.label = {FILE_SIZE, 1000, 7, "text/plain", false, 0}};
    struct replica_status other;
    struct clusterworld w;
    uv_thread_t thread;
    (void)state;
    open_three(&w);
    put(&w, 0, &c.label);
    replica_status(w.nodes[1].replica, &other);
    c.service = cluster_files(w.nodes[0].cluster);
    c.node = other.node_id;
    assert_int_equal(uv_thread_create(&thread, call_remote, &c), 0);
    CLUSTERWORLD_UNTIL(&w, c.is_done);
    assert_int_equal(uv_thread_join(&thread), 0);
    assert_memory_equal(c.rcs, expected, sizeof(expected));
    assert_int_equal(c.before.size, 0);
    assert_true(span_equal(strbuf_span(&c.after), SPAN(ID "\0\0\0\0\0\x10\0\3")));
    assert_int_equal(c.bytes.data[FILE_SIZE - 1], 7);
    strbuf_done(&c.before);
    strbuf_done(&c.after);
    strbuf_done(&c.bytes);
    clusterworld_close(&w);
}

static void each_id_has_a_stable_node_order(void **state)
{
    uint64_t nodes[] = {1, 2, 3, 4}, again[] = {4, 2, 1, 3};
    unsigned first[5] = {0};
    (void)state;
    file_service_order(SPAN(ID), nodes, 4);
    file_service_order(SPAN(ID), again, 4);
    assert_memory_equal(nodes, again, sizeof(nodes));
    for (unsigned i = 0; i < 4000; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "%08x", i * 2654435761U);
        file_service_order(span_text(id), nodes, 4);
        first[nodes[0]]++;
    }
    for (size_t i = 1; i < 5; i++)
        assert_in_range(first[i], 800, 1200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_id_has_a_stable_node_order),
        cmocka_unit_test(files_are_replicated_and_ids_are_unique),
        cmocka_unit_test(a_thread_lists_copies_and_reads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
