/* SPDX-License-Identifier: Apache-2.0 */
/* The non-INVITE transactions of RFC 3261, 17.1.2 and 17.2.2, as step functions. A transaction
 * has one timer: after each step the caller sets it to due_ms.
 *
 * As RFC 4320 asks, a server sends no 408, and no provisional response. A client ends with its
 * final response: retransmitted responses then match nothing and are dropped, which is all that
 * Timer K would do. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "proto/sip/sip_msg.h"

enum {
    SIP_TXN_T1_MS = 500,
    SIP_TXN_T2_MS = 4000,
    SIP_TXN_TIMEOUT_MS = 64 * SIP_TXN_T1_MS, /* Timers F and J */
};

#define SIP_TXN_COOKIE "z9hG4bK"

enum sip_txn_state : uint8_t {
    SIP_TXN_TRYING,
    SIP_TXN_PROCEEDING,
    SIP_TXN_COMPLETED,
    SIP_TXN_TERMINATED
};

enum sip_txn_event {
    SIP_TXN_REQUEST,     /* server: a retransmission arrived */
    SIP_TXN_PROVISIONAL, /* client: a 1xx arrived */
    SIP_TXN_FINAL,       /* client: a final response arrived; server: the handler gave it */
    SIP_TXN_TIMER,
};

enum sip_txn_action {
    SIP_TXN_NOTHING,
    SIP_TXN_SEND,    /* the request or the response, for the first time or again */
    SIP_TXN_DELIVER, /* the final response, to the sender of the request */
    SIP_TXN_TIME_OUT,
};

struct sip_txn {
    uint64_t due_ms; /* 0: no timer */
    uint64_t deadline_ms;
    uint16_t interval_ms;
    enum sip_txn_state state;
    bool is_reliable;
};

/* The caller sends the request. */
struct sip_txn sip_txn_client(bool is_reliable, uint64_t now_ms);
enum sip_txn_action sip_txn_client_step(struct sip_txn *txn, enum sip_txn_event event,
                                        uint64_t now_ms);

struct sip_txn sip_txn_server(bool is_reliable, uint64_t now_ms);
enum sip_txn_action sip_txn_server_step(struct sip_txn *txn, enum sip_txn_event event,
                                        uint64_t now_ms);

/* Appends what identifies a request's server transaction (17.2.3). */
void sip_txn_key(struct strbuf *out, const struct sip_msg *request);
