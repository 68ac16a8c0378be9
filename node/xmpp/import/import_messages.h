/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0227 import of offline messages and the archive, with their original times. */
#pragma once

#include "node/xmpp/import/import_output.h"

void import_messages_offline(struct xep0227_import *in, const struct xml_node *element);
void import_messages_archive(struct xep0227_import *in, const struct xml_node *element);

/* The addresses and content of a `<message/>`; NULL if it is refused. */
Store__MessagePut *import_messages_convert(struct xep0227_import *in, struct xml_node *n);
