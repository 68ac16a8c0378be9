/* SPDX-License-Identifier: Apache-2.0 */
/* Our hand-written encoding matches protobuf's byte for byte. test_link_batch.c checks that it
 * does not change. */
#include "tests/support/unit.h"

#include <presenced/link/v1/link.pb-c.h>

#include "base/util/err.h"
#include "cluster/live/live_frame.h"
#include "proto/rpc/rpc_message.h"

static void the_encoding_matches_protobuf(void **state)
{
    static const uint64_t numbers[] = {1, 127, 128, UINT32_MAX, UINT64_MAX};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        const uint64_t n = numbers[i];
        const struct live_frame frame = {.origin = n,
                                         .target = 7,
                                         .epoch = n,
                                         .run = n - 1,
                                         .position = n,
                                         .heard_epoch = n,
                                         .heard_run = n,
                                         .heard_position = n,
                                         .is_lost = i % 2,
                                         .messages = span_of("parcel", i)};
        Link__LiveFrame same = LINK__LIVE_FRAME__INIT;
        same.origin = n;
        same.target = 7;
        same.epoch = same.position = same.heard_epoch = same.heard_run = same.heard_position =
            n;
        same.run = n - 1;
        same.is_lost = i % 2 == 1;
        same.messages = (ProtobufCBinaryData){.data = UNCONST("parcel"), .len = i};
        struct strbuf ours = {0}, theirs = {0};
        struct live_frame read;
        live_frame_format(&frame, &ours);
        rpc_message_pack(&same.base, &theirs);
        assert_true(ours.size <= LIVE_FRAME_HEAD_MAX + i);
        assert_int_equal(live_frame_parse(strbuf_span(&ours), &read), 0);
        assert_true(read.origin == n && read.heard_position == n && read.is_lost == i % 2);
        assert_true(span_equal(read.messages, frame.messages));
        assert_true(span_equal(strbuf_span(&ours), strbuf_span(&theirs)));
        strbuf_done(&ours);
        strbuf_done(&theirs);
    }
}

struct frame_case {
    const char *name;
    const char *bytes;
    size_t size;
    int rc;
};

#define BYTES(s) (s), sizeof(s) - 1
/* The required fields of a frame: origin, target and epoch. */
#define HEAD "\x09\1\0\0\0\0\0\0\0\x11\2\0\0\0\0\0\0\0\x18\1"
static const struct frame_case cases[] = {
    {"only the required fields", BYTES(HEAD), 0},
    {"fields of a later version", BYTES(HEAD "\x58\1\x61\1\2\3\4\5\6\7\x08\x6a\1x\x75\1\2\3\4"),
     0},
    {"nothing", BYTES(""), ERR_PROTOCOL},
    {"no epoch", BYTES("\x09\1\0\0\0\0\0\0\0\x11\2\0\0\0\0\0\0\0"), ERR_PROTOCOL},
    {"no target", BYTES("\x09\1\0\0\0\0\0\0\0\x18\1"), ERR_PROTOCOL},
    {"truncated in a number", BYTES(HEAD "\x20\x80"), ERR_PROTOCOL},
    {"truncated in an id", BYTES(HEAD "\x09\1\0\0"), ERR_PROTOCOL},
    {"truncated in the messages", BYTES(HEAD "\x52\5abcd"), ERR_PROTOCOL},
    {"a huge size", BYTES(HEAD "\x52\xff\xff\xff\xff\xff\xff\xff\xff\xff\1"), ERR_PROTOCOL},
    {"an id of another type", BYTES(HEAD "\x08\1"), ERR_PROTOCOL},
    {"messages of another type", BYTES(HEAD "\x50\1"), ERR_PROTOCOL},
    {"a protobuf group", BYTES(HEAD "\x5b"), ERR_PROTOCOL},
    {"field 0", BYTES(HEAD "\0\1"), ERR_PROTOCOL},
};

static void reading(void **state)
{
    const struct frame_case *c = *state;
    struct live_frame frame;
    assert_int_equal(live_frame_parse(span_of(c->bytes, c->size), &frame), c->rc);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 1];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = reading, .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(the_encoding_matches_protobuf);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
