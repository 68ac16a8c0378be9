/* SPDX-License-Identifier: Apache-2.0 */
/* One round of probes that check whether the original of a restored cluster runs. Neither
 * changes anything at the other end:
 *
 *   - a TLS handshake with port 7500 of each of its nodes, whose certificate names the cluster;
 *   - LinkStateService.Get at each node of each peer.
 *
 * In the state FINAL, only the waiting peers are asked, for their position.
 *
 * Threads: the admin loop, which a round holds open. */
#pragma once

#include "cluster/services/restore/restore_verdict.h"

struct restore_probe;
struct services_context;

/* The evidence is borrowed. NULL: the round was cancelled. */
typedef void (*restore_probe_done_fn)(const struct restore_verdict_evidence *evidence,
                                      void *arg);

/* since_ms: the loop's time at which watching began; only a later heartbeat proves that the
 * original runs. done is called once, never synchronously, and ends the handle. */
struct restore_probe *restore_probe_start(struct services_context *services,
                                          const Store__RestoreRecord *record, uint64_t since_ms,
                                          restore_probe_done_fn done, void *arg);

void restore_probe_cancel(struct restore_probe *probe);
