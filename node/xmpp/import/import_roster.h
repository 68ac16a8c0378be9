/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0227 import of the roster, pending subscription requests and blocked addresses. */
#pragma once

#include "node/xmpp/import/import_output.h"

void import_roster_items(struct xep0227_import *in, const struct xml_node *element);
void import_roster_request(struct xep0227_import *in, const struct xml_node *element);
void import_roster_blocks(struct xep0227_import *in, const struct xml_node *element);
void import_roster_privacy(struct xep0227_import *in, const struct xml_node *element);
