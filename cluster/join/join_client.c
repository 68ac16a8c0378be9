/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/join_client.h"

#include <assert.h>

#include "base/net/listener.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/join/join_call.h"
#include "cluster/join/join_server.h"
#include "cluster/link/link_hello.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/pki/node_file.h"
#include "presenced/link/v1/link.pb-c.h"
#include "proto/rpc/rpc_message.h"

enum { JOIN_CLIENT_ANSWER_MS = 20000 };

struct join_client {
    struct join_call *call;
    const struct join_client_self *self;
    struct cluster_join *join;
    struct node_cert cert;
    void (*done)(struct cluster_join *join, struct node_cert *cert, void *arg);
    void *arg;
};

static void join_client_end(struct join_client *j, int rc)
{
    j->join->rc = rc;
    j->done(j->join, rc < 0 ? NULL : &j->cert, j->arg);
    node_cert_done(&j->cert);
    free(j);
}

static int join_client_keep(struct join_client *j, const Link__JoinResponse *answer)
{
    strbuf_add_text(&j->cert.authority, answer->authority);
    strbuf_add_text(&j->cert.certificate, answer->certificate);
    strbuf_add_text(&j->join->domain, answer->domain);
    return node_cert_save(j->self->data_dir, &j->cert, &j->join->why);
}

static void join_client_answered(const struct node_call_answer *answer, void *arg)
{
    struct join_client *j = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    ProtobufCMessage *message = NULL;
    j->join->status = (int)answer->status;
    if (answer->status == RPC_STATUS_UNAVAILABLE && span_is_none(answer->hint)) {
        strbuf_printf(&j->join->why, "cannot join through %s port %u: %.*s",
                      j->join->addresses[0], (unsigned)j->join->port, (int)answer->message.size,
                      answer->message.ptr);
        strbuf_add_text(&j->join->hint,
                        j->join->is_by_secret
                            ? "the node tries again"
                            : "name a node of the cluster that issued the token, and "
                              "its link port if that is not 7500");
        join_client_end(j, ERR_CLOSED);
        return;
    }
    if (answer->status != RPC_STATUS_OK) {
        strbuf_add(&j->join->why, answer->message);
        if (!span_is_none(answer->hint))
            strbuf_add(&j->join->hint, answer->hint);
        join_client_end(j, ERR_DENIED);
        return;
    }
    int rc =
        rpc_message_unpack(&link__join_response__descriptor, answer->body, &arena, &message);
    if (rc < 0)
        strbuf_add_text(&j->join->why, "the cluster's response is malformed");
    else
        rc = join_client_keep(j, (const Link__JoinResponse *)message);
    join_client_end(j, rc);
}

/* local: room for all of the node's addresses. */
static void join_client_state_place(const struct join_client_self *self, char **local,
                                    Link__JoinRequest *ask)
{
    CLEANUP(strbuf_done) struct strbuf content = {0}, why = {0};
    ask->is_confirmed =
        node_file_read(self->data_dir, JOIN_CLIENT_CONFIRMED, &content, &why) == 1;
    ask->local_addresses = local;
    for (size_t i = 0; i < MIN(self->address_count, CLUSTER_ADDRESSES_MAX); i++)
        if (listener_probe(self->addresses[i], 0) == 0)
            local[ask->n_local_addresses++] = UNCONST(self->addresses[i]);
}

void join_client_start(const struct join_client_self *self, struct cluster_join *join,
                       void (*done)(struct cluster_join *join, struct node_cert *cert,
                                    void *arg),
                       void *arg, struct join_client **ret_joining)
{
    CLEANUP(strbuf_done) struct strbuf request = {0};
    const char *addresses[CLUSTER_ADDRESSES_MAX];
    struct join_client *j = mem_zeroed(1, sizeof(*j));
    j->self = self;
    j->join = join;
    j->done = done;
    j->arg = arg;
    cluster_ca_request(&request, &j->cert.key);

    Link__JoinRequest ask = LINK__JOIN_REQUEST__INIT;
    ask.secret =
        (ProtobufCBinaryData){.len = JOIN_TOKEN_SECRET_SIZE, .data = join->token.secret};
    ask.node_id = self->node_id;
    ask.node_name = UNCONST(self->node_name);
    ask.is_witness = self->is_witness;
    ask.addresses = UNCONST(self->addresses);
    ask.n_addresses = self->address_count;
    ask.port = self->port;
    ask.product = UNCONST(self->version);
    if (self->kind)
        ask.kind = UNCONST(self->kind);
    ask.request = request.data;
    ask.now_us = monoclock_wall_us();
    ask.version_min = LINK_HELLO_VERSION_MIN;
    ask.version_max = LINK_HELLO_VERSION_MAX;
    for (size_t i = 0; i < join->address_count; i++)
        addresses[i] = join->addresses[i];
    struct join_call_config config = {.loop = self->loop,
                                      .addresses = addresses,
                                      .address_count = join->address_count,
                                      .port = join->port,
                                      .path = JOIN_SERVER_PATH,
                                      .request = &ask.base,
                                      .deadline_ms = JOIN_CLIENT_ANSWER_MS};
    const struct tls_pem former =
        join->former ? node_cert_pem(join->former) : (struct tls_pem){0};
    char *local[CLUSTER_ADDRESSES_MAX];
    if (join->former) {
        join_client_state_place(self, local, &ask);
        config.pem = &former;
        config.path = JOIN_SERVER_REJOIN_PATH;
    }
    const struct tls_pem secret = {.has_psk = true};
    if (join->is_by_secret) {
        config.pem = &secret;
        config.path = JOIN_SERVER_ENROLL_PATH;
    }
    memcpy(config.fingerprint, join->token.fingerprint, sizeof(config.fingerprint));
    const int rc = join_call_start(&config, join_client_answered, j, &j->call);
    assert(rc == 0); /* the caller has validated the address count and the credentials */
    (void)rc;
    *ret_joining = j;
}

void join_client_cancel(struct join_client *j)
{
    join_call_cancel(j->call);
}

static void join_returned(struct message *self, void *owner)
{
    struct cluster_join *join = CONTAINER_OF(self, struct cluster_join, message);
    join->joined(join, owner);
}

void join_client_return(struct cluster_join *join)
{
    join->message.deliver = join_returned;
    loop_reply(join->home, &join->message);
}
