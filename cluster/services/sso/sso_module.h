/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of single sign-on: the rules for identity providers, the service provider's
 * metadata and test logins. The logins themselves are in node/web/sso. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module sso_module;
