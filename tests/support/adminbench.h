/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: the admin server on a real replica. The cluster exists only after
 * adminbench_initialise(). */
#pragma once

#include <stdio.h>
#include <stdlib.h>

#include "admin/admin_local_call.h"
#include "admin/admin_server.h"
#include "admin/core/admin_hooks.h"
#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "cluster/services/config/node_config.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "replication/replica.h"
#include "tests/support/tempdir.h"
#include "tests/support/unit.h"

#define ADMINBENCH_DOMAIN "d.example"
enum { ADMINBENCH_DEADLINE_MS = 20000 };

struct adminbench {
    struct loop *home; /* the caller's loop, which the test runs */
    struct tempdir dir;
    struct node_config *node;
    struct replica *replica;
    struct pool *pool;
    struct admin_hooks hooks;
    struct admin_server *server;
    char socket[100];
};

static inline void adminbench_failed(int rc, const char *why, void *arg)
{
    (void)arg;
    (void)fprintf(stderr, "the store failed: %d %s\n", rc, why);
    abort();
}

static inline int adminbench_open(void **state)
{
    struct adminbench *b = calloc(1, sizeof(*b));
    struct strbuf text = {0}, why = {0};
    tempdir_make(&b->dir);
    strbuf_printf(&text,
                  "name: n1\naddresses: [127.0.0.1]\ndata_dir: %s\nrun_dir: %s\n"
                  "tls: {cert: none, key: none}\nlisteners: {admin: {enabled: false}}\n",
                  b->dir.path, b->dir.path);
    assert_int_equal(node_config_parse("f", strbuf_span(&text), &b->node, &why), 0);
    const struct replica_config config = {.data_dir = b->dir.path,
                                          .node_name = "n1",
                                          .node_id = 1,
                                          .may_create = true,
                                          .is_founder = true,
                                          .seed = 7,
                                          .free_space_min = 1};
    const struct replica_events events = {.failed = adminbench_failed};
    assert_int_equal(replica_open(&config, &events, &b->replica, &why), 0);
    assert_int_equal(pool_new(1, 8, &b->pool), 0);
    const struct admin_server_config server = {.node = b->node,
                                               .hooks = &b->hooks,
                                               .replica = b->replica,
                                               .pool = b->pool,
                                               .version = "test"};
    assert_int_equal(admin_server_open(&server, &b->server, &why), 0);
    assert_int_equal(loop_new("test", 64, &b->home), 0);
    (void)snprintf(b->socket, sizeof(b->socket), "%s/admin.sock", b->dir.path);
    strbuf_done(&text);
    strbuf_done(&why);
    *state = b;
    return 0;
}

static inline int adminbench_close(void **state)
{
    struct adminbench *b = *state;
    admin_server_close(b->server);
    admin_server_free(b->server);
    loop_stop(b->home);
    loop_run(b->home);
    loop_free(b->home);
    replica_close(b->replica);
    replica_free(b->replica);
    pool_free(b->pool);
    node_config_free(b->node);
    tempdir_remove(&b->dir);
    free(b);
    return 0;
}

/* ---- Calls ------------------------------------------------------------------------------ */

struct adminbench_call {
    struct admin_local_call inquiry;
    bool is_answered;
};

static inline void adminbench_answered(struct admin_local_call *q, void *owner)
{
    (void)owner;
    CONTAINER_OF(q, struct adminbench_call, inquiry)->is_answered = true;
}

/* Calls a method such as "UserService/Create". If type is not NULL, the response is unpacked as
 * that type into the arena. */
static inline enum rpc_status adminbench_take(const struct adminbench *b, enum rpc_role role,
                                              const char *method,
                                              const ProtobufCMessage *request,
                                              const ProtobufCMessageDescriptor *type,
                                              struct arena *arena, void *ret_answer)
{
    const uint64_t deadline_ms = monoclock_ms() + ADMINBENCH_DEADLINE_MS;
    struct adminbench_call call = {.inquiry = {.home = b->home,
                                               .caller = {.role = role, .name = "test"},
                                               .answered = adminbench_answered}};
    char path[100];
    (void)snprintf(path, sizeof(path), "/presenced.admin.v1.%s", method);
    admin_local_call_fill(&call.inquiry, path, request);
    assert_int_equal(admin_local_call_ask(&call.inquiry, b->server), 0);
    while (!call.is_answered) {
        (void)uv_run(loop_uv(b->home), UV_RUN_NOWAIT);
        if (monoclock_ms() > deadline_ms)
            fail_msg("no response to %s", method);
    }
    const void *answer = type ? admin_local_call_take(&call.inquiry, type, arena) : NULL;
    if (type)
        memcpy(ret_answer, &answer, sizeof(void *));
    admin_local_call_done(&call.inquiry);
    return call.inquiry.status;
}

static inline enum rpc_status adminbench_ask(const struct adminbench *b, enum rpc_role role,
                                             const char *method,
                                             const ProtobufCMessage *request)
{
    return adminbench_take(b, role, method, request, NULL, NULL, NULL);
}

static inline int adminbench_initialise(const struct adminbench *b)
{
    Admin__ClusterInitRequest request = ADMIN__CLUSTER_INIT_REQUEST__INIT;
    request.domain = (char *)ADMINBENCH_DOMAIN;
    return (int)adminbench_ask(b, RPC_ROLE_ADMIN, "ClusterService/Initialize", &request.base);
}
