/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_stun.h"

#include <netinet/in.h>

#include "base/util/cursor.h"

enum {
    STUN_BINDING_REQUEST = 0x0001,
    STUN_BINDING_SUCCESS = 0x0101,
    STUN_XOR_MAPPED_ADDRESS = 0x0020,
    STUN_COOKIE = 0x2112a442,
    STUN_ID_SIZE = 12,
};

bool sip_stun_answer(struct span datagram, const struct sockaddr_storage *source,
                     struct strbuf *out)
{
    struct cursor in = cursor_of(datagram.ptr, datagram.size);
    const uint32_t type_and_length = cursor_u32be(&in);
    if (type_and_length >> 16 != STUN_BINDING_REQUEST || cursor_u32be(&in) != STUN_COOKIE ||
        !cursor_take(&in, STUN_ID_SIZE) || cursor_left(&in) != (type_and_length & 0xffff))
        return false;
    const struct span mask = span_of(datagram.ptr + 4, 4 + STUN_ID_SIZE); /* cookie and ID */
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)source;
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)source;
    const bool is_v4 = source->ss_family == AF_INET;
    const struct span address = is_v4 ? span_of(&v4->sin_addr, sizeof(v4->sin_addr))
                                      : span_of(&v6->sin6_addr, sizeof(v6->sin6_addr));
    const uint32_t port = ntohs(is_v4 ? v4->sin_port : v6->sin6_port);
    strbuf_add_u32be(out, STUN_BINDING_SUCCESS << 16 | (uint32_t)(8 + address.size));
    strbuf_add(out, mask);
    strbuf_add_u32be(out, STUN_XOR_MAPPED_ADDRESS << 16 | (uint32_t)(4 + address.size));
    strbuf_add_u32be(out, (is_v4 ? 1U : 2U) << 16 | (port ^ STUN_COOKIE >> 16));
    for (size_t i = 0; i < address.size; i++)
        strbuf_add_byte(out, (char)(address.ptr[i] ^ mask.ptr[i]));
    return true;
}
