/* SPDX-License-Identifier: Apache-2.0 */
/* Audit records of the web services. Threads: the request's loop. */
#pragma once

#include "base/event/mailbox.h"
#include "cluster/services/http/httpd.h"
#include "proto/rpc/rpc_call.h"

/* The caller of a request with Basic credentials, as "TITLE NAME", with the role `anyone`. */
struct rpc_caller web_audit_caller(struct httpd_request *request, const char *title);

/* The message for admin_local_call_record() that replies to a request. */
struct message web_audit_message(void (*reply)(struct message *recorded, void *owner));
