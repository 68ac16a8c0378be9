/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/link_hello.h"

#include "base/util/err.h"

bool link_hello_kinds_match(const char *ours, const char *theirs)
{
    return !ours || !theirs || !ours[0] || !theirs[0] || strcmp(ours, theirs) == 0;
}

void link_hello_fill(const struct link_hello_self *self, Link__Hello *ret_hello)
{
    link__hello__init(ret_hello);
    ret_hello->cluster_id = (ProtobufCBinaryData){.data = UNCONST(self->name.cluster_id),
                                                  .len = NODE_SUBJECT_CLUSTER_SIZE};
    ret_hello->node_id = self->name.node_id;
    ret_hello->epoch = self->epoch;
    ret_hello->version_min = LINK_HELLO_VERSION_MIN;
    ret_hello->version_max = LINK_HELLO_VERSION_MAX;
    ret_hello->product = UNCONST(self->product);
    if (self->kind)
        ret_hello->kind = UNCONST(self->kind);
    if (self->host)
        ret_hello->host = UNCONST(self->host);
    ret_hello->addresses = UNCONST(self->addresses);
    ret_hello->n_addresses = self->address_count;
    ret_hello->port = self->port;
    ret_hello->history = self->history;
    ret_hello->is_duplicate = self->is_duplicate;
}

int link_hello_check(const struct link_hello_self *self, const struct node_subject *name,
                     const Link__Hello *hello, struct strbuf *ret_why)
{
    const struct span ours = span_of(self->name.cluster_id, NODE_SUBJECT_CLUSTER_SIZE);
    if (!span_equal(ours, span_of(hello->cluster_id.data, hello->cluster_id.len)) ||
        !span_equal(ours, span_of(name->cluster_id, NODE_SUBJECT_CLUSTER_SIZE))) {
        strbuf_printf(ret_why, "%s is not in the same cluster as %s", name->name,
                      self->name.name);
        return ERR_FOREIGN;
    }
    if (hello->node_id != name->node_id) {
        strbuf_printf(ret_why, "the id of %s does not match its certificate", name->name);
        return ERR_DENIED;
    }
    if (hello->node_id == self->name.node_id) {
        strbuf_printf(ret_why, "%s has the same id as %s", name->name, self->name.name);
        return ERR_DENIED;
    }
    if (self->is_duplicate) {
        strbuf_printf(ret_why, "this %s is a duplicate", self->name.name);
        return ERR_DENIED;
    }
    if (!link_hello_kinds_match(self->kind, hello->kind)) {
        strbuf_printf(ret_why,
                      "%s is a %.16s node and %s is a %s node: correct `kind` in node.yaml",
                      name->name, hello->kind, self->name.name, self->kind);
        return ERR_DENIED;
    }
    if (hello->version_min > LINK_HELLO_VERSION_MAX ||
        hello->version_max < LINK_HELLO_VERSION_MIN ||
        hello->version_min > hello->version_max) {
        strbuf_printf(ret_why,
                      "%s (%s) supports versions %u to %u of the link protocol, %s (%s) %d to "
                      "%d: upgrade the older one",
                      name->name, hello->product, hello->version_min, hello->version_max,
                      self->name.name, self->product, LINK_HELLO_VERSION_MIN,
                      LINK_HELLO_VERSION_MAX);
        return ERR_PROTOCOL;
    }
    return hello->version_max < LINK_HELLO_VERSION_MAX ? (int)hello->version_max
                                                       : LINK_HELLO_VERSION_MAX;
}
