/* SPDX-License-Identifier: Apache-2.0 */
/* xep0227_import_read() on any file: every command that comes of it can be in the log. */
#include <assert.h>

#include "base/util/arena.h"
#include "node/xmpp/xep0227_import.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct arena arena = {0};
    struct xep0227_import in = {.arena = &arena, .user = "a@d"};
    if (xep0227_import_read(&in, (struct span){(const char *)bytes, size}) == 0)
        for (size_t i = 0; i < in.count; i++) {
            const size_t capacity = store__command__get_packed_size(in.commands[i]);
            uint8_t *packed = arena_zeroed(&arena, capacity);
            assert(store__command__pack(in.commands[i], packed) == capacity);
            Store__Command *again = store__command__unpack(NULL, capacity, packed);
            assert(again && again->body_case == in.commands[i]->body_case);
            store__command__free_unpacked(again, NULL);
        }
    arena_done(&arena);
    return 0;
}
