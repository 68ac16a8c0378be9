/* SPDX-License-Identifier: Apache-2.0 */
/* A node refuses to start if another server uses any of its ports. */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "node/node_ports.h"

#define LISTENER(which) #which, offsetof(struct node_config, listeners.which)

static const struct ports_case {
    const char *name;
    size_t offset;
    bool is_witness_free; /* a witness does not use this port */
} cases[] = {
    {LISTENER(admin), false}, {LISTENER(link), false}, {LISTENER(xmpp), true},
    {LISTENER(xmpps), true},  {LISTENER(web), true},   {LISTENER(component), true},
};
enum { CASES = COUNT_OF(cases) };

static struct node_config_listener *listener_of(struct node_config *config, size_t i)
{
    return (struct node_config_listener *)(void *)((char *)config + cases[i].offset);
}

/* Opens a listening socket on an ephemeral port. */
static int other_server(uint16_t *ret_port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(fd, 1), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    *ret_port = ntohs(address.sin_port);
    return fd;
}

static void the_error_names_the_port_in_use(void **state)
{
    (void)state;
    uint16_t port = 0;
    const int fd = other_server(&port);
    for (size_t taken = 0; taken < CASES; taken++) {
        CLEANUP(mem_release) struct node_config *config = mem_zeroed(1, sizeof(*config));
        CLEANUP(strbuf_done) struct strbuf why = {0};
        char sentence[80];
        for (size_t i = 0; i < CASES; i++) {
            struct node_config_listener *l = listener_of(config, i);
            l->is_enabled = true;
            (void)snprintf(l->bind, sizeof(l->bind), "127.0.0.1");
        }
        assert_int_equal(node_ports_probe(config, &why), 0);
        listener_of(config, taken)->port = port;
        config->role = NODE_CONFIG_WITNESS;
        assert_int_equal(node_ports_probe(config, &why) == 0, cases[taken].is_witness_free);
        config->role = NODE_CONFIG_FULL;
        strbuf_clear(&why);
        assert_true(node_ports_probe(config, &why) < 0);
        (void)snprintf(sentence, sizeof(sentence), "cannot listen on 127.0.0.1 port %u", port);
        assert_string_equal(why.data, sentence);
        listener_of(config, taken)->is_enabled = false;
        assert_int_equal(node_ports_probe(config, &why), 0);
    }
    (void)close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_error_names_the_port_in_use)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
