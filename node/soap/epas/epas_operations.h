/* SPDX-License-Identifier: Apache-2.0 */
/* The operations of EPASSoap. Dispatch and the WSDL both come from this one table. */
#pragma once

#include "node/soap/epas/epas_call.h"

enum epas_access {
    EPAS_ACCESS_USER,   /* the session key of an end user */
    EPAS_ACCESS_ANY,    /* of an end user or an application user */
    EPAS_ACCESS_PUBLIC, /* none */
};

struct epas_operation {
    const char *name; /* of the request element; the response element adds "-resp" */
    void (*handle)(struct epas_call *call);
    const char *request_type, *response_type; /* in epas_operations_types */
    enum epas_access access;
};

/* An XML Schema complexType. */
struct epas_type {
    const char *name, *content;
};

/* Both end with a NULL name. */
extern const struct epas_operation epas_operations_table[];
extern const struct epas_type epas_operations_types[];
