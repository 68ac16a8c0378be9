/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/egress.h"

#include <stddef.h>

static egress_policy_fn egress_policy;
static void *egress_policy_arg;

const char *egress_refusal(enum egress_kind kind)
{
    return egress_policy ? egress_policy(kind, egress_policy_arg) : NULL;
}

void egress_set_policy(egress_policy_fn policy, void *arg)
{
    egress_policy = policy;
    egress_policy_arg = arg;
}
