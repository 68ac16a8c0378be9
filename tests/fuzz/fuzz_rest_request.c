/* SPDX-License-Identifier: Apache-2.0 */
/* "VERB TARGET\nBODY" as a request of the HTTP API. It is refused with a cause, or becomes a
 * well-formed message of the method's type. */
#include <stdint.h>
#include <stdlib.h>

#include "admin/admin_methods.h"
#include "admin/http/rest_request.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/rpc/rpc_message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct arena methods;
    static struct rpc_table table;
    const struct span all = span_of(data, size), line = span_first(all, span_index(all, '\n'));
    CLEANUP(http_msg_done)
    struct http_msg m = {.method = span_first(line, span_index(line, ' '))};
    CLEANUP(rest_request_done) struct rest_request r = {0};
    ProtobufCMessage *message = NULL;

    if (!table.methods)
        table = admin_methods_table(&methods);
    if (http_msg_set_target(&m, span_from(line, m.method.size + 1)) < 0)
        return 0;
    http_msg_add_body(&m, span_from(all, line.size + 1));
    const struct rpc_method *method =
        rest_request_route(&r, &m) ? rpc_table_find(&table, span_text(r.route->method)) : NULL;
    if (!method || !rest_request_read(&r, &m, method)) {
        json_decref(rest_problem_document(&r.problem));
        return 0;
    }
    if (rpc_message_unpack(method->in, strbuf_span(&r.message), &r.arena, &message) ==
        ERR_PROTOCOL)
        abort();
    return 0;
}
