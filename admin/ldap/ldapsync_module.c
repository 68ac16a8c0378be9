/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/ldap/ldapsync_module.h"

const struct admin_module ldapsync_module = {0};
