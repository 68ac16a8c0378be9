/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects for phone presence. */
#pragma once

#include "presenced/admin/v1/phone.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_PHONE_GATEWAY = 100,
    KINDS_PHONE_ACL = 101,
    KINDS_PHONE_SUBJECT = 102,
    KINDS_PHONE_CONTEXT = 103,
    KINDS_PHONE_TRUNK = 104,
    KINDS_PHONE_LINE = 105,
    KINDS_PHONE_RESOLVED_HOST = 106,
    KINDS_PHONE_LINE_STATE = 107,
    KINDS_PHONE_TRUNK_STATUS = 108,
};

#define KINDS_PHONE_DEFAULT_CONTEXT "Default_Cisco_UP_SIP_Proxy_Peer_Auth_TLS_Context"

OBJECT_KIND_DECLARE(kinds_phone_gateway, Admin__PresenceGateway);
OBJECT_KIND_DECLARE(kinds_phone_acl, Admin__IncomingAcl);
OBJECT_KIND_DECLARE(kinds_phone_subject, Admin__TlsPeerSubject);
OBJECT_KIND_DECLARE(kinds_phone_context, Admin__TlsContext);
OBJECT_KIND_DECLARE(kinds_phone_trunk, Admin__SipTrunk);
OBJECT_KIND_DECLARE(kinds_phone_line, Admin__Line);
OBJECT_KIND_DECLARE(kinds_phone_resolved_host, Admin__ResolvedHost);
OBJECT_KIND_DECLARE(kinds_phone_line_state, Admin__LineState);
OBJECT_KIND_DECLARE(kinds_phone_trunk_status, Admin__TrunkStatus);

extern const struct object_kind_table kinds_phone_table;
