/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/formation.h"

#include <openssl/sha.h>
#include <stdio.h>

#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "cluster/join/join_call.h"
#include "cluster/link/link_context.h"
#include "cluster/link/link_server.h"
#include "cluster/link/node_client.h"
#include "cluster/pki/cluster_ca.h"
#include "proto/rpc/rpc_message.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

enum {
    FORMATION_PAUSE_MS = 100, /* after the first round; it grows with each */
    FORMATION_PAUSE_MAX_MS = 2000,
    FORMATION_ANSWER_MS = 5000,
};

/* ---- This node's state ------------------------------------------------------------------- */

static void formation_describe(struct formation *f, struct arena *arena, Link__SeedState *ret)
{
    const struct join_client_self *self = f->identity->self;
    const struct statedb_view *view = replica_view(f->identity->replica);
    const bool has_certificate = cert_renewal_is_known(f->identity);
    READ_OWNED Store__ClusterRow *cluster = NULL;
    struct replica_status status;
    replica_status(f->identity->replica, &status);
    link__seed_state__init(ret);
    ret->node_id = self->node_id;
    ret->name = UNCONST(self->node_name);
    ret->is_witness = self->is_witness;
    ret->kind = UNCONST(self->kind);
    ret->domain = UNCONST(f->config->domain);
    ret->seeds_digest = (ProtobufCBinaryData){.len = sizeof(f->digest), .data = f->digest};
    ret->is_empty = status.last_index == 0 && !has_certificate && !*f->joining &&
                    !f->is_founding && !atomic_cell_get(&f->is_held);
    if (read_cluster(view, &cluster) != 1)
        return;
    ret->domain = arena_text(arena, span_text(cluster->domain));
    ret->cluster_id.len = cluster->cluster_id.len;
    ret->cluster_id.data = (uint8_t *)arena_text(
        arena, span_of(cluster->cluster_id.data, cluster->cluster_id.len));
    ret->can_enroll = has_certificate && status.is_ready && status.leader_id != 0;
}

void formation_answer(struct rpc_call *call, const ProtobufCMessage *message)
{
    Link__SeedState state;
    (void)message;
    if (!link_server_requires_secret(call))
        return;
    formation_describe(link_context_of(call)->formation, &call->arena, &state);
    rpc_call_finish(call, &state.base);
}

enum cluster_hold formation_hold(struct formation *f)
{
    const enum cluster_hold hold = (enum cluster_hold)atomic_cell_get(&f->obstacle);
    if (hold == CLUSTER_HOLD_GRANTED)
        atomic_cell_set(&f->is_held, true);
    return hold;
}

/* ---- Waiting, founding and joining ------------------------------------------------------- */

static void formation_pause(struct formation *f)
{
    if (f->is_open)
        loop_timer_after(
            f->identity->self->loop, &f->pause,
            MIN(FORMATION_PAUSE_MS * (1 + f->round_count++ / 4), FORMATION_PAUSE_MAX_MS));
}

static void formation_wait(struct formation *f, const char *why, const char *hint)
{
    if (f->is_open && strncmp(f->why, why, sizeof(f->why) - 1) != 0)
        log_info("cluster: waiting to form or join the cluster", LOG_STR("why", why),
                 LOG_STR("hint", hint));
    (void)snprintf(f->why, sizeof(f->why), "%s", why);
    (void)snprintf(f->hint, sizeof(f->hint), "%s", hint);
    formation_pause(f);
}

static void formation_founded(int rc, const Store__Result *result, void *arg)
{
    struct formation *f = arg;
    if (rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE)
        log_info("cluster: founded", LOG_STR("domain", f->config->domain));
    formation_pause(f);
}

/* Also continues after a crash between the first log entry and this command. */
static void formation_found(struct formation *f)
{
    const struct join_client_self *self = f->identity->self;
    uint8_t id[CLUSTER_CA_CLUSTER_ID_SIZE];
    Store__NodeData data = STORE__NODE_DATA__INIT;
    Store__ClusterInit init = STORE__CLUSTER_INIT__INIT;
    struct replica_status status;
    replica_status(f->identity->replica, &status);
    if (!status.is_ready) {
        formation_pause(f);
        return;
    }
    entropy_fill(id, sizeof(id));
    data.addresses = UNCONST(self->addresses);
    data.n_addresses = self->address_count;
    data.port = self->port;
    data.version = UNCONST(self->version);
    init.cluster_id = (ProtobufCBinaryData){.len = sizeof(id), .data = id};
    init.domain = UNCONST(f->config->domain);
    init.node_id = self->node_id;
    init.node_name = UNCONST(self->node_name);
    init.node = &data;
    commit_send(f->identity->replica, self->loop,
                STORE_COMMAND(CLUSTER_INIT, cluster_init, &init), formation_founded, f);
}

static void formation_joined(struct cluster_join *join, void *owner)
{
    struct formation *f = CONTAINER_OF(join, struct formation, request);
    (void)owner;
    f->was_refused = join->rc < 0;
    if (join->rc < 0)
        formation_wait(f, strbuf_span(&join->why).ptr, strbuf_span(&join->hint).ptr);
    else
        f->why[0] = '\0';
    cluster_join_done(join);
}

static void formation_decide(struct formation *f)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    Link__SeedState self;
    formation_describe(f, &f->arena, &self);
    if (!self.is_empty || !f->is_open) {
        formation_pause(f);
        return;
    }
    const struct formation_plan plan =
        formation_plan_make(&self, f->seeds, f->config->seed_count, f->round_count, &why);
    atomic_cell_set(&f->obstacle,
                    plan.has_member ? CLUSTER_HOLD_REFUSED : CLUSTER_HOLD_GRANTED);
    if (plan.step == FORMATION_PLAN_WAIT) {
        formation_wait(f, why.data, plan.hint);
    } else if (plan.step == FORMATION_PLAN_FOUND) {
        log_info("cluster: every seed is empty, founding the cluster");
        f->is_founding = true;
        f->round_count = 0;
        replica_found(f->identity->replica);
        formation_pause(f);
    } else {
        const struct cluster_seed *seed = &f->config->seeds[plan.seed];
        f->request = (struct cluster_join){.home = f->identity->self->loop,
                                           .address_count = 1,
                                           .port = seed->port,
                                           .is_by_secret = true,
                                           .joined = formation_joined};
        (void)snprintf(f->request.addresses[0], sizeof(f->request.addresses[0]), "%.*s",
                       CLUSTER_ADDRESS_SIZE - 1, seed->host);
        if (!f->was_refused) {
            (void)snprintf(f->why, sizeof(f->why),
                           "it is joining through %.63s, which needs a quorum",
                           f->seeds[plan.seed].state->name);
            f->hint[0] = '\0';
        }
        f->join(&f->request, f->arg);
    }
}

/* ---- A round of probes ------------------------------------------------------------------- */

static void formation_answered(const struct node_call_answer *answer, void *arg)
{
    struct formation_probe *probe = arg;
    struct formation *f = probe->formation;
    struct formation_plan_seed *seed = &f->seeds[probe - f->probes];
    ProtobufCMessage *message = NULL;
    probe->call = NULL;
    if (answer->status == RPC_STATUS_OK &&
        rpc_message_unpack(&link__seed_state__descriptor, answer->body, &f->arena, &message) >=
            0)
        seed->state = (const Link__SeedState *)message;
    else if (answer->status == RPC_STATUS_OK)
        seed->failure = "its answer is malformed";
    else if (span_has_prefix(answer->message, SPAN(NODE_CLIENT_NO_TLS)) ||
             span_has_prefix(answer->message, SPAN(NODE_CLIENT_UNTRUSTED)))
        seed->failure = "it has another formation secret, or none";
    else
        seed->failure = arena_text(&f->arena, answer->message);
    if (--f->probe_count == 0)
        formation_decide(f);
}

static void formation_probe(struct formation *f, size_t index)
{
    const struct join_client_self *self = f->identity->self;
    const struct cluster_seed *seed = &f->config->seeds[index];
    const Link__ProbeRequest request = LINK__PROBE_REQUEST__INIT;
    const char *host = seed->host;
    const struct join_call_config config = {.loop = self->loop,
                                            .addresses = &host,
                                            .address_count = 1,
                                            .port = seed->port,
                                            .pem = &(struct tls_pem){.has_psk = true},
                                            .path = FORMATION_PROBE_PATH,
                                            .request = &request.base,
                                            .deadline_ms = FORMATION_ANSWER_MS};
    CLEANUP(strbuf_done) struct strbuf label = {0};
    strbuf_printf(&label, strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, (unsigned)seed->port);
    f->seeds[index] = (struct formation_plan_seed){
        .label = arena_text(&f->arena, strbuf_span(&label)), .failure = "it cannot be dialed"};
    for (size_t i = 0; i < self->address_count; i++)
        f->seeds[index].is_own_address |= strcasecmp(self->addresses[i], host) == 0;
    f->probes[index].formation = f;
    f->probe_count += join_call_start(&config, formation_answered, &f->probes[index],
                                      &f->probes[index].call) == 0;
}

static void formation_turn(struct wheel_timer *timer, void *arg)
{
    struct formation *f = arg;
    Link__SeedState self;
    struct replica_status status;
    (void)timer;
    arena_done(&f->arena);
    formation_describe(f, &f->arena, &self);
    replica_status(f->identity->replica, &status);
    if (self.cluster_id.len > 0 || cert_renewal_is_known(f->identity)) {
        f->why[0] = '\0';
    } else if (atomic_cell_get(&f->is_held)) {
        formation_wait(f, "an administrator has begun to initialise or restore this node",
                       "finish that, or restart the node");
    } else if (f->is_founding || status.last_index > 0) {
        formation_found(f);
    } else {
        for (size_t i = 0; i < f->config->seed_count; i++)
            formation_probe(f, i);
        if (f->probe_count == 0)
            formation_decide(f);
    }
}

void formation_open(struct formation *f)
{
    if (!f->config->is_enabled)
        return;
    for (size_t i = 0; i < f->config->seed_count; i++) {
        const struct cluster_seed *seed = &f->config->seeds[i];
        CLEANUP(strbuf_done) struct strbuf text = {0};
        uint8_t digest[SHA256_DIGEST_LENGTH];
        strbuf_printf(&text, "%s %u", seed->host, (unsigned)seed->port);
        (void)SHA256((const uint8_t *)text.data, text.size, digest);
        for (size_t k = 0; k < sizeof(f->digest); k++)
            f->digest[k] = (uint8_t)(f->digest[k] + digest[k]);
    }
    f->is_open = true;
    atomic_cell_set(&f->obstacle, CLUSTER_HOLD_TOO_EARLY);
    (void)snprintf(f->why, sizeof(f->why), "it is asking its seeds");
    f->pause = (struct wheel_timer){.expired = formation_turn, .arg = f};
    loop_timer_after(f->identity->self->loop, &f->pause, 0);
}

void formation_close(struct formation *f)
{
    if (!f->is_open)
        return;
    f->is_open = false;
    wheel_cancel(loop_wheel(f->identity->self->loop), &f->pause);
    for (size_t i = 0; i < f->config->seed_count; i++)
        if (f->probes[i].call)
            join_call_cancel(f->probes[i].call);
}

void formation_done(struct formation *f)
{
    arena_done(&f->arena);
}
