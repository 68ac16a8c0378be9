/* SPDX-License-Identifier: Apache-2.0 */
/* Dialogs inside PIDF, as a telephony cluster sends them to a central cluster: the presence
 * element ends with one dialog-info element (RFC 4235) for each line in use, whose entity is
 * "tel:NUMBER". Other receivers ignore them (RFC 3863, 4.2.3). Pure. */
#pragma once

#include "proto/sip/body/pidf.h"

/* Adds dialogs to the PIDF document at the end of out. Those of one line must be adjacent. */
void pidf_calls_add(struct strbuf *out, const struct presence_dialog *dialogs, size_t count);

/* Like pidf_parse(), for line state: with these dialogs, and without the notes by which
 * Asterisk names a state. Its "Ringing" makes a line that is "on-the-phone" alerting. */
int pidf_calls_parse(struct xml_document_parser *parser, struct span body, struct arena *arena,
                     struct pidf_document *ret_document);
