/* SPDX-License-Identifier: Apache-2.0 */
/* A SIP hop: the source of a message or its next destination. Plain data without padding, so it
 * can be a hash key and be stored in a replicated record. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/net/cidr.h"
#include "base/util/strbuf.h"

enum sip_hop_transport : uint16_t {
    SIP_HOP_UDP,
    SIP_HOP_TCP,
    SIP_HOP_TLS,
    SIP_HOP_WSS, /* WebSocket over TLS; only a client can connect */
    SIP_HOP_TRANSPORTS
};

struct sip_hop {
    uint8_t address[CIDR_ADDRESS_SIZE]; /* IPv4 is mapped */
    uint32_t connection; /* names one connection of one node; 0 for UDP, or for any */
    uint16_t port;
    enum sip_hop_transport transport;
};

bool sip_hop_is_v4(const struct sip_hop *hop);

/* Sets address and port. */
void sip_hop_from_socket(struct sip_hop *hop, const struct sockaddr_storage *peer);
void sip_hop_to_socket(const struct sip_hop *hop, struct sockaddr_storage *ret_peer);

/* Sets the address from an IP literal, with or without brackets. False if it is not one. */
bool sip_hop_set_address(struct sip_hop *hop, struct span literal);

/* Whether the host is an IP literal, and not the hop's address. */
bool sip_hop_is_other_address(const struct sip_hop *hop, struct span host);

/* Appends the IP address, without brackets. */
void sip_hop_add_address(struct strbuf *out, const struct sip_hop *hop);

/* Appends "192.0.2.1:5060" or "[2001:db8::1]:5060". */
void sip_hop_format(struct strbuf *out, const struct sip_hop *hop);

/* "udp", "tcp", "tls" or "wss". */
const char *sip_hop_transport_name(enum sip_hop_transport transport);
