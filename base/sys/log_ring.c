/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/log_ring.h"

#include <pthread.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"

struct ring_header {
    uint64_t wall_us;
    uint32_t level, size; /* size: of the text that follows, with its NUL */
};

/* Positions count all bytes ever written; the index is the position modulo the size. */
static struct {
    uint64_t first, end;
    char bytes[LOG_RING_SIZE];
} ring;
static pthread_mutex_t ring_lock = PTHREAD_MUTEX_INITIALIZER;

static size_t ring_until_wrap(uint64_t position, size_t size)
{
    const size_t capacity = LOG_RING_SIZE - position % LOG_RING_SIZE;
    return MIN(size, capacity);
}

static void ring_read(uint64_t position, void *out, size_t size)
{
    const size_t head = ring_until_wrap(position, size);
    memcpy(out, ring.bytes + position % LOG_RING_SIZE, head);
    memcpy((char *)out + head, ring.bytes, size - head);
}

static void ring_append(const void *in, size_t size)
{
    const size_t head = ring_until_wrap(ring.end, size);
    memcpy(ring.bytes + ring.end % LOG_RING_SIZE, in, head);
    memcpy(ring.bytes, (const char *)in + head, size - head);
    ring.end += size;
}

void log_ring_add(uint64_t wall_us, enum log_level level, struct span text)
{
    size_t size = MIN(text.size, LOG_RING_LINE_MAX);
    while (size > 0 && size < text.size && (text.ptr[size] & 0xc0) == 0x80)
        size--; /* not within a character */
    const struct ring_header header = {
        .wall_us = wall_us, .level = level, .size = (uint32_t)size + 1};

    (void)pthread_mutex_lock(&ring_lock);
    while (ring.end - ring.first + sizeof(header) + header.size > LOG_RING_SIZE) {
        struct ring_header oldest;
        ring_read(ring.first, &oldest, sizeof(oldest));
        ring.first += sizeof(oldest) + oldest.size;
    }
    ring_append(&header, sizeof(header));
    ring_append(text.ptr, size);
    ring_append("", 1);
    (void)pthread_mutex_unlock(&ring_lock);
}

void log_ring_walk(void (*each)(const struct log_ring_line *line, void *arg), void *arg)
{
    CLEANUP(mem_release) char *copy = mem_resized(NULL, 1, LOG_RING_SIZE);
    struct ring_header header;

    (void)pthread_mutex_lock(&ring_lock);
    const size_t size = ring.end - ring.first;
    ring_read(ring.first, copy, size);
    (void)pthread_mutex_unlock(&ring_lock);

    for (size_t at = 0; at < size; at += sizeof(header) + header.size) {
        memcpy(&header, copy + at, sizeof(header));
        each(&(struct log_ring_line){.wall_us = header.wall_us,
                                     .level = (enum log_level)header.level,
                                     .text = copy + at + sizeof(header)},
             arg);
    }
}
