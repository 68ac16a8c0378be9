/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP client metrics for /metrics. One table per process, initialized once and then read by
 * all workers; the counters behind it are per thread. */
#pragma once

#include <stdint.h>

#include "proto/xmpp/core/stanza.h"

struct metric;

enum xmpp_metrics_way { XMPP_METRICS_IN, XMPP_METRICS_OUT };

struct xmpp_metrics {
    struct metric *stanzas[STANZA_IQ + 1][2]; /* by enum stanza_kind and direction */
    struct metric *sessions;                  /* with a stream */
    struct metric *signed_in, *refused;
    struct metric *resumed, *resume_failed;
    struct metric *presence_updates;
    struct metric *writes, *ack_requests;
    struct metric *delivery_seconds; /* from commit to the recipient's stream */
};

void xmpp_metrics_init(struct xmpp_metrics *ret_metrics);

/* Records the latency of a stored message whose recipient was online at its timestamp. */
void xmpp_metrics_delivered(const struct xmpp_metrics *m, uint64_t stamp_us);
