/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_context.h"

#include "base/net/tls_context.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/services/peering/peer_info.h"
#include "node/im/core/im.h"
#include "replication/read/read_peer.h"

void peering_context_hold(struct peering_context *c)
{
    c->holds++;
}

void peering_context_release(struct peering_context *c)
{
    if (--c->holds == 0 && c->is_closing)
        c->closed(c->closed_arg);
}

void peering_context_propose(struct peering_context *c, Store__PeerChange *change,
                             commit_send_fn done, void *arg)
{
    const Store__Command command = peer_info_command(change);
    im_commit(c->worker, &command, done, arg);
}

void peering_context_limits(const struct im_worker *w, const Peering__Item *item,
                            uint8_t secret[APPLY_ROOM_SECRET_SIZE],
                            Store__PeerLimits *ret_limits)
{
    const struct cluster_settings *settings = im_worker_settings(w);

    ret_limits->inbox_max = settings->inbox_max;
    ret_limits->is_online_only = !settings->has_offline;
    ret_limits->is_unarchived = !settings->has_archive;
    ret_limits->is_messages_off = !settings->has_messages;
    ret_limits->roster_max = settings->roster_max;
    ret_limits->is_approved = settings->roster_auto_accept;
    if (item->body_case == PEERING__ITEM__BODY_ROOM_REQUEST) {
        entropy_fill(secret, APPLY_ROOM_SECRET_SIZE);
        ret_limits->secret = (ProtobufCBinaryData){APPLY_ROOM_SECRET_SIZE, secret};
        ret_limits->is_rooms_off = !settings->has_rooms;
        ret_limits->may_create = settings->rooms_create == CLUSTER_SETTINGS_CREATE_ALL;
        ret_limits->rooms_max = settings->rooms_count_max;
        ret_limits->occupants_max = settings->rooms_occupants_max;
        ret_limits->entered_max = settings->rooms_per_user_max;
        ret_limits->made_max = settings->rooms_created_per_user_max;
    }
}

bool peering_context_renew(struct peering_context *c, const Store__PeeringRow *identity)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const int64_t now_s = (int64_t)(monoclock_wall_us() / 1000000);
    const uint64_t issuer = read_peer_digest(identity->certificate);

    if (now_s >= c->valid_from_s && now_s < c->renewal_s && issuer == c->issuer)
        return false;
    c->issuer = issuer;
    strbuf_wipe(&c->key);
    strbuf_clear(&c->certificate);
    int rc =
        peer_info_certificate(identity, c->node, c->node_id, &c->certificate, &c->key, &why);
    if (rc == 0)
        rc = cluster_ca_renewal(strbuf_span(&c->certificate), &c->valid_from_s, &c->renewal_s);
    if (rc < 0) {
        c->valid_from_s = now_s;
        c->renewal_s = now_s + 60;
        log_error("peering: cannot sign a certificate", LOG_STR("why", strbuf_span(&why).ptr),
                  LOG_RC(rc));
    }
    return rc == 0;
}

struct tls_context *peering_context_tls(const struct peering_context *c, struct span trusted,
                                        bool is_client)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct tls_pem pem = {
        .cert = strbuf_span(&c->certificate), .key = strbuf_span(&c->key), .ca = trusted};
    const struct tls_context_config config = {.pem = &pem,
                                              .alpn = {"h2"},
                                              .session_id_context = "presenced-peering",
                                              .is_tls13_only = true,
                                              .side = is_client ? TLS_CONTEXT_CLIENT
                                                                : TLS_CONTEXT_SERVER};
    struct tls_context *tls = NULL;

    if (tls_context_new(&config, &tls, &why) < 0)
        log_error("peering: cannot set up TLS", LOG_STR("why", strbuf_span(&why).ptr));
    return tls;
}

struct tls_context *peering_context_client_tls(const struct peering_context *c,
                                               const Store__PeerRow *row)
{
    CLEANUP(strbuf_done) struct strbuf trusted = {0};

    peer_info_add_trusted(row, &trusted);
    return peering_context_tls(c, strbuf_span(&trusted), true);
}
