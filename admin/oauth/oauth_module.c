/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/oauth/oauth_module.h"

const struct admin_module oauth_module = {0};
