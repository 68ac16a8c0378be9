/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/phone/phone_module.h"

#include "admin/phone/phone_line.h"
#include "admin/phone/phone_rules.h"

static const struct object_hooks phone_hooks[] = {
    {&kinds_phone_gateway, .stage = phone_rules_stage_gateway},
    {&kinds_phone_acl, .stage = phone_rules_stage_acl},
    {&kinds_phone_subject, .stage = phone_rules_stage_subject},
    {&kinds_phone_context, .read = phone_rules_read_context, .list = phone_rules_list_contexts,
     .stage = phone_rules_stage_context},
    {&kinds_phone_trunk, .stage = phone_rules_stage_trunk},
    {&kinds_phone_line, .stage = phone_line_stage},
};

const struct admin_module phone_module = {ADMIN_HOOKS(phone_hooks)};
