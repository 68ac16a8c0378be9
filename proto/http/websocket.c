/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/websocket.h"

#include <openssl/evp.h>
#include <strings.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/utf8.h"

enum websocket_opcode {
    OPCODE_MORE = 0,
    OPCODE_TEXT = 1,
    OPCODE_BINARY = 2,
    OPCODE_CONTROL = 8, /* this and higher opcodes are control frames */
    OPCODE_CLOSE = 8,
    OPCODE_PING = 9,
    OPCODE_PONG = 10,
};

enum { WEBSOCKET_KEY_SIZE = 16 };

void websocket_done(struct websocket *w)
{
    strbuf_done(&w->input);
    strbuf_done(&w->message);
}

void websocket_feed(struct websocket *w, struct span bytes)
{
    if (w->is_over)
        return;
    strbuf_consume(&w->input, w->taken);
    w->taken = 0;
    strbuf_add(&w->input, bytes);
}

/* ---- Reading -------------------------------------------------------------------------- */

static int websocket_fail(struct websocket *w, enum websocket_code code, const char *why,
                          struct websocket_event *ret_event)
{
    *ret_event = (struct websocket_event){.kind = WEBSOCKET_FAILED, .code = code, .why = why};
    w->is_over = true;
    return 1;
}

/* A frame header (RFC 6455, 5.2). */
struct websocket_head {
    uint64_t size;
    unsigned opcode;
    bool is_last;
    bool has_mask;
    bool has_reserved;
    bool is_long_winded; /* the length is not minimally encoded */
};

static uint64_t head_number(struct cursor *c, unsigned size)
{
    uint64_t number = 0;
    for (unsigned i = 0; i < size; i++)
        number = number << 8 | cursor_u8(c);
    return number;
}

/* Returns false when more bytes are needed. */
static bool head_read(struct cursor *in, struct websocket_head *ret_head, uint8_t mask[4])
{
    struct cursor c = *in;
    const uint8_t first = cursor_u8(&c);
    const uint8_t second = cursor_u8(&c);
    struct websocket_head head = {.opcode = first & 0x0fU,
                                  .is_last = first & 0x80U,
                                  .has_reserved = first & 0x70U,
                                  .has_mask = second & 0x80U,
                                  .size = second & 0x7fU};
    if (head.size == 126) {
        head.size = head_number(&c, 2);
        head.is_long_winded = head.size < 126;
    } else if (head.size == 127) {
        head.size = head_number(&c, 8);
        head.is_long_winded = head.size <= UINT16_MAX;
    }
    const uint8_t *bytes = head.has_mask ? cursor_take(&c, 4) : NULL;
    if (c.is_short)
        return false;
    if (bytes)
        memcpy(mask, bytes, 4);
    *ret_head = head;
    *in = c;
    return true;
}

/* Validates a frame header. Returns NULL or an error text. */
static const char *head_fault(const struct websocket *w, const struct websocket_head *head)
{
    const bool is_control = head->opcode >= OPCODE_CONTROL;
    if (!head->has_mask)
        return "an unmasked frame";
    if (head->has_reserved)
        return "a reserved bit is set";
    if (head->is_long_winded)
        return "a non-minimal length encoding";
    if ((head->opcode > OPCODE_BINARY && !is_control) || head->opcode > OPCODE_PONG)
        return "a reserved opcode";
    if (is_control && (!head->is_last || head->size > WEBSOCKET_CONTROL_MAX))
        return "a control frame that is too long or fragmented";
    if (!is_control && (head->opcode == OPCODE_MORE) != w->is_in_message)
        return "an unexpected fragment";
    return NULL;
}

static void unmask(struct websocket *w, struct span bytes, char *to)
{
    const size_t at = w->mask_at;
    for (size_t i = 0; i < bytes.size; i++)
        to[i] = (char)((uint8_t)bytes.ptr[i] ^ w->mask[(at + i) & 3U]);
    w->mask_at = (at + bytes.size) & 3U;
}

/* Reads a whole control frame. Returns 1, or 0 if more bytes are needed. */
static int websocket_control(struct websocket *w, struct cursor *in,
                             const struct websocket_head *head,
                             struct websocket_event *ret_event)
{
    const size_t size = (size_t)head->size;
    const uint8_t *bytes = cursor_take(in, size);
    if (!bytes)
        return 0;
    w->mask_at = 0;
    unmask(w, span_of(bytes, size), w->control);
    const struct span payload = span_of(w->control, size);
    *ret_event = (struct websocket_event){.kind = WEBSOCKET_PING, .payload = payload};
    if (head->opcode == OPCODE_PONG)
        ret_event->kind = WEBSOCKET_PONG;
    if (head->opcode != OPCODE_CLOSE)
        return 1;
    w->is_over = true;
    ret_event->kind = WEBSOCKET_CLOSE;
    ret_event->code = WEBSOCKET_NORMAL;
    if (payload.size == 1 || !utf8_is_valid(span_from(payload, 2)))
        ret_event->code = WEBSOCKET_PROTOCOL_ERROR;
    return 1;
}

/* Reads the next frame header, and the payload too for a control frame. Returns 1 and an event,
 * 0 if more bytes are needed, or -1 if a data frame has begun. */
static int websocket_begin(struct websocket *w, struct websocket_event *ret_event)
{
    const struct span rest = span_from(strbuf_span(&w->input), w->taken);
    struct cursor in = cursor_of(rest.ptr, rest.size);
    struct websocket_head head;
    uint8_t mask[4] = {0};
    if (!head_read(&in, &head, mask))
        return 0;
    const char *fault = head_fault(w, &head);
    if (fault)
        return websocket_fail(w, WEBSOCKET_PROTOCOL_ERROR, fault, ret_event);
    if (head.opcode == OPCODE_BINARY && !w->accepts_binary)
        return websocket_fail(w, WEBSOCKET_UNSUPPORTED, "binary data", ret_event);
    if (head.opcode < OPCODE_CONTROL &&
        (w->message.size > w->message_max || head.size > w->message_max - w->message.size))
        return websocket_fail(w, WEBSOCKET_TOO_BIG, "a message is too long", ret_event);

    memcpy(w->mask, mask, sizeof(mask));
    const int rc =
        head.opcode < OPCODE_CONTROL ? -1 : websocket_control(w, &in, &head, ret_event);
    if (rc == 0)
        return 0;
    w->taken += rest.size - cursor_left(&in);
    if (rc < 0) {
        if (head.opcode != OPCODE_MORE)
            w->is_binary = head.opcode == OPCODE_BINARY;
        w->is_in_piece = true;
        w->is_last_piece = head.is_last;
        w->left = head.size;
        w->mask_at = 0;
    }
    return rc;
}

/* Appends the data frame's available payload to the message. Returns whether the frame is
 * complete. */
static bool websocket_collect(struct websocket *w)
{
    const struct span rest = span_from(strbuf_span(&w->input), w->taken);
    const struct span bytes = rest.size > w->left ? span_first(rest, (size_t)w->left) : rest;
    if (bytes.size) {
        unmask(w, bytes, strbuf_reserve(&w->message, bytes.size));
        w->message.size += bytes.size;
        w->message.data[w->message.size] = '\0';
        w->taken += bytes.size;
        w->left -= bytes.size;
    }
    w->is_in_piece = w->left > 0;
    return !w->is_in_piece;
}

static int websocket_message(struct websocket *w, struct websocket_event *ret_event)
{
    const struct span text = strbuf_span(&w->message);
    w->is_message_out = true;
    if (!w->is_binary && !utf8_is_valid(text))
        return websocket_fail(w, WEBSOCKET_BAD_DATA, "text that is not UTF-8", ret_event);
    *ret_event = (struct websocket_event){
        .kind = w->is_binary ? WEBSOCKET_BINARY : WEBSOCKET_TEXT, .payload = text};
    return 1;
}

int websocket_next(struct websocket *w, struct websocket_event *ret_event)
{
    if (w->is_message_out) {
        strbuf_done(&w->message);
        w->is_message_out = false;
    }
    int rc = w->is_over ? 0 : -1;
    while (rc < 0) {
        if (!w->is_in_piece) {
            rc = websocket_begin(w, ret_event);
        } else if (!websocket_collect(w)) {
            rc = 0;
        } else {
            w->is_in_message = !w->is_last_piece;
            rc = w->is_last_piece ? websocket_message(w, ret_event) : -1;
        }
    }
    if (w->taken == w->input.size || w->is_over) {
        strbuf_done(&w->input);
        w->taken = 0;
    }
    return rc;
}

/* ---- Writing -------------------------------------------------------------------------- */

static void websocket_frame(struct strbuf *out, enum websocket_opcode opcode,
                            struct span payload)
{
    strbuf_add_byte(out, (char)(0x80U | opcode));
    if (payload.size < 126) {
        strbuf_add_byte(out, (char)payload.size);
    } else if (payload.size <= UINT16_MAX) {
        strbuf_add_byte(out, 126);
        strbuf_add_byte(out, (char)(payload.size >> 8));
        strbuf_add_byte(out, (char)(payload.size & 0xffU));
    } else {
        strbuf_add_byte(out, 127);
        strbuf_add_u64be(out, payload.size);
    }
    strbuf_add(out, payload);
}

void websocket_text(struct strbuf *out, struct span message)
{
    websocket_frame(out, OPCODE_TEXT, message);
}

void websocket_binary(struct strbuf *out, struct span message)
{
    websocket_frame(out, OPCODE_BINARY, message);
}

void websocket_pong(struct strbuf *out, struct span payload)
{
    websocket_frame(out, OPCODE_PONG, payload);
}

void websocket_close(struct strbuf *out, enum websocket_code code)
{
    const char bytes[2] = {(char)((unsigned)code >> 8), (char)((unsigned)code & 0xffU)};
    websocket_frame(out, OPCODE_CLOSE, span_of(bytes, sizeof(bytes)));
}

/* ---- Opening handshake ------------------------------------------------------------------- */

/* Whether a header field of this name has the token in its list (RFC 9110, 5.6.1). */
static bool handshake_has(const struct http_msg *m, const char *name, const char *word)
{
    for (size_t i = 0; i < m->field_count; i++) {
        struct span rest = m->fields[i].value;
        if (!span_is(m->fields[i].name, name))
            continue;
        while (rest.size > 0) {
            struct span item = span_first(rest, span_index(rest, ','));
            rest = span_from(rest, item.size + 1);
            while (item.size > 0 && (item.ptr[0] == ' ' || item.ptr[0] == '\t'))
                item = span_from(item, 1);
            while (item.size > 0 && strchr(" \t", item.ptr[item.size - 1]))
                item.size--;
            if (item.size == strlen(word) && strncasecmp(item.ptr, word, item.size) == 0)
                return true;
        }
    }
    return false;
}

int websocket_handshake(const struct http_msg *request, const char *protocol,
                        struct strbuf *ret_accept)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const struct span text = http_msg_find(request, "sec-websocket-key");
    uint8_t digest[EVP_MAX_MD_SIZE];
    unsigned digest_size = 0;

    if (!span_is(request->method, "GET"))
        return 405;
    if (!handshake_has(request, "upgrade", "websocket") ||
        !handshake_has(request, "connection", "upgrade") ||
        !span_is(http_msg_find(request, "sec-websocket-version"), "13"))
        return 426;
    if (http_msg_count(request, "sec-websocket-key") != 1 || request->body.size > 0 ||
        base64_decode(&key, text) < 0 || key.size != WEBSOCKET_KEY_SIZE ||
        !handshake_has(request, "sec-websocket-protocol", protocol))
        return 400;
    strbuf_clear(&key);
    strbuf_add(&key, text);
    strbuf_add_text(&key, "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"); /* RFC 6455, 1.3 */
    if (EVP_Digest(key.data, key.size, digest, &digest_size, EVP_sha1(), NULL) != 1)
        return 500;
    base64_encode(ret_accept, span_of(digest, digest_size));
    return 0;
}
