/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as an XML document, a SOAP message and a telephony cluster's reply; and as the
 * reason of a fault, which must be well-formed whatever it quotes. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "proto/soap/soap_envelope.h"
#include "proto/xml/xml_document.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct span bytes = span_of(data, size);
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(xml_builder_done) struct xml_builder fault = {0};
    struct soap_envelope envelope;
    struct xml_node *root = NULL;
    const char *error = NULL;

    if (xml_document_parse(bytes, &arena, &root, &error) < 0 ? !error : !root)
        abort();
    const struct http_client_response response = {.status = 200, .body = bytes};
    const struct telephony_remote_reply reply = telephony_remote_read(&response, "op", &arena);
    if ((reply.status == TELEPHONY_REMOTE_OK) != (reply.result != NULL) ||
        !utf8_is_valid(span_text(reply.reason)) || strchr(reply.reason, '\n'))
        abort();

    (void)soap_envelope_write_fault(&fault, size % 2 ? SOAP_ENVELOPE_11 : SOAP_ENVELOPE_12,
                                    SOAP_ENVELOPE_SENDER, arena_copy(&arena, bytes).ptr,
                                    SPAN_NONE);
    if (soap_envelope_parse(xml_builder_finish(&fault), SOAP_ENVELOPE_11, NULL, &arena,
                            &envelope) < 0 ||
        span_is_none(soap_envelope_fault_reason(&envelope)))
        abort();
    return 0;
}
