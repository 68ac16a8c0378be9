/* SPDX-License-Identifier: Apache-2.0 */
/* "METHOD PATH", a newline and a body as a request of the Presence Web Service. Presence that
 * is accepted must render to well-formed PIDF. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/pws/pws_request.h"
#include "proto/xml/xml_document.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct span all = span_of(data, size), line = span_first(all, span_index(all, '\n'));
    CLEANUP(http_msg_done)
    struct http_msg m = {.method = span_first(line, span_index(line, ' '))};
    CLEANUP(xml_builder_done) struct xml_builder out = {0};
    const struct span path = span_from(line, m.method.size + 1);
    struct pws_request request;
    struct xml_node *root = NULL;
    const char *why = NULL;

    http_msg_add_body(&m, span_from(all, line.size + 1));
    if (span_is(path, "soap") ? pws_request_read_soap(&m, &request)
                              : pws_request_read_rest(&m, path, &request))
        return 0;
    if (request.contact_count > PWS_REQUEST_CONTACTS_MAX)
        abort();
    struct presence_state *state = presence_state_new(&request.presence.state);
    pws_pidf_write(&out, SPAN("a@d"), NULL, state);
    presence_state_unref(state);
    if (xml_document_parse(xml_builder_finish(&out), &m.arena, &root, &why) < 0)
        abort();
    return 0;
}
