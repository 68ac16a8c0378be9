/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/telephony/telephony_module.h"

const struct admin_module telephony_module = {0};
