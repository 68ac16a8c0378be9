/* SPDX-License-Identifier: Apache-2.0 */
/* raft_rpc_parse() on any bytes: an accepted message is encoded again, and parsing and encoding
 * that result gives the same bytes. */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "replication/raft/raft_rpc.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* Whether the bytes contain the magic number of a Zstandard frame (RFC 8878, 3.1.1), or that of
 * an earlier version of the format. */
static bool fuzz_may_be_compressed(const uint8_t *bytes, size_t size)
{
    return memmem(bytes, size, "\xb5\x2f\xfd", 3) != NULL;
}

static bool fuzz_is_same(const struct raft_rpc *m, const struct raft_rpc *again)
{
    return m->kind == again->kind &&
           (m->kind != RAFT_RPC_CONSENSUS || m->consensus.type == again->consensus.type);
}

/* Numbers may have come in a longer form, never in a shorter. */
static void fuzz_check_size(size_t written, const uint8_t *bytes, size_t size)
{
    assert(written <= size || fuzz_may_be_compressed(bytes, size));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct arena arena = {0};
    struct strbuf first = {0}, second = {0};
    struct raft_rpc m, again;

    if (raft_rpc_parse(span_of(bytes, size), &arena, &m) == 0) {
        raft_rpc_format(&m, &first);
        fuzz_check_size(first.size, bytes, size);
        assert(raft_rpc_parse(strbuf_span(&first), &arena, &again) == 0);
        assert(fuzz_is_same(&m, &again));
        raft_rpc_format(&again, &second);
        assert(span_equal(strbuf_span(&first), strbuf_span(&second)));
    }
    strbuf_done(&first);
    strbuf_done(&second);
    arena_done(&arena);
    return 0;
}
