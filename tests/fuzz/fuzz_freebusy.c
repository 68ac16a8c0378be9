/* SPDX-License-Identifier: Apache-2.0 */
/* Each line is a response: a digit that selects the status, and the body. All protocols read
 * them, and none may send a request to another server. */
#include <stdlib.h>
#include <strings.h>

#include "base/util/utf8.h"
#include "proto/calendar/freebusy.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_freebusy_poll(const char *type, struct span lines)
{
    static const int statuses[] = {200, 207, 401, 403, 404, 429, 500, 502};
    Admin__CalendarServer server = ADMIN__CALENDAR_SERVER__INIT;
    struct freebusy_token token = {0};
    struct freebusy_mailbox mailbox = {.address = "a@b", .user_id = "a"};
    struct freebusy poll = {.server = &server,
                            .token = &token,
                            .window = {0, INT32_MAX},
                            .mailboxes = &mailbox,
                            .mailbox_count = 1};

    server.type = arena_text(&poll.arena, span_text(type));
    server.url = server.token_url = arena_text(&poll.arena, SPAN("https://h/{user}"));
    server.time_zone = arena_text(&poll.arena, SPAN("UTC"));
    freebusy_begin(&poll);
    while (poll.state == FREEBUSY_SEND && lines.size > 0) {
        const struct span line = span_first(lines, span_index(lines, '\n'));
        const struct span origin = freebusy_origin(poll.request.url);
        if (strncasecmp(origin.ptr, "https://h:443", origin.size) != 0 || origin.size == 0)
            abort();
        freebusy_read(&poll, &(struct freebusy_response){.status = statuses[lines.ptr[0] & 7],
                                                         .body = span_from(line, 1)});
        lines = span_from(lines, line.size + 1);
    }
    if (mailbox.error && !utf8_is_valid(span_text(mailbox.error)))
        abort();
    arena_done(&poll.arena);
    strbuf_done(&token.header);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int64_t time_s = 0;

    if (busy_time_parse(span_of(data, size), &time_s) && time_s < 0)
        abort();
    fuzz_freebusy_poll("graph", span_of(data, size));
    fuzz_freebusy_poll("ews", span_of(data, size));
    fuzz_freebusy_poll("caldav", span_of(data, size));
    return 0;
}
