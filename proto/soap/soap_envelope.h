/* SPDX-License-Identifier: Apache-2.0 */
/* SOAP 1.1 and 1.2 envelopes: reading a message, writing a message or a fault. Pure. */
#pragma once

#include "proto/xml/xml_builder.h"
#include "proto/xml/xml_node.h"

#define SOAP_ENVELOPE_NS_11 "http://schemas.xmlsoap.org/soap/envelope/"
#define SOAP_ENVELOPE_NS_12 "http://www.w3.org/2003/05/soap-envelope"

enum soap_envelope_version { SOAP_ENVELOPE_11, SOAP_ENVELOPE_12 };

enum soap_envelope_fault {
    SOAP_ENVELOPE_SENDER,   /* "Client" in SOAP 1.1 */
    SOAP_ENVELOPE_RECEIVER, /* "Server" in SOAP 1.1 */
    SOAP_ENVELOPE_VERSION_MISMATCH,
    SOAP_ENVELOPE_MUST_UNDERSTAND,
};

struct soap_envelope {
    enum soap_envelope_version version;
    const struct xml_node *header;    /* the Header element, or NULL */
    const struct xml_node *operation; /* the first child of Body */
    enum soap_envelope_fault fault;   /* after a failure: the fault to send */
    const char *error;                /* after a failure: its reason */
};

/* Reads a message into the arena. fallback is the version reported when the message's own
 * cannot be determined. A mandatory header block outside the namespace understood_ns (NULL:
 * none) is an error. Returns 0, or ERR_PROTOCOL or ERR_TOO_BIG with version, fault and error
 * set. */
int soap_envelope_parse(struct span bytes, enum soap_envelope_version fallback,
                        const char *understood_ns, struct arena *arena,
                        struct soap_envelope *ret_envelope);

/* The reason of a received fault; SPAN_NONE if the message is not a fault. */
struct span soap_envelope_fault_reason(const struct soap_envelope *envelope);

/* Writes the XML declaration and opens Envelope and Body, with the prefix `soapenv`. The caller
 * adds the content and calls xml_builder_finish(). */
void soap_envelope_begin(struct xml_builder *b, enum soap_envelope_version version);

/* Writes a whole fault message. detail is XML and may be SPAN_NONE. Returns the HTTP status to
 * send it with. */
int soap_envelope_write_fault(struct xml_builder *b, enum soap_envelope_version version,
                              enum soap_envelope_fault fault, const char *reason,
                              struct span detail);

const char *soap_envelope_content_type(enum soap_envelope_version version);
