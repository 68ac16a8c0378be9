/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/features/calendar_request.h"

#include "cluster/services/object/outbound_proxy.h"
#include "proto/calendar/freebusy.h"

static enum http_client_scheme calendar_request_scheme(const char *authentication)
{
    if (strcmp(authentication, "negotiate") == 0)
        return HTTP_CLIENT_NEGOTIATE;
    return strcmp(authentication, "ntlm") == 0 ? HTTP_CLIENT_NTLM : HTTP_CLIENT_BASIC;
}

struct http_client_request calendar_request_of(struct freebusy *poll,
                                               const struct statedb_view *view)
{
    const Admin__CalendarServer *server = poll->server;

    return (struct http_client_request){
        .url = poll->request.url,
        .method = poll->request.method,
        .headers = poll->request.headers,
        .body = poll->request.body,
        .user = poll->protocol->uses_token ? NULL : server->user,
        .password = server->password,
        .scheme = calendar_request_scheme(server->authentication),
        .proxy = outbound_proxy_read(view, &poll->arena),
        .ca = span_text(server->ca_certificate),
        .response_max = FREEBUSY_RESPONSE_MAX};
}
