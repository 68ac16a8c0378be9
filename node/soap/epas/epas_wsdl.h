/* SPDX-License-Identifier: Apache-2.0 */
/* The service description, generated from the operation table: WSDL 1.1, document/literal, with
 * a SOAP 1.2 binding and an inline schema. Pure. */
#pragma once

#include "base/util/strbuf.h"

/* address: the service's URL; it must contain no XML markup characters. */
void epas_wsdl_write(struct strbuf *out, const char *address);
