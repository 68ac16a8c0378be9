/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a push provider's response, an app's key, and a Web Push endpoint and keys. */
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "cluster/services/push/push_provider.h"
#include "proto/auth/web_push.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const int statuses[] = {200, 400, 401, 403, 404, 410, 429, 503};
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__PushApp app = ADMIN__PUSH_APP__INIT;
    const struct http_client_response response = {
        .status = statuses[size % 8], .body = span_of(data, size), .error = ""};

    if (!push_provider_read_response(PUSH_PROVIDER_APNS, &response, &arena).error ||
        !push_provider_read_response(PUSH_PROVIDER_FCM, &response, &arena).error ||
        !push_provider_read_response(PUSH_PROVIDER_WEB, &response, &arena).error)
        abort();
    const char *bearer = push_provider_read_login(&response, &arena).bearer;
    if (bearer && strpbrk(bearer, "\r\n ")) /* it goes into a header */
        abort();
    app.key = arena_text(&arena, response.body);
    (void)push_provider_fault(&app);
    if (push_provider_web_host(&app, response.body) &&
        strpbrk(push_provider_web_origin(app.key, &arena), "@\\#?%"))
        abort();
    (void)web_push_are_keys(response.body);
    return 0;
}
