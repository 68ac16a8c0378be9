/* SPDX-License-Identifier: Apache-2.0 */
/* Our hand-written encoding matches protobuf's byte for byte, and does not change. */
#include "tests/support/unit.h"

#include <presenced/link/v1/link.pb-c.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/link_batch.h"
#include "cluster/live/live_frame.h"
#include "proto/rpc/rpc_message.h"

static void protobuf_reads_what_we_write(void **state)
{
    static const size_t sizes[] = {0, 1, 127, 128, 16383, 16384, 70000};
    (void)state;
    char *bytes = mem_zeroed(1, 70000);
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        struct strbuf batch = {0}, again = {0};
        link_batch_add(&batch, LINK_BATCH_STORE, span_of(bytes, sizes[i]));
        link_batch_add(&batch, LINK_BATCH_LIVE, SPAN("live"));
        Link__Batch *read = link__batch__unpack(NULL, batch.size, (const uint8_t *)batch.data);
        assert_non_null(read);
        assert_int_equal(read->n_store, 1);
        assert_int_equal(read->store[0].len, sizes[i]);
        assert_int_equal(read->n_live, 1);
        rpc_message_pack(&read->base, &again);
        assert_true(span_equal(strbuf_span(&batch), strbuf_span(&again)));
        link__batch__free_unpacked(read, NULL);
        strbuf_done(&batch);
        strbuf_done(&again);
    }
    free(bytes);
}

struct batch_case {
    const char *name;
    const char *bytes;
    size_t size;
    int messages; /* the number expected, or a negative error */
};

#define BYTES(s) (s), sizeof(s) - 1
static const struct batch_case cases[] = {
    {"nothing", BYTES(""), 0},
    {"two on one channel", BYTES("\x0a\1a\x0a\0"), 2},
    {"one on each channel", BYTES("\x0a\1a\x12\2bc"), 2},
    {"one on the stream channel", BYTES("\x1a\1a"), 1},
    {"a channel of a later version", BYTES("\x7a\1x\x82\1\1x\x0a\1a"), 1},
    {"truncated in the message", BYTES("\x0a\2a"), ERR_PROTOCOL},
    {"truncated in the size", BYTES("\x0a\x80"), ERR_PROTOCOL},
    {"no size", BYTES("\x0a"), ERR_PROTOCOL},
    {"a varint field", BYTES("\x08\1"), ERR_PROTOCOL},
    {"field 0", BYTES("\2\0"), ERR_PROTOCOL},
    {"a huge size", BYTES("\x0a\xff\xff\xff\xff\xff\xff\xff\x01"), ERR_PROTOCOL},
};

static void reading(void **state)
{
    const struct batch_case *c = *state;
    struct cursor in = cursor_of(c->bytes, c->size);
    enum link_batch_channel channel;
    struct span message;
    int count = 0, rc;
    while ((rc = link_batch_next(&in, &channel, &message)) == 1)
        count++;
    assert_int_equal(rc < 0 ? rc : count, c->messages);
}

/* The wire format must stay compatible. PRESENCED_GOLDEN=1 rewrites the golden file; use it
 * only for an intended change. */
static void the_wire_format_is_stable(void **state)
{
    static uint8_t cluster[16] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
    (void)state;
    Link__Hello hello = LINK__HELLO__INIT;
    hello.cluster_id = (ProtobufCBinaryData){.data = cluster, .len = sizeof(cluster)};
    hello.node_id = 0x0102030405060708;
    hello.epoch = 9;
    hello.version_min = 1;
    hello.version_max = 2;
    hello.product = UNCONST("presenced 0.1.0");
    Link__Welcome welcome = LINK__WELCOME__INIT;
    welcome.version = 1;
    welcome.epoch = 7;
    welcome.product = hello.product;
    const struct live_frame frame = {.origin = 0x0102030405060708,
                                     .target = 2,
                                     .epoch = 9,
                                     .run = 3,
                                     .position = 70000,
                                     .heard_epoch = 7,
                                     .heard_run = 1,
                                     .heard_position = 300,
                                     .is_lost = true,
                                     .messages = SPAN("\x12\x08presence")};
    struct strbuf forms[5] = {{0}}, text = {0};
    rpc_message_pack(&hello.base, &forms[0]);
    rpc_message_pack(&welcome.base, &forms[1]);
    link_batch_add(&forms[2], LINK_BATCH_STORE, SPAN("append"));
    link_batch_add(&forms[2], LINK_BATCH_LIVE, SPAN("presence"));
    live_frame_format(&frame, &forms[3]);
    link_batch_add(&forms[4], LINK_BATCH_STREAM, strbuf_span(&forms[3]));
    for (size_t i = 0; i < COUNT_OF(forms); i++) {
        for (size_t at = 0; at < forms[i].size; at++)
            strbuf_printf(&text, "%02x", (uint8_t)forms[i].data[at]);
        strbuf_add_byte(&text, '\n');
        strbuf_done(&forms[i]);
    }
    const bool is_writing = getenv("PRESENCED_GOLDEN") != NULL;
    FILE *file = fopen(GOLDEN_DIR "/link.hex", is_writing ? "w" : "r");
    assert_non_null(file);
    char want[1024] = "";
    if (is_writing)
        assert_int_equal(fwrite(text.data, 1, text.size, file), text.size);
    else
        assert_true(fread(want, 1, sizeof(want) - 1, file) > 0);
    (void)fclose(file);
    if (!is_writing)
        assert_string_equal(text.data, want);
    strbuf_done(&text);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 2];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = reading, .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(protobuf_reads_what_we_write);
    rows[COUNT_OF(cases) + 1] = (struct CMUnitTest)cmocka_unit_test(the_wire_format_is_stable);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
