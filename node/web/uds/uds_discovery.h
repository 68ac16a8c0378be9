/* SPDX-License-Identifier: Apache-2.0 */
/* The UDS resources that a client reads before it logs in. */
#pragma once

#include "node/web/uds/uds_call.h"

void uds_discovery_version(struct uds_call *call);
void uds_discovery_servers(struct uds_call *call);
void uds_discovery_cluster_user(struct uds_call *call);
void uds_discovery_options(struct uds_call *call);     /* the index */
void uds_discovery_option_list(struct uds_call *call); /* options/NAME */
void uds_discovery_phone_services(struct uds_call *call);
