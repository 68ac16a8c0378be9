/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_label.h"

#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/utf8.h"
#include "replication/log/crc32c.h"

#define FILE_STORE_MAGIC "PSFILE1\n"
#define FILE_STORE_CRC   "CRC1" /* then the checksums of the content and of the label */

enum { FILE_STORE_CRC_AT = FILE_STORE_LABEL_SIZE - 12 };

void file_label_add_crc(struct strbuf *out, uint32_t crc)
{
    for (unsigned shift = 32; shift > 0; shift -= 8)
        strbuf_add_byte(out, (char)(crc >> (shift - 8)));
}

void file_label_write(const struct file_store_label *label, struct strbuf *out)
{
    const struct span type = utf8_cut(span_text(label->type), FILE_STORE_TYPE_SIZE - 1);
    strbuf_add_text(out, FILE_STORE_MAGIC);
    strbuf_add_u64be(out, label->size);
    strbuf_add_u64be(out, label->created_us);
    strbuf_add_u64be(out, label->origin);
    strbuf_add_byte(out, (char)type.size);
    strbuf_add(out, type);
    while (out->size < (label->has_checksum ? FILE_STORE_CRC_AT : FILE_STORE_LABEL_SIZE))
        strbuf_add_byte(out, '\0');
    if (!label->has_checksum)
        return;
    strbuf_add_text(out, FILE_STORE_CRC);
    file_label_add_crc(out, label->checksum);
    file_label_add_crc(out, crc32c_add(0, strbuf_span(out)));
}

static uint64_t label_number(struct cursor *c)
{
    const uint64_t high = cursor_u32be(c);
    return high << 32U | cursor_u32be(c);
}

int file_label_read(struct span bytes, struct file_store_label *ret_label)
{
    struct cursor c = cursor_of(bytes.ptr, bytes.size);
    const uint8_t *magic = cursor_take(&c, sizeof(FILE_STORE_MAGIC) - 1);
    struct file_store_label label = {0};
    CLEANUP(strbuf_done) struct strbuf expected = {0};
    if (bytes.size < FILE_STORE_LABEL_SIZE || !magic ||
        memcmp(magic, FILE_STORE_MAGIC, sizeof(FILE_STORE_MAGIC) - 1) != 0)
        return ERR_CORRUPT;
    label.size = label_number(&c);
    label.created_us = label_number(&c);
    label.origin = label_number(&c);
    const size_t size = cursor_u8(&c);
    const uint8_t *type = cursor_take(&c, size);
    if (!type || size >= FILE_STORE_TYPE_SIZE)
        return ERR_CORRUPT;
    memcpy(label.type, type, size);
    c = cursor_of(bytes.ptr + FILE_STORE_CRC_AT, FILE_STORE_LABEL_SIZE - FILE_STORE_CRC_AT);
    label.has_checksum = cursor_u32be(&c) != 0;
    label.checksum = cursor_u32be(&c);
    file_label_write(&label, &expected);
    if (!span_equal(strbuf_span(&expected), span_first(bytes, FILE_STORE_LABEL_SIZE)))
        return ERR_CORRUPT;
    *ret_label = label;
    return 0;
}
