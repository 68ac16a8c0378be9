/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/proxy_header.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <strings.h>

#include "base/net/cidr.h"
#include "base/util/decimal.h"
#include "base/util/err.h"

enum {
    PROXY_V1_SIZE_MAX = 107,
    PROXY_V1_WORDS = 6, /* PROXY, protocol, two addresses, two ports */
    PROXY_V2_FIXED = 16,
    PROXY_V2_LOCAL = 0x20,
    PROXY_V2_PROXY = 0x21,
    PROXY_V2_UNSPECIFIED = 0x00,
    PROXY_V2_TCP4 = 0x11,
    PROXY_V2_TCP6 = 0x21,
};

/* port: in network order. */
static void proxy_store(struct sockaddr_storage *peer, int family, const void *address,
                        uint16_t port)
{
    const uint8_t flags = proxy_header_flags(peer);
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = port};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = port};
    *peer = (struct sockaddr_storage){0};
    if (family == AF_INET) {
        memcpy(&v4.sin_addr, address, sizeof(v4.sin_addr));
        memcpy(peer, &v4, sizeof(v4));
    } else {
        memcpy(&v6.sin6_addr, address, sizeof(v6.sin6_addr));
        memcpy(peer, &v6, sizeof(v6));
    }
    proxy_header_set_flags(peer, flags);
}

static bool proxy_read_ip(struct span text, int family, struct in6_addr *ret_address)
{
    char copy[INET6_ADDRSTRLEN] = "";
    if (text.size == 0 || text.size >= sizeof(copy) || span_index(text, '\0') < text.size)
        return false;
    memcpy(copy, text.ptr, text.size);
    return inet_pton(family, copy, ret_address) == 1;
}

static bool proxy_read_port(struct span text, uint16_t *ret_port)
{
    uint32_t number = 0;
    const bool is_port = decimal_u32(text, &number) == 0 && number <= UINT16_MAX;
    *ret_port = htons((uint16_t)number);
    return is_port;
}

int proxy_header_parse_address(struct span text, struct sockaddr_storage *peer)
{
    const size_t colon = span_index(text, ':');
    const struct span after_colon = span_from(text, colon + 1);
    struct span host = text, rest = SPAN("");
    struct in6_addr address;
    uint16_t port = 0;
    int family = AF_INET6;
    if (span_has_prefix(text, SPAN("[")) && span_index(text, ']') < text.size) {
        host = span_from(span_first(text, span_index(text, ']')), 1);
        rest = span_from(text, host.size + 2);
    } else if (span_index(after_colon, ':') == after_colon.size) {
        family = AF_INET;
        host = span_first(text, colon);
        rest = span_from(text, colon);
    }
    if (!proxy_read_ip(host, family, &address) ||
        (rest.size > 0 && (rest.ptr[0] != ':' || !proxy_read_port(span_from(rest, 1), &port))))
        return ERR_INVALID;
    proxy_store(peer, family, &address, port);
    return 0;
}

static int proxy_parse_line(struct span bytes, struct sockaddr_storage *peer)
{
    const size_t end = span_index(span_first(bytes, PROXY_V1_SIZE_MAX), '\n');
    struct span words[PROXY_V1_WORDS], rest = span_first(bytes, end - 1);
    struct in6_addr source, destination;
    uint16_t port = 0, destination_port = 0;
    if (end == PROXY_V1_SIZE_MAX)
        return ERR_TOO_BIG;
    if (end == bytes.size)
        return 0;
    if (bytes.ptr[end - 1] != '\r')
        return ERR_PROTOCOL;
    for (size_t i = 0; i < PROXY_V1_WORDS; i++) {
        words[i] = span_first(rest, i + 1 < PROXY_V1_WORDS ? span_index(rest, ' ') : rest.size);
        rest = span_from(rest, words[i].size + 1);
    }
    if (span_is(words[1], "UNKNOWN"))
        return (int)end + 1;
    const int family = span_is(words[1], "TCP4") ? AF_INET : AF_INET6;
    if ((family == AF_INET6 && !span_is(words[1], "TCP6")) ||
        !proxy_read_ip(words[2], family, &source) ||
        !proxy_read_ip(words[3], family, &destination) || !proxy_read_port(words[4], &port) ||
        !proxy_read_port(words[5], &destination_port))
        return ERR_PROTOCOL;
    proxy_store(peer, family, &source, port);
    return (int)end + 1;
}

static int proxy_parse_binary(struct span bytes, struct sockaddr_storage *peer)
{
    if (bytes.size < PROXY_V2_FIXED)
        return 0;
    const uint8_t *head = (const uint8_t *)bytes.ptr, command = head[12], protocol = head[13];
    const size_t size = PROXY_V2_FIXED + ((size_t)head[14] << 8U | head[15]);
    const size_t address_size = protocol == PROXY_V2_TCP4 ? 4 : 16;
    uint16_t port = 0;
    if (command != PROXY_V2_LOCAL && command != PROXY_V2_PROXY)
        return ERR_PROTOCOL;
    if (size > PROXY_HEADER_SIZE_MAX)
        return ERR_TOO_BIG;
    if (bytes.size < size)
        return 0;
    if (command == PROXY_V2_LOCAL || protocol == PROXY_V2_UNSPECIFIED)
        return (int)size;
    if ((protocol != PROXY_V2_TCP4 && protocol != PROXY_V2_TCP6) ||
        size < PROXY_V2_FIXED + 2 * (address_size + sizeof(port)))
        return ERR_PROTOCOL;
    memcpy(&port, head + PROXY_V2_FIXED + 2 * address_size, sizeof(port));
    proxy_store(peer, protocol == PROXY_V2_TCP4 ? AF_INET : AF_INET6, head + PROXY_V2_FIXED,
                port);
    return (int)size;
}

/* Where the last parameter begins: after the last ',' or ';' outside of quotes. */
static size_t proxy_last_parameter(struct span list)
{
    bool is_quoted = false;
    size_t at = list.size;
    for (; at > 0; at--) {
        const char c = list.ptr[at - 1];
        if (!is_quoted && (c == ',' || c == ';'))
            break;
        if (c == '"')
            is_quoted = !is_quoted || (at > 1 && list.ptr[at - 2] == '\\');
    }
    return at;
}

struct span proxy_header_take_forwarded(struct span *list)
{
    struct span node = SPAN("");
    for (bool is_first = false; !is_first;) {
        const size_t at = proxy_last_parameter(*list);
        struct span rest = span_from(*list, at);
        const struct span pair = cidr_next(&rest); /* without the white space around it */
        if (pair.size > 4 && strncasecmp(pair.ptr, "for=", 4) == 0)
            node = span_from(pair, 4);
        is_first = at == 0 || list->ptr[at - 1] == ',';
        list->size = at > 0 ? at - 1 : 0;
    }
    const bool is_quoted =
        node.size > 1 && node.ptr[0] == '"' && node.ptr[node.size - 1] == '"';
    return is_quoted ? span_of(node.ptr + 1, node.size - 2) : node;
}

int proxy_header_parse(struct span bytes, struct sockaddr_storage *peer)
{
    const struct span line = SPAN("PROXY "), binary = SPAN("\r\n\r\n\0\r\nQUIT\n");
    if (span_has_prefix(bytes, line))
        return proxy_parse_line(bytes, peer);
    if (span_has_prefix(bytes, binary))
        return proxy_parse_binary(bytes, peer);
    return span_has_prefix(line, bytes) || span_has_prefix(binary, bytes) ? 0 : ERR_PROTOCOL;
}
