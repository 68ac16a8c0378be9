/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_record.h"

#include "base/util/cursor.h"
#include "base/util/strbuf.h"
#include "node/sip/transport/sip_hop.h"

/* In a record, a transport modulo 3 is the one that carries it. */
enum { SIP_RECORD_WSS = SIP_HOP_WSS + SIP_HOP_TLS };

static bool sip_record_is_rest_zero(const struct sip_record_field *fields, const char *object)
{
    while (fields->type == SIP_RECORD_WIDE &&
           *(const uint64_t *)(const void *)(object + fields->offset) == 0)
        fields++;
    return fields->type == SIP_RECORD_END;
}

void sip_record_pack(const struct sip_record_field *fields, const void *object,
                     struct strbuf *out)
{
    for (; !sip_record_is_rest_zero(fields, object); fields++) {
        const void *field = (const char *)object + fields->offset;
        const struct span *text = field;
        const struct sip_hop *hop = field;
        if (fields->type == SIP_RECORD_NUMBER) {
            strbuf_add_varint(out, *(const uint32_t *)field);
        } else if (fields->type == SIP_RECORD_WIDE) {
            strbuf_add_varint(out, *(const uint64_t *)field);
        } else if (fields->type == SIP_RECORD_TEXT) {
            strbuf_add_varint(out, text->size);
            strbuf_add(out, *text);
        } else {
            strbuf_add(out, span_of(hop->address, sizeof(hop->address)));
            strbuf_add_varint(out, hop->connection);
            strbuf_add_varint(out, hop->port);
            strbuf_add_varint(out,
                              hop->transport == SIP_HOP_WSS ? SIP_RECORD_WSS : hop->transport);
        }
    }
}

static struct sip_hop sip_record_read_hop(struct cursor *in)
{
    struct sip_hop hop = {.port = 0};
    const uint8_t *address = cursor_take(in, sizeof(hop.address));
    if (address)
        memcpy(hop.address, address, sizeof(hop.address));
    hop.connection = (uint32_t)cursor_varint(in);
    hop.port = (uint16_t)cursor_varint(in);
    const uint64_t transport = cursor_varint(in);
    hop.transport =
        (uint16_t)(transport == SIP_RECORD_WSS ? SIP_HOP_WSS : transport % SIP_HOP_WSS);
    return hop;
}

void sip_record_unpack(const struct sip_record_field *fields, struct span bytes,
                       void *ret_object)
{
    struct cursor in = cursor_of(bytes.ptr, bytes.size);
    for (; fields->type != SIP_RECORD_END; fields++) {
        void *field = (char *)ret_object + fields->offset;
        if (fields->type == SIP_RECORD_NUMBER) {
            *(uint32_t *)field = (uint32_t)cursor_varint(&in);
        } else if (fields->type == SIP_RECORD_WIDE) {
            *(uint64_t *)field = cursor_varint(&in);
        } else if (fields->type == SIP_RECORD_TEXT) {
            const size_t size = cursor_varint(&in);
            const uint8_t *text = cursor_take(&in, size);
            *(struct span *)field = text ? span_of(text, size) : SPAN("");
        } else {
            *(struct sip_hop *)field = sip_record_read_hop(&in);
        }
    }
}
