/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xml/xml_reader.h"

#include <assert.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "proto/xml/xml_expat.h"
#include "proto/xml/xml_writer.h"

#define READER_LIMITS(written, nodes)                                                          \
    {.element_size = 10000,                                                                    \
     .written_size = (written),                                                                \
     .tag_size = 16384,                                                                        \
     .renew_size = 65536,                                                                      \
     .depth = 64,                                                                              \
     .attribute_count = 128,                                                                   \
     .node_count = (nodes)}
const struct xml_reader_limits xml_reader_limits_standard =
    READER_LIMITS(XML_WRITER_STANZA_MAX, 16384);
const struct xml_reader_limits xml_reader_limits_unauthenticated =
    READER_LIMITS(128 << 10, 128);

enum {
    READER_KEPT = 4096,       /* a larger buffer is freed as soon as it is empty */
    READER_PIECE = 64 * 1024, /* bytes parsed between two checks of the limits */
    READER_ADDED_NODES = 256, /* more than the server adds to a stanza */
};

struct xml_reader_limits xml_reader_limits_rewritten(size_t size)
{
    struct xml_reader_limits limits = xml_reader_limits_standard;
    limits.element_size += size;
    limits.written_size += size;
    limits.tag_size += size;
    limits.attribute_count = 2 * limits.attribute_count + 1; /* each may get a declaration */
    limits.node_count += READER_ADDED_NODES;
    return limits;
}

/* An element whose end tag is not yet parsed. */
struct open_element {
    struct open_element *up;
    struct xml_node *node;
    struct span inner_ns; /* the default namespace when its content is written */
};

struct xml_reader {
    XML_Parser parser; /* NULL while parked */
    struct xml_reader_limits limits;
    unsigned long hash_salt;
    struct arena own_arena;
    struct arena *arena;       /* own_arena, or the caller's for a fragment */
    struct open_element *open; /* innermost open element */
    struct strbuf text;        /* character data since the last tag */
    struct strbuf header;      /* bytes up to the end of the root's start tag */
    struct strbuf input;       /* bytes after the last event */
    size_t taken;              /* bytes of input passed to the parser */
    size_t boundary;           /* bytes of input that can be discarded */
    size_t element_start;      /* offset in input */
    size_t written_size;       /* of the element being read, so far */
    XML_Index base;            /* the parser's index of input[0] */
    unsigned depth;            /* open elements, the root included */
    unsigned declared;         /* xmlns attributes of the tag being read */
    unsigned node_count;       /* nodes in the element being read */
    struct xml_reader_event event;
    bool has_event;
    bool is_event_out;  /* its node may be in use until the next call */
    bool is_root_empty; /* <stream:stream/>: CLOSED follows OPENED at once */
    bool is_opened;
    bool is_suspended;
    bool is_replaying; /* feeding the header to a new parser */
    bool is_done;      /* CLOSED or FAILED was found */
};

struct xml_reader *xml_reader_new(const struct xml_reader_limits *limits,
                                  unsigned long hash_salt)
{
    struct xml_reader *r = mem_zeroed(1, sizeof(*r));
    r->limits = *limits;
    r->hash_salt = hash_salt;
    r->arena = &r->own_arena;
    return r;
}

static void parser_drop(struct xml_reader *r)
{
    if (r->parser)
        XML_ParserFree(r->parser);
    r->parser = NULL;
    r->is_suspended = false;
}

void xml_reader_free(struct xml_reader *r)
{
    if (!r)
        return;
    parser_drop(r);
    arena_done(&r->own_arena);
    strbuf_done(&r->text);
    strbuf_done(&r->header);
    strbuf_done(&r->input);
    free(r);
}

static void reader_release(struct xml_reader **r)
{
    xml_reader_free(*r);
}

void xml_reader_set_limits(struct xml_reader *r, const struct xml_reader_limits *limits)
{
    r->limits = *limits;
}

/* ---- Expat callbacks: they may only stop the parser or read its position ----------------- */

static void event_fail(struct xml_reader *r, enum xml_reader_error error, const char *why)
{
    if (r->is_done)
        return; /* keep the first error */
    r->event = (struct xml_reader_event){
        .kind = XML_READER_FAILED, .error = error, .why = why, .arena = r->arena};
    r->has_event = r->is_done = true;
}

static void reader_stop(struct xml_reader *r, enum xml_reader_error error, const char *why)
{
    event_fail(r, error, why);
    XML_StopParser(r->parser, XML_FALSE);
}

static void reader_suspend(struct xml_reader *r, enum xml_reader_kind kind,
                           struct xml_node *node)
{
    r->event.kind = kind;
    r->event.node = node;
    r->event.arena = r->arena;
    r->has_event = true;
    XML_StopParser(r->parser, XML_TRUE);
}

/* Counts a node that has no children yet. Returns false if the reader has failed. */
static bool written_add(struct xml_reader *r, const struct xml_node *n)
{
    r->written_size += xml_writer_size(n, r->open ? r->open->inner_ns : SPAN(""));
    if (r->written_size > r->limits.written_size)
        reader_stop(
            r, XML_READER_TOO_BIG,
            "an element is too long once it is escaped and its namespaces are written out");
    return !r->is_done;
}

static void text_flush(struct xml_reader *r)
{
    if (r->text.size == 0 || !r->open)
        return;
    xml_node_add_text(r->arena, r->open->node, arena_copy(r->arena, strbuf_span(&r->text)));
    r->node_count++;
    strbuf_clear(&r->text);
    if (r->text.capacity > READER_KEPT)
        strbuf_done(&r->text);
}

/* Checks a start tag against the limits. Returns the error text, or NULL. */
static const char *tag_excess(struct xml_reader *r, const char **attributes)
{
    size_t count = r->declared;
    for (const char **a = attributes; *a; a += 2)
        count++;
    r->declared = 0;
    if (count > r->limits.attribute_count)
        return "too many attributes";
    if (r->depth >= r->limits.depth)
        return "elements nested too deeply";
    if (XML_EXPAT_CURRENT(ByteCount, r->parser) > (int)r->limits.tag_size)
        return "a tag is too long";
    if (r->depth > 0 && ++r->node_count > r->limits.node_count)
        return "too many nodes in one element";
    return NULL;
}

static void XMLCALL reader_started(void *arg, const char *name, const char **attributes)
{
    struct xml_reader *r = arg;
    if (r->is_done)
        return;
    if (r->is_replaying) {
        r->depth++;
        r->declared = 0;
        return;
    }
    if (r->depth == 1) {
        r->element_start = (size_t)(XML_EXPAT_CURRENT(ByteIndex, r->parser) - r->base);
        r->node_count = 0;
        strbuf_clear(&r->text);
    }
    const char *excess = tag_excess(r, attributes);
    if (excess) {
        reader_stop(r, XML_READER_TOO_BIG, excess);
        return;
    }
    text_flush(r);
    struct xml_node *n =
        xml_expat_element(name, attributes, r->open ? r->open->node : NULL, r->arena);
    if (!r->open)
        r->written_size = 0;
    if (!written_add(r, n))
        return;
    if (r->depth++ == 0) {
        reader_suspend(r, XML_READER_OPENED, n);
        return;
    }
    if (r->open)
        xml_node_add(r->open->node, n);
    struct open_element *open = arena_zeroed(r->arena, sizeof(*open));
    *open = (struct open_element){
        .up = r->open,
        .node = n,
        .inner_ns = xml_writer_inner_ns(n, r->open ? r->open->inner_ns : SPAN(""))};
    r->open = open;
}

static void XMLCALL reader_ended(void *arg, const char *name)
{
    struct xml_reader *r = arg;
    (void)name;
    if (r->is_done)
        return;
    r->depth--;
    if (r->depth == 0) {
        if (r->has_event)
            r->is_root_empty = true;
        else
            reader_suspend(r, XML_READER_CLOSED, NULL);
        return;
    }
    text_flush(r);
    struct xml_node *n = r->open->node;
    r->open = r->open->up;
    if (!r->open)
        reader_suspend(r, XML_READER_ELEMENT, n);
}

static void XMLCALL reader_characters(void *arg, const char *text, int size)
{
    struct xml_reader *r = arg;
    if (r->is_done)
        return;
    if (r->open) {
        const struct xml_node n = {.kind = XML_NODE_TEXT, .text = span_of(text, (size_t)size)};
        if (written_add(r, &n))
            strbuf_add(&r->text, n.text);
        return;
    }
    for (int i = 0; i < size; i++)
        if (!strchr(" \t\r\n", text[i])) {
            reader_stop(r, XML_READER_BAD_FORMAT, "text between elements");
            return;
        }
}

/* Refuses CDATA between top-level elements: it could hold only whitespace there, and the parser
 * cannot be parked inside it. */
static void XMLCALL reader_cdata(void *arg)
{
    struct xml_reader *r = arg;
    if (!r->open)
        reader_stop(r, XML_READER_BAD_FORMAT, "text between elements");
}

static void XMLCALL reader_declared_ns(void *arg, const char *prefix, const char *uri)
{
    struct xml_reader *r = arg;
    r->declared++;
    if (r->depth == 0 && !prefix && !r->is_replaying)
        r->event.default_ns = arena_copy(r->arena, span_text(uri ? uri : ""));
}

static void XMLCALL reader_declared(void *arg, const char *version, const char *encoding,
                                    int standalone)
{
    struct xml_reader *r = arg;
    (void)standalone;
    if (version && strcmp(version, "1.0") != 0)
        reader_stop(r, XML_READER_BAD_FORMAT, "only XML 1.0 is supported");
    else if (encoding && strcasecmp(encoding, "UTF-8") != 0)
        reader_stop(r, XML_READER_BAD_ENCODING, "only UTF-8 is supported");
}

static void XMLCALL reader_doctype(void *arg, const char *name, const char *system_id,
                                   const char *public_id, int has_subset)
{
    (void)name;
    (void)system_id;
    (void)public_id;
    (void)has_subset;
    reader_stop(arg, XML_READER_RESTRICTED, "a document type declaration");
}

static void XMLCALL reader_instruction(void *arg, const char *target, const char *data)
{
    (void)target;
    (void)data;
    reader_stop(arg, XML_READER_RESTRICTED, "a processing instruction");
}

static void XMLCALL reader_comment(void *arg, const char *data)
{
    (void)data;
    reader_stop(arg, XML_READER_RESTRICTED, "a comment");
}

/* ---- Driving the parser ---- */

static void parser_make(struct xml_reader *r)
{
    XML_Parser p = xml_expat_new("UTF-8", XML_EXPAT_SEPARATOR);
    r->parser = p;
    /* Deferral would hold back a complete element until more bytes arrive. */
    (void)XML_SetReparseDeferralEnabled(p, XML_FALSE);
    if (r->hash_salt)
        xml_expat_set_salt(p, r->hash_salt);
    XML_SetUserData(p, r);
    XML_SetElementHandler(p, reader_started, reader_ended);
    XML_SetCharacterDataHandler(p, reader_characters);
    XML_SetStartCdataSectionHandler(p, reader_cdata);
    XML_SetStartNamespaceDeclHandler(p, reader_declared_ns);
    XML_SetXmlDeclHandler(p, reader_declared);
    XML_SetStartDoctypeDeclHandler(p, reader_doctype);
    XML_SetProcessingInstructionHandler(p, reader_instruction);
    XML_SetCommentHandler(p, reader_comment);

    r->depth = 0;
    r->declared = 0;
    if (r->is_opened) {
        r->is_replaying = true;
        const enum XML_Status status = xml_expat_parse(p, strbuf_span(&r->header), false);
        assert(status == XML_STATUS_OK); /* the header was parsed successfully before */
        (void)status;
        r->is_replaying = false;
    }
    r->taken = r->boundary;
    r->base = (XML_Index)r->header.size - (XML_Index)r->boundary;
}

/* Discards a partly parsed element; its bytes remain in input. */
static void element_forget(struct xml_reader *r)
{
    r->open = NULL;
    r->taken = r->boundary;
    r->depth = r->is_opened ? 1 : 0;
    strbuf_clear(&r->text);
    if (r->arena == &r->own_arena)
        arena_reset(r->arena);
}

static void input_compact(struct xml_reader *r)
{
    if (r->boundary == 0)
        return;
    strbuf_consume(&r->input, r->boundary);
    r->base += (XML_Index)r->boundary;
    r->taken -= r->boundary;
    r->element_start -= MIN(r->element_start, r->boundary);
    r->boundary = 0;
    if (r->input.size == 0 && r->input.capacity > READER_KEPT)
        strbuf_done(&r->input);
}

/* Checks the first bytes before expat does, which would accept UTF-16 with or without a byte
 * order mark. A UTF-8 byte order mark is refused too (RFC 6120, 11.6). */
static void first_bytes_check(struct xml_reader *r)
{
    if (r->is_opened || r->input.size == 0)
        return;
    const unsigned char first = (unsigned char)r->input.data[0];
    if (first == 0xFE || first == 0xFF || !first || (r->input.size > 1 && !r->input.data[1]))
        event_fail(r, XML_READER_BAD_ENCODING, "only UTF-8 is supported");
    else if (!strchr("< \t\r\n", first))
        event_fail(r, XML_READER_NOT_WELL_FORMED, "not XML");
}

/* Drops whitespace before a new stream, such as a line feed after <auth/>. It belongs to the
 * previous stream, and would make an XML declaration after it invalid. */
static void leading_space_drop(struct xml_reader *r)
{
    if (r->is_opened || r->taken > 0 || r->input.size == 0)
        return;
    strbuf_consume(&r->input, strspn(r->input.data, " \t\r\n"));
}

void xml_reader_feed(struct xml_reader *r, struct span bytes)
{
    if (r->is_done)
        return;
    input_compact(r);
    strbuf_add(&r->input, bytes);
    leading_space_drop(r);
    first_bytes_check(r);
}

static void expat_fail(struct xml_reader *r)
{
    const enum XML_Error code = XML_GetErrorCode(r->parser);
    if (code == XML_ERROR_NO_MEMORY)
        event_fail(r, XML_READER_TOO_BIG, XML_EXPAT_OVER_BUDGET);
    else if (code == XML_ERROR_UNBOUND_PREFIX)
        event_fail(r, XML_READER_BAD_PREFIX, XML_ErrorString(code));
    else
        event_fail(r, XML_READER_NOT_WELL_FORMED, XML_ErrorString(code));
}

/* Checks the limits after all input was parsed without producing an event. */
static void unfinished_check(struct xml_reader *r)
{
    const size_t position = (size_t)(XML_EXPAT_CURRENT(ByteIndex, r->parser) - r->base);
    if (!r->open && r->is_opened)
        r->boundary = position; /* whitespace */
    if (r->taken - position > r->limits.tag_size)
        event_fail(r, XML_READER_TOO_BIG, "a tag is too long");
    else if (!r->is_opened && r->taken > r->limits.tag_size)
        event_fail(r, XML_READER_TOO_BIG, "the stream header is too long");
    else if (r->open && r->taken - r->element_start > r->limits.element_size)
        event_fail(r, XML_READER_TOO_BIG, "an element is too long");
}

static void event_settle(struct xml_reader *r)
{
    r->is_suspended = true;
    const size_t end = (size_t)(XML_EXPAT_CURRENT(ByteIndex, r->parser) +
                                XML_EXPAT_CURRENT(ByteCount, r->parser) - r->base);
    r->boundary = end;
    switch (r->event.kind) {
    case XML_READER_OPENED:
        if (end > r->limits.tag_size) {
            event_fail(r, XML_READER_TOO_BIG, "the stream header is too long");
            break;
        }
        r->is_opened = true;
        r->header = (struct strbuf){mem_text(r->input.data, end), end, end + 1};
        break;
    case XML_READER_ELEMENT:
        r->event.size = end - r->element_start;
        if (r->event.size > r->limits.element_size)
            event_fail(r, XML_READER_TOO_BIG, "an element is too long");
        break;
    case XML_READER_CLOSED:
    case XML_READER_FAILED:
        r->is_done = true;
        break;
    }
}

/* Makes one call to the parser. */
static void reader_turn(struct xml_reader *r)
{
    enum XML_Status status;
    if (r->is_suspended) {
        r->is_suspended = false;
        status = xml_expat_resume(r->parser);
    } else {
        const struct span rest =
            span_first(span_from(strbuf_span(&r->input), r->taken), READER_PIECE);
        r->taken += rest.size;
        status = xml_expat_parse(r->parser, rest, false);
    }
    switch (status) {
    case XML_STATUS_OK:
        unfinished_check(r);
        break;
    case XML_STATUS_SUSPENDED:
        event_settle(r);
        break;
    case XML_STATUS_ERROR:
        expat_fail(r);
        break;
    }
}

static bool has_work(const struct xml_reader *r)
{
    return r->is_suspended || (r->parser ? r->taken : r->boundary) < r->input.size;
}

static void event_hand_out(struct xml_reader *r, struct xml_reader_event *ret_event)
{
    *ret_event = r->event;
    r->event = (struct xml_reader_event){0};
    r->has_event = false;
    r->is_event_out = true;
    if (r->is_root_empty) {
        r->is_root_empty = false;
        r->is_done = true;
        r->event.kind = XML_READER_CLOSED;
        r->event.arena = r->arena;
        r->has_event = true;
    }
}

int xml_reader_next(struct xml_reader *r, struct xml_reader_event *ret_event)
{
    if (r->is_event_out) {
        r->is_event_out = false;
        if (r->arena == &r->own_arena)
            arena_reset(r->arena);
        /* Between elements, recreate the parser periodically to free its name tables. */
        if (r->parser && r->is_opened && !r->is_done &&
            (size_t)XML_EXPAT_CURRENT(ByteIndex, r->parser) - r->header.size >
                r->limits.renew_size)
            parser_drop(r);
    }
    while (!r->has_event && !r->is_done && has_work(r)) {
        if (!r->parser)
            parser_make(r);
        reader_turn(r);
    }
    if (r->is_done) {
        parser_drop(r);
        r->boundary = r->input.size;
    }
    if (!r->has_event)
        return 0;
    event_hand_out(r, ret_event);
    return 1;
}

size_t xml_reader_unread(const struct xml_reader *r)
{
    return r->input.size - r->boundary;
}

void xml_reader_restart(struct xml_reader *r, bool keeps_unread)
{
    parser_drop(r);
    if (!keeps_unread || r->is_done)
        r->boundary = r->input.size;
    r->is_opened = r->is_done = r->has_event = r->is_event_out = r->is_root_empty = false;
    element_forget(r);
    strbuf_done(&r->header);
    input_compact(r);
    r->event = (struct xml_reader_event){0};
    leading_space_drop(r);
    first_bytes_check(r);
}

void xml_reader_park(struct xml_reader *r)
{
    if (r->has_event || r->is_done)
        return;
    parser_drop(r);
    r->is_event_out = false;
    element_forget(r);
    input_compact(r);
    if (r->input.size == 0)
        strbuf_done(&r->input);
    strbuf_done(&r->text);
    arena_done(&r->own_arena);
}

bool xml_reader_is_parked(const struct xml_reader *r)
{
    return !r->parser;
}

int xml_reader_fragment(struct span bytes, struct span default_ns,
                        const struct xml_reader_limits *limits, struct arena *arena,
                        struct xml_node **ret_parent)
{
    CLEANUP(strbuf_done) struct strbuf wrapped = {0};
    strbuf_add_text(&wrapped, "<p");
    xml_writer_attr(&wrapped, "xmlns", default_ns);
    strbuf_add_text(&wrapped, ">");
    strbuf_add(&wrapped, bytes);
    strbuf_add_text(&wrapped, "</p>");

    struct xml_reader_limits wider = *limits;
    wider.element_size += wrapped.size - bytes.size;
    wider.depth += 2;
    CLEANUP(reader_release) struct xml_reader *r = xml_reader_new(&wider, 0);
    r->arena = arena;
    xml_reader_feed(r, SPAN("<x>"));
    xml_reader_feed(r, strbuf_span(&wrapped));

    struct xml_reader_event event = {0};
    const bool is_whole = xml_reader_next(r, &event) == 1 && event.kind == XML_READER_OPENED &&
                          xml_reader_next(r, &event) == 1;
    if (!is_whole)
        return ERR_PROTOCOL;
    if (event.kind == XML_READER_FAILED && event.error == XML_READER_TOO_BIG)
        return ERR_TOO_BIG;
    /* Unread bytes mean that the content closed the wrapper element early. */
    if (event.kind != XML_READER_ELEMENT || xml_reader_unread(r) > 0)
        return ERR_PROTOCOL;
    event.node->name = SPAN("");
    *ret_parent = event.node;
    return 0;
}
