/* SPDX-License-Identifier: Apache-2.0 */
/* The client stream header, `<stream:stream …>`: writes ours and validates the
 * domain-independent parts of the client's (RFC 6120, 4.7). Pure. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xml/xml_reader.h"
#include "proto/xmpp/stream/stream_error.h"

struct stream_header_fault {
    bool is_fault;
    enum stream_error_condition condition;
    const char *text; /* or NULL */
};
#define STREAM_HEADER_FAULT(condition, text)                                                   \
    ((struct stream_header_fault){true, STREAM_ERROR_##condition, text})

struct stream_header_fault
stream_header_check_namespaces(const struct xml_reader_event *opened);
/* RFC 6120, 4.7.5: "major.minor", compared as two numbers; ours is 1.0. */
struct stream_header_fault stream_header_check_version(struct span version);

/* The header to a component (XEP-0114): from is the component's own domain. */
void stream_header_component(struct strbuf *out, struct span from, struct span id);

/* Write the stream's opening and closing tags, or their framed equivalents (xmpp_framing.h). to
 * and id: SPAN_NONE omits them. other: redirect target of a framed stream, or SPAN_NONE. */
void stream_header_format(struct strbuf *out, bool is_framed, struct span from, struct span to,
                          struct span id);
void stream_header_end(struct strbuf *out, bool is_framed, struct span other);
