/* SPDX-License-Identifier: Apache-2.0 */
/* The WSDL of the Presence Web Service, with bindings for SOAP 1.1 and 1.2. Pure. */
#pragma once

#include "base/util/strbuf.h"

/* address: the service's URL; it must need no escaping. */
void pws_wsdl_write(struct strbuf *out, const char *address);
