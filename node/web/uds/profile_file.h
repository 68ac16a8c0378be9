/* SPDX-License-Identifier: Apache-2.0 */
/* Service profile files on ports 6972 and 6970: SPDefault.cnf.xml, and SP<uuid>.cnf.xml for the
 * other profiles. They name servers only and need no login. The same ports serve
 * the Jabber configuration files that administrators have stored. */
#pragma once

#include "node/web/web_context.h"
#include "proto/rpc/object/kinds_telephony.h"

extern const struct web_service profile_file_service;

/* Appends the URL of a profile's file (NULL: the default) for the client of a
 * request. Returns false if the node serves no such file. */
bool profile_file_url(struct strbuf *out, const struct node_config *node,
                      const struct httpd_request *request,
                      const Admin__ServiceProfile *profile);
