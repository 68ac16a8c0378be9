/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_rules.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/telephony/phone/phone_certificate.h"
#include "cluster/services/telephony/phone/phone_host.h"
#include "cluster/services/telephony/phone/phone_status.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/apply/apply_object.h"

/* Fixed, because the context exists before it is stored. */
#define DEFAULT_CONTEXT_UUID "5d1f0c2e-7a43-4b6e-9c58-0e6f3b7a2d91"

static bool phone_is_on_kind(struct object_edit *edit, enum node_config_kind kind)
{
    const char *name = kind == NODE_CONFIG_CENTRAL ? "central" : "telephony";
    return !edit->node || edit->node->kind == kind ||
           object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION, NULL,
                             "only a %s cluster can have a %s", name, edit->kind->title);
}

/* Validates any host with the rules for a peer subject's name, which has the host format. */
static bool phone_is_host(struct object_edit *edit, char *text)
{
    Admin__TlsPeerSubject probe = ADMIN__TLS_PEER_SUBJECT__INIT;
    probe.name = text;
    return text && object_rules_check(&kinds_phone_subject, &probe, edit->arena, &edit->error);
}

static bool phone_check_pattern(struct object_edit *edit, char *text)
{
    return !phone_host_is_name(text) || phone_is_host(edit, text) ||
           object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                             "\"%.100s\" is not a host name, an IP address or a network such "
                             "as 10.1.0.0/24",
                             text);
}

static bool phone_check_ca(struct object_edit *edit, const char *pem)
{
    if (!pem[0])
        return true;
    if (strstr(pem, "PRIVATE KEY"))
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT,
                                 "give the certificate alone",
                                 "ca_certificate holds a private key");
    X509_STORE *store = phone_certificate_store(pem);
    const bool is_valid = store != NULL;
    X509_STORE_free(store);
    return is_valid || object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                         "ca_certificate holds no PEM certificate");
}

bool phone_rules_stage_gateway(struct object_edit *edit)
{
    Admin__PresenceGateway *gateway = edit->object;
    const Admin__TelephonyCluster *cluster = NULL;

    if (!gateway) {
        const bool is_staged = object_edit_put(edit);
        phone_status_delete(edit, edit->former);
        return is_staged;
    }
    if (gateway->username[0] && !gateway->password[0])
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT,
                                 "give --password-stdin", "a username needs a password");
    if (!phone_is_on_kind(edit, NODE_CONFIG_CENTRAL))
        return false;
    for (size_t i = 0; i < gateway->n_other_addresses; i++)
        if (!phone_check_pattern(edit, gateway->other_addresses[i]))
            return false;
    if (!gateway->telephony_cluster[0] &&
        OBJECT_FIND(edit->view, kinds_telephony_cluster, "address", span_text(gateway->address),
                    edit->arena, &cluster) == 1)
        gateway->telephony_cluster = cluster->name;
    return object_edit_put(edit);
}

bool phone_rules_stage_acl(struct object_edit *edit)
{
    Admin__IncomingAcl *acl = edit->object;

    if (acl && !acl->address[0])
        acl->address = acl->name;
    return (!acl || phone_check_pattern(edit, acl->address)) && object_edit_put(edit);
}

bool phone_rules_stage_subject(struct object_edit *edit)
{
    const Admin__TlsPeerSubject *former = edit->former;
    Admin__TlsPeerSubject *subject = edit->object;

    if (subject && former && former->follows_cluster &&
        strcmp(subject->ca_certificate, former->ca_certificate) != 0)
        subject->follows_cluster = false;
    return (!subject || phone_check_ca(edit, subject->ca_certificate)) && object_edit_put(edit);
}

/* ---- TLS contexts ----------------------------------------------------------------------- */

static bool context_is_default(const char *name)
{
    return strcasecmp(name, KINDS_PHONE_DEFAULT_CONTEXT) == 0 ||
           strcasecmp(name, OBJECT_SINGLETON_NAME) == 0;
}

int phone_rules_read_context(const struct statedb_view *view, struct span name,
                             struct arena *arena, void *ret_object)
{
    const bool is_default = context_is_default(object_rules_fold(name, arena));
    const int rc = object_store_read(view, &kinds_phone_context,
                                     is_default ? SPAN(KINDS_PHONE_DEFAULT_CONTEXT) : name,
                                     arena, ret_object);
    if (rc != 0 || !is_default)
        return rc;
    Admin__TlsContext *context = OBJECT_NEW(kinds_phone_context, arena);
    context->name = arena_text(arena, SPAN(KINDS_PHONE_DEFAULT_CONTEXT));
    context->uuid = arena_text(arena, SPAN(DEFAULT_CONTEXT_UUID));
    context->version = APPLY_OBJECT_NO_ENTRY;
    memcpy(ret_object, &context, sizeof(void *));
    return 1;
}

int phone_rules_list_contexts(const struct statedb_view *view, struct span after,
                              object_store_fn each, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__TlsContext *context = NULL;

    if (after.size == 0 &&
        phone_rules_read_context(view, SPAN(OBJECT_SINGLETON_NAME), &arena, &context) == 1 &&
        context->version == APPLY_OBJECT_NO_ENTRY && !each(context, arg))
        return 0;
    return object_store_list(view, &kinds_phone_context, SPAN(""), after, each, arg);
}

bool phone_rules_stage_context(struct object_edit *edit)
{
    const Admin__TlsContext *context = edit->object, *former = edit->former;
    const bool was_default = former && context_is_default(former->name);

    if (!was_default && context && context_is_default(context->name))
        return object_value_fail(&edit->error, RPC_STATUS_ALREADY_EXISTS,
                                 "presencectl tlscontext update default",
                                 "the default TLS context already exists");
    if (!was_default)
        return object_edit_put(edit);
    if (!context || strcmp(context->name, former->name) != 0)
        return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION, NULL,
                                 "the default TLS context cannot be removed or renamed");
    edit->op = object_batch_put(edit->batch, edit->kind, context, OBJECT_BATCH_PUT);
    return true;
}

/* ---- SIP trunks ------------------------------------------------------------------------- */

bool phone_rules_stage_trunk(struct object_edit *edit)
{
    const Admin__SipTrunk *trunk = edit->object;
    uint16_t port = 0;

    if (!trunk)
        return object_edit_put(edit);
    if (!phone_is_on_kind(edit, NODE_CONFIG_TELEPHONY) ||
        !phone_check_ca(edit, trunk->ca_certificate))
        return false;
    for (size_t i = 0; i < trunk->n_destinations; i++)
        if (!phone_is_host(edit, phone_host_split(trunk->destinations[i], edit->arena, &port)))
            return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                     "the destination \"%.100s\" is not HOST or HOST:PORT",
                                     trunk->destinations[i]);
    (void)object_edit_put(edit);
    if (trunk->is_publish_trunk) /* the store refuses a second one */
        object_batch_index(edit->batch, edit->op,
                           object_value_field(trunk, "is_publish_trunk")->id, "true", true);
    return true;
}
