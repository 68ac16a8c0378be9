/* SPDX-License-Identifier: Apache-2.0 */
/* Watches the sources of line state with OPTIONS (RFC 3261, 11), so that the calls of a dead
 * one can be ended.
 *
 * A source is named like the trunk of a request (sip_incoming.h), and may have several servers,
 * each with its IP address. A gateway is probed at its address, a sixth of
 * sip.phone_source_timeout apart. A server is probed, at least every 2 s, at the hop from which
 * it last published a call. Any response counts.
 *
 * One that has answered before is dead when it has sent nothing for that timeout, or at once
 * when nothing listens on its port, as during a restart. So a peer that ignores OPTIONS keeps
 * its calls until they expire, which sip.call_expires_max bounds. Each node decides for itself.
 *
 * A server that has published at this node is also reported when it is no longer trusted. */
#pragma once

#include "node/sip/core/sip_incoming.h"

enum sip_sources_loss {
    SIP_SOURCES_DEAD,      /* its calls end */
    SIP_SOURCES_UNTRUSTED, /* all that it has published ends */
};

/* server: see sip_sources_heard(); 0 for a gateway, whose death ends the calls of those servers
 * that are not watched themselves. */
typedef void (*sip_sources_dead_fn)(void *arg, struct span name, uint64_t server,
                                    enum sip_sources_loss loss);

/* Sets the one handler of dead sources. It is called again after each further timeout, but not
 * once the modules are closing. */
void sip_sources_observe(struct sip_context *context, sip_sources_dead_fn dead, void *arg);

/* Notes a trunk's PUBLISH, and returns a number for its server that is the same on all nodes.
 * republishes: the source replaces its state after a restart, so a refused probe ends nothing.
 */
uint64_t sip_sources_heard(const struct sip_incoming *request, uint32_t lifetime_s,
                           bool is_call, bool republishes);

/* The lifetime to grant to a published call (RFC 3903, 6). A source that has died or has lost
 * the call does not refresh it, which ends the calls that no probe can. */
uint32_t sip_sources_call_lifetime(const struct sip_context *context, uint32_t wanted_s);

/* Whether this node probes the server, and it has ever answered. */
bool sip_sources_is_watched(const struct sip_context *context, struct span name,
                            uint64_t server);

/* Probes a gateway at this next hop (sip_client.h); SPAN_NONE stops that. */
void sip_sources_set_gateway(struct sip_context *context, struct span name,
                             struct span next_hop);

struct sip_sources_status {
    bool is_known, is_up;
    const char *error; /* of the last probe that failed, or ""; borrowed */
};
struct sip_sources_status sip_sources_gateway_status(const struct sip_context *context,
                                                     struct span name);

/* The time between two probes. */
uint64_t sip_sources_interval_ms(const struct sip_context *context);

/* Open it before the modules that use it. */
extern const struct sip_module sip_sources_module;
