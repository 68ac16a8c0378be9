/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_scan.h"

#include "base/util/err.h"

/* Size of the tag that text begins with, quotes held; 0 when its end is not there yet. */
static size_t scan_tag_size(struct span text)
{
    for (size_t i = 1; i < text.size; i++) {
        const char byte = text.ptr[i];
        if (byte == '>')
            return i + 1;
        if (byte != '"' && byte != '\'')
            continue;
        const size_t skip = span_index(span_from(text, i + 1), byte);
        i += 1 + skip; /* at the closing quote, or past the end */
    }
    return 0;
}

/* One whole tag at `at`, of `size` bytes. Returns a kind, 0 to go on, or an error. */
static int scan_tag(struct load_scan *scan, struct span tag, size_t at)
{
    if (tag.size < 3 || tag.ptr[1] == '!')
        return ERR_PROTOCOL;
    if (tag.ptr[1] == '?')
        return scan->depth == 0 ? 0 : ERR_PROTOCOL;
    if (tag.ptr[1] == '/') {
        if (scan->depth == 0)
            return ERR_PROTOCOL;
        scan->depth--;
        return scan->depth == 0 ? LOAD_SCAN_CLOSED : scan->depth == 1 ? LOAD_SCAN_STANZA : 0;
    }
    const bool is_empty = tag.ptr[tag.size - 2] == '/';
    if (scan->depth == 1)
        scan->begin = at;
    if (is_empty)
        return scan->depth == 0 ? ERR_PROTOCOL : scan->depth == 1 ? LOAD_SCAN_STANZA : 0;
    if (++scan->depth > LOAD_SCAN_DEPTH_MAX)
        return ERR_TOO_BIG;
    return scan->depth == 1 ? LOAD_SCAN_OPENED : 0;
}

int load_scan_next(struct load_scan *scan, struct span bytes, struct span *ret_found,
                   size_t *ret_used)
{
    for (;;) {
        const struct span left = span_from(bytes, scan->at);
        const size_t skip = span_index(left, '<');
        const struct span tag_on = span_from(left, skip);
        const size_t size = scan_tag_size(tag_on);
        scan->at += skip;
        if (size == 0)
            return bytes.size > LOAD_SCAN_MAX ? ERR_TOO_BIG : 0;
        const size_t at = scan->at;
        const int kind = scan_tag(scan, span_first(tag_on, size), at);
        if (kind < 0)
            return kind;
        scan->at += size;
        if (kind == 0)
            continue;
        const size_t begin = kind == LOAD_SCAN_STANZA ? scan->begin : at;
        *ret_found = span_of(bytes.ptr + begin, scan->at - begin);
        *ret_used = scan->at;
        scan->at = 0;
        return kind;
    }
}

static bool scan_is_name_end(char byte)
{
    return byte == ' ' || byte == '>' || byte == '/' || byte == '\t' || byte == '\n' ||
           byte == '\r';
}

struct span load_scan_name(struct span element)
{
    const struct span rest = span_from(element, 1);
    size_t size = 0;
    while (size < rest.size && !scan_is_name_end(rest.ptr[size]))
        size++;
    return span_first(rest, size);
}

struct span load_scan_attribute(struct span element, const char *name)
{
    const struct span tag = span_first(element, scan_tag_size(element));
    const size_t name_size = strlen(name);
    size_t i = 1 + load_scan_name(tag).size;
    while (i < tag.size) {
        while (i < tag.size && scan_is_name_end(tag.ptr[i]))
            i++;
        const struct span rest = span_from(tag, i);
        const size_t equals = span_index(rest, '=');
        const struct span quoted = span_from(rest, equals + 1);
        if (quoted.size < 2)
            return SPAN_NONE;
        const struct span value = span_from(quoted, 1);
        const size_t value_size = span_index(value, quoted.ptr[0]);
        if (equals == name_size && memcmp(rest.ptr, name, name_size) == 0)
            return span_first(value, value_size);
        i += equals + 1 + 1 + value_size + 1;
    }
    return SPAN_NONE;
}

struct span load_scan_inner(struct span element, const char *name)
{
    const size_t name_size = strlen(name);
    struct span rest = span_from(element, scan_tag_size(element));
    for (;;) {
        rest = span_from(rest, span_index(rest, '<'));
        if (rest.size < name_size + 2)
            return SPAN_NONE;
        if (memcmp(rest.ptr + 1, name, name_size) == 0 &&
            scan_is_name_end(rest.ptr[1 + name_size]))
            return rest;
        const size_t size = scan_tag_size(rest);
        rest = span_from(rest, size ? size : rest.size);
    }
}

struct span load_scan_text(struct span element)
{
    const struct span rest = span_from(element, scan_tag_size(element));
    const size_t size = scan_tag_size(element);
    if (size >= 2 && element.ptr[size - 2] == '/')
        return span_first(rest, 0);
    return span_first(rest, span_index(rest, '<'));
}

int load_scan_number(struct span text, uint32_t *ret_number)
{
    uint64_t number = 0;
    if (text.size == 0)
        return ERR_PROTOCOL;
    for (size_t i = 0; i < text.size; i++) {
        if (text.ptr[i] < '0' || text.ptr[i] > '9')
            return ERR_PROTOCOL;
        number = number * 10 + (uint64_t)(text.ptr[i] - '0');
        if (number > UINT32_MAX)
            return ERR_PROTOCOL;
    }
    *ret_number = (uint32_t)number;
    return 0;
}
