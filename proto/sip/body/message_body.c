/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/message_body.h"

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "base/util/utf8.h"
#include "proto/sip/body/html_text.h"
#include "proto/sip/sip_text.h"

#define MESSAGE_BODY_TEXT "text/plain;charset=UTF-8"

static struct span message_body_from_latin1(struct span text, struct arena *arena)
{
    char *out = arena_zeroed(arena, text.size * 2 + 1);
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t byte = (uint8_t)text.ptr[i];
        if (byte >= 0x80)
            out[size++] = (char)(0xc0 | byte >> 6);
        out[size++] = (char)(byte >= 0x80 ? 0x80 | (byte & 0x3f) : byte);
    }
    return span_of(out, size);
}

static unsigned message_body_read_text(const struct cpim *part, struct arena *arena,
                                       struct span *ret_text, const char **ret_cause)
{
    CLEANUP(strbuf_done) struct strbuf plain = {0};
    const struct span type = sip_text_value(part->content_type);
    const struct span charset = sip_text_param(part->content_type, "charset");
    const bool is_latin1 = sip_text_is(charset, "iso-8859-1") || sip_text_is(charset, "latin1");
    *ret_cause = "the content must be text, HTML, a notification or a typing indication";
    if (!sip_text_is(type, "text/plain") && !sip_text_is(type, "text/html"))
        return 415;
    *ret_cause = "the charset must be UTF-8, US-ASCII or ISO-8859-1";
    if (charset.size && !is_latin1 && !sip_text_is(charset, "utf-8") &&
        !sip_text_is(charset, "utf8") && !sip_text_is(charset, "us-ascii"))
        return 415;
    *ret_text = is_latin1 ? message_body_from_latin1(part->content, arena) : part->content;
    *ret_cause = "the text is not UTF-8";
    if (!utf8_is_valid(*ret_text) || !utf8_is_valid(part->subject))
        return 400;
    if (sip_text_is(type, "text/html")) {
        html_text_convert(*ret_text, &plain);
        *ret_text = arena_copy(arena, strbuf_span(&plain));
    }
    *ret_cause = "the message has no text";
    return ret_text->size > 0 ? 0 : 400;
}

static const char *message_body_read_imdn(struct span xml, struct arena *arena,
                                          struct message_body *m)
{
    struct imdn imdn = {0};
    const char *error = imdn_parse(xml, arena, &imdn);
    const struct span id = imdn_id_decode(imdn.message_id, arena);
    m->knows_cpim = true;
    m->content.received_id = imdn.status == IMDN_DELIVERED ? id : SPAN_NONE;
    m->content.displayed_id = imdn.status == IMDN_DISPLAYED ? id : SPAN_NONE;
    if (imdn.status == IMDN_FAILED && id.size > 0) {
        m->id = span_text(arena_printf(arena, MESSAGE_BODY_NOTICE "%.*s", SPAN_ARG(id)));
        m->content.text = SPAN("Your message was not delivered.");
    }
    return error;
}

unsigned message_body_read(struct span content_type, struct span body, struct arena *arena,
                           struct message_body *ret_body, const char **ret_cause)
{
    CLEANUP(strbuf_done) struct strbuf id = {0};
    struct cpim part = {.content_type = content_type, .content = body};
    struct stanza_payload_message *content = &ret_body->content;
    *ret_body = (struct message_body){.knows_cpim =
                                          sip_text_is(sip_text_value(content_type), CPIM_TYPE)};
    *ret_cause = body.size == 0 ? "the message has no body" : NULL;
    if (!*ret_cause && ret_body->knows_cpim)
        *ret_cause = cpim_parse(body, &part);
    if (*ret_cause)
        return 400;
    if (sip_text_is(sip_text_value(part.content_type), ISCOMPOSING_TYPE)) {
        const int rc = iscomposing_parse(NULL, part.content, arena, ret_cause);
        content->typing = rc ? STANZA_PAYLOAD_TYPING_ACTIVE : STANZA_PAYLOAD_TYPING_IDLE;
        return rc < 0 ? 400 : 0;
    }
    if (sip_text_is(sip_text_value(part.content_type), IMDN_TYPE)) {
        *ret_cause = message_body_read_imdn(part.content, arena, ret_body);
        return *ret_cause ? 400 : 0;
    }
    const struct imdn request = {part.message_id, part.datetime,
                                 imdn_read_wanted(part.notifications)};
    if (imdn_request_to_id(&request, &id)) {
        ret_body->id = arena_copy(arena, strbuf_span(&id));
        content->wants_receipt = request.status & IMDN_DELIVERED;
        content->is_markable = request.status & IMDN_DISPLAYED;
    }
    content->subject = part.subject;
    return message_body_read_text(&part, arena, &content->text, ret_cause);
}

/* Whether the content answers a request for a notification. */
static bool message_body_is_imdn(const struct stanza_payload_message *content, struct span id,
                                 struct imdn *ret_imdn)
{
    unsigned status = IMDN_FAILED;
    if (span_has_prefix(id, SPAN(MESSAGE_BODY_NOTICE))) {
        id = span_from(id, strlen(MESSAGE_BODY_NOTICE));
    } else if (content->text.size > 0) {
        return false;
    } else {
        status = content->displayed_id.size > 0 ? IMDN_DISPLAYED : IMDN_DELIVERED;
        id = status == IMDN_DISPLAYED ? content->displayed_id : content->received_id;
    }
    return imdn_request_from_id(id, ret_imdn) && (ret_imdn->status &= status);
}

static struct span message_body_wrap(struct cpim m, const struct message_body_envelope *e,
                                     struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf id = {0};
    char date[UTC_TIME_SIZE];
    imdn_id_encode(m.notifications.size > 0 ? e->id : SPAN(""), e->salt, &id);
    m.from = e->from;
    m.to = e->to;
    m.datetime = span_text(utc_time_format(e->stamp_us, UTC_TIME_RFC3339, date));
    m.message_id = strbuf_span(&id);
    cpim_render(out, &m);
    return SPAN(CPIM_TYPE);
}

struct span message_body_write(const struct stanza_payload_message *content,
                               const struct message_body_envelope *envelope, struct strbuf *out)
{
    static const char *const requests[] = {"", "positive-delivery, negative-delivery",
                                           "display",
                                           "positive-delivery, negative-delivery, display"};
    CLEANUP(strbuf_done) struct strbuf xml = {0};
    struct imdn imdn;
    if (envelope->accepts_cpim && message_body_is_imdn(content, envelope->id, &imdn)) {
        imdn_render(&xml, &imdn);
        return message_body_wrap(
            (struct cpim){.content_type = SPAN(IMDN_TYPE), .content = strbuf_span(&xml)},
            envelope, out);
    }
    if (content->text.size == 0) {
        if (content->typing == STANZA_PAYLOAD_TYPING_UNKNOWN)
            return SPAN_NONE;
        iscomposing_render(out, content->typing == STANZA_PAYLOAD_TYPING_ACTIVE);
        return SPAN(ISCOMPOSING_TYPE);
    }
    struct cpim text = {.content_type = SPAN(MESSAGE_BODY_TEXT), .content = content->text};
    if (envelope->id.size > 0 && envelope->id.size <= IMDN_ID_MAX)
        text.notifications =
            span_text(requests[content->wants_receipt + 2 * content->is_markable]);
    if (envelope->needs_cpim || (envelope->accepts_cpim && text.notifications.size > 0))
        return message_body_wrap(text, envelope, out);
    strbuf_add(out, content->text);
    return text.content_type;
}
