/* SPDX-License-Identifier: Apache-2.0 */
/* The records of the log database on any bytes, key (12 bytes) and value: what is accepted
 * formats to the same bytes. The checksum would stop nearly all inputs, so it is made right
 * where a byte asks for it. The stored list of generations gets the same bytes. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>

#include "replication/log/crc32c.h"
#include "replication/log/log_record.h"
#include "replication/raft/generations.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void seal(char *value, size_t size, struct span key, size_t at)
{
    if (size < at + 4)
        return;
    uint32_t crc = crc32c_add(crc32c_add(0, key), span_of(value, at));
    crc = crc32c_add(crc, span_of(value + at + 4, size - at - 4));
    for (int i = 0; i < 4; i++)
        value[at + (size_t)i] = (char)(crc >> (24 - 8 * i) & 0xff);
}

static void check_generations(struct span in)
{
    struct generations list = {0};
    struct strbuf back = {0};
    if (generations_parse(&list, in) == 0) {
        generations_format(&list, &back);
        assert(span_equal(strbuf_span(&back), in));
        (void)generations_last_shared(&list, in.size, &list, 1);
    }
    generations_done(&list);
    strbuf_done(&back);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    check_generations(span_of(bytes, size));
    static const size_t crc_at[] = {9, 16, 40, 9, 8};
    if (size < LOG_RECORD_KEY_SIZE + 1)
        return 0;
    const struct span key = span_of(bytes, LOG_RECORD_KEY_SIZE);
    const unsigned kind = (bytes[LOG_RECORD_KEY_SIZE] & 3) + (bytes[LOG_RECORD_KEY_SIZE] >> 7);
    const size_t value_size = size - LOG_RECORD_KEY_SIZE - 1;
    char *value = malloc(value_size + 1);
    assert(value);
    for (size_t i = 0; i < value_size; i++)
        value[i] = (char)bytes[LOG_RECORD_KEY_SIZE + 1 + i];
    if (bytes[LOG_RECORD_KEY_SIZE] & 4)
        seal(value, value_size, key, crc_at[kind]);

    struct strbuf back = {0};
    const struct span in = span_of(value, value_size);
    struct log_record record;
    struct log_record_vote vote;
    struct log_record_snapshot snapshot;
    struct log_record_identity identity;
    uint64_t index = 0;
    (void)log_record_parse_key(in, 0);
    if (kind == 0 && log_record_parse(in, key, &record) == 0)
        log_record_format(&back, key, &record);
    else if (kind == 1 && log_record_parse_vote(in, key, &vote) == 0)
        log_record_format_vote(&back, key, &vote);
    else if (kind == 2 && log_record_parse_snapshot(in, key, &snapshot) == 0)
        log_record_format_snapshot(&back, key, &snapshot);
    else if (kind == 3 && log_record_parse_identity(in, key, &identity) == 0)
        log_record_format_identity(&back, key, &identity);
    else if (kind == 4 && log_record_parse_place(in, key, &index) == 0)
        log_record_format_place(&back, key, index);
    assert(back.size == 0 || span_equal(strbuf_span(&back), in));
    strbuf_done(&back);
    free(value);
    return 0;
}
