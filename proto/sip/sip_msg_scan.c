/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_msg_scan.h"

#include <strings.h>

#include "base/util/err.h"
#include "base/util/utf8.h"
#include "proto/sip/sip_text.h"

enum { SCAN_TYPED = 1, SCAN_SINGLE = 2 };
enum { SCAN_VIA, SCAN_CONTENT_LENGTH };

#define SCAN_FIELD(name, compact, flags) {{name, sizeof(name) - 1}, compact, flags}

static const struct scan_field {
    struct span name;
    char compact;
    unsigned flags;
} scan_fields[] = {
    [SCAN_VIA] = SCAN_FIELD("Via", 'v', SCAN_TYPED),
    [SCAN_CONTENT_LENGTH] = SCAN_FIELD("Content-Length", 'l', SCAN_SINGLE),
    SCAN_FIELD("From", 'f', SCAN_TYPED | SCAN_SINGLE),
    SCAN_FIELD("To", 't', SCAN_TYPED | SCAN_SINGLE),
    SCAN_FIELD("Call-ID", 'i', SCAN_TYPED | SCAN_SINGLE),
    SCAN_FIELD("CSeq", 0, SCAN_TYPED | SCAN_SINGLE),
    SCAN_FIELD("Contact", 'm', SCAN_TYPED),
    SCAN_FIELD("Max-Forwards", 0, SCAN_TYPED | SCAN_SINGLE),
    SCAN_FIELD("Event", 'o', SCAN_TYPED | SCAN_SINGLE),
    SCAN_FIELD("Expires", 0, SCAN_SINGLE),
    SCAN_FIELD("Content-Type", 'c', SCAN_TYPED | SCAN_SINGLE),
    SCAN_FIELD("SIP-If-Match", 0, SCAN_SINGLE),
    SCAN_FIELD("SIP-ETag", 0, SCAN_SINGLE),
    SCAN_FIELD("Suppress-If-Match", 0, SCAN_SINGLE),
    SCAN_FIELD("Subscription-State", 0, SCAN_SINGLE),
    SCAN_FIELD("Route", 0, SCAN_TYPED),
    SCAN_FIELD("Record-Route", 0, SCAN_TYPED),
    SCAN_FIELD("Path", 0, SCAN_TYPED),
    SCAN_FIELD("Content-Encoding", 'e', 0),
    SCAN_FIELD("Supported", 'k', 0),
    SCAN_FIELD("Subject", 's', 0),
    SCAN_FIELD("Allow-Events", 'u', 0),
};
enum { SCAN_FIELDS = COUNT_OF(scan_fields) };

struct scan_state {
    struct sip_msg_scan *scan;
    char *text;    /* the whole message */
    uint32_t seen; /* bits by index of scan_fields */
    size_t comma_count;
    struct span content_length;
};

static bool scan_fail(struct sip_msg_scan *scan, unsigned status, const char *reason)
{
    if (!scan->fault) {
        scan->fault = status;
        scan->fault_reason = reason;
    }
    return false;
}

static bool scan_is_field(struct span name, const struct scan_field *field)
{
    if (name.size == 1)
        return field->compact && (name.ptr[0] | 0x20) == field->compact;
    return name.size == field->name.size &&
           strncasecmp(name.ptr, field->name.ptr, name.size) == 0;
}

/* The size of the next line with its continuation lines and its LF. */
static size_t scan_line_size(struct span text)
{
    size_t size = span_index(text, '\n') + 1;
    while (size > 2 && size < text.size && (text.ptr[size] == ' ' || text.ptr[size] == '\t'))
        size += span_index(span_from(text, size), '\n') + 1;
    return MIN(size, text.size);
}

/* Turns the line ends of a line into spaces. */
static struct span scan_unfold(struct sip_msg_scan *scan, char *line, size_t size)
{
    for (char *end = line; (end = memchr(end, '\n', size - (size_t)(end - line)));) {
        if (end > line && end[-1] == '\r')
            end[-1] = ' ';
        else
            scan_fail(scan, 400, "A line ends without CR");
        *end = ' ';
    }
    return sip_text_trim(span_of(line, size));
}

/* Phones send display names and product names in legacy character sets. Nothing reads those,
 * so their bytes that are not UTF-8 become '_'. */
static void scan_repair_names(char *text, struct span line)
{
    const struct span name = sip_text_trim(span_first(line, span_index(line, ':')));
    const bool is_label = sip_text_is(name, "User-Agent") || sip_text_is(name, "Server") ||
                          sip_text_is(name, "Organization");
    struct span rest = is_label ? line : span_first(line, span_index(line, '<'));
    if (!is_label && rest.size == line.size)
        return;
    for (rest = span_from(rest, name.size); rest.size > 0;) {
        uint32_t character = 0;
        const size_t size = utf8_char_size(rest, &character);
        if (size == 0)
            text[rest.ptr - text] = '_';
        rest = span_from(rest, size ? size : 1);
    }
}

static bool scan_check_bytes(struct scan_state *state, struct span line)
{
    unsigned controls = 0, bits = 0, commas = 0;
    if (line.size > SIP_MSG_HEADER_MAX)
        return scan_fail(state->scan, 400, "A line is longer than 8192 bytes");
    for (size_t i = 0; i < line.size; i++) {
        const uint8_t c = (uint8_t)line.ptr[i];
        controls |= (unsigned)((c < ' ') & (c != '\t')) | (unsigned)(c == 0x7f);
        commas += c == ',';
        bits |= c;
    }
    state->comma_count += commas;
    if (controls)
        return scan_fail(state->scan, 400, "A header field has a control character");
    if (bits >= 0x80 && line.ptr != state->scan->start_line.ptr)
        scan_repair_names(state->text, line);
    if (bits >= 0x80 && !utf8_is_valid(line))
        return scan_fail(state->scan, 400, "A header field is not UTF-8");
    if (commas > SIP_MSG_COMMAS_MAX || state->comma_count > SIP_MSG_ALL_COMMAS_MAX)
        return scan_fail(state->scan, 400, "A header field has too many list items");
    return true;
}

static bool scan_add_header(struct scan_state *state, struct span line)
{
    struct sip_msg_scan *scan = state->scan;
    const size_t colon = span_index(line, ':');
    struct sip_msg_header header = {sip_text_trim(span_first(line, colon)),
                                    sip_text_trim(span_from(line, colon + 1))};
    if (scan->header_count == SIP_MSG_HEADERS_MAX)
        return scan_fail(scan, 400, "More than 128 header fields");
    if (!scan_check_bytes(state, line))
        return false;
    unsigned index = 0;
    while (index < SCAN_FIELDS && !scan_is_field(header.name, &scan_fields[index]))
        index++;
    if (colon == line.size || (index == SCAN_FIELDS && !sip_text_is_token(header.name)))
        return scan_fail(scan, 400, "A header line has no valid name");
    const unsigned flags = index < SCAN_FIELDS ? scan_fields[index].flags : 0;
    if ((flags & SCAN_SINGLE) && (state->seen & 1U << index))
        return scan_fail(scan, 400, "A header field that may appear once is repeated");
    if (flags && header.value.size == 0)
        return scan_fail(scan, 400, "A header field that needs a value is empty");
    if (index < SCAN_FIELDS)
        header.name = scan_fields[index].name;
    if (index == SCAN_CONTENT_LENGTH)
        state->content_length = header.value;
    state->seen |= 1U << index;
    scan->is_typed[scan->header_count] = flags & SCAN_TYPED;
    scan->headers[scan->header_count++] = header;
    return true;
}

static int scan_length(struct span digits)
{
    for (size_t i = 0; i < digits.size; i++)
        if (digits.ptr[i] < '0' || digits.ptr[i] > '9')
            return ERR_PROTOCOL;
    return digits.size ? (int)sip_text_seconds(digits, 0) : ERR_PROTOCOL;
}

static void scan_body(const struct scan_state *state, struct span rest)
{
    const int length =
        state->content_length.ptr ? scan_length(state->content_length) : (int)rest.size;
    if (length < 0)
        scan_fail(state->scan, 400, "Content-Length is not a number");
    else if ((size_t)length > rest.size)
        scan_fail(state->scan, 400, "The body is shorter than Content-Length");
    else
        state->scan->body = span_first(rest, (size_t)length);
}

void sip_msg_scan_run(char *text, size_t size, struct sip_msg_scan *ret_scan)
{
    struct scan_state state = {.scan = ret_scan, .text = text};
    size_t at = 0;
    ret_scan->start_line = ret_scan->body = SPAN("");
    ret_scan->header_count = ret_scan->fault = 0;
    ret_scan->fault_reason = NULL;
    while (at + 1 < size && text[at] == '\r' && text[at + 1] == '\n')
        at += 2;
    bool has_end = false;
    for (bool is_first = true; at < size && !has_end; is_first = false) {
        const size_t line_size = scan_line_size(span_of(text + at, size - at));
        const bool is_whole = text[at + line_size - 1] == '\n';
        const struct span line = scan_unfold(ret_scan, text + at, line_size);
        at += line_size;
        has_end = is_whole && line_size <= 2 && line.size == 0;
        if (is_first) {
            ret_scan->start_line = line;
            scan_check_bytes(&state, line);
        } else if (is_whole && !has_end) {
            scan_add_header(&state, line);
        }
    }
    ret_scan->has_via = state.seen & 1U << SCAN_VIA;
    if (has_end)
        scan_body(&state, span_of(text + at, size - at));
    else
        scan_fail(ret_scan, 400, "The header section has no end");
}

static struct span scan_strip(struct span text)
{
    while (text.size > 0 && (uint8_t)text.ptr[0] <= ' ')
        text = span_from(text, 1);
    while (text.size > 0 && (uint8_t)text.ptr[text.size - 1] <= ' ')
        text.size--;
    return text;
}

int sip_msg_scan_content_length(struct span head)
{
    int length = ERR_NOT_FOUND;
    while (head.size > 0) {
        const struct span line = span_first(head, scan_line_size(head));
        const size_t colon = span_index(line, ':');
        head = span_from(head, line.size);
        if (!scan_is_field(scan_strip(span_first(line, colon)),
                           &scan_fields[SCAN_CONTENT_LENGTH]))
            continue;
        if (length != ERR_NOT_FOUND)
            return ERR_PROTOCOL;
        length = scan_length(scan_strip(span_from(line, colon + 1)));
    }
    return length;
}
