/* SPDX-License-Identifier: Apache-2.0 */
/* The XML namespaces of XMPP, each with the document it comes from: RFCs, then XEPs in their
 * order. */
#pragma once

#define XMPP_NS_CLIENT           "jabber:client"                    /* RFC 6120 */
#define XMPP_NS_SERVER           "jabber:server"                    /* RFC 6120 */
#define XMPP_NS_STREAM           "http://etherx.jabber.org/streams" /* RFC 6120 */
#define XMPP_NS_STREAM_ERRORS    "urn:ietf:params:xml:ns:xmpp-streams"
#define XMPP_NS_STANZA_ERRORS    "urn:ietf:params:xml:ns:xmpp-stanzas"
#define XMPP_NS_TLS              "urn:ietf:params:xml:ns:xmpp-tls"
#define XMPP_NS_SASL             "urn:ietf:params:xml:ns:xmpp-sasl"
#define XMPP_NS_BIND             "urn:ietf:params:xml:ns:xmpp-bind"
#define XMPP_NS_FRAMING          "urn:ietf:params:xml:ns:xmpp-framing" /* RFC 7395 */
#define XMPP_NS_SESSION          "urn:ietf:params:xml:ns:xmpp-session" /* RFC 3921 */
#define XMPP_NS_ROSTER           "jabber:iq:roster"                    /* RFC 6121 */
#define XMPP_NS_ROSTERVER        "urn:xmpp:features:rosterver"
#define XMPP_NS_PREAPPROVAL      "urn:xmpp:features:pre-approval"
#define XMPP_NS_DATA             "jabber:x:data"                         /* XEP-0004 */
#define XMPP_NS_LAST             "jabber:iq:last"                        /* XEP-0012 */
#define XMPP_NS_PRIVACY          "jabber:iq:privacy"                     /* XEP-0016 */
#define XMPP_NS_DISCO_INFO       "http://jabber.org/protocol/disco#info" /* XEP-0030 */
#define XMPP_NS_DISCO_ITEMS      "http://jabber.org/protocol/disco#items"
#define XMPP_NS_MUC              "http://jabber.org/protocol/muc" /* XEP-0045 */
#define XMPP_NS_MUC_USER         "http://jabber.org/protocol/muc#user"
#define XMPP_NS_MUC_ADMIN        "http://jabber.org/protocol/muc#admin"
#define XMPP_NS_MUC_OWNER        "http://jabber.org/protocol/muc#owner"
#define XMPP_NS_PRIVATE          "jabber:iq:private"                   /* XEP-0049 */
#define XMPP_NS_COMMANDS         "http://jabber.org/protocol/commands" /* XEP-0050 */
#define XMPP_NS_VCARD            "vcard-temp"                          /* XEP-0054 */
#define XMPP_NS_SEARCH           "jabber:iq:search"                    /* XEP-0055 */
#define XMPP_NS_RSM              "http://jabber.org/protocol/rsm"      /* XEP-0059 */
#define XMPP_NS_PUBSUB           "http://jabber.org/protocol/pubsub"   /* XEP-0060 */
#define XMPP_NS_PUBSUB_OWNER     "http://jabber.org/protocol/pubsub#owner"
#define XMPP_NS_PUBSUB_ERRORS    "http://jabber.org/protocol/pubsub#errors"
#define XMPP_NS_TEMP_PRESENCE    "http://webex.com/connect/temp-presence"
#define XMPP_NS_PUBSUB_EVENT     "http://jabber.org/protocol/pubsub#event" /* XEP-0060 */
#define XMPP_NS_REGISTER         "jabber:iq:register"                      /* XEP-0077 */
#define XMPP_NS_REGISTER_FEATURE "http://jabber.org/features/iq-register"
#define XMPP_NS_CHATSTATES       "http://jabber.org/protocol/chatstates" /* XEP-0085 */
#define XMPP_NS_VERSION          "jabber:iq:version"                     /* XEP-0092 */
#define XMPP_NS_COMPONENT        "jabber:component:accept"               /* XEP-0114 */
#define XMPP_NS_CAPS             "http://jabber.org/protocol/caps"       /* XEP-0115 */
#define XMPP_NS_BOSH             "http://jabber.org/protocol/httpbind"   /* XEP-0124 */
#define XMPP_NS_ADMIN            "http://jabber.org/protocol/admin"      /* XEP-0133 */
#define XMPP_NS_GUEST            "urn:presenced:guest:0"
#define XMPP_NS_NICK             "http://jabber.org/protocol/nick" /* XEP-0172 */
#define XMPP_NS_RECEIPTS         "urn:xmpp:receipts"               /* XEP-0184 */
#define XMPP_NS_BLOCKING         "urn:xmpp:blocking"               /* XEP-0191 */
#define XMPP_NS_BLOCKING_ERRORS  "urn:xmpp:blocking:errors"
#define XMPP_NS_REPORTING        "urn:xmpp:reporting:1" /* XEP-0377 */
#define XMPP_NS_SM               "urn:xmpp:sm:3"        /* XEP-0198 */
#define XMPP_NS_PING             "urn:xmpp:ping"        /* XEP-0199 */
#define XMPP_NS_TIME             "urn:xmpp:time"        /* XEP-0202 */
#define XMPP_NS_DELAY            "urn:xmpp:delay"       /* XEP-0203 */
#define XMPP_NS_XBOSH            "urn:xmpp:xbosh"       /* XEP-0206 */
#define XMPP_NS_EXTDISCO         "urn:xmpp:extdisco:2"  /* XEP-0215 */
#define XMPP_NS_PORTABLE         "urn:xmpp:pie:0"       /* XEP-0227 */
#define XMPP_NS_PORTABLE_SCRAM   "urn:xmpp:pie:0#scram"
#define XMPP_NS_PORTABLE_MAM     "urn:xmpp:pie:0#mam"
#define XMPP_NS_HOSTNAME         "urn:xmpp:domain-based-name:0" /* XEP-0233, 0.1 */
#define XMPP_NS_CONFERENCE       "jabber:x:conference"          /* XEP-0249 */
#define XMPP_NS_CARBONS          "urn:xmpp:carbons:2"           /* XEP-0280 */
#define XMPP_NS_CARBONS_RULES    "urn:xmpp:carbons:rules:0"
#define XMPP_NS_FORWARD          "urn:xmpp:forward:0"         /* XEP-0297 */
#define XMPP_NS_CORRECT          "urn:xmpp:message-correct:0" /* XEP-0308 */
#define XMPP_NS_MAM              "urn:xmpp:mam:2"             /* XEP-0313 */
#define XMPP_NS_FULLTEXT         "urn:xmpp:fulltext:0"        /* XEP-0431 */
#define XMPP_NS_TOMBSTONE        "urn:xmpp:message-retract:1#tombstone"
#define XMPP_NS_MAM_EXTENDED     "urn:xmpp:mam:2#extended"
#define XMPP_NS_MARKERS          "urn:xmpp:chat-markers:0"     /* XEP-0333 */
#define XMPP_NS_HINTS            "urn:xmpp:hints"              /* XEP-0334 */
#define XMPP_NS_CSI              "urn:xmpp:csi:0"              /* XEP-0352 */
#define XMPP_NS_SID              "urn:xmpp:sid:0"              /* XEP-0359 */
#define XMPP_NS_UPLOAD           "urn:xmpp:http:upload:0"      /* XEP-0363 */
#define XMPP_NS_BIND2            "urn:xmpp:bind:0"             /* XEP-0386 */
#define XMPP_NS_SASL2            "urn:xmpp:sasl:2"             /* XEP-0388 */
#define XMPP_NS_OCCUPANT_ID      "urn:xmpp:occupant-id:0"      /* XEP-0421 */
#define XMPP_NS_RETRACT          "urn:xmpp:message-retract:1"  /* XEP-0424 */
#define XMPP_NS_MODERATE         "urn:xmpp:message-moderate:1" /* XEP-0425 */
#define XMPP_NS_SASL_CB          "urn:xmpp:sasl-cb:0"          /* XEP-0440 */
#define XMPP_NS_LIMITS           "urn:xmpp:stream-limits:0"    /* XEP-0478 */
#define XMPP_NS_FAST             "urn:xmpp:fast:0"             /* XEP-0484 */
