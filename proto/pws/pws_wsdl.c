/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/pws/pws_wsdl.h"

#include "proto/pws/pws_request.h"

#define ONE(name, type)   "<xs:element name='" name "' type='" type "'/>"
#define MAYBE(name, type) "<xs:element name='" name "' type='" type "' minOccurs='0'/>"
#define MANY(name, type)                                                                       \
    "<xs:element name='" name "' type='" type "' minOccurs='0' maxOccurs='unbounded'/>"
#define SEQUENCE(content)     "<xs:sequence>" content "</xs:sequence>"
#define CHOICE(content)       "<xs:choice>" content "</xs:choice>"
#define ATTRIBUTE(name, type) "<xs:attribute name='" name "' type='" type "'/>"
#define VALUE(text)           "<xs:enumeration value='" text "'/>"
#define STATUS                SEQUENCE(ONE("status", "xs:string"))
#define PRESENCE              SEQUENCE(ONE("presenceResponse", "p:PresenceLists"))

/* clang-format off */
/* The content of each operation's request and response. */
static const char *const pws_wsdl_messages[PWS_OPERATIONS][2] = {
    [PWS_LOGIN] = {SEQUENCE(ONE("username", "xs:string") MAYBE("password", "xs:string")
                            MAYBE("app-session-id", "xs:string"))
                   ATTRIBUTE("client-type", "xs:string") ATTRIBUTE("force", "xs:boolean"),
                   CHOICE(ONE("success", "p:Success") ONE("redirect", "p:Redirect"))},
    [PWS_LOGOUT] = {"", STATUS},
    [PWS_SET_PRESENCE] = {SEQUENCE(MAYBE("presenceType", "p:PresenceType")
                                   ONE("presenceInfo", "p:SingleUserPresence")
                                   MAYBE("expiration", "xs:int")), STATUS},
    [PWS_POLL] = {SEQUENCE(ONE("contactsList", "p:ContactsList")
                           ONE("presenceType", "p:PresenceType")), PRESENCE},
    [PWS_FETCH] = {SEQUENCE(ONE("subscriptionID", "xs:int")
                            ONE("presenceType", "p:PresenceType")), PRESENCE},
    [PWS_REGISTER] = {SEQUENCE(MAYBE("url", "xs:string") MAYBE("expiration", "xs:int")
                               MAYBE("endPointID", "xs:int")),
                      SEQUENCE(ONE("endPointID", "xs:int"))},
    [PWS_UNREGISTER] = {SEQUENCE(ONE("endPointID", "xs:int")), STATUS},
    [PWS_SUBSCRIBE] = {SEQUENCE(MAYBE("contactsList", "p:ContactsList")
                                MAYBE("subscriptionType", "p:EventType")
                                MAYBE("expiration", "xs:int") MAYBE("endPointID", "xs:int")
                                MAYBE("subscriptionID", "xs:int")),
                       SEQUENCE(ONE("subscriptionID", "xs:int"))},
    [PWS_UNSUBSCRIBE] = {SEQUENCE(ONE("unsubscribeRequest", "p:Unsubscription")), STATUS},
};

static const char *const pws_wsdl_types[][2] = {
    {"Success", SEQUENCE(ONE("session-key", "xs:string"))
                ATTRIBUTE("backupServer", "xs:string")},
    {"Redirect", ATTRIBUTE("primaryServer", "xs:string")
                 ATTRIBUTE("backupServer", "xs:string")},
    {"PresenceLists", SEQUENCE(ONE("presenceType", "p:PresenceType")
                               MAYBE("basicPresenceList", "p:BasicPresenceList")
                               MAYBE("richPresenceList", "p:RichPresence"))},
    {"Unsubscription", SEQUENCE(ONE("subscriptionID", "xs:int")
                                CHOICE(ONE("contactsList", "p:ContactsList")
                                       ONE("unsubscribeAll", "xs:boolean")))},
    {"Contact", ATTRIBUTE("contactURI", "xs:string")},
    {"ContactsList", SEQUENCE(MANY("contact", "p:Contact"))},
    {"ContactPresence", ATTRIBUTE("contactURI", "xs:string")
                        ATTRIBUTE("presenceStatus", "p:BasicPresence")},
    {"BasicPresenceList", SEQUENCE(MANY("contact", "p:ContactPresence"))},
    {"RichPresence", SEQUENCE("<xs:any processContents='skip' minOccurs='0' "
                              "maxOccurs='unbounded'/>")},
    {"SingleUserPresence", SEQUENCE(MAYBE("basicPresence", "p:BasicPresence")
                                    MAYBE("richPresence", "p:RichPresence")
                                    MAYBE("override", "xs:boolean"))},
    {"Error", SEQUENCE(ONE("code", "xs:int") ONE("message", "xs:string")
                       ONE("fix", "xs:string"))},
};

static const char *const pws_wsdl_enumerations[][2] = {
    {"PresenceType", VALUE("BASIC_PRESENCE") VALUE("RICH_PRESENCE")},
    {"EventType", VALUE("PRESENCE_NOTIFICATION")},
    {"BasicPresence", VALUE("AVAILABLE") VALUE("BUSY") VALUE("DND") VALUE("AWAY")
                      VALUE("UNAVAILABLE") VALUE("VACATION") VALUE("UNKNOWN")},
};
/* clang-format on */

static const char *const pws_wsdl_suffixes[] = {"", "Response"};
static const char *const pws_wsdl_bindings[] = {"soap11", "soap12"};

static void pws_wsdl_write_types(struct strbuf *out)
{
    strbuf_add_text(out, "<types><xs:schema targetNamespace='" PWS_NS
                         "' elementFormDefault='qualified'>\n"
                         "<xs:element name='session-key' type='xs:string'/>\n"
                         "<xs:element name='description' type='p:Error'/>\n");
    for (enum pws_operation op = 0; op < PWS_OPERATIONS; op++)
        for (size_t i = 0; i < 2; i++)
            strbuf_printf(
                out,
                "<xs:element name='%s%s'><xs:complexType>%s</xs:complexType></xs:element>\n",
                pws_request_name(op), pws_wsdl_suffixes[i], pws_wsdl_messages[op][i]);
    for (size_t i = 0; i < COUNT_OF(pws_wsdl_types); i++)
        strbuf_printf(out, "<xs:complexType name='%s'>%s</xs:complexType>\n",
                      pws_wsdl_types[i][0], pws_wsdl_types[i][1]);
    for (size_t i = 0; i < COUNT_OF(pws_wsdl_enumerations); i++)
        strbuf_printf(out,
                      "<xs:simpleType name='%s'><xs:restriction base='xs:string'>%s"
                      "</xs:restriction></xs:simpleType>\n",
                      pws_wsdl_enumerations[i][0], pws_wsdl_enumerations[i][1]);
    strbuf_add_text(out, "</xs:schema></types>\n");
}

static void pws_wsdl_write_interface(struct strbuf *out)
{
    strbuf_add_text(
        out,
        "<message name='key'><part name='session-key' element='p:session-key'/></message>\n"
        "<message name='error'><part name='error' element='p:description'/></message>\n");
    for (enum pws_operation op = 0; op < PWS_OPERATIONS; op++)
        for (size_t i = 0; i < 2; i++)
            strbuf_printf(
                out,
                "<message name='%s%s'><part name='parameters' element='p:%s%s'/></message>\n",
                pws_request_name(op), pws_wsdl_suffixes[i], pws_request_name(op),
                pws_wsdl_suffixes[i]);
    strbuf_add_text(out, "<portType name='PresenceSoapServiceInterface'>\n");
    for (enum pws_operation op = 0; op < PWS_OPERATIONS; op++)
        strbuf_printf(
            out,
            "<operation name='%s'><input message='p:%s'/><output message='p:%sResponse'/>"
            "<fault name='error' message='p:error'/></operation>\n",
            pws_request_name(op), pws_request_name(op), pws_request_name(op));
    strbuf_add_text(out, "</portType>\n");
}

static void pws_wsdl_write_binding(struct strbuf *out, const char *soap)
{
    strbuf_printf(out,
                  "<binding name='%s' type='p:PresenceSoapServiceInterface'><%s:binding "
                  "style='document' transport='http://schemas.xmlsoap.org/soap/http'/>\n",
                  soap, soap);
    for (enum pws_operation op = 0; op < PWS_OPERATIONS; op++) {
        strbuf_printf(out,
                      "<operation name='%s'><%s:operation soapAction='" PWS_NS
                      "/%s'/><input><%s:body use='literal'/>",
                      pws_request_name(op), soap, pws_request_name(op), soap);
        if (op != PWS_LOGIN)
            strbuf_printf(out, "<%s:header message='p:key' part='session-key' use='literal'/>",
                          soap);
        strbuf_printf(out,
                      "</input><output><%s:body use='literal'/></output><fault name='error'>"
                      "<%s:fault name='error' use='literal'/></fault></operation>\n",
                      soap, soap);
    }
    strbuf_add_text(out, "</binding>\n");
}

void pws_wsdl_write(struct strbuf *out, const char *address)
{
    strbuf_add_text(out, "<?xml version='1.0' encoding='UTF-8'?>\n"
                         "<definitions xmlns='http://schemas.xmlsoap.org/wsdl/'"
                         " xmlns:soap11='http://schemas.xmlsoap.org/wsdl/soap/'"
                         " xmlns:soap12='http://schemas.xmlsoap.org/wsdl/soap12/'"
                         " xmlns:xs='http://www.w3.org/2001/XMLSchema'"
                         " xmlns:p='" PWS_NS "' targetNamespace='" PWS_NS "'>\n");
    pws_wsdl_write_types(out);
    pws_wsdl_write_interface(out);
    for (size_t i = 0; i < 2; i++)
        pws_wsdl_write_binding(out, pws_wsdl_bindings[i]);
    strbuf_add_text(out, "<service name='PresenceSoapService'>\n");
    for (size_t i = 0; i < 2; i++)
        strbuf_printf(
            out, "<port name='%s' binding='p:%s'><%s:address location='%s'/></port>\n",
            pws_wsdl_bindings[i], pws_wsdl_bindings[i], pws_wsdl_bindings[i], address);
    strbuf_add_text(out, "</service></definitions>\n");
}
