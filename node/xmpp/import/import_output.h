/* SPDX-License-Identifier: Apache-2.0 */
/* The output of an XEP-0227 import: commands, refusals and warnings, all in its arena. */
#pragma once

#include "node/xmpp/xep0227_import.h"
#include "proto/xml/xml_node.h"

/* Appends a command; the caller sets its body. */
Store__Command *import_output_add(struct xep0227_import *in, Store__Command__BodyCase what);

void import_output_refuse(struct xep0227_import *in, const struct xml_node *what,
                          const char *why);
/* Identical warnings are reported once. */
void import_output_warn(struct xep0227_import *in, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A scratch slot keyed by the user, kind and name, initially NULL. It lasts for one piece. */
void **import_output_slot(struct xep0227_import *in, const char *kind, struct span name);

/* Strings for a command's fields. An invalid address gives NULL. */
char *import_output_text(const struct xep0227_import *in, struct span text);
char *import_output_user(const struct xep0227_import *in);
char *import_output_address(const struct xep0227_import *in, struct span text);
