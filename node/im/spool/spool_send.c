/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/spool/spool_send.h"

#include <stdlib.h>

#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_command.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "node/im/spool/spool.h"
#include "replication/read/read.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_privacy.h"

struct spool_send {
    struct spool_request request;
    struct im_worker *worker;
    struct packet *packet;
    struct arena arena;
    spool_send_done_fn done;
    void *arg;
};

bool spool_send_is_required(const struct im_worker *w)
{
    return w->has_spool && (w->degraded.is_on || spool_is_catching_up(w->im->config.spool));
}

const char *spool_send_refusal(struct im_worker *w, const struct packet *p)
{
    const struct statedb_view *view = im_view(w->im);
    const struct span sender = address_bare_of(p->from), recipient = address_bare_of(p->to);
    READ_OWNED Store__UserRow *user = NULL;

    if (span_equal(sender, recipient))
        return NULL;
    if (wall_audit_refuses(w, p))
        return "walled";
    if (read_privacy_blocks(view, p->from, READ_PRIVACY_OTHER, p->to) != 0)
        return "blocked";
    const enum routing realm = im_realm(w->im, p->to);
    if (realm != ROUTING_OURS)
        return realm == ROUTING_ELSEWHERE ? "remote-server-not-found" : NULL;
    const bool exists = read_user(view, recipient, &user) == 1;
    return exists && read_privacy_blocks(view, p->to, READ_PRIVACY_MESSAGE, p->from) == 0
               ? NULL
               : "service-unavailable";
}

static void spool_send_answered(struct spool_request *request)
{
    struct spool_send *send = CONTAINER_OF(request, struct spool_send, request);
    struct im_worker *w = send->worker;
    struct packet *p = send->packet;
    const bool is_new = request->rc == 0 && !request->is_duplicate;

    if (is_new && !request->is_late && !request->has_no_copy) {
        p->spool_node = request->spooled.node_id;
        p->spool_sequence = request->spooled.sequence;
        p->spool_account = read_identity_digest(request->spooled.to_account);
        p->stamp_us = request->spooled.accepted_us;
        spool_backlog_post(p, w->im);
    } else {
        packet_unref(p);
    }
    send->done(send->arg, request->rc < 0 ? "resource-constraint" : NULL,
               is_new ? request->spooled.sequence : 0);
    arena_done(&send->arena);
    free(send);
    w->pending--;
    im_worker_settled(w);
}

void spool_send_message(struct im_worker *w, const struct packet *p,
                        struct spool_send_options options, spool_send_done_fn done, void *arg)
{
    struct spool_send *send = mem_zeroed(1, sizeof(*send));
    struct spool_request *request = &send->request;

    *send = (struct spool_send){.worker = w, .packet = packet_new(p), .done = done, .arg = arg};
    send->packet->is_carbon_sent = false; /* or the commit would send the carbons again */
    im_command_borrow_put(w, send->packet, &request->put);
    if (span_is_none(p->origin_id))
        request->put.origin_id = request->put.id;
    store__spooled__init(&request->spooled);
    request->spooled.session_id =
        (ProtobufCBinaryData){PACKET_SENDER_SIZE, (uint8_t *)send->packet->sender_id};
    request->spooled.n = p->n;
    request->spooled.session_epoch = options.session_epoch;
    request->spooled.was_proposed = options.was_proposed;
    request->spooled.may_be_resent = options.may_be_resent;
    const struct statedb_view *view = im_view(w->im);
    (void)read_identity(view, p->from, &send->arena, &request->spooled.from_account);
    (void)read_identity_of_holder(view, p->to, &send->arena, &request->spooled.to_account);
    request->size_max = w->settings.spool_size_max;
    request->has_no_copy = options.has_no_copy;
    request->home = w->loop;
    request->answered = spool_send_answered;
    w->pending++;
    spool_append(w->im->config.spool, request);
}
