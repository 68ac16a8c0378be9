/* SPDX-License-Identifier: Apache-2.0 */
/* The size of the PEP cache. test_pep_notify.c tests that it is never stale. */
#include "tests/support/unit.h"

#include "node/im/core/user.h"
#include "node/im/presence/pep_cache.h"
#include "node/im/presence/pep_notify.h"
#include "node/im/stream/session_output.h"
#include "tests/support/xmppworld.h"

#define ALICE "alice@" IMWORLD_DOMAIN

static struct imworld world;
static struct xmppclient alice;

static void publish(const char *node)
{
    char text[256];
    (void)snprintf(text, sizeof(text),
                   "<iq type='set' id='q'><pubsub xmlns='http://jabber.org/protocol/pubsub'>"
                   "<publish node='%s'><item><t xmlns='urn:t'/></item></publish></pubsub></iq>",
                   node);
    xmppclient_send(&alice, text);
    xmppclient_wants(&alice, "id='q'");
}

struct cache_walk {
    struct pep_cache *cache;
    size_t count;
};

static void count_last_item(const struct pep_cache_node *node, void *arg)
{
    struct cache_walk *walk = arg;
    struct packet *p = NULL;
    struct session *s = user_find(im_worker_of(world.im, SPAN(ALICE)), SPAN(ALICE))->sessions;
    struct pep_cache_reader reader = {
        s, SPAN(IMWORLD_DOMAIN), session_output_render_event, {0}};
    assert_int_equal(pep_cache_last_item(walk->cache, im_view(world.im), node, &reader, &p), 0);
    strbuf_done(&reader.key);
    assert_true(span_has_prefix(p->body, SPAN("<message ")));
    assert_null(strstr(p->body.ptr, "/desk"));
    assert_true(pep_notify_is_wanted(span_of(node->name.ptr, node->name.size + 1), p));
    walk->count++;
    packet_unref(p);
}

static void the_cache_keeps_its_bound(void **state)
{
    static const size_t bounds[] = {0, 600, PEP_CACHE_SIZE_MAX};
    (void)state;
    imworld_make(&world);
    xmppclient_open(&alice, &world, "alice");
    xmppclient_bind(&alice, "desk");
    for (char node[] = "a"; node[0] <= 'h'; node[0]++)
        publish(node);
    for (size_t i = 0; i < COUNT_OF(bounds); i++) {
        struct cache_walk walk = {.cache = pep_cache_new(bounds[i])};
        for (int round = 0; round < 2; round++)
            assert_int_equal(pep_cache_each_node(walk.cache, im_view(world.im), SPAN(ALICE),
                                                 count_last_item, &walk),
                             0);
        assert_int_equal(walk.count, 16);
        assert_in_range(pep_cache_size(walk.cache), bounds[i] > 0, bounds[i]);
        pep_cache_free(walk.cache);
    }
    xmppclient_done(&alice);
    imworld_remove(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_cache_keeps_its_bound)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
