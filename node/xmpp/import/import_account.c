/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_account.h"

#include <stdlib.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/read/read_account.h"

enum { ACCOUNT_VERIFIERS_MAX = 8 };

static struct span account_decode(const struct xep0227_import *in, struct span text)
{
    CLEANUP(strbuf_wipe) struct strbuf compact = {0}, bytes = {0};
    for (size_t i = 0; i < text.size; i++)
        if (!strchr(" \t\r\n", text.ptr[i]))
            strbuf_add_byte(&compact, text.ptr[i]);
    if (base64_decode(&bytes, strbuf_span(&compact)) < 0)
        return SPAN("");
    return arena_copy(in->arena, strbuf_span(&bytes));
}

static ProtobufCBinaryData account_bytes(const struct xep0227_import *in,
                                         const struct xml_node *parent, const char *name,
                                         bool is_encoded_twice)
{
    const struct xml_node *child = xml_node_child(parent, name, NULL);
    struct span bytes = account_decode(in, child ? xml_node_text(child, in->arena) : SPAN(""));
    if (is_encoded_twice)
        bytes = account_decode(in, bytes);
    return (ProtobufCBinaryData){bytes.size, UNCONST(bytes.ptr)};
}

/* NULL if the credentials are unusable. ejabberd encodes the salt and the keys in base64 twice,
 * which is detected by the key's length. */
static Store__Verifier *account_verifier(const struct xep0227_import *in,
                                         const struct xml_node *n)
{
    const struct xml_node *count = xml_node_child(n, "iter-count", NULL);
    enum scram_verifier_kind kind = SCRAM_VERIFIER_KINDS;
    while (kind > 0 && !span_is(xml_node_attr(n, "mechanism"), scram_verifier_kind_name(kind)))
        kind--;
    if (kind == 0 || !count)
        return NULL;
    const bool is_twice = account_bytes(in, n, "stored-key", false).len ==
                          base64_size(scram_verifier_key_size(kind));
    const unsigned long iterations =
        strtoul(import_output_text(in, xml_node_text(count, in->arena)), NULL, 10);
    Store__Verifier *v = RPC_MESSAGE_NEW(in->arena, store__verifier);
    v->kind = (Store__Verifier__Kind)kind;
    v->iterations = iterations > UINT32_MAX ? 0 : (uint32_t)iterations;
    v->salt = account_bytes(in, n, "salt", is_twice);
    v->server_key = account_bytes(in, n, "server-key", is_twice);
    v->stored_key = account_bytes(in, n, "stored-key", is_twice);
    return verifier_record_kinds(&v, 1) ? v : NULL;
}

static Store__UserPut *account_new_put(const struct xep0227_import *in)
{
    Store__UserPut *put = RPC_MESSAGE_NEW(in->arena, store__user_put);
    put->mode = in->is_new ? STORE__USER_PUT__MODE__CREATE : STORE__USER_PUT__MODE__REPLACE;
    put->user = import_output_user(in);
    return put;
}

static void account_add_verifiers(struct xep0227_import *in, const struct xml_node *parent,
                                  Store__UserPut *put)
{
    const struct xml_node *n =
        xml_node_child(parent, "scram-credentials", XMPP_NS_PORTABLE_SCRAM);
    put->verifiers = arena_zeroed(in->arena, ACCOUNT_VERIFIERS_MAX * sizeof(void *));
    for (; n && put->n_verifiers < ACCOUNT_VERIFIERS_MAX;
         n = xml_node_next(n, "scram-credentials", XMPP_NS_PORTABLE_SCRAM)) {
        Store__Verifier *v = account_verifier(in, n);
        if (v)
            put->verifiers[put->n_verifiers++] = v;
        else
            import_output_refuse(in, n, "unsupported credentials");
    }
    const unsigned kinds = verifier_record_kinds(put->verifiers, put->n_verifiers);
    if (kinds && kinds != SCRAM_VERIFIER_ALL)
        import_output_warn(
            in, "credentials for only some SCRAM mechanisms, so the others are not offered");
    if (!kinds && in->is_new)
        import_output_warn(in, "no credentials; set a password or use LDAP authentication");
}

static void account_add_hold(struct xep0227_import *in)
{
    Store__ArchivePolicy stored = STORE__ARCHIVE_POLICY__INIT;
    if (in->view && read_account_policy(in->view, span_text(in->user), &stored) >= 0 &&
        stored.kind == STORE__ARCHIVE_POLICY__KIND__HOLD) {
        in->skipped++;
        return;
    }
    Store__ArchivePolicySet *set = RPC_MESSAGE_NEW(in->arena, store__archive_policy_set);
    set->users = arena_zeroed(in->arena, sizeof(char *));
    set->users[set->n_users++] = import_output_user(in);
    set->policy = RPC_MESSAGE_NEW(in->arena, store__archive_policy);
    set->policy->kind = STORE__ARCHIVE_POLICY__KIND__HOLD;
    import_output_add(in, STORE__COMMAND__BODY_ARCHIVE_POLICY_SET)->archive_policy_set = set;
}

void import_account_read(struct xep0227_import *in, const struct xml_node *parent)
{
    const struct xml_node *state = xml_node_child(parent, "account", IMPORT_ACCOUNT_NS);
    const bool is_disabled = state && span_is(xml_node_attr(state, "disabled"), "true");

    if (!in->is_merge) {
        Store__UserPut *put = account_new_put(in);
        account_add_verifiers(in, parent, put);
        put->is_disabled = is_disabled;
        if (in->is_new || put->n_verifiers)
            import_output_add(in, STORE__COMMAND__BODY_USER_PUT)->user_put = put;
    }
    /* A REPLACE changes either the credentials or the disabled flag, not both. */
    if (is_disabled && !in->is_new && !in->is_merge) {
        Store__UserPut *put = account_new_put(in);
        put->is_disabled = true;
        import_output_add(in, STORE__COMMAND__BODY_USER_PUT)->user_put = put;
    }
    if (state && span_is(xml_node_attr(state, "hold"), "true"))
        account_add_hold(in);
}
