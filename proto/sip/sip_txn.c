/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_txn.h"

#include "base/util/backoff.h"

struct sip_txn sip_txn_client(bool is_reliable, uint64_t now_ms)
{
    return (struct sip_txn){.due_ms =
                                now_ms + (is_reliable ? SIP_TXN_TIMEOUT_MS : SIP_TXN_T1_MS),
                            .deadline_ms = now_ms + SIP_TXN_TIMEOUT_MS,
                            .interval_ms = SIP_TXN_T1_MS,
                            .is_reliable = is_reliable};
}

static enum sip_txn_action txn_terminate(struct sip_txn *txn, enum sip_txn_action action)
{
    txn->state = SIP_TXN_TERMINATED;
    txn->due_ms = 0;
    return action;
}

enum sip_txn_action sip_txn_client_step(struct sip_txn *txn, enum sip_txn_event event,
                                        uint64_t now_ms)
{
    if (txn->state == SIP_TXN_TERMINATED)
        return SIP_TXN_NOTHING;
    if (event == SIP_TXN_FINAL)
        return txn_terminate(txn, SIP_TXN_DELIVER);
    if (event == SIP_TXN_PROVISIONAL)
        txn->state = SIP_TXN_PROCEEDING;
    if (event != SIP_TXN_TIMER || now_ms < txn->due_ms)
        return SIP_TXN_NOTHING;
    if (now_ms >= txn->deadline_ms)
        return txn_terminate(txn, SIP_TXN_TIME_OUT);
    txn->interval_ms =
        txn->state == SIP_TXN_PROCEEDING
            ? SIP_TXN_T2_MS
            : (uint16_t)backoff_next(txn->interval_ms, SIP_TXN_T1_MS, SIP_TXN_T2_MS);
    txn->due_ms = now_ms + txn->interval_ms;
    if (txn->due_ms > txn->deadline_ms)
        txn->due_ms = txn->deadline_ms;
    return SIP_TXN_SEND;
}

struct sip_txn sip_txn_server(bool is_reliable, uint64_t now_ms)
{
    return (struct sip_txn){.deadline_ms = now_ms + SIP_TXN_TIMEOUT_MS,
                            .is_reliable = is_reliable};
}

enum sip_txn_action sip_txn_server_step(struct sip_txn *txn, enum sip_txn_event event,
                                        uint64_t now_ms)
{
    if (txn->state == SIP_TXN_COMPLETED) {
        if (event == SIP_TXN_TIMER && now_ms >= txn->due_ms)
            return txn_terminate(txn, SIP_TXN_NOTHING);
        return event == SIP_TXN_REQUEST ? SIP_TXN_SEND : SIP_TXN_NOTHING;
    }
    if (txn->state == SIP_TXN_TERMINATED || event != SIP_TXN_FINAL)
        return SIP_TXN_NOTHING;
    if (now_ms >= txn->deadline_ms) /* the client has given up (RFC 4320, 4.2) */
        return txn_terminate(txn, SIP_TXN_NOTHING);
    if (txn->is_reliable)
        return txn_terminate(txn, SIP_TXN_SEND);
    txn->state = SIP_TXN_COMPLETED;
    txn->due_ms = now_ms + SIP_TXN_TIMEOUT_MS;
    return SIP_TXN_SEND;
}

static void txn_add_part(struct strbuf *out, struct span part)
{
    strbuf_add(out, part);
    strbuf_add_byte(out, '\n');
}

void sip_txn_key(struct strbuf *out, const struct sip_msg *request)
{
    txn_add_part(out, request->via.branch);
    txn_add_part(out, request->via.host);
    txn_add_part(out, request->method_name);
    strbuf_add_u32be(out, request->via.port);
    /* Some clients reuse a branch when they answer a challenge. */
    strbuf_add_u32be(out, request->cseq);
    if (request->via.branch.size > strlen(SIP_TXN_COOKIE) &&
        span_has_prefix(request->via.branch, SPAN(SIP_TXN_COOKIE)))
        return;
    txn_add_part(out, request->uri.text); /* RFC 2543 */
    txn_add_part(out, request->from.tag);
    txn_add_part(out, request->to.tag);
    txn_add_part(out, request->call_id);
}
