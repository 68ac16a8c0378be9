/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0227 import of the account: SCRAM credentials, the disabled flag and a legal hold. */
#pragma once

#include "node/xmpp/import/import_output.h"

/* The namespace of `<account disabled='true' hold='true'/>`, our extension to XEP-0227. */
#define IMPORT_ACCOUNT_NS "urn:presenced:account:0"

/* Imports these elements from the children of parent. */
void import_account_read(struct xep0227_import *in, const struct xml_node *parent);
