/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/transport/sip_hop.h"

#include <arpa/inet.h>

enum { HOP_V4_AT = 12 };

bool sip_hop_is_v4(const struct sip_hop *hop)
{
    static const uint8_t mapped[HOP_V4_AT] = {[10] = 0xff, [11] = 0xff};
    return memcmp(hop->address, mapped, sizeof(mapped)) == 0;
}

void sip_hop_from_socket(struct sip_hop *hop, const struct sockaddr_storage *peer)
{
    cidr_address(peer, hop->address);
    hop->port =
        ntohs(((const struct sockaddr_in *)peer)->sin_port); /* the same offset in IPv6 */
}

void sip_hop_to_socket(const struct sip_hop *hop, struct sockaddr_storage *ret_peer)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(hop->port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(hop->port)};
    memcpy(&v4.sin_addr, hop->address + HOP_V4_AT, sizeof(v4.sin_addr));
    memcpy(&v6.sin6_addr, hop->address, sizeof(v6.sin6_addr));
    *ret_peer = (struct sockaddr_storage){0};
    if (sip_hop_is_v4(hop))
        memcpy(ret_peer, &v4, sizeof(v4));
    else
        memcpy(ret_peer, &v6, sizeof(v6));
}

bool sip_hop_set_address(struct sip_hop *hop, struct span literal)
{
    struct cidr network;
    if (literal.size > 2 && literal.ptr[0] == '[')
        literal = span_of(literal.ptr + 1, literal.size - 2);
    if (literal.size == 0 || span_index(literal, '/') < literal.size ||
        cidr_parse(literal, &network) < 0)
        return false;
    memcpy(hop->address, network.bytes, sizeof(hop->address));
    return true;
}

bool sip_hop_is_other_address(const struct sip_hop *hop, struct span host)
{
    struct sip_hop named;
    return sip_hop_set_address(&named, host) &&
           memcmp(named.address, hop->address, sizeof(named.address)) != 0;
}

void sip_hop_add_address(struct strbuf *out, const struct sip_hop *hop)
{
    char text[INET6_ADDRSTRLEN];
    if (!sip_hop_is_v4(hop)) {
        strbuf_add_text(out, inet_ntop(AF_INET6, hop->address, text, sizeof(text)));
        return;
    }
    for (size_t i = HOP_V4_AT; i < sizeof(hop->address); i++) {
        if (i > HOP_V4_AT)
            strbuf_add_byte(out, '.');
        strbuf_add_number(out, hop->address[i]);
    }
}

void sip_hop_format(struct strbuf *out, const struct sip_hop *hop)
{
    strbuf_add_text(out, sip_hop_is_v4(hop) ? "" : "[");
    sip_hop_add_address(out, hop);
    strbuf_add_text(out, sip_hop_is_v4(hop) ? ":" : "]:");
    strbuf_add_number(out, hop->port);
}

const char *sip_hop_transport_name(enum sip_hop_transport transport)
{
    static const char *const names[] = {"udp", "tcp", "tls", "wss"};
    return names[transport];
}
