/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the metadata of the SAML providers that have a metadata_url up to date.
 *
 * The leader fetches it when it takes over, when the provider changes, and after
 * saml_metadata_refresh_s(). Any node fetches it after a signature has failed there, at most
 * once a minute. The provider is rewritten only if its keys or its login URL have changed. A
 * failure leaves it as it is, and is stored as a SamlRefresh object until a fetch succeeds.
 *
 * Threads: the admin loop, unless noted. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module saml_refresh_module;

/* A response may have been signed with a key that the metadata lacks. Threads: any. */
void saml_refresh_request(void);
