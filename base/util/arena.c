/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/arena.h"

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"

enum { ARENA_BLOCK_SIZE = 2048 }; /* most stanzas fit in one block */

struct arena_block {
    struct arena_block *next;
    size_t capacity;
    size_t used;
    alignas(max_align_t) unsigned char bytes[];
};

static struct arena_block *block_new(size_t capacity, struct arena_block *next)
{
    struct arena_block *block = mem_resized(NULL, sizeof(*block) + capacity, 1);
    *block = (struct arena_block){.next = next, .capacity = capacity};
    return block;
}

void arena_done(struct arena *a)
{
    while (a->blocks) {
        struct arena_block *next = a->blocks->next;
        free(a->blocks);
        a->blocks = next;
    }
    a->size = 0;
}

void arena_wipe(struct arena *a)
{
    for (struct arena_block *block = a->blocks; block; block = block->next)
        explicit_bzero(block->bytes, block->used);
    arena_done(a);
}

void arena_reset(struct arena *a)
{
    while (a->blocks && (a->blocks->next || a->blocks->capacity > ARENA_BLOCK_SIZE)) {
        struct arena_block *next = a->blocks->next;
        free(a->blocks);
        a->blocks = next;
    }
    if (a->blocks)
        a->blocks->used = 0;
    a->size = 0;
}

void *arena_zeroed(struct arena *a, size_t size)
{
    const size_t grain = alignof(max_align_t);
    const size_t capacity = (size + grain - 1) / grain * grain;

    if (!a->blocks || a->blocks->capacity - a->blocks->used < capacity)
        a->blocks = block_new(MAX(capacity, ARENA_BLOCK_SIZE), a->blocks);

    void *memory = a->blocks->bytes + a->blocks->used;
    a->blocks->used += capacity;
    a->size += capacity;
    memset(memory, 0, size);
    return memory;
}

struct span arena_copy(struct arena *a, struct span bytes)
{
    if (span_is_none(bytes))
        return SPAN_NONE;
    char *copy = arena_zeroed(a, bytes.size + 1);
    if (bytes.size)
        memcpy(copy, bytes.ptr, bytes.size);
    return span_of(copy, bytes.size);
}

char *arena_text(struct arena *a, struct span text)
{
    return UNCONST(arena_copy(a, text).ptr);
}

void *arena_on_allocate(void *arena, size_t size)
{
    return arena_zeroed(arena, size);
}

void arena_on_free(void *arena, void *pointer)
{
    (void)arena, (void)pointer; /* freed with the arena */
}

char *arena_vprintf(struct arena *a, const char *format, va_list args)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    strbuf_vprintf(&text, format, args);
    return UNCONST(arena_copy(a, strbuf_span(&text)).ptr);
}

char *arena_printf(struct arena *a, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    char *text = arena_vprintf(a, format, args);
    va_end(args);
    return text;
}
