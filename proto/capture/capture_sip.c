/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/capture/capture_sip.h"

#include "base/util/cleanup.h"
#include "base/util/word_list.h"
#include "proto/capture/capture_xml.h"
#include "proto/sip/sip_text.h"
#include "proto/xml/xml_document.h"
#include "proto/xml/xml_writer.h"

#define SIP_VERSION "SIP/2.0"

/* RFC 3261, 7.3.3, and RFC 6665. */
static const char *const sip_long_names[][2] = {
    {"v", "Via"},     {"f", "From"},      {"t", "To"},
    {"m", "Contact"}, {"i", "Call-ID"},   {"l", "Content-Length"},
    {"o", "Event"},   {"k", "Supported"}, {"c", "Content-Type"},
};

static const char *const sip_address_headers[] = {
    "From", "To", "Contact", "Route", "Record-Route", "Path", "P-Asserted-Identity"};

static struct span sip_take_line(struct span *rest)
{
    struct span line = span_first(*rest, span_index(*rest, '\n'));

    *rest = span_from(*rest, line.size + 1);
    line.size -= span_has_suffix(line, SPAN("\r"));
    return line;
}

/* Returns false at the end of the head. A line that is no header has an empty name. */
static bool sip_take_header(struct span *rest, struct span *ret_name, struct span *ret_value)
{
    const struct span line = sip_take_line(rest);
    const size_t colon = span_index(line, ':');
    const bool is_header = colon < line.size && (unsigned char)line.ptr[0] > ' ';

    *ret_name = is_header ? sip_text_trim(span_first(line, colon)) : SPAN("");
    *ret_value = sip_text_trim(span_from(line, colon + 1));
    for (size_t i = 0; i < COUNT_OF(sip_long_names); i++)
        if (sip_text_is(*ret_name, sip_long_names[i][0]))
            *ret_name = span_text(sip_long_names[i][1]);
    return line.size > 0;
}

static struct span sip_find_header(struct span message, const char *wanted)
{
    struct span name, value;

    (void)sip_take_line(&message);
    while (sip_take_header(&message, &name, &value))
        if (sip_text_is(name, wanted))
            return value;
    return SPAN("");
}

/* The URI of "Name <URI>" or "URI". A display name in quotes may have any character. */
static struct span sip_uri_of(struct span address)
{
    const char *open = address.size ? memrchr(address.ptr, '<', address.size) : NULL;

    address = open ? span_from(address, (size_t)(open - address.ptr) + 1) : address;
    return span_first(address, span_index(address, '>'));
}

static void sip_add_parameters(struct strbuf *out, const struct capture_value_rules *rules,
                               struct span list)
{
    for (struct span item; !span_is_none(item = sip_text_next(&list, ';'));) {
        const struct span name = span_first(item, span_index(item, '='));
        if (!capture_value_is_word(name) ||
            (name.size == item.size && !word_list_has("lr ob rport alias keep", name)))
            continue;
        strbuf_printf(out, ";%.*s%s", SPAN_ARG(name), name.size < item.size ? "=" : "");
        capture_value_add(out, rules, capture_value_kind_at(CAPTURE_VALUE_PARAMETER, name),
                          span_from(item, name.size + 1));
    }
}

static void sip_add_uri(struct strbuf *out, const struct capture_value_rules *rules,
                        struct span uri)
{
    const struct span scheme = span_first(uri, span_index(uri, ':'));

    if (!word_list_has("sip sips pres im", scheme)) {
        strbuf_add_text(out, CAPTURE_VALUE_REMOVED);
        return;
    }
    uri = span_from(uri, scheme.size + 1);
    uri = span_first(uri, span_index(uri, '?'));
    const size_t at = span_index(uri, '@');
    const struct span host = span_from(uri, at < uri.size ? at : 0);
    const size_t end = uri.size - host.size + span_index(host, ';');
    strbuf_printf(out, "%.*s:", SPAN_ARG(scheme));
    capture_value_add(out, rules, at < uri.size ? CAPTURE_VALUE_USER : CAPTURE_VALUE_HOST,
                      span_first(uri, end));
    sip_add_parameters(out, rules, span_from(uri, end + 1));
}

/* An item of Via, or of a header with addresses. */
static void sip_add_hop(struct strbuf *out, const struct capture_value_rules *rules,
                        struct span item, bool is_via)
{
    const struct span first = sip_text_next(&item, ';');

    if (is_via) {
        capture_value_add(out, rules, CAPTURE_VALUE_CONSTANT,
                          span_has_prefix(first, SPAN(SIP_VERSION)) ? first : SPAN("-"));
        strbuf_add_byte(out, ' ');
        capture_value_add(out, rules, CAPTURE_VALUE_HOST,
                          sip_text_trim(span_from(first, span_index(first, ' '))));
    } else if (span_is(first, "*")) {
        strbuf_add(out, first);
    } else {
        strbuf_add_byte(out, '<');
        sip_add_uri(out, rules, sip_uri_of(first));
        strbuf_add_byte(out, '>');
    }
    sip_add_parameters(out, rules, item);
}

static void sip_add_sequence(struct strbuf *out, const struct capture_value_rules *rules,
                             struct span value)
{
    capture_value_add(out, rules, CAPTURE_VALUE_NUMBER, word_list_next(&value));
    strbuf_add_byte(out, ' ');
    capture_value_add(out, rules, CAPTURE_VALUE_CONSTANT, word_list_next(&value));
}

static void sip_add_header(struct strbuf *out, const struct capture_value_rules *rules,
                           struct span name, struct span value)
{
    const enum capture_value_kind kind = capture_value_kind_at(CAPTURE_VALUE_HEADER, name);
    const bool is_via = sip_text_is(name, "Via");
    const bool is_product = sip_text_is(name, "User-Agent") || sip_text_is(name, "Server");
    const bool is_list =
        kind == CAPTURE_VALUE_CONSTANT && !is_product && span_index(value, '=') == value.size;
    bool has_hops = is_via;
    const char *separator = "";

    for (size_t i = 0; i < COUNT_OF(sip_address_headers); i++)
        has_hops |= sip_text_is(name, sip_address_headers[i]);
    strbuf_printf(out, "%.*s: ", SPAN_ARG(name));
    if (sip_text_is(name, "CSeq"))
        sip_add_sequence(out, rules, value);
    else if (!has_hops && !is_list)
        capture_value_add(out, rules, kind, value);
    for (struct span item;
         (has_hops || is_list) && !span_is_none(item = sip_text_next(&value, ','));
         separator = ", ") {
        strbuf_add_text(out, separator);
        if (has_hops)
            sip_add_hop(out, rules, item, is_via);
        else
            capture_value_add(out, rules, kind, item);
    }
    strbuf_add_byte(out, '\n');
}

/* The reason phrase of a response is free text. */
static void sip_add_start_line(struct strbuf *out, const struct capture_value_rules *rules,
                               struct span line, struct arena *arena,
                               Admin__CaptureRecord *record)
{
    const struct span first = word_list_next(&line), second = word_list_next(&line);

    if (span_is(first, SIP_VERSION)) {
        strbuf_add_text(out, SIP_VERSION " ");
        capture_value_add(out, rules, CAPTURE_VALUE_NUMBER, span_first(second, 3));
        record->result = arena_text(arena, span_from(strbuf_span(out), first.size + 1));
    } else if (span_is(word_list_next(&line), SIP_VERSION)) {
        capture_value_add(out, rules, CAPTURE_VALUE_CONSTANT, first);
        strbuf_add_byte(out, ' ');
        sip_add_uri(out, rules, second);
        strbuf_add_text(out, " " SIP_VERSION);
    }
}

void capture_sip_record(const struct capture_value_rules *rules, struct span message,
                        struct arena *arena, Admin__CaptureRecord *record)
{
    CLEANUP(strbuf_done) struct strbuf out = {0}, label = {0};
    struct span rest = message, name, value;
    struct xml_node *xml = NULL;
    const char *error = NULL;

    sip_add_start_line(&out, rules, sip_take_line(&rest), arena, record);
    if (out.size == 0) {
        record->name = UNCONST("not SIP");
        return;
    }
    strbuf_add_byte(&out, '\n');
    while (sip_take_header(&rest, &name, &value))
        if (capture_value_is_word(name))
            sip_add_header(&out, rules, name, value);
    strbuf_add_byte(&out, '\n');
    if (rest.size > 0 && xml_document_parse(rest, arena, &xml, &error) == 0 &&
        capture_value_is_known_namespace(xml->ns) &&
        !span_has_prefix(xml->ns, SPAN("http://www.w3.org/")))
        xml_writer_node(&out, capture_xml_copy(rules, xml, false, arena), SPAN(""));
    else if (rest.size > 0)
        strbuf_add_text(&out, CAPTURE_VALUE_REMOVED);
    record->text = arena_text(arena, strbuf_span(&out));

    capture_value_add(&label, rules, CAPTURE_VALUE_ID, sip_find_header(message, "Call-ID"));
    strbuf_add_byte(&label, ' ');
    sip_add_sequence(&label, rules, sip_find_header(message, "CSeq"));
    record->id = arena_text(arena, strbuf_span(&label));
    strbuf_clear(&out);
    strbuf_add_text(&out, strrchr(record->id, ' ') + 1);
    value = sip_find_header(message, "Event");
    strbuf_add_text(&out, value.size ? " " : "");
    capture_value_add(&out, rules, CAPTURE_VALUE_CONSTANT, value);
    record->name = arena_text(arena, strbuf_span(&out));
}

struct span capture_sip_client(struct span message, bool is_from_client)
{
    const bool is_request = !span_has_prefix(message, SPAN(SIP_VERSION));
    struct span party = sip_find_header(message, is_request == is_from_client ? "From" : "To");
    struct span uri = sip_uri_of(sip_text_next(&party, ';'));

    uri = span_from(uri, span_index(uri, ':') + 1);
    return span_first(uri, MIN(span_index(uri, ';'), span_index(uri, ':')));
}
