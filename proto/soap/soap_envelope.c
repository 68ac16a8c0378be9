/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/soap/soap_envelope.h"

#include "base/util/err.h"
#include "proto/xml/xml_document.h"

static const struct {
    const char *ns, *content_type, *role_attribute, *next_role;
    const char *codes[4]; /* by enum soap_envelope_fault */
} soap_versions[] = {
    [SOAP_ENVELOPE_11] = {SOAP_ENVELOPE_NS_11,
                          "text/xml; charset=utf-8",
                          "actor",
                          "http://schemas.xmlsoap.org/soap/actor/next",
                          {"soapenv:Client", "soapenv:Server", "soapenv:VersionMismatch",
                           "soapenv:MustUnderstand"}},
    [SOAP_ENVELOPE_12] = {SOAP_ENVELOPE_NS_12,
                          "application/soap+xml; charset=utf-8",
                          "role",
                          SOAP_ENVELOPE_NS_12 "/role/next",
                          {"soapenv:Sender", "soapenv:Receiver", "soapenv:VersionMismatch",
                           "soapenv:MustUnderstand"}},
};

static int soap_refuse(struct soap_envelope *envelope, enum soap_envelope_fault fault,
                       const char *error)
{
    envelope->fault = fault;
    envelope->error = error;
    return ERR_PROTOCOL;
}

/* Whether a header block is addressed to this server and must be understood. */
static bool soap_is_mandatory(const struct xml_node *block, enum soap_envelope_version version)
{
    const char *ns = soap_versions[version].ns;
    const struct span flag = xml_node_attr_ns(block, "mustUnderstand", ns);
    const struct span role = xml_node_attr_ns(block, soap_versions[version].role_attribute, ns);
    return (span_is(flag, "1") || span_is(flag, "true")) &&
           (role.size == 0 || span_is(role, soap_versions[version].next_role) ||
            span_is(role, SOAP_ENVELOPE_NS_12 "/role/ultimateReceiver"));
}

int soap_envelope_parse(struct span bytes, enum soap_envelope_version fallback,
                        const char *understood_ns, struct arena *arena,
                        struct soap_envelope *ret_envelope)
{
    struct soap_envelope *e = ret_envelope;
    struct xml_node *root = NULL;
    *e = (struct soap_envelope){.version = fallback, .fault = SOAP_ENVELOPE_SENDER};
    const int rc = xml_document_parse(bytes, arena, &root, &e->error);
    if (rc < 0)
        return rc;
    if (xml_node_is(root, "Envelope", SOAP_ENVELOPE_NS_11))
        e->version = SOAP_ENVELOPE_11;
    else if (xml_node_is(root, "Envelope", SOAP_ENVELOPE_NS_12))
        e->version = SOAP_ENVELOPE_12;
    else
        return soap_refuse(e, SOAP_ENVELOPE_VERSION_MISMATCH,
                           "the root element is not a SOAP 1.1 or SOAP 1.2 Envelope");

    const char *ns = soap_versions[e->version].ns;
    const struct xml_node *body = xml_node_child(root, "Body", ns);
    if (!body || xml_node_next(body, "Body", ns))
        return soap_refuse(e, SOAP_ENVELOPE_SENDER, "the Envelope must have exactly one Body");
    e->header = xml_node_child(root, "Header", ns);
    const struct xml_node *block = e->header ? xml_node_child(e->header, NULL, NULL) : NULL;
    for (; block; block = xml_node_next(block, NULL, NULL))
        if (soap_is_mandatory(block, e->version) &&
            !(understood_ns && span_is(block->ns, understood_ns)))
            return soap_refuse(e, SOAP_ENVELOPE_MUST_UNDERSTAND,
                               "a header block marked mustUnderstand is not supported");
    e->operation = xml_node_child(body, NULL, NULL);
    return e->operation ? 0 : soap_refuse(e, SOAP_ENVELOPE_SENDER, "the Body is empty");
}

struct span soap_envelope_fault_reason(const struct soap_envelope *envelope)
{
    const struct xml_node *fault = envelope->operation;
    if (!xml_node_is(fault, "Fault", soap_versions[envelope->version].ns))
        return SPAN_NONE;
    const struct xml_node *reason = xml_node_child(fault, "Reason", NULL);
    const struct xml_node *text = reason ? xml_node_child(reason, "Text", NULL)
                                         : xml_node_child(fault, "faultstring", NULL);
    return text && text->first_child ? xml_node_first_text(text) : SPAN("");
}

void soap_envelope_begin(struct xml_builder *b, enum soap_envelope_version version)
{
    xml_builder_declaration(b);
    xml_builder_open(b, "soapenv:Envelope");
    xml_builder_attr(b, "xmlns:soapenv", span_text(soap_versions[version].ns));
    xml_builder_open(b, "soapenv:Body");
}

int soap_envelope_write_fault(struct xml_builder *b, enum soap_envelope_version version,
                              enum soap_envelope_fault fault, const char *reason,
                              struct span detail)
{
    const char *code = soap_versions[version].codes[fault];
    soap_envelope_begin(b, version);
    xml_builder_open(b, "soapenv:Fault");
    if (version == SOAP_ENVELOPE_11) {
        xml_builder_leaf(b, "faultcode", code);
        xml_builder_leaf(b, "faultstring", reason);
    } else {
        xml_builder_open(b, "soapenv:Code");
        xml_builder_leaf(b, "soapenv:Value", code);
        xml_builder_close(b);
        xml_builder_open(b, "soapenv:Reason");
        xml_builder_open(b, "soapenv:Text");
        xml_builder_attr(b, "xml:lang", SPAN("en"));
        xml_builder_text(b, span_text(reason));
        xml_builder_close(b);
        xml_builder_close(b);
    }
    if (detail.size > 0) {
        xml_builder_open(b, version == SOAP_ENVELOPE_11 ? "detail" : "soapenv:Detail");
        xml_builder_raw(b, detail);
    }
    (void)xml_builder_finish(b);
    /* SOAP 1.1, 6.2; SOAP 1.2 part 2, 7.5.2.2. */
    return version == SOAP_ENVELOPE_12 && fault == SOAP_ENVELOPE_SENDER ? 400 : 500;
}

const char *soap_envelope_content_type(enum soap_envelope_version version)
{
    return soap_versions[version].content_type;
}
