/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/http/http_probe.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "base/util/strbuf.h"
#include "cluster/services/http/http_options.h"

/* Taking less than is offered ends the transfer. */
static size_t http_probe_receive(const char *bytes, size_t size, size_t count, void *arg)
{
    struct http_probe *probe = arg;
    const size_t used = strlen(probe->body),
                 taken = MIN(size * count, sizeof(probe->body) - 1 - used);
    memcpy(probe->body + used, bytes, taken);
    return taken;
}

struct http_probe http_probe_get(const char *url, const char *address, uint32_t timeout_ms)
{
    CLEANUP(strbuf_done) struct strbuf route = {0};
    struct http_probe probe = {0};
    long status = 0;

    strbuf_printf(&route, strchr(address, ':') ? "::[%s]:" : "::%s:", address);
    struct curl_slist *routes = curl_slist_append(NULL, route.data);
    CURL *easy = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? curl_easy_init() : NULL;
    if (!easy || !routes)
        abort(); /* out of memory */
    http_options_set_policy(easy, &(struct http_client_request){.timeout_ms = timeout_ms});
    http_options_set_proxy(easy, NULL);
    (void)curl_easy_setopt(easy, CURLOPT_URL, url);
    (void)curl_easy_setopt(easy, CURLOPT_CONNECT_TO, routes);
    (void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, http_probe_receive);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEDATA, &probe);
    probe.error = curl_easy_strerror(curl_easy_perform(easy));
    (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    probe.status = (int)status;
    curl_easy_cleanup(easy);
    curl_slist_free_all(routes);
    curl_global_cleanup();
    return probe;
}
