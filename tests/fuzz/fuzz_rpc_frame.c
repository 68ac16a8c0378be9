/* SPDX-License-Identifier: Apache-2.0 */
/* rpc_frame_parse() on any bytes: never past the end, always forward; and what it yields as
 * a message of ours: what unpacks is valid text and packs again. */
#include <assert.h>

#include "base/util/utf8.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_frame.h"
#include "proto/rpc/rpc_message.h"
#include "proto/rpc/rpc_table.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void fuzz_message(const struct rpc_frame *frame)
{
    struct arena arena = {0};
    ProtobufCMessage *message = NULL;
    if (rpc_message_unpack(&admin__import_users_request__descriptor,
                           span_of(frame->body, frame->body_size), &arena, &message) == 0) {
        const Admin__ImportUsersRequest *list = (const void *)message;
        for (size_t i = 0; i < list->n_rows; i++)
            assert(utf8_is_valid(span_text(list->rows[i]->user)));
        struct strbuf out = {0};
        rpc_message_pack(message, &out);
        strbuf_done(&out);
    }
    arena_done(&arena);
}

/* Cut into pieces, the same frames come out, and the same error. */
static void fuzz_pieces(struct span bytes, size_t piece)
{
    struct cursor in = cursor_of(bytes.ptr, bytes.size);
    struct rpc_frame_reader reader = {0};
    struct rpc_frame whole, frame;
    int rc = 0;
    for (size_t at = 0; at < bytes.size && rc == 0; at += piece) {
        rpc_frame_feed(&reader, span_first(span_from(bytes, at), piece));
        while ((rc = rpc_frame_next(&reader, 4096, &frame)) == 1) {
            assert(rpc_frame_parse(&in, 4096, &whole) == 1);
            assert(span_equal(span_of(whole.body, whole.body_size),
                              span_of(frame.body, frame.body_size)));
        }
    }
    assert(rpc_frame_parse(&in, 4096, &whole) == rc);
    rpc_frame_reader_done(&reader);
}

static void fuzz_words(struct span text)
{
    assert(rpc_call_timeout_parse(text) <= 99999999ULL * 3600000);
    const enum rpc_role role = rpc_table_token_role_parse(text);
    assert(rpc_table_role_parse(text) == (role < RPC_ROLE_VIEWER ? RPC_ROLE_UNSET : role));
    assert(role == RPC_ROLE_UNSET || span_is(text, rpc_table_role_name(role)));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (size > 0)
        fuzz_pieces(span_of(bytes, size), 1 + bytes[size - 1] % 64);
    struct cursor in = cursor_of(bytes, size);
    struct rpc_frame frame;

    while (cursor_left(&in) > 0) {
        const size_t before = cursor_left(&in);
        if (rpc_frame_parse(&in, 4096, &frame) != 1)
            break;
        assert(before - cursor_left(&in) == RPC_FRAME_PREFIX_SIZE + frame.body_size);
        fuzz_message(&frame);
    }
    fuzz_words(span_of(bytes, size));
    return 0;
}
