/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_reload.h"

#include "admin/admin_server.h"
#include "base/net/tls_context.h"
#include "base/net/tls_psk.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "node/presence_node_core.h"

/* All listeners read the same files, so the first refusal stands for the others. */
void node_reload_certificates(void *arg)
{
    struct presence_node *node = arg;
    CLEANUP(strbuf_done) struct strbuf why = {0}, repeated = {0};
    bool is_refused = false;

    for (size_t i = 0; i < C2S_LISTENER_COUNT; i++)
        is_refused |= tls_context_reload(node->tls[i], is_refused ? &repeated : &why) < 0;
    is_refused |=
        service_thread_reload_all(&node->web_threads, is_refused ? &repeated : &why) < 0;
    is_refused |=
        service_thread_reload_all(&node->hub_threads, is_refused ? &repeated : &why) < 0;
    is_refused |= admin_server_reload(node->admin, is_refused ? &repeated : &why) < 0;
    if (is_refused)
        log_error("tls: certificate refused, keeping the previous one",
                  LOG_STR("why", strbuf_span(&why).ptr));
    else
        log_info("tls: certificate loaded",
                 LOG_U64("not_after_seconds", tls_context_not_after(node->tls[0])));
    node_report_expiry(node->config, node->tls[0]);
}

void node_reload_secret(void *arg)
{
    struct presence_node *node = arg;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const char *file = node->config->formation.secret_file;
    const int rc = file[0] ? tls_psk_load(file, &why) : 0;

    if (rc > 0)
        log_info("cluster: formation secret loaded");
    else if (rc < 0 && !node->has_lost_secret)
        log_warn("cluster: no formation secret, so this node admits no empty node",
                 LOG_STR("file", file), LOG_STR("why", strbuf_span(&why).ptr));
    node->has_lost_secret = rc < 0;
}

void node_reload(struct presence_node *node)
{
    struct node_config *config = NULL;
    CLEANUP(strbuf_done) struct strbuf faults = {0};

    if (node_config_read(node->config->file, &config, &faults) < 0)
        log_error("node: configuration refused, keeping the previous one",
                  LOG_STR("why", strbuf_span(&faults).ptr));
    else
        node_report_configure_log(config, node->replica);
    node_config_free(config);
    node_reload_secret(node);
    node_reload_certificates(node);
}

void node_reload_log_level(struct wheel_timer *timer, void *arg)
{
    const struct presence_node *node = arg;
    (void)timer;
    node_report_configure_log(node->config, node->replica);
}
