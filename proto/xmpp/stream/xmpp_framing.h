/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP over WebSocket framing (RFC 7395). Each message is one self-contained element; <open/>
 * and <close/> replace the stream's tags.
 *
 * The rest of the server still sees a stream: messages become xml_reader events, with the same
 * limits and restrictions, and stream output is split into messages.
 *
 * Pure. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xml/xml_reader.h"

/* Prepares a new reader, which from then on gets its bytes by xmpp_framing_read() only. */
void xmpp_framing_begin(struct xml_reader *reader);

/* Parses one message as the reader's next event. <open/> gives XML_READER_OPENED with a stream
 * header, and <close/> gives XML_READER_CLOSED. A message that is not exactly one complete
 * element gives XML_READER_FAILED, and nothing may be read after that. */
void xmpp_framing_read(struct xml_reader *reader, struct span message,
                       struct xml_reader_event *ret_event);

/* Removes the first element from the stream output and appends it to out in self-contained
 * form. Returns false if no complete element is left. */
bool xmpp_framing_next(struct span *written, struct strbuf *out);

/* Write <open/> and <close/>. to and id: SPAN_NONE omits them. other: a redirect URI, or
 * SPAN_NONE. */
void xmpp_framing_open(struct strbuf *out, struct span from, struct span to, struct span id);
void xmpp_framing_close(struct strbuf *out, struct span other);
