/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/cidr.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>

#include "base/util/decimal.h"
#include "base/util/err.h"

enum {
    ADDRESS_BITS = CIDR_ADDRESS_SIZE * 8,
    V4_BITS = 96, /* prefix length of an IPv4-mapped address */
};

bool cidr_has(const struct cidr *n, const uint8_t address[CIDR_ADDRESS_SIZE])
{
    for (unsigned i = 0; i < CIDR_ADDRESS_SIZE; i++) {
        const unsigned bits = n->bits > i * 8 ? n->bits - i * 8 : 0;
        const unsigned mask = bits >= 8 ? 0xffU : 0xff00U >> bits & 0xffU;
        if ((address[i] ^ n->bytes[i]) & mask)
            return false;
    }
    return true;
}

/* Parses the prefix length after the slash; -1 if it is invalid. */
static int cidr_bits(struct span digits, unsigned most)
{
    uint32_t bits = 0;
    if (digits.size > 3 || decimal_u32(digits, &bits) < 0 || bits > most)
        return -1;
    return (int)bits;
}

int cidr_parse(struct span text, struct cidr *ret_network)
{
    const size_t slash = span_index(text, '/');
    struct cidr n = {.bits = ADDRESS_BITS};
    char address[INET6_ADDRSTRLEN] = "";
    if (slash >= sizeof(address) || span_is_none(text) || memchr(text.ptr, 0, text.size))
        return ERR_INVALID;
    memcpy(address, text.ptr, slash);
    const bool is_v4 = inet_pton(AF_INET, address, n.bytes + 12) == 1;
    if (is_v4)
        memset(n.bytes + 10, 0xff, 2);
    else if (inet_pton(AF_INET6, address, n.bytes) != 1)
        return ERR_INVALID;
    if (slash < text.size) {
        const int bits = cidr_bits(span_from(text, slash + 1),
                                   is_v4 ? ADDRESS_BITS - V4_BITS : ADDRESS_BITS);
        if (bits < 0)
            return ERR_INVALID;
        n.bits = (unsigned)bits + (is_v4 ? V4_BITS : 0);
    }
    *ret_network = n;
    return 0;
}

void cidr_address(const struct sockaddr_storage *peer, uint8_t ret_address[CIDR_ADDRESS_SIZE])
{
    memset(ret_address, 0, CIDR_ADDRESS_SIZE);
    if (peer->ss_family == AF_INET) {
        memset(ret_address + 10, 0xff, 2);
        memcpy(ret_address + 12, &((const struct sockaddr_in *)peer)->sin_addr, 4);
    } else if (peer->ss_family == AF_INET6) {
        memcpy(ret_address, &((const struct sockaddr_in6 *)peer)->sin6_addr, CIDR_ADDRESS_SIZE);
    }
}

void cidr_client_network(uint8_t address[CIDR_ADDRESS_SIZE])
{
    static const struct cidr v4 = {.bytes = {[10] = 0xff, [11] = 0xff}, .bits = V4_BITS};
    if (!cidr_has(&v4, address))
        memset(address + 8, 0, 8);
}

struct span cidr_next(struct span *list)
{
    while (list->size && (*list->ptr == ' ' || *list->ptr == ','))
        *list = span_from(*list, 1);
    if (list->size == 0)
        return SPAN_NONE;
    size_t size = 0;
    while (size < list->size && list->ptr[size] != ' ' && list->ptr[size] != ',')
        size++;
    const struct span first = span_first(*list, size);
    *list = span_from(*list, size);
    return first;
}
