/* SPDX-License-Identifier: Apache-2.0 */
/* Observes the log's entries. It traces them, and records which one returns a spooled message
 * to its sender: the error has only the message's ID, which some devices reuse. */
#include <inttypes.h>
#include <stdlib.h>

#include "tests/sim/service/service_core.h"

static struct service *current;

void service_log_begin(struct service *s)
{
    current = s;
}

static const char *log_outcome(const Store__Result *result)
{
    return protobuf_c_enum_descriptor_get_value(&store__result__outcome__descriptor,
                                                (int)result->outcome)
        ->name;
}

static void log_message(struct service *s, uint64_t index, const Store__MessagePut *put,
                        const Store__Result *result)
{
    const Store__Spooled *spooled = put->spooled;
    char text[24];
    (void)snprintf(text, sizeof(text), "%.*s", (int)put->body.len,
                   (const char *)put->body.data);
    SERVICE_TRACE(s, "entry %" PRIu64 ": %s%s%s%s, %s", index, text, spooled ? ", spooled" : "",
                  spooled && spooled->may_be_resent ? ", may be resent" : "",
                  spooled && spooled->is_delivered ? ", delivered" : "", log_outcome(result));
    struct service_message *m = &s->messages[strtoull(text, NULL, 10)];
    m->was_log_refused |= result->outcome == STORE__RESULT__OUTCOME__REFUSED;
    if (!spooled)
        return;
    m->was_degraded = true;
    m->try_count += spooled->was_proposed != 0;
    if (result->outcome == STORE__RESULT__OUTCOME__REFUSED)
        m->returned[m->returned_count++ % COUNT_OF(m->returned)] = index;
}

void service_log_applied(uint64_t index, const Store__Command *command,
                         const Store__Result *result)
{
    struct service *s = current;
    if (!command || index <= s->applied_index)
        return;
    s->applied_index = index;
    if (command->body_case == STORE__COMMAND__BODY_SESSION_END && result->session &&
        command->session_end->has_client_h)
        service_judge_h_stored(s, span_of(result->session->session_id.data, SESSION_ID_SIZE));
    if (command->body_case == STORE__COMMAND__BODY_MESSAGE_PUT)
        log_message(s, index, command->message_put, result);
    else if (result->session)
        SERVICE_TRACE(s, "entry %" PRIu64 ": %s %s in epoch %" PRIu64 ", %s", index,
                      result->session->resource,
                      command->body_case == STORE__COMMAND__BODY_SESSION_END ? "ends"
                                                                             : "claimed",
                      result->session->epoch, log_outcome(result));
}

size_t service_log_find_returned(const struct service *s, uint64_t index)
{
    for (size_t i = 1; i <= s->message_count; i++)
        for (size_t k = 0; index && k < COUNT_OF(s->messages[i].returned); k++)
            if (s->messages[i].returned[k] == index)
                return i;
    return 0;
}
