/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/sftp_packet.h"

enum { SFTP_PACKET_HAS_OWNER = 2, SFTP_PACKET_HAS_TIMES = 8 };
#define SFTP_PACKET_HAS_EXTENSIONS 0x80000000U

void sftp_packet_add_number(struct strbuf *out, uint64_t value, size_t size)
{
    while (size-- > 0)
        strbuf_add_byte(out, (char)(value >> (8 * size)));
}

void sftp_packet_add_string(struct strbuf *out, struct span text)
{
    sftp_packet_add_number(out, text.size, 4);
    strbuf_add(out, text);
}

static struct span sftp_packet_take(struct sftp_packet_cursor *c, uint64_t size)
{
    c->is_short = c->is_short || size > c->rest.size;
    if (c->is_short)
        return SPAN("");
    const struct span bytes = span_first(c->rest, size);
    c->rest = span_from(c->rest, size);
    return bytes;
}

uint64_t sftp_packet_take_number(struct sftp_packet_cursor *c, size_t size)
{
    const struct span bytes = sftp_packet_take(c, size);
    uint64_t value = 0;
    for (size_t i = 0; i < bytes.size; i++)
        value = value << 8 | (uint8_t)bytes.ptr[i];
    return value;
}

struct span sftp_packet_take_string(struct sftp_packet_cursor *c)
{
    return sftp_packet_take(c, sftp_packet_take_number(c, 4));
}

struct span sftp_packet_take_entry(struct sftp_packet_cursor *c, uint64_t *ret_size)
{
    const struct span name = sftp_packet_take_string(c);
    (void)sftp_packet_take_string(c); /* as `ls -l` prints it */
    const uint64_t flags = sftp_packet_take_number(c, 4);
    *ret_size = flags & SFTP_PACKET_HAS_SIZE ? sftp_packet_take_number(c, 8) : UINT64_MAX;
    (void)sftp_packet_take(c, (flags & SFTP_PACKET_HAS_OWNER ? 8U : 0U) +
                                  (flags & SFTP_PACKET_HAS_PERMISSIONS ? 4U : 0U) +
                                  (flags & SFTP_PACKET_HAS_TIMES ? 8U : 0U));
    const uint64_t pairs =
        flags & SFTP_PACKET_HAS_EXTENSIONS ? sftp_packet_take_number(c, 4) : 0;
    for (uint64_t i = 0; i < 2 * pairs && !c->is_short; i++)
        (void)sftp_packet_take_string(c);
    return name;
}
