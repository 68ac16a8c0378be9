/* SPDX-License-Identifier: Apache-2.0 */
/* Any events at any times: a transaction has one outcome, and its timer is bounded. Each byte
 * is an event and the time before it. */
#include <stdint.h>
#include <stdlib.h>

#include "proto/sip/sip_txn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const bool is_reliable = size % 2;
    uint64_t now_ms = 1;
    struct sip_txn client = sip_txn_client(is_reliable, now_ms);
    struct sip_txn server = sip_txn_server(is_reliable, now_ms);
    unsigned outcomes = 0, responses = 0;
    for (size_t i = 0; i < size; i++) {
        const enum sip_txn_event event = (enum sip_txn_event)(data[i] & 3U);
        now_ms += (uint64_t)(data[i] >> 2) * 100;
        const enum sip_txn_action action = sip_txn_client_step(&client, event, now_ms);
        const bool is_sent = sip_txn_server_step(&server, event, now_ms) == SIP_TXN_SEND;
        outcomes += action == SIP_TXN_DELIVER || action == SIP_TXN_TIME_OUT;
        responses += is_sent && event == SIP_TXN_FINAL;
        if (outcomes != (client.due_ms == 0) || client.due_ms > 1 + SIP_TXN_TIMEOUT_MS ||
            (action == SIP_TXN_SEND && is_reliable) || responses > 1 ||
            (is_sent && !responses) || server.due_ms > now_ms + SIP_TXN_TIMEOUT_MS)
            abort();
    }
    return 0;
}
