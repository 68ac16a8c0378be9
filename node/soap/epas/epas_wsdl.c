/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_wsdl.h"

#include "node/soap/epas/epas_operations.h"

static void wsdl_write_schema(struct strbuf *out)
{
    strbuf_add_text(out, "<types><xs:schema targetNamespace='" EPAS_CALL_NS
                         "' elementFormDefault='qualified'>\n"
                         "<xs:element name='session-key' type='xs:string'/>\n");
    for (const struct epas_operation *op = epas_operations_table; op->name; op++)
        strbuf_printf(out,
                      "<xs:element name='%s' type='epas:%s'/>\n"
                      "<xs:element name='%s-resp' type='epas:%s'/>\n",
                      op->name, op->request_type, op->name, op->response_type);
    for (const struct epas_type *type = epas_operations_types; type->name; type++)
        strbuf_printf(out, "<xs:complexType name='%s'>%s</xs:complexType>\n", type->name,
                      type->content);
    strbuf_add_text(out, "</xs:schema></types>\n");
}

static void wsdl_write_message(struct strbuf *out, const char *name, const char *suffix)
{
    strbuf_printf(out,
                  "<message name='%s%s'><part name='%s%s' element='epas:%s%s'/></message>\n",
                  name, suffix, name, suffix, name, suffix);
}

static void wsdl_write_interface(struct strbuf *out)
{
    wsdl_write_message(out, "session-key", "");
    for (const struct epas_operation *op = epas_operations_table; op->name; op++) {
        wsdl_write_message(out, op->name, "");
        wsdl_write_message(out, op->name, "-resp");
    }
    strbuf_add_text(out, "<portType name='EpasSoapServiceInterface'>\n");
    for (const struct epas_operation *op = epas_operations_table; op->name; op++)
        strbuf_printf(out,
                      "<operation name='%s'><input message='epas:%s'/>"
                      "<output message='epas:%s-resp'/></operation>\n",
                      op->name, op->name, op->name);
    strbuf_add_text(out, "</portType>\n");
}

static void wsdl_write_binding(struct strbuf *out)
{
    static const char header[] =
        "<soap12:header message='epas:session-key' part='session-key' use='literal'/>";
    strbuf_add_text(
        out, "<binding name='EpasSoapServiceBinding' type='epas:EpasSoapServiceInterface'>\n"
             "<soap12:binding style='document' "
             "transport='http://schemas.xmlsoap.org/soap/http'/>\n");
    for (const struct epas_operation *op = epas_operations_table; op->name; op++)
        strbuf_printf(out,
                      "<operation name='%s'><soap12:operation soapAction='" EPAS_CALL_NS
                      "/%s'/>"
                      "<input><soap12:body use='literal'/>%s</input>"
                      "<output><soap12:body use='literal'/></output></operation>\n",
                      op->name, op->name, op->access == EPAS_ACCESS_PUBLIC ? "" : header);
    strbuf_add_text(out, "</binding>\n");
}

void epas_wsdl_write(struct strbuf *out, const char *address)
{
    strbuf_add_text(out,
                    "<?xml version='1.0' encoding='UTF-8'?>\n"
                    "<definitions xmlns='http://schemas.xmlsoap.org/wsdl/'"
                    " xmlns:soap12='http://schemas.xmlsoap.org/wsdl/soap12/'"
                    " xmlns:xs='http://www.w3.org/2001/XMLSchema'"
                    " xmlns:epas='" EPAS_CALL_NS "' targetNamespace='" EPAS_CALL_NS "'>\n");
    wsdl_write_schema(out);
    wsdl_write_interface(out);
    wsdl_write_binding(out);
    strbuf_printf(out,
                  "<service name='EpasSoapService'>"
                  "<port name='EpasSoapPort' binding='epas:EpasSoapServiceBinding'>"
                  "<soap12:address location='%s'/></port></service>\n</definitions>\n",
                  address);
}
